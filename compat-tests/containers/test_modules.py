# SPDX-License-Identifier: Apache-2.0
"""Testcontainers' Kafka modules, unchanged, with our image's name.

Each is started by a small program in its own language, which prints "bootstrap=HOST:PORT" and ends
the container at the end of its input.
"""

import hashlib
import os
import pathlib
import shutil
import subprocess
import sys
import threading
from collections.abc import Sequence

import image
from exchange import ExchangeCase
from harness import java_programs, packages

STARTERS = pathlib.Path(__file__).resolve().parent / "starters"
WORK_DIR = pathlib.Path(os.environ["COMPAT_WORK_DIR"]).resolve()
ADDRESS = "bootstrap="
SECONDS = 240  # for a module to start or to end; most take one


def folder_with(files: Sequence[str], *commands: Sequence[str]) -> pathlib.Path:
    """A folder with these starters, in which the commands have run: once for all runs."""
    texts = [(STARTERS / name).read_bytes() for name in files]
    digest = hashlib.sha256(b"\0".join([*texts, repr(commands).encode()])).hexdigest()[:16]
    folder = WORK_DIR / f"containers-{digest}"
    if not (folder / "complete").exists():
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
        for name in files:
            shutil.copy(STARTERS / name, folder)
        for command in commands:
            packages.download(command[0], command, folder)
        (folder / "complete").touch()
    return folder


class ModulesTest(ExchangeCase):
    def need(self, *tools: str) -> None:
        missing = [tool for tool in tools if shutil.which(tool) is None]
        if missing:
            self.skipTest(f"needs {', '.join(missing)}")

    def check(self, *command: str, cwd: pathlib.Path = STARTERS) -> None:
        with subprocess.Popen(
            command, cwd=cwd, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
        ) as starter:
            patience = threading.Timer(SECONDS, starter.kill)
            patience.start()
            try:
                assert starter.stdout is not None  # a pipe
                lines = []
                for line in starter.stdout:
                    lines.append(line)
                    if line.startswith(ADDRESS):
                        break
                else:
                    self.fail(f"the module did not start: {''.join(lines)}")
                self.exchange(line.strip().removeprefix(ADDRESS))
            finally:
                starter.communicate()
                patience.cancel()
            self.assertEqual(starter.returncode, 0)

    def check_java(self, module: str) -> None:
        self.need("java", "javac", "mvn")
        archives = packages.classpath(WORK_DIR, STARTERS / "pom.xml")
        classes = WORK_DIR / "containers-classes"
        java_programs.compile_into(classes, archives, [STARTERS / "StartModule.java"])
        path = f"{classes}{os.pathsep}{archives}"
        self.check("java", "-cp", path, "StartModule", module, image.name())

    def test_java_apache(self) -> None:
        self.check_java("apache")

    def test_java_confluent(self) -> None:
        self.check_java("confluent")

    def test_java_older(self) -> None:
        self.check_java("older")

    def test_java_older_with_kraft(self) -> None:
        self.check_java("older-kraft")

    def test_go(self) -> None:
        self.need("go")
        folder = folder_with(
            ["main.go"],
            ["go", "mod", "init", "gneiss/compat"],
            ["go", "get", "github.com/testcontainers/testcontainers-go/modules/kafka@v0.45.0"],
            ["go", "mod", "tidy"],
            ["go", "build", "-o", "start", "."],
        )
        self.check(str(folder / "start"), image.name())

    def test_python(self) -> None:
        self.check(sys.executable, "start.py", "zookeeper", image.name())

    def test_python_with_kraft(self) -> None:
        self.check(sys.executable, "start.py", "kraft", image.name())

    def test_node(self) -> None:
        self.need("node", "npm")
        install = ["npm", "install", "--no-audit", "--no-fund", "@testcontainers/kafka@12.2.0"]
        folder = folder_with(["start.mjs"], install)
        self.check("node", "start.mjs", image.name(), cwd=folder)

    def test_rust(self) -> None:
        self.need("cargo")
        engine = image.engine_version()
        if engine["Name"].startswith("Podman") and engine["Version"].startswith("4."):
            self.skipTest("podman 4 does not tell the addresses of ports, which the module reads")
        folder = folder_with(["Cargo.toml", "main.rs"], ["cargo", "build", "--quiet"])
        self.check(str(folder / "target" / "debug" / "start"), *image.name().rsplit(":", 1))

    def test_dotnets_calls_for_apache(self) -> None:
        self.check(sys.executable, "start_as_dotnet.py", "apache", image.name())

    def test_dotnets_calls_for_confluent(self) -> None:
        self.check(sys.executable, "start_as_dotnet.py", "confluent", image.name())
