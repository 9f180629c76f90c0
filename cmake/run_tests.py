#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""run_tests.py REPORT CTEST_ARGUMENT...: runs ctest, then names what was skipped or excused.

ctest counts a test program as passed although it has skipped cases, and gives no reasons. Tests
print them: GoogleTest in its own way, all others as lines that begin with `skipped: `. Tolerated
errors are lines that begin with `excused: `. REPORT gets each entry's time and output (JUnit XML).
"""

import pathlib
import re
import subprocess
import sys
from collections.abc import Iterator
from xml.etree import ElementTree

OUTPUT_BYTES_MAX = 20_000_000  # of one entry; by default ctest keeps 1 KB of one that passed
NOTE = re.compile(r"^(skipped|excused): (.*)$", re.MULTILINE)
GOOGLETEST_SKIP = re.compile(
    r"^\S+: Skipped\n(.*)\n+\[  SKIPPED \] (\S+).* \(\d+ ms\)$", re.MULTILINE
)
FAILURE = re.compile(r"^(\S+: Failure$|F\d+ |FAIL: |ERROR: |.*Sanitizer: )", re.MULTILINE)
EXCERPT_CHARACTERS = 1200


def notes(report: str) -> Iterator[str]:
    for entry in ElementTree.fromstring(report).iter("testcase"):
        name, output = entry.get("name"), entry.findtext("system-out") or ""
        found: list[tuple[str, str]] = NOTE.findall(output)
        found += [("skipped", f"{case}: {why}") for why, case in GOOGLETEST_SKIP.findall(output)]
        skipped = entry.find("skipped")
        if skipped is not None and not found:
            found = [("skipped", skipped.get("message", "it gives no reason"))]
        for kind, text in found:
            yield f"{kind}: {name}: {text}"


def failures(report: str) -> Iterator[str]:
    """Where each failed entry first says so: a reader may have only the end of a long log."""
    for entry in ElementTree.fromstring(report).iter("testcase"):
        if entry.find("failure") is None:
            continue
        output = entry.findtext("system-out") or ""
        found = FAILURE.search(output)
        excerpt = output[found.start() :] if found else output[-EXCERPT_CHARACTERS:]
        yield f"failed: {entry.get('name')}:\n{excerpt[:EXCERPT_CHARACTERS]}"


def main() -> int:
    report = pathlib.Path(sys.argv[1]).resolve()
    report.unlink(missing_ok=True)
    command = ["ctest", "--output-on-failure", "--no-tests=error", "--output-junit", str(report)]
    for outcome in ("passed", "failed"):
        command += [f"--test-output-size-{outcome}", str(OUTPUT_BYTES_MAX)]
    code = subprocess.run([*command, *sys.argv[2:]], check=False).returncode
    if report.exists():
        text = report.read_text(encoding="utf-8", errors="replace")
        lines = sorted(notes(text)) or ["Nothing was skipped or excused."]
        print(*failures(text), "", *lines, sep="\n")
    return code


if __name__ == "__main__":
    sys.exit(main())
