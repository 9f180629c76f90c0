#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""flaky_list.py [--max=N]: updates and prints .ci/flaky.txt. Fails if it has more than N lines.

A line is "ID COMMIT CASE", where ID is ENTRY@TIME. CI discards its clone, so each line is also kept
in the user's state directory, beside the output of the failure. A line that was deleted comes back,
from there or from the history, unless a commit message has one of these lines:

    Flaky-Cause: ID what the cause was
    Flaky-Passes: ID 50 under stalls
"""

import argparse
import os
import pathlib
import re
import sys
import time

from repository import ROOT, git, listed

PATH = ROOT / ".ci" / "flaky.txt"
HEADER = "# Tests that failed and then passed. docs/testing.md says how to remove a line.\n"
PASSES_MIN = 50


def state_dir() -> pathlib.Path:
    base = os.environ.get("XDG_STATE_HOME") or pathlib.Path.home() / ".local" / "state"
    return pathlib.Path(base, "gneiss", "flaky")


def timestamp() -> str:
    return time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())


def _resolved() -> set[str]:
    messages = git("log", "--grep=^Flaky-", "--format=%B") or ""
    causes = re.findall(r"^Flaky-Cause: (\S+) +\S", messages, re.MULTILINE)
    passes = re.findall(r"^Flaky-Passes: (\S+) +(\d+) under stalls", messages, re.MULTILINE)
    return {*causes, *(name for name, count in passes if int(count) >= PASSES_MIN)}


def update(*new: str) -> list[str]:
    """Returns the lines that are open."""
    present = listed(PATH) if PATH.exists() else []
    history = git("log", "--patch", "--no-color", "--format=", "--", str(PATH)) or ""
    known = re.findall(r"^\+(\w.*)", history, re.MULTILINE)
    known += [line for path in state_dir().glob("*/line") for line in listed(path)]
    by_id = {line.split()[0]: line for line in [*known, *present, *new]}
    resolved = _resolved()
    lines = sorted(line for name, line in by_id.items() if name not in resolved)
    if lines != present:
        PATH.write_text(HEADER + "".join(f"{line}\n" for line in lines), encoding="utf-8")
    return lines


def add(name: str, commit: str, case: str, output: str) -> pathlib.Path:
    """`name` is the line's ID. Returns the folder for the failure's logs."""
    line = f"{name} {commit} {case}".strip()
    update(line)
    folder = state_dir() / name
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "output.log").write_text(output, encoding="utf-8")
    (folder / "line").write_text(f"{line}\n", encoding="utf-8")
    return folder


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--max", type=int, default=sys.maxsize)
    lines_max = parser.parse_args().max
    lines = update()
    for line in lines:
        print(f"open in .ci/flaky.txt: {line}")
    if len(lines) > lines_max:
        print(f"failed: .ci/flaky.txt has {len(lines)} lines, and may have {lines_max}")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
