# SPDX-License-Identifier: Apache-2.0
"""The real pip and Maven, with an index on a loopback port that refuses connections."""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT))
from harness.ports import reserve_port

MIRROR = "<settings><mirrors><mirror><id>m</id><mirrorOf>*</mirrorOf><url>{}</url></mirror>"
CASE = """
import unittest
from harness import unit
class Case(unittest.TestCase):
    def test(self):
        {}
unittest.main(testRunner=unit.Runner)
"""


class UnreachableIndexTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.url = f"http://127.0.0.1:{reserve_port('127.0.0.1')}/"

    def run_program(self, text: str, code: int, **variables: str) -> str:
        done = subprocess.run(
            [sys.executable, "-c", f"from harness import packages\n{text}"],
            cwd=self.folder,
            env={"PATH": os.environ["PATH"], "PYTHONPATH": str(ROOT), **variables},
            capture_output=True,
            text=True,
            check=False,
        )
        self.assertEqual(done.returncode, code, done.stderr)
        self.assertEqual("Traceback" in done.stderr, code == 1, done.stderr)
        return done.stdout + done.stderr

    def test_pip(self) -> None:
        call = f"packages.python_with('.', '{ROOT}/helm/requirements.txt')"
        pip = {"PIP_CONFIG_FILE": os.devnull, "PIP_INDEX_URL": self.url, "PIP_RETRIES": "1"}
        self.assertIn("\nskipped: pip cannot reach", self.run_program(call, 77, **pip))
        self.run_program(call, 1, PIP_NO_INDEX="1", **pip)  # a missing package is a failure

    @unittest.skipUnless(shutil.which("mvn"), "needs Maven")
    def test_maven_is_asked_once_in_a_run(self) -> None:
        (self.folder / ".m2").mkdir()
        (self.folder / ".m2/settings.xml").write_text(
            MIRROR.format(self.url) + "</mirrors></settings>"
        )
        call = f"packages.classpath('.', '{ROOT}/kafka/pom.xml')"
        variables = {"MAVEN_OPTS": f"-Duser.home={self.folder}", "COMPAT_RUN_DIR": "."}
        self.assertIn(self.url, self.run_program(call, 77, **variables))
        output = self.run_program(CASE.format(call), 0, **variables)
        self.assertIn("Case.test: Maven cannot reach", output)
        self.assertNotIn(self.url, output)


if __name__ == "__main__":
    unittest.main()
