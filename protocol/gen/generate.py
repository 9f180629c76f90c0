#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""generate.py --schema DIR --out DIR [--list inputs|folders|outputs]

Writes OUT/<name>.h for every file of the schema: one plain struct per message, with Decode, Encode
and equality for all of its versions. (Describe is for tests: generate_cases.py writes its code.)
The code of ten APIs, or of a folder's records, shares a .cc file: most of the time to compile one
goes into the standard headers. error_codes_of.h tells of each response where its error codes are.
Files whose text does not change are left alone.
--list only prints paths, for CMake.
"""

import argparse
import pathlib
from collections.abc import Callable

import coordinator_json
import scan_plans
from error_codes import errors_text
from functions import source_text
from headers import header_text
from layout import SchemaFile, load

# The schema files whose code every release build optimizes.
RECORD_PATH = ("000", "001", "gneiss/fetch_write_batches")


def code_file(source: str) -> str:
    """The .cc file for a schema file: by tens of the API key, or by folder."""
    if source.startswith(RECORD_PATH):
        return "record_path.cc"
    if "/" in source:
        return str(pathlib.Path(source).parent / "records.cc")
    first = int(source[:3]) // 10 * 10
    return "apis_%03d_%03d.cc" % (first, first + 9)


def by_code_file(files: list[SchemaFile]) -> dict[str, list[SchemaFile]]:
    units: dict[str, list[SchemaFile]] = {}
    for file in files:
        units.setdefault(code_file(file.path), []).append(file)
    return units


def texts(folder: pathlib.Path) -> dict[str, str]:
    """{path below the output folder: content}"""
    files = load(folder)
    out = {file.header: header_text(file) for file in files}
    out |= {code: source_text(unit) for code, unit in by_code_file(files).items()}
    layouts = [layout for file in files for layout in file.layouts]
    responses = [layout for layout in layouts if layout.message.kind == "response"]
    out |= {"scan_plans.h": scan_plans.HEADER, "scan_plans.cc": scan_plans.plans_text(layouts)}
    out |= coordinator_json.texts(files)
    return out | {"error_codes_of.h": errors_text(responses)}


def write_if_changed(path: pathlib.Path, text: str) -> None:
    if path.exists() and path.read_text() == text:
        return
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


def run(description: str | None, make_texts: Callable[[pathlib.Path], dict[str, str]]) -> None:
    """The command line: writes what `make_texts(schema folder)` returns."""
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("--schema", type=pathlib.Path, required=True)
    parser.add_argument("--out", type=pathlib.Path, required=True)
    parser.add_argument("--list", choices=("inputs", "folders", "outputs"))
    options = parser.parse_args()
    inputs = sorted(options.schema.rglob("*.gks"))
    if options.list == "inputs":
        print(*inputs, sep="\n")
    elif options.list == "folders":
        print(*sorted({path.parent for path in inputs}), sep="\n")
    elif options.list == "outputs":
        print(*(options.out / name for name in make_texts(options.schema)), sep="\n")
    else:
        for name, text in make_texts(options.schema).items():
            write_if_changed(options.out / name, text)


if __name__ == "__main__":
    run(__doc__, texts)
