# SPDX-License-Identifier: Apache-2.0
"""The base of the tests of scripts that write to their checkout and read its history."""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

from repository import ROOT, listed


class CheckoutCase(unittest.TestCase):
    """A git repository with this folder's scripts, and a state directory beside it."""

    def setUp(self) -> None:
        self.scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.root = self.scratch / "checkout"
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(self.scratch)}
        self.write(".gitignore", "/build*/\n__pycache__/\n")
        for name in ("flaky.txt", "release_results.txt", "environment.sh"):
            self.write(f".ci/{name}", "")
        shutil.copytree(ROOT / "cmake", self.root / "cmake")
        self.git("init", "--initial-branch=main")
        self.commit("Begin")

    def write(self, name: str, text: str) -> None:
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def git(self, *arguments: str) -> str:
        command = ["git", "-c", "user.name=test", "-c", "user.email=test@invalid", *arguments]
        return subprocess.check_output(command, cwd=self.root, env=self.environment, text=True)

    def commit(self, message: str) -> str:
        self.git("add", "--all")
        self.git("commit", "--allow-empty", "--message", message)
        return self.git("rev-parse", "--short=10", "HEAD").strip()

    def move_to_a_fresh_clone(self) -> None:
        clone = tempfile.mkdtemp(dir=self.scratch)
        self.git("clone", "--quiet", ".", clone)
        self.root = pathlib.Path(clone)

    def script(self, name: str, *arguments: str, passes: bool) -> str:
        done = subprocess.run(
            [sys.executable, f"cmake/{name}", *arguments],
            cwd=self.root,
            env=self.environment,
            capture_output=True,
            text=True,
            check=False,
        )
        self.assertNotIn("Traceback", done.stderr)
        self.assertEqual(done.returncode == 0, passes, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def flaky_lines(self) -> list[str]:
        return listed(self.root / ".ci" / "flaky.txt")
