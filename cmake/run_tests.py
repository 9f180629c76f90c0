#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""run_tests.py REPORT CTEST_ARGUMENT...: runs ctest, then names what was skipped or excused.

ctest counts a test program as passed although it has skipped cases, and gives no reasons. Tests
print them: GoogleTest in its own way, all others as lines that begin with `skipped: `. Tolerated
errors are lines that begin with `excused: `. REPORT gets each entry's time and output (JUnit XML).
`--only='REGEX REGEX'` selects entries by name, and fails if a regex matches none.

CI sets GNEISS_ALLOWED_SKIPS to a file of patterns. Then a skipped entry fails the run, and so does
a skipped case whose line matches none of them.
"""

import argparse
import fnmatch
import os
import pathlib
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from xml.etree import ElementTree

OUTPUT_BYTES_MAX = 20_000_000  # of one entry; by default ctest keeps 1 KB of one that passed
NOTE = re.compile(r"^(skipped|excused): (.*)$", re.MULTILINE)
GOOGLETEST_SKIP = re.compile(
    r"^\S+: Skipped\n(.*)\n(?:.*\n)*?\[  SKIPPED \] (\S+).* \(\d+ ms\)$", re.MULTILINE
)
FAILURE = re.compile(r"^(\S+: Failure$|F\d+ |FAIL: |ERROR: |.*Sanitizer: )", re.MULTILINE)
LIBRARY_FRAME = re.compile(r'^  File ".*/lib/python3.*\n(    .*\n)*', re.MULTILINE)
EXCERPT_CHARACTERS = 2000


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
        output = LIBRARY_FRAME.sub("", entry.findtext("system-out") or "")
        found = FAILURE.search(output)
        excerpt = output[found.start() :] if found else output[-EXCERPT_CHARACTERS:]
        yield f"failed: {entry.get('name')}:\n{excerpt[:EXCERPT_CHARACTERS].rstrip()}"


def forbidden_skips(report: str, allowed: pathlib.Path) -> Iterator[str]:
    patterns = [line for line in allowed.read_text().splitlines() if not line.startswith("#")]
    for entry in ElementTree.fromstring(report).iter("testcase"):
        if entry.get("status") not in {"run", "fail"}:
            yield f"failed: {entry.get('name')} did not run"
    for note in sorted(set(notes(report))):
        kind, _, text = note.partition(": ")
        if kind == "skipped" and not any(fnmatch.fnmatchcase(text, one) for one in patterns):
            yield f"failed: {allowed.name} does not allow skipping {text}"


def unmatched(report: str, regexes: list[str]) -> Iterator[str]:
    names = [entry.attrib["name"] for entry in ElementTree.fromstring(report).iter("testcase")]
    for regex in regexes:
        if not any(re.fullmatch(regex, name) for name in names):
            yield f"failed: no entry matches {regex}"


def main() -> int:
    report = pathlib.Path(sys.argv[1]).resolve()
    report.unlink(missing_ok=True)
    command = ["ctest", "--output-on-failure", "--no-tests=error", "--output-junit", str(report)]
    for outcome in ("passed", "failed"):
        command += [f"--test-output-size-{outcome}", str(OUTPUT_BYTES_MAX)]
    parser = argparse.ArgumentParser(add_help=False, allow_abbrev=False)
    parser.add_argument("--only", type=str.split, default=[])
    flags, others = parser.parse_known_args(sys.argv[2:])
    command += [*others, "-R", f"^({'|'.join(flags.only)})$"] if flags.only else others
    environment = dict(os.environ)
    allowed = environment.pop("GNEISS_ALLOWED_SKIPS", None)
    with tempfile.TemporaryDirectory() as run_dir:
        environment["COMPAT_RUN_DIR"] = run_dir  # see harness/packages.py
        code = subprocess.run(command, env=environment, check=False).returncode
    if report.exists():
        text = report.read_text(encoding="utf-8", errors="replace")
        lines = sorted(notes(text)) or ["Nothing was skipped or excused."]
        forbidden = list(forbidden_skips(text, pathlib.Path(allowed))) if allowed else []
        forbidden += unmatched(text, flags.only)
        print("", *lines, *forbidden, *failures(text), sep="\n")
        code = code or int(bool(forbidden))
    return code


if __name__ == "__main__":
    sys.exit(main())
