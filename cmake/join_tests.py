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


def main() -> None:
    output, *sources = map(pathlib.Path, sys.argv[1:])
    with output.open("w", encoding="utf-8") as joined:
        for source in sources:
            text = source.read_text(encoding="utf-8")
            if source.stem.endswith("_test"):
                name = f"{source.parent.name}_{source.stem}"
                text = UNNAMED_NAMESPACE.sub(rf"namespace {name} {{ \1 }}", text)
            joined.write(f'#line 1 "{source}"\n{text}\n')


if __name__ == "__main__":
    main()
