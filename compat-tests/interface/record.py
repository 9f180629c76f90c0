# SPDX-License-Identifier: Apache-2.0
"""Writes the record of a release, and compares a build with all records."""

import json
import os
import pathlib
import re
import tomllib
from collections.abc import Iterator
from typing import Any

RECORDS = pathlib.Path(__file__).resolve().with_name("records")
LINE_WIDTH = 160
RANGE = re.compile(r"(-?\d+(?:\.\d+)?)?\.\.(-?\d+(?:\.\d+)?)?")


def differences(old: Any, new: Any, path: str) -> Iterator[str]:
    """Objects may gain members, and the alternatives under `accepts` may widen."""
    if isinstance(old, dict) and isinstance(new, dict):
        for key, value in old.items():
            if key in new:
                yield from differences(value, new[key], f"{path} > {key}")
            else:
                yield f"{path} > {key}: is gone"
    elif path.endswith(" > accepts"):
        for value in old:
            if not any(_covers(one, value) for one in new):
                yield f"{path}: no longer {value}"
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for index, value in enumerate(old):
            yield from differences(value, new[index], f"{path} > {index}")
    elif type(old) is not type(new) or old != new:
        yield f"{path}: was {json.dumps(old)}, is {json.dumps(new)}"


def _covers(new: str, old: str) -> bool:
    """Each is a literal, LOW..HIGH with optional bounds, or * for anything."""
    outer, inner = RANGE.fullmatch(new), RANGE.fullmatch(old) or RANGE.fullmatch(f"{old}..{old}")
    if not outer or not inner:
        return new in ("*", old)
    covers_low = float(outer[1] or "-inf") <= float(inner[1] or "-inf")
    return covers_low and float(outer[2] or "inf") >= float(inner[2] or "inf")


def failures(area: str, observed: object, records: pathlib.Path) -> list[str]:
    """Differences that corrections.toml does not list, and entries of it that match nothing."""
    paths = sorted(records.glob(f"*/{area}.json"))
    if not paths:
        return [f"no release has a record of {area}"]
    found = [
        line
        for path in paths
        for line in differences(
            json.loads(path.read_bytes()), observed, f"{path.parent.name} {area}"
        )
    ]
    corrections = tomllib.loads((records / "corrections.toml").read_text(encoding="utf-8"))
    listed = [
        line
        for entry in corrections.get("correction", [])
        if entry.get("reason")
        for line in entry["differences"]
        if line.split()[1] == area
    ]
    unused = [f"unused correction: {line}" for line in listed if line not in found]
    return [line for line in found if line not in listed] + unused


def layout(value: object, indent: str = "") -> str:
    """JSON that has each short value on one line."""
    text, inner = json.dumps(value, ensure_ascii=False), indent + " "
    if len(text) <= LINE_WIDTH or not isinstance(value, dict | list):
        return text
    if isinstance(value, dict):
        items = [f"{layout(key)}: {layout(one, inner)}" for key, one in value.items()]
    else:
        items = [layout(one, inner) for one in value]
    return f"{text[0]}\n{inner}" + f",\n{inner}".join(items) + f"\n{indent}{text[-1]}"


def verify(area: str, observed: object) -> None:
    """With `run.sh record`, first writes the record, which must not exist."""
    if release := os.environ["INTERFACE_RECORD"]:
        (RECORDS / release).mkdir(exist_ok=True)
        with open(RECORDS / release / f"{area}.json", "x", encoding="utf-8") as file:
            print(layout(observed), file=file)
    if found := failures(area, observed, RECORDS):
        raise AssertionError("\n".join(["see compat-tests/interface/README.md", *found]))
