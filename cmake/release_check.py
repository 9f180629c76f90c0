#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the steps of the release check that have not passed since the candidate commit.

They run one at a time on HEAD, in a clone under build-rc, the failed ones first and then the
stalest. docs/testing.md has the rules.
"""

import argparse
import contextlib
import fcntl
import os
import pathlib
import random
import re
import signal
import subprocess
import sys
import time

import flaky_list
from release_results import NONE, Result, Results
from release_steps import BUILDS, STEPS, Step
from repository import ROOT, commit_id, git, is_ancestor

WORK = ROOT / "build-rc"  # short, since the tests' data directories have Unix sockets
CLONE = WORK / "new"
PRODUCT = ["engine", "protocol", "server", "packaging", "Dockerfile", "CMakeLists.txt"]
PRODUCT += ["cmake/*.cmake", ":!*_test.*", ":!*.md"]
HUNG_FACTOR = 4  # a step is stopped after so many times its estimate
STOP_SECONDS = 20
# What the caller has set must not select tests or shorten them.
INHERITED = re.compile(
    r"MAKE.*|MFLAGS|ONLY|BOOTSTRAP|OPTIMIZE_ALL|(SOAK|COMPAT|COMPACTION|GNEISS|GTEST)_.*"
)


def log_of(name: str) -> pathlib.Path:
    return WORK / f"{name}.log"


def execute(step: Step, log: pathlib.Path, seed: int = 1) -> bool:
    environment = {key: value for key, value in os.environ.items() if not INHERITED.fullmatch(key)}
    environment |= {"GNEISS_TEST_SEED": str(seed)}
    command = ["bash", "-euo", "pipefail", "-c", f". .ci/environment.sh; {step.command}"]
    with log.open("w", encoding="utf-8") as output:
        print(f"GNEISS_TEST_SEED={seed}; {step.command}", file=output, flush=True)
        process = subprocess.Popen(
            command,
            cwd=CLONE,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            start_new_session=True,
        )
        try:
            has_passed = process.wait(HUNG_FACTOR * step.minutes * 60) == 0
        except subprocess.TimeoutExpired as error:
            print(f"\nstopped after {error.timeout:.0f} s", file=output)
            has_passed = False
        finally:
            for number in (signal.SIGTERM, signal.SIGKILL):
                with contextlib.suppress(ProcessLookupError, subprocess.TimeoutExpired):
                    os.killpg(process.pid, number)
                    process.wait(STOP_SECONDS)
    if not has_passed:
        print(log.read_text(errors="replace")[-3000:])
    return has_passed


class Check:
    def __init__(self, head: str, results: Results, minutes: float) -> None:
        self._head = head
        self._results = results
        self._deadline = time.monotonic() + minutes * 60
        self._failed_builds: set[str] = set()

    def has_passed(self, step: Step) -> bool:
        result = self._results.by_step.get(step.name)
        return (
            result is not None
            and not result.has_failed
            and is_ancestor(str(self._results.candidate), result.commit)
            and is_ancestor(result.commit, self._head)
        )

    def run(self, steps: list[Step]) -> None:
        def urgency(step: Step) -> tuple[bool, str]:
            result = self._results.by_step.get(step.name)
            return (not result.has_failed, result.time) if result else (True, "")

        for step in sorted(steps, key=urgency):
            if self.has_passed(step) or self._failed_builds.intersection(step.needs):
                continue
            # A build may take longer than its estimate, so the time is checked after each.
            while time.monotonic() + self._seconds(step) <= self._deadline:
                self._check_out()
                builds = self._missing_builds(step)
                if not builds:
                    self._run_step(step)
                if not builds or not self._build(builds[0]):
                    break

    def report(self, steps: list[Step]) -> bool:
        print(f"\nThe candidate is {self._results.candidate}, and HEAD is {self._head}.")
        passed: dict[str, list[str]] = {}
        failed = [f"failed: see {log_of(f'build-{name}')}" for name in sorted(self._failed_builds)]
        remaining = []
        for step in steps:
            result = self._results.by_step.get(step.name)
            if result and self.has_passed(step):
                passed.setdefault(result.commit, []).append(step.name)
            elif result and result.has_failed:
                failed.append(
                    f"failed: {step.name}@{result.time} at {result.commit} with seed {result.seed}"
                )
            else:
                remaining.append(f"{step.name} ({self._seconds(step) / 60:.0f})")
        for commit, names in passed.items():
            print(f"passed at {commit}:", *names)
            unseen = git("log", "--format=%h %s", f"{commit}..{self._head}", "--", *PRODUCT) or ""
            for line in unseen.splitlines():
                print(f"  not seen: {line}")
        flaky = [f"open in .ci/flaky.txt: {line}" for line in flaky_list.update()]
        if remaining:
            print("remaining (minutes, with the builds that each lacks):", *remaining)
        verdict = "failed" if failed or flaky else "incomplete" if remaining else "passed"
        count = sum(map(len, passed.values()))
        selected = "" if len(steps) == len(STEPS) else " selected"
        print(*failed, *flaky, f"{verdict}: {count} of {len(steps)}{selected} steps pass", sep="\n")
        return verdict == "passed"

    def _seconds(self, step: Step) -> float:
        result = self._results.by_step.get(step.name)
        own = result.seconds if result and not result.has_failed else step.minutes * 60
        return own + sum(build.minutes * 60 for build in self._missing_builds(step))

    def _stamp(self, build: str) -> pathlib.Path:
        return CLONE / ".git" / f"built-{build}"

    def _missing_builds(self, step: Step) -> list[Step]:
        builds = {build.name: build for build in BUILDS}
        return [
            builds[name]
            for name in step.needs
            if not self._stamp(name).exists() or self._stamp(name).read_text() != self._head
        ]

    def _check_out(self) -> None:
        if not CLONE.exists():
            subprocess.run(["git", "clone", "-q", "--no-checkout", ROOT, CLONE], check=True)
        for words in (["fetch", "-q", str(ROOT), "HEAD"], ["checkout", "-qfd", self._head]):
            subprocess.run(["git", *words], cwd=CLONE, check=True)

    def _build(self, build: Step) -> bool:
        log = log_of(f"build-{build.name}")
        print(f"preparing {build.name}; output in {log}", flush=True)
        self._stamp(build.name).unlink(missing_ok=True)
        if not execute(build, log):
            self._failed_builds.add(build.name)
            return False
        self._stamp(build.name).write_text(self._head)
        return True

    def _run_step(self, step: Step) -> None:
        before = self._results.by_step.get(step.name)
        failure = before if before and before.has_failed else None
        seed = random.SystemRandom().randrange(2, 2**31) if step.has_fresh_seed else 1
        seed = failure.seed if failure else seed
        log, failure_log = log_of(step.name), log_of(f"{step.name}.failed")
        print(f"running {step.name} with seed {seed}; output in {log}", flush=True)
        began = time.monotonic()
        has_passed = execute(step, log, seed)
        if not has_passed:
            failure_log.write_bytes(log.read_bytes())
        elif failure:
            output = failure_log.read_text(errors="replace") if failure_log.exists() else ""
            name = f"{step.name}@{failure.time}"
            kept = flaky_list.add(name, failure.commit, f"seed {seed}", output)
            print(f"{name} had failed. Its output, if this machine ran it: {kept}")
        result = self._results.by_step[step.name] = Result(
            outcome="passed" if has_passed else "failed",
            commit=self._head,
            seed=seed,
            seconds=round(time.monotonic() - began),
            time=flaky_list.timestamp(),
            last_pass=self._head if has_passed else before.last_pass if before else NONE,
        )
        self._results.save()
        print(f"{step.name} {result.outcome} after {result.seconds} s", flush=True)


def select(regexes: list[str]) -> list[Step]:
    names = [step.name for step in STEPS]
    for regex in regexes:
        with contextlib.suppress(re.error):
            if any(re.fullmatch(regex, name) for name in names):
                continue
        sys.exit(f"STEPS={regex} is invalid: it must be a regex that matches one of {names}")
    return [step for step in STEPS if re.fullmatch("|".join(regexes) or ".*", step.name)]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--minutes", type=float, default=150, help="0 only prints the report")
    parser.add_argument("--candidate", help="results count from this commit onward; it is saved")
    parser.add_argument("--steps", type=str.split, default=[], help="regexes for their names")
    flags = parser.parse_args()
    steps = select(flags.steps)
    head = commit_id("HEAD") or sys.exit("The release check needs a git checkout.")
    WORK.mkdir(exist_ok=True)
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: sys.exit("Interrupted. Run it again to resume."))
    with (WORK / "lock").open("w", encoding="utf-8") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            sys.exit(f"Another release check is running in {WORK}.")
        results = Results()
        candidate = flags.candidate or results.candidate or head
        if not is_ancestor(candidate, head):
            sys.exit(f"CANDIDATE={candidate} is invalid: it must be HEAD or one of its ancestors")
        results.candidate = commit_id(candidate)
        if flags.candidate:
            results.save()
        if git("status", "--porcelain", "--", ":!.ci/flaky.txt", ":!.ci/release_results.txt"):
            print("Uncommitted changes are not checked.")
        check = Check(head, results, flags.minutes)
        check.run(steps)
        return 0 if check.report(steps) else 1


if __name__ == "__main__":
    sys.exit(main())
