#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""join_tests.py OUTPUT SOURCE...: writes a unity file of test sources.

Tests reuse names such as kTopic, so the unnamed namespace of each *_test.cc goes into a namespace
of its own. Code outside it cannot use its names then. File names and line numbers are preserved.
"""

import pathlib
import re
import sys

UNNAMED_NAMESPACE = re.compile(r"^(namespace \{$.*?^\})  // namespace$", re.MULTILINE | re.DOTALL)


def with_own_namespace(source: pathlib.Path) -> str:
    text = source.read_text(encoding="utf-8")
    if not source.stem.endswith("_test"):
        return text
    return UNNAMED_NAMESPACE.sub(rf"namespace {source.parent.name}_{source.stem} {{ \1 }}", text)


def main() -> None:
    output, *sources = map(pathlib.Path, sys.argv[1:])
    joined = "".join(f'#line 1 "{source}"\n{with_own_namespace(source)}\n' for source in sources)
    output.write_text(joined, encoding="utf-8")


if __name__ == "__main__":
    main()
