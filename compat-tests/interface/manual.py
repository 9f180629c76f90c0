# SPDX-License-Identifier: Apache-2.0
"""The settings, metrics, routes and tools that the manual lists."""

import re
from collections.abc import Iterator
from typing import Any

from harness.page import DOCS


def _text(*pages: str) -> str:
    return "".join((DOCS / page).read_text(encoding="utf-8") for page in pages)


def _rows(text: str) -> Iterator[list[str]]:
    for line in re.findall(r"^\| (`.*)\|$", text, re.MULTILINE):
        yield [cell.strip() for cell in line.split("|")]


def _code(text: str) -> list[str]:
    return re.findall("`([^`]+)`", text)


def settings() -> dict[str, dict[str, Any]]:
    """By scope. Another test keeps all tables but the first equal to the broker's schema."""
    other, *sections = _text("settings.md").split("\n## ")
    found: dict[str, dict[str, Any]] = {
        "other": {
            name: {"default": _code(row[1])} for row in _rows(other) for name in _code(row[0])
        }
    }
    inherited = {}  # broker settings that have no row of their own
    for section in sections:
        scope = section.split()[0].lower()
        for name, default, values, fourth, *_ in _rows(section):
            found.setdefault(scope, {})[_code(name)[0]] = entry = {
                "type": values.partition(":")[0],
                "default": default.strip("`"),
                "accepts": _code(values) or ["*"],
            }
            if scope != "broker" and fourth:
                inherited[_code(fourth)[0]] = entry
    found["broker"] = inherited | found["broker"]
    return found


def metrics() -> dict[str, list[str]]:
    """With their labels."""
    return {
        name: _code(row[2]) if len(row) > 2 else []
        for row in _rows(_text("metrics.md", "proxy.md"))
        for name in _code(row[0])
        if name.startswith(("gneiss_", "process_"))
    }


def routes(*pages: str) -> set[str]:
    """As patterns for `METHOD PATH`."""
    text = _text(*pages)
    found = set(re.findall(r"`(GET|POST|PUT|DELETE) (/[^`?]*)", text))
    for first, *_ in _rows(text):
        methods = re.findall("GET|POST|PUT|DELETE", first) or ["POST"]
        paths = re.findall(r"(?:\.\.\.)?/[^`?]*", first)
        if len(re.findall("[A-Z] /", first)) <= 1:
            found |= {(method, one.replace("...", paths[0])) for method in methods for one in paths}
    return {rf"{method} {re.sub('[A-Z]+', '[^/ ]+', path)}([? ]|$)" for method, path in found}


def tools() -> set[str]:
    included = _text("tools.md").split("\n## ")[0]
    return {re.sub("kafka-|gneiss ", "", name) for row in _rows(included) for name in _code(row[0])}
