# SPDX-License-Identifier: Apache-2.0
"""docs/security.md as its reader follows it: the files that it shows, and its commands in order."""

import os
import pathlib
import re
import shlex
import subprocess
import tempfile
import unittest

from harness.broker_process import BrokerProcess
from harness.tools import TOOLS, java_command

PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs" / "security.md"
DEADLINE = 120
FILE = re.compile(r"\bin `([\w.]+)`[.:]")
PORT, HTTP_PORT = "9093", "9644"  # of the page


def blocks():
    """(the paragraph before, the block) for each block of the page."""
    found, before = [], ""
    for part in re.split(r"\n\n+", PAGE.read_text(encoding="utf-8")):
        if part.startswith("    "):
            found.append((before, re.sub("^    ", "", part, flags=re.MULTILINE) + "\n"))
        before = part
    return found


class PageTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"])
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.broker = None
        self.bin = self.folder / "bin"
        self.bin.mkdir()
        for name, java_class in TOOLS.items():
            tool = self.bin / f"kafka-{name.removeprefix('kafka-')}.sh"
            tool.write_text(f'#!/bin/sh\nexec {shlex.join([*java_command(), java_class])} "$@"\n')
            tool.chmod(0o755)

    def test_every_command_works(self):
        commands = []
        for before, text in blocks():
            if file := FILE.search(before):
                with open(self.folder / file.group(1), "a", encoding="utf-8") as shown:
                    shown.write(text)
            else:
                commands.append(text)
        self.assertGreater(len(commands), 5)
        for command in commands:
            if command.startswith("gneiss "):
                self.start(shlex.split(command)[1:])
                continue
            ended = self.run_in_folder(command)
            self.assertEqual(ended.returncode, 0, f"{command}\n{ended.stdout}\n{ended.stderr}")
            if "console-consumer" in command:
                self.assertEqual(ended.stdout, "hello\n")

    def start(self, flags):
        """On this machine alone, and on ports that the system picks."""
        settings = self.folder / "server.properties"
        shown = settings.read_text(encoding="utf-8")
        settings.write_text(
            shown.replace("://:", "://127.0.0.1:").replace(PORT, "0"), encoding="utf-8"
        )
        program = shlex.split(os.environ["COMPAT_BROKER"])[0]
        self.broker = BrokerProcess(
            [program, *flags, "--http_address=127.0.0.1:0"],
            self.folder / "data",
            self.folder / "broker.log",
            listeners=(),
            cwd=self.folder,
        )
        self.broker.start()
        self.addCleanup(self.broker.stop)

    def run_in_folder(self, command):
        if self.broker:
            command = command.replace(PORT, str(self.broker.port))
            command = command.replace(HTTP_PORT, str(self.broker.http_port))
        return subprocess.run(
            ["sh", "-ec", command],
            cwd=self.folder,
            env={**os.environ, "PATH": f"{self.bin}:{os.environ['PATH']}"},
            capture_output=True,
            text=True,
            timeout=DEADLINE,
            check=False,
        )


if __name__ == "__main__":
    unittest.main()
