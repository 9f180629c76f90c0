#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""run_tests.py REPORT CTEST_ARGUMENT...: runs ctest, then names what was skipped or excused.

ctest counts a test program as passed although it has skipped cases, and gives no reasons. Tests
print them: GoogleTest in its own way, all others as lines that begin with `skipped: `. Tolerated
errors are lines that begin with `excused: `. REPORT gets each entry's time and output (JUnit XML).

    --only='REGEX REGEX'  selects entries by name, and fails if a regex matches none
    --retries=N           retries up to N failed entries once, alone, if retry_policy.py allows it

CI sets GNEISS_ALLOWED_SKIPS to a file of patterns. Then a skipped entry fails the run, and so does
a skipped case whose line matches none of them. Runs that name the same file in GNEISS_RETRIED share
their N retries.
"""

import argparse
import fnmatch
import os
import pathlib
import re
import shutil
import sys
import tempfile
from collections.abc import Iterator, Sequence

import ctest_report
import flaky_list
import retry_policy
from ctest_report import Entry
from repository import commit_id, listed

NOTE = re.compile(r"^(skipped|excused): (.*)$", re.MULTILINE)
GOOGLETEST_SKIP = re.compile(
    r"^\S+: Skipped\n(.*)\n(?:.*\n)*?\[  SKIPPED \] (\S+).* \(\d+ ms\)$", re.MULTILINE
)
FAILURE = re.compile(r"^(\S+: Failure$|F\d+ |FAIL: |ERROR: |.*Sanitizer: )", re.MULTILINE)
EXCERPT_CHARACTERS = 2000


def notes(entries: Sequence[Entry]) -> Iterator[str]:
    for entry in entries:
        found: list[tuple[str, str]] = NOTE.findall(entry.output)
        for why, case in GOOGLETEST_SKIP.findall(entry.output):
            found.append(("skipped", f"{case}: {why}"))
        if entry.skip and not any(kind == "skipped" for kind, _ in found):
            found.append(("skipped", entry.skip))
        for kind, text in found:
            yield f"{kind}: {entry.name}: {text}"


def excerpt(entry: Entry) -> str:
    """Where a failed entry first says so: a reader may have only the end of a long log."""
    output = retry_policy.LIBRARY_FRAME.sub("", entry.output)
    found = FAILURE.search(output)
    text = output[found.start() :] if found else output[-EXCERPT_CHARACTERS:]
    return text[:EXCERPT_CHARACTERS].rstrip()


def is_listed(text: str, patterns: pathlib.Path) -> bool:
    return any(fnmatch.fnmatchcase(text, pattern) for pattern in listed(patterns))


def forbidden_skips(entries: Sequence[Entry], allowed: pathlib.Path) -> Iterator[str]:
    yield from (f"failed: {entry.name} did not run" for entry in entries if entry.skip)
    for note in sorted(set(notes(entries))):
        kind, _, text = note.partition(": ")
        if kind == "skipped" and not is_listed(text, allowed):
            yield f"failed: {allowed.name} does not allow skipping {text}"


def unmatched(entries: Sequence[Entry], regexes: list[str]) -> Iterator[str]:
    for regex in regexes:
        if not any(re.fullmatch(regex, entry.name) for entry in entries):
            yield f"failed: no entry matches {regex}"


def record_flaky(first: Entry, test_dir: pathlib.Path) -> str:
    """Keeps the output, and the logs in the suite's folders that it names. Returns the report."""
    name = f"{first.name}@{flaky_list.timestamp()}"
    case = retry_policy.failures(first.output)[0].case
    kept = flaky_list.add(name, commit_id("HEAD") or "unknown", case, first.output)
    work_dir = test_dir.resolve() / "compat"
    for folder in set(re.findall(re.escape(f"{work_dir}/") + r"([\w-]+)", first.output)):
        for pattern in ("*.log", "node-*/log"):
            for log in (work_dir / folder).glob(pattern):
                shutil.copy(log, kept / "-".join(log.relative_to(work_dir).parts))
    return f"flaky: {name} passed on retry. Logs: {kept}. The first failure:\n{excerpt(first)}"


