# SPDX-License-Identifier: Apache-2.0
"""The commands and options that the programs' help lists, without its wording."""

import re
import subprocess
from typing import Any

from harness.case import DEADLINE_SECONDS
from scenario import BIN

TAKES = {"": "no value", " <": "a value", " [": "an optional value"}


def _help(*words: str) -> str:
    command = [str(BIN / "gneiss"), *words, "--help"]
    done = subprocess.run(
        command, capture_output=True, text=True, check=False, timeout=DEADLINE_SECONDS
    )
    return done.stdout + done.stderr


def of_broker() -> dict[str, Any]:
    flag = r"(?m)^  (--\w+)(=\.\.\.)?\n.*?(?: \(default: (.*)\))?$"
    return {
        command: {
            name: {"default": default} if value else TAKES[""]
            for name, value, default in re.findall(flag, _help(command))
        }
        for command in re.findall(r"(?m)^  gneiss \[?(?!help|export )([a-z-]+)\]? ", _help())
    }


def of_tool(*words: str) -> dict[str, Any]:
    text = _help(*words)
    if options := re.findall(r"(?m)^(--\w[\w.-]*)( [<\[])?", text):
        return {name: TAKES[value] for name, value in options}
    assert len(words) == 1, f"no options in the help of {words}: {text}"
    commands = re.findall(r"\{(.*)\}", _help(*words, "no-such-command"))[0].split(",")
    return {command: of_tool(*words, command) for command in commands}
