# SPDX-License-Identifier: Apache-2.0
"""What libgneiss.so and the pytest and JUnit packages declare."""

import ast
import re
import subprocess
from typing import Any

from harness.wire import ROOT
from scenario import BIN

PACKAGES = ROOT / "packaging" / "testing"


def embedded() -> dict[str, Any]:
    """Programs call virtual functions by their position, so that is recorded too."""
    command = ["nm", "--dynamic", "--defined-only", "-j", str(BIN.parent / "lib" / "libgneiss.so")]
    symbols = subprocess.check_output(command, text=True).split()
    found: dict[str, Any] = {"symbols": dict.fromkeys(symbols, True)}
    for header in sorted((ROOT / "server/embed/include/gneiss").glob("*.h")):
        text = " ".join(re.sub("//.*", "", header.read_text(encoding="utf-8")).split())
        members = re.findall(r"virtual [^;]*|\bk[A-Z]\w+(?=,)", text)
        found[header.name] = {member: position for position, member in enumerate(members)}
        found[header.name] |= dict(re.findall(r"(struct \w+) \{ (.*?;) \};", text))
    return found


def pytest_package() -> dict[str, Any]:
    """The public names, and each function's keywords with their defaults."""
    found: dict[str, Any] = {}
    for module in ("process.py", "faults.py", "broker.py", "plugin.py"):
        for node in ast.walk(ast.parse((PACKAGES / "pytest_gneiss" / module).read_bytes())):
            if isinstance(node, ast.FunctionDef):
                pairs = zip(node.args.kwonlyargs, node.args.kw_defaults, strict=True)
                found[node.name] = {one.arg: value and ast.unparse(value) for one, value in pairs}
            elif isinstance(node, ast.ClassDef):
                found[node.name] = {}
            elif isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store):
                found[node.attr] = {}
    return {name: one for name, one in found.items() if not re.match("_[a-z]|pytest_", name)}


def junit_package() -> dict[str, Any]:
    found = {}
    for name in ("EmbeddedGneiss", "GneissBroker"):
        text = (PACKAGES / f"junit/src/main/java/gneiss/junit/{name}.java").read_text("utf-8")
        text = re.sub(r"synchronized | \w+(?=[,)])", "", text)  # and the names of parameters
        found[name] = dict.fromkeys(
            re.findall(r"public .*\)|\S+ \w+\(\) default [^;]*", text), True
        )
    return found
