# SPDX-License-Identifier: Apache-2.0
"""Runs ctest, and returns what became of each entry."""

import dataclasses
import json
import pathlib
import re
import subprocess
from collections.abc import Mapping, Sequence
from xml.etree import ElementTree

OUTPUT_BYTES_MAX = 20_000_000  # of one entry; by default ctest keeps 1 KB of one that passed
ENDING = re.compile(r"^\t *\d+ - (\S+) \((.*?)\)", re.MULTILINE)


@dataclasses.dataclass(frozen=True)
class Entry:
    name: str
    output: str
    failure: str | None = None  # in ctest's words: Failed, Timeout, SEGFAULT, Not Run...
    skip: str | None = None  # why it did not run


def run(
    report: pathlib.Path, arguments: Sequence[str], environment: Mapping[str, str]
) -> tuple[int, list[Entry]]:
    """Returns ctest's exit code too. `report` gets each entry's time and output, as JUnit XML."""
    report.unlink(missing_ok=True)
    log = report.with_suffix(".log")  # only this tells a crash from a failed check
    command = ["ctest", "--output-on-failure", "--no-tests=error"]
    command += ["--output-junit", str(report), "--output-log", str(log)]
    for outcome in ("passed", "failed"):
        command += [f"--test-output-size-{outcome}", str(OUTPUT_BYTES_MAX)]
    code = subprocess.run([*command, *arguments], env=environment, check=False).returncode
    if not report.exists():
        return code or 1, []
    summary = log.read_text(errors="replace").rpartition("Total Test time")[2]
    endings = dict(ENDING.findall(summary.partition("The following tests FAILED:")[2]))
    entries = []
    for case in ElementTree.fromstring(report.read_text("utf-8", "replace")).iter("testcase"):
        name, status, skipped = case.attrib["name"], case.get("status"), case.find("skipped")
        reason = (skipped is not None and skipped.get("message")) or "it gives no reason"
        entries.append(
            Entry(
                name,
                case.findtext("system-out") or "",
                failure=endings.get(name, "Unknown" if status == "fail" else None),
                skip=None if status in {"run", "fail"} else reason,
            )
        )
    return code, entries


def labels(test_dir: str | pathlib.Path) -> dict[str, set[str]]:
    """Of all entries, by name."""
    command = ["ctest", "--test-dir", str(test_dir), "--show-only=json-v1"]
    return {
        test["name"]: {
            label
            for one in test.get("properties", [])
            if one["name"] == "LABELS"
            for label in one["value"]
        }
        for test in json.loads(subprocess.check_output(command))["tests"]
    }
