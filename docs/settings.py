#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""settings.py PRINT_SETTINGS [--check]: writes the tables of docs/settings.md from the schema."""

import pathlib
import re
import subprocess
import sys
import textwrap
from typing import NamedTuple

from generated_page import update

DOC = pathlib.Path(__file__).resolve().with_name("settings.md")
SERVER = DOC.parents[1] / "server"
# By ConfigType.
TYPES = ["", "boolean", "string", "int", "short", "long", "double", "list", "class", "password"]
# A setting has an effect if the broker's code names it. These files only declare or check names.
NOT_A_USE = re.compile(
    r"_test\.cc|(testing|fuzz|tools|commands|embed)/"
    r"|config/((?!share_|console_|registry_)\w+_keys"
    r"|\w+_change|broker_rules|config_schema|served_check|setting_hints)"
)
ONLY_CHECKED = re.compile(r"log\.roll\.jitter|early\.start")


class Setting(NamedTuple):
    scope: str
    name: str
    type: str
    default: str
    allowed: str
    dynamic: str
    broker_name: str
    meaning: str


def names_with_effect(settings: list[Setting]) -> set[str]:
    names: set[str] = set()
    for path in SERVER.rglob("*"):
        if path.suffix in {".cc", ".h"} and not NOT_A_USE.search(str(path.relative_to(SERVER))):
            names.update(re.findall(r'"\.?([a-z0-9.]+)"', path.read_text()))
    # The code composes these names from "key" or "value".
    names |= {setting.name for setting in settings if setting.name.startswith("confluent.")}
    names |= {f"upstream.{name}" for name in names if name.startswith("sasl.")}
    names |= {setting.broker_name for setting in settings if setting.name in names}
    return {name for name in names if not ONLY_CHECKED.match(name)}


def code(text: str) -> str:
    return f"`{text}`" if text else ""


def broker_name(setting: Setting) -> str:
    return code(setting.name) + (" (dynamic)" if setting.dynamic == "yes" else "")


def row(setting: Setting, of_broker: dict[str, Setting]) -> str:
    allowed = ", ".join(map(code, re.split("[|,]", setting.allowed)))
    cells = [
        broker_name(setting) if setting.scope == "Broker" else code(setting.name),
        code(setting.default),
        TYPES[int(setting.type)] + (f": {allowed}" if allowed else ""),
        setting.meaning.replace("|", "\\|"),
    ]
    if setting.scope != "Broker":
        default = of_broker.get(setting.broker_name)
        cells.insert(3, broker_name(default) if default else "")
    return f"| {' | '.join(cells)} |\n"


def is_repeated(setting: Setting, settings: list[Setting]) -> bool:
    """Whether the row of a topic or group setting says all about this one."""
    return setting.scope == "Broker" and any(
        one.scope != "Broker"
        and (one.broker_name, one.type, one.default, one.allowed)
        == (setting.name, setting.type, setting.default, setting.allowed)
        for one in settings
    )


def section(scope: str, settings: list[Setting], with_effect: set[str]) -> str:
    own = [setting for setting in settings if setting.scope == scope]
    of_broker = {setting.name: setting for setting in settings if setting.scope == "Broker"}
    listed = [one for one in own if one.name in with_effect and not is_repeated(one, settings)]
    titles = ["name", "default", "type and values", "meaning"]
    if scope != "Broker":
        titles.insert(3, "broker setting")
    ignored = ", ".join(code(one.name) for one in own if one.name not in with_effect)
    return (
        f"\n## {scope} settings\n\n| {' | '.join(titles)} |\n{'|---' * len(titles)}|\n"
        + "".join(row(one, of_broker) for one in listed)
        + f"\n{textwrap.fill(f'**Without effect:** {ignored}.', 120)}\n"
    )


def main() -> int:
    lines = subprocess.check_output([sys.argv[1]], text=True).splitlines()
    settings = [Setting(*line.split("\t")) for line in lines]
    with_effect = names_with_effect(settings)
    if unexplained := [one.name for one in settings if one.name in with_effect and not one.meaning]:
        sys.exit(f"these settings need a meaning in server/config: {', '.join(unexplained)}")
    text = "".join(section(scope, settings, with_effect) for scope in ("Topic", "Broker", "Group"))
    return update(DOC, "make docs", text, only_check="--check" in sys.argv)


if __name__ == "__main__":
    sys.exit(main())
