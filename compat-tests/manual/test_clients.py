# SPDX-License-Identifier: Apache-2.0
"""The programs of docs/clients.md. Pinned packages replace each section's first command."""

import re
import shutil

from harness import java_programs, packages
from harness.page import DOCS
from manual_case import WORK_DIR, ManualCase

SUITES = DOCS.parent / "compat-tests"


class ClientsTest(ManualCase):
    def setUp(self) -> None:
        self.open("clients.md")
        self.make_run()

    def follow(self, heading: str) -> None:
        self.page.save_files(heading)
        language = heading.lower().replace("+", "p")
        _, run = self.page.commands(heading)[0].splitlines()
        self.assertEqual(self.page.run(run), "alice: tea\n")
        describe = (
            "gneiss consumer-groups --bootstrap-server 127.0.0.1:9092 --describe --all-groups"
        )
        offsets = self.page.run(self.page.localize(describe))
        self.assertRegex(offsets, rf"{language}-billing +{language}-orders +0 +1 +1 +0 ")

    def test_java(self) -> None:
        if not java_programs.is_installed():
            self.skipTest("needs Java")
        (self.folder / "lib").mkdir()
        for jar in packages.classpath(WORK_DIR, java_programs.KAFKA / "pom.xml").split(":"):
            if re.search(r"/(kafka-clients|slf4j-api)-[\d.]+jar", jar):
                shutil.copy(jar, self.folder / "lib")
        self.follow("Java")

    def test_python(self) -> None:
        python = packages.python_with(WORK_DIR, SUITES / "python/requirements.txt")
        self.page.words["venv/bin/python"] = python
        self.follow("Python")

    def test_go(self) -> None:
        pins = SUITES / "events/go"
        try:
            packages.go_program(WORK_DIR, pins)  # downloads them
        except FileNotFoundError as error:
            self.skipTest(f"franz-go: {error}")
        for file in pins.glob("go.*"):
            shutil.copy(file, self.folder)
        self.follow("Go")

    def test_cpp(self) -> None:
        self.follow("C++")
