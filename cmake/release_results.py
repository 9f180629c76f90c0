#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""release_results.py BUILD_DIR: names what the gate does not run, with the commit of its last pass.

That comes from .ci/release_results.txt, which has the latest run of each step of the release check.
"""

import dataclasses
import sys

import ctest_report
import release_steps
from repository import ROOT, listed

PATH = ROOT / ".ci" / "release_results.txt"
HEADER = """\
# Written by `make release-check`: the candidate commit, then the latest run of each step.
# step, result, commit, seed, seconds, time, commit of the last pass
"""
NONE = "-"


@dataclasses.dataclass(frozen=True)
class Result:
    outcome: str  # passed or failed
    commit: str
    seed: int
    seconds: int
    time: str
    last_pass: str

    @property
    def has_failed(self) -> bool:
        return self.outcome != "passed"


class Results:
    def __init__(self) -> None:
        self.candidate: str | None = None
        self.by_step: dict[str, Result] = {}
        for line in listed(PATH):
            match line.split():
                case ["candidate", commit]:
                    self.candidate = commit
                case [
                    step,
                    ("passed" | "failed") as outcome,
                    commit,
                    seed,
                    seconds,
                    time,
                    last,
                ] if (seed + seconds).isdecimal():
                    self.by_step[step] = Result(
                        outcome, commit, int(seed), int(seconds), time, last
                    )
                case _:
                    sys.exit(f"{PATH} has an invalid line: {line}")

    def save(self) -> None:
        lines = [f"candidate {self.candidate}\n"]
        for step in release_steps.STEPS:
            if result := self.by_step.get(step.name):
                lines.append(" ".join(map(str, [step.name, *dataclasses.astuple(result)])) + "\n")
        written = PATH.with_suffix(".new")
        written.write_text(HEADER + "".join(lines), encoding="utf-8")
        written.replace(PATH)

    def describe(self, step: str) -> str:
        result = self.by_step.get(step)
        has_passed = result and result.last_pass != NONE
        text = f"last passed at {result.last_pass}" if result and has_passed else "no recorded pass"
        return f"{text}, failed at {result.commit}" if result and result.has_failed else text


def print_not_run(build_dir: str) -> None:
    results = Results()
    entries = [name for name, has in ctest_report.labels(build_dir).items() if "gate" not in has]
    kinds = {
        "entries": {name: release_steps.step_of(name) for name in sorted(entries)},
        "steps of make release-check": {step.name: step.name for step in release_steps.STEPS},
    }
    for kind, steps in kinds.items():
        by_state: dict[str, list[str]] = {}
        for name, step in steps.items():
            by_state.setdefault(results.describe(step), []).append(name)
        for state, names in by_state.items():
            print(f"not run: {len(names)} {kind}, {state}: {' '.join(names)}")


if __name__ == "__main__":
    print_not_run(sys.argv[1])