class Run:
    """The selected entries, with their retries."""

    def __init__(self, report: pathlib.Path, test_dir: pathlib.Path, run_dir: str) -> None:
        self._report = report
        self._test_dir = test_dir
        self._environment = dict(os.environ, COMPAT_RUN_DIR=run_dir)  # see harness/packages.py
        self._allowed = self._environment.pop("GNEISS_ALLOWED_SKIPS", None)
        self._retried = pathlib.Path(self._environment.pop("GNEISS_RETRIED", f"{run_dir}/retried"))
        self._entries: list[Entry] = []
        self._problems: list[str] = []  # other than failed entries
        self._flaky: list[str] = []

    def start(self, arguments: list[str], only: list[str]) -> None:
        selection = ["-R", f"^({'|'.join(only)})$"] if only else []
        code, self._entries = self._ctest(self._report, [*arguments, *selection])
        if code != 0 and not self._failed():
            self._problems.append(f"failed: ctest exited with {code}")
        self._problems += unmatched(self._entries, only)

    def retry(self, entries_max: int) -> None:
        """Nothing is retried in a run that would fail anyway."""
        failed = self._failed()
        if not failed or entries_max == 0:
            return
        labels = ctest_report.labels(self._test_dir)
        for entry in failed:
            if objection := retry_policy.objection(entry, labels[entry.name]):
                self._problems.append(f"not retried: {entry.name}: {objection}")
        retried = listed(self._retried) if self._retried.exists() else []
        retried += [entry.name for entry in failed]
        if len(retried) > entries_max:
            self._problems.append(f"not retried: more than {entries_max} entries have failed")
        if self._problems:
            return
        self._retried.write_text("\n".join(retried), encoding="utf-8")
        for first in failed:
            print(f"\nretrying {first.name}", flush=True)
            report = self._report.with_suffix(".retry.xml")
            _, (second,) = self._ctest(report, ["-R", f"^{first.name}$"])
            if second.failure or second.skip or skips([second]) - skips([first]):
                self._problems.append(f"failed again: {first.name}:\n{excerpt(second)}")
            else:
                self._flaky.append(record_flaky(first, self._test_dir))
                self._entries[self._entries.index(first)] = second

    def finish(self) -> bool:
        """Prints the closing lines. Returns whether the run has passed."""
        if self._allowed:
            self._problems += forbidden_skips(self._entries, pathlib.Path(self._allowed))
        lines = sorted(notes(self._entries)) or ["Nothing was skipped or excused."]
        failures = [f"failed: {entry.name}:\n{excerpt(entry)}" for entry in self._failed()]
        print("", *lines, *self._flaky, *failures, *self._problems, sep="\n")
        has_passed = not failures and not self._problems
        skipped = len(skips(self._entries))
        passed = sum(not entry.failure and not entry.skip for entry in self._entries)
        verdicts = ([] if has_passed else ["failed"]) + (["incomplete"] if skipped else [])
        verdict = " and ".join(verdicts) or ("flaky" if self._flaky else "complete")
        print(f"{verdict}: {passed} passed, {len(failures)} failed, {skipped} skipped")
        return has_passed

    def _failed(self) -> list[Entry]:
        return [entry for entry in self._entries if entry.failure]

    def _ctest(self, report: pathlib.Path, arguments: list[str]) -> tuple[int, list[Entry]]:
        arguments = ["--test-dir", str(self._test_dir), *arguments]
        return ctest_report.run(report, arguments, self._environment)


def skips(entries: Sequence[Entry]) -> set[str]:
    return {note for note in notes(entries) if note.startswith("skipped")}


def main() -> int:
    parser = argparse.ArgumentParser(add_help=False, allow_abbrev=False)
    parser.add_argument("--test-dir", type=pathlib.Path, required=True)
    parser.add_argument("--only", type=str.split, default=[])
    parser.add_argument("--retries", type=int, default=0)
    flags, others = parser.parse_known_args(sys.argv[2:])
    with tempfile.TemporaryDirectory() as run_dir:
        run = Run(pathlib.Path(sys.argv[1]).resolve(), flags.test_dir, run_dir)
        run.start(others, flags.only)
        run.retry(flags.retries)
    return 0 if run.finish() else 1


if __name__ == "__main__":
    sys.exit(main())
