#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""protocol_support.py GNEISS [--check]: puts the table that the broker prints of itself into
docs/protocol-support.md; with --check only says whether it is there (exit 1 if not)."""

import pathlib
import subprocess
import sys

from generated_page import update

DOC = pathlib.Path(__file__).with_name("protocol-support.md")


def summary(table: str) -> str:
    """Names the advertised versions and Kafka's only where they differ from the served ones."""
    entries = []
    for row in table.splitlines()[2:]:
        _, name, served, advertised, kafka = row.strip("| ").split(" | ")
        others = {"advertised": advertised, "Kafka's schema": kafka}
        notes = "".join(f" ({who}: {span})" for who, span in others.items() if span != served)
        entries.append(f"- {name} {served}{notes}\n")
    return "".join(entries)


def main() -> int:
    table = subprocess.run(
        [sys.argv[1], "--print_api_table"], check=True, stdout=subprocess.PIPE, text=True
    ).stdout
    return update(DOC, "gneiss --print_api_table", summary(table), only_check="--check" in sys.argv)


if __name__ == "__main__":
    sys.exit(main())
