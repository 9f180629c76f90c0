#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""run_compat.py on a suite that passes whatever becomes of its processes."""

import argparse
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE))
from harness.shards import shard

SUITE = """\
from harness.process import Process
node = Process(["sh", "-c"], "log")
node.spawn("echo last words; kill -%s $$")
node.process.wait()
%s
"""


class CrashTest(unittest.TestCase):
    def run_suite(self, signal: str, afterwards: str) -> subprocess.CompletedProcess[str]:
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copy(HERE / "run_compat.py", root)
        (root / "harness").symlink_to(HERE / "harness")
        (root / "crash").mkdir()
        (root / "crash" / "run.sh").write_text(f"exec {sys.executable} suite.py")
        (root / "suite.py").write_text(SUITE % (signal, afterwards))
        command = ["env", "-u", "BOOTSTRAP", sys.executable, "run_compat.py", "crash"]
        return subprocess.run(command, cwd=root, capture_output=True, text=True, check=False)

    def test_a_crash_that_no_test_notices_fails_the_suite(self) -> None:
        for afterwards in ("", "node.spawn('true')", "node.kill(); node.log.unlink()"):
            with self.subTest(afterwards):
                done = self.run_suite("SEGV", afterwards)
                self.assertEqual(done.returncode, 1)
                self.assertIn("crashed with SIGSEGV:\nlast words", done.stdout)

    def test_a_kill_is_no_crash(self) -> None:
        self.assertEqual(self.run_suite("KILL", "node.kill()").returncode, 0)


class ShardTest(unittest.TestCase):
    def test_the_shards_have_each_item_once(self) -> None:
        items = [item for part in (1, 2, 3) for item in range(10)[shard(f"{part}/3")]]
        self.assertCountEqual(items, range(10))

    def test_a_shard_that_does_not_exist_is_refused(self) -> None:
        for text in ("0/3", "4/3", "1/0", "2"):
            self.assertRaises(argparse.ArgumentTypeError, shard, text)


if __name__ == "__main__":
    unittest.main()
