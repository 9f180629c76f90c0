# SPDX-License-Identifier: Apache-2.0
"""A page of docs/ as its reader follows it, with the addresses and numbers of a test."""

import os
import pathlib
import re
import shlex
import subprocess
from collections.abc import Mapping, Sequence

from harness import packages
from harness.tools import TOOLS, java_command

HERE = pathlib.Path(__file__).resolve().parent
DOCS = HERE.parents[1] / "docs"
HEADING = re.compile(r"^## (.*)$", re.MULTILINE)
BLOCK = re.compile(r"^```(properties|sh)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
FILE = re.compile(r"# ([\w.]+)\n")
SAVED = re.compile(r"Save this as `(.*?)`.*?^```\w+\n(.*?)^```$", re.MULTILINE | re.DOTALL)
COMMAND_SECONDS = 180
MIRROR_MAKER = "org.apache.kafka.connect.mirror.MirrorMaker"


class Page:
    """Threads: the test's."""

    def __init__(self, folder: pathlib.Path, words: Mapping[str, str], path: pathlib.Path) -> None:
        """`words`: what the page says -> what it is here."""
        self.folder = folder
        self.words = dict(words)
        self._bin = folder / "bin"
        self._bin.mkdir(exist_ok=True)
        self._path = path

    def add_kafka_tools(self) -> None:
        for name, java_class in TOOLS.items():
            self.add_program(f"kafka-{name}.sh", [*java_command(), java_class])
        archives = packages.classpath(
            os.environ["COMPAT_WORK_DIR"], HERE.parent / "migrate" / "pom.xml"
        )
        mirror = ["java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"]
        self.add_program("connect-mirror-maker.sh", [*mirror, "-cp", archives, MIRROR_MAKER])

    def commands(self, heading: str) -> list[str]:
        """Those of a section. The files that it shows are written."""
        commands = []
        for _, block in self.blocks(heading):
            text = self.localize(block)
            if shown := FILE.match(text):
                (self.folder / shown.group(1)).write_text(text, encoding="utf-8")
            else:
                commands.append(text)
        return commands

    def save_files(self, heading: str) -> None:
        """Writes the code blocks of a section that follow "Save this as `NAME`"."""
        for name, text in SAVED.findall(self._section(heading)):
            (self.folder / name).write_text(self.localize(text), encoding="utf-8")

    def run(self, command: str) -> str:
        ended = subprocess.run(
            ["sh", "-ec", command],
            cwd=self.folder,
            env=self.environment,
            capture_output=True,
            text=True,
            timeout=COMMAND_SECONDS,
            check=False,
        )
        if ended.returncode != 0:
            raise AssertionError(f"{command}\n{ended.stdout}\n{ended.stderr}")
        return ended.stdout

    @property
    def environment(self) -> dict[str, str]:
        return {**os.environ, "PATH": f"{self._bin}:{os.environ['PATH']}"}

    def blocks(self, heading: str) -> list[tuple[str, str]]:
        """The language and text of each code block of a section."""
        return BLOCK.findall(self._section(heading))

    def localize(self, text: str) -> str:
        # The longest first: one address may begin another.
        for word in sorted(self.words, key=len, reverse=True):
            text = text.replace(word, self.words[word])
        return text

    def add_program(self, name: str, command: Sequence[str]) -> None:
        program = self._bin / name
        program.write_text(f'#!/bin/sh\nexec {shlex.join(command)} "$@"\n')
        program.chmod(0o755)

    def _section(self, heading: str) -> str:
        parts = HEADING.split(self._path.read_text(encoding="utf-8"))
        return parts[parts.index(heading) + 1]
