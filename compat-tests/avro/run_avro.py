#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Our Avro code beside Apache Avro's on random schemas. Exit code 77: no Java or Maven."""

import argparse
import collections
import json
import pathlib
import random
import struct
import subprocess
import sys
from typing import Any

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent))
from harness import java_programs, packages
from harness.seeds import chosen_seed
from random_schemas import Generator

SKIPPED = 77
Objects = list[dict[str, Any]]


def ask(command: list[str], cases: Objects) -> Objects:
    lines = "".join(json.dumps(case) + "\n" for case in cases).encode()
    output = subprocess.run(command, input=lines, stdout=subprocess.PIPE, check=True).stdout
    return [json.loads(line) for line in output.splitlines()]


def java_command(work_dir: pathlib.Path) -> list[str]:
    classes = work_dir / "avro"
    classes.mkdir(parents=True, exist_ok=True)
    archives = packages.classpath(work_dir, HERE / "pom.xml")
    java_programs.compile_into(classes, archives, [HERE / "ApacheAvro.java"])
    return ["java", "-XX:TieredStopAtLevel=1", "-cp", f"{classes}:{archives}", "ApacheAvro"]


def same_value(theirs: Any, ours: Any) -> bool:
    """Java prints a float with the digits of a double; we print the shortest ones."""
    if isinstance(theirs, float) and isinstance(ours, float):
        return theirs in (ours, *struct.unpack("f", struct.pack("f", ours)))
    if isinstance(theirs, dict) and isinstance(ours, dict):
        return list(theirs) == list(ours) and all(
            map(same_value, theirs.values(), ours.values(), strict=True)
        )
    if isinstance(theirs, list) and isinstance(ours, list):
        return len(theirs) == len(ours) and all(map(same_value, theirs, ours, strict=True))
    return type(theirs) is type(ours) and theirs == ours


def agree(key: str, theirs: Any, ours: Any) -> bool:
    if key == "json" and ours is not None:
        return same_value(json.loads(theirs), json.loads(ours))
    return theirs == ours


def differences(cases: Objects, theirs: Objects, ours: Objects) -> list[str]:
    found = []
    for case, expected, actual in zip(cases, theirs, ours, strict=True):
        if keys := [key for key in expected if not agree(key, expected[key], actual.get(key))]:
            key = keys[0]
            found.append(
                f"{key} differs\nold: {case['old']}\nnew: {case['new']}\n"
                f"Avro: {expected[key]}\nours: {actual.get(key)}"
            )
    return found


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build_dir", type=pathlib.Path, required=True)
    parser.add_argument("--seed", type=int, default=chosen_seed())
    parser.add_argument("--pairs", type=int, default=5000)
    options = parser.parse_args()
    if not java_programs.is_installed():
        return SKIPPED

    build_dir = options.build_dir.resolve()
    rng = random.Random(options.seed)
    cases = [Generator(rng).case() for _ in range(options.pairs)]
    theirs = ask(java_command(build_dir / "compat"), cases)
    with_values = [case | answer for case, answer in zip(cases, theirs, strict=True)]
    ours = ask([str(build_dir / "tests" / "gneiss_avro")], with_values)

    verdicts = collections.Counter(
        verdict
        for answer in theirs
        for verdict in answer.get("backward", "invalid").split() or ["compatible"]
    )
    found = differences(cases, theirs, ours)
    for difference in sorted(found, key=len)[:5]:
        print("FAILED:", difference)
    print(f"{len(found)} of {len(cases)} pairs differ; Avro's verdicts: {dict(verdicts)}")
    return 1 if found or not verdicts["compatible"] else 0


if __name__ == "__main__":
    sys.exit(main())
