# SPDX-License-Identifier: Apache-2.0
"""Runs the projects of this folder on the built packages, in a temporary directory."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from harness import packages

HERE = Path(__file__).resolve().parent
BUILDER = HERE.parents[1] / "packaging/testing/build_packages.py"
WORK_DIR = os.environ["COMPAT_WORK_DIR"]


class PackagesTest(unittest.TestCase):
    root: Path

    @classmethod
    def setUpClass(cls) -> None:
        cls.root = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="with space ")))
        shutil.copytree(HERE, cls.root, dirs_exist_ok=True)
        cls.call(BUILDER, "--build_dir", os.environ["COMPAT_BUILD_DIR"], "--to", cls.root)

    @classmethod
    def call(cls, *command: str | Path) -> None:
        environment = {**os.environ, "PYTHONPATH": str(cls.root / "site"), "TMPDIR": str(cls.root)}
        environment["GNEISS_SEED"] = environment["GNEISS_FROM"] = "must-be-ignored"
        subprocess.run(command, cwd=cls.root, env=environment, check=True)

    def tearDown(self) -> None:
        self.assertEqual(list(self.root.glob("gneiss-test-*")), [])

    def run_junit(self, project: str) -> None:
        (jar,) = self.root.glob("*.jar")
        classpath = f"{project}:{jar}:{packages.classpath(WORK_DIR, HERE / project / 'pom.xml')}"
        self.call("javac", "-cp", classpath, "-d", project, *(self.root / project).glob("*.java"))
        java = [
            "java",
            "-XX:TieredStopAtLevel=1",
            f"-Djava.io.tmpdir={self.root}",
            "-cp",
            classpath,
        ]
        launcher = ["org.junit.platform.console.ConsoleLauncher", "execute", "--details=summary"]
        self.call(*java, *launcher, "--fail-if-no-tests", "--select-package=example")

    def test_wheel(self) -> None:
        python = packages.python_with(WORK_DIR, HERE / "requirements.txt")
        (wheel,) = self.root.glob("*.whl")
        pip = packages.pip_for(WORK_DIR, python)
        self.call(*pip, "install", "--no-index", "--no-deps", "--target=site", wheel)
        self.call(python, "-m", "pytest", "-p", "pytester", "-W", "error", "pytest_project")

    def test_junit(self) -> None:
        self.run_junit("junit")

    def test_spring_boot(self) -> None:
        self.run_junit("spring")
