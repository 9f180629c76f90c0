#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""print_times.py BUILD_DIR: the seconds that each build target and each ctest entry last took."""

import collections
import pathlib
import re
import sys
from collections.abc import Mapping
from xml.etree import ElementTree

TARGET = re.compile(r"CMakeFiles/([^/]+)\.dir/")


def build_times(build_dir: pathlib.Path) -> dict[str, float]:
    steps = {}  # by command, since one with several outputs has a line for each
    for line in (build_dir / ".ninja_log").read_text().splitlines()[1:]:
        began, ended, _, output, command = line.split("\t")
        steps[output] = command, (int(ended) - int(began)) / 1000
    times: dict[str, float] = collections.defaultdict(float)
    for output, seconds in {one[0]: (name, one[1]) for name, one in steps.items()}.values():
        target = TARGET.search(output)
        times[target.group(1) if target else "(linking, generated code)"] += seconds
    return times


def test_times(report: pathlib.Path) -> dict[str, float]:
    entries = ElementTree.parse(report).iter("testcase")
    return {entry.attrib["name"]: float(entry.attrib["time"]) for entry in entries}


def show(title: str, times: Mapping[str, float]) -> None:
    print(f"{sum(times.values()):7.1f}  {title}, added up")
    for name in sorted(times, key=times.__getitem__, reverse=True):
        print(f"{times[name]:7.1f}    {name}")


if __name__ == "__main__":
    folder = pathlib.Path(sys.argv[1])
    show("build", build_times(folder))
    for path in sorted(folder.glob("test*.xml")):
        show(f"make {path.stem}", test_times(path))
