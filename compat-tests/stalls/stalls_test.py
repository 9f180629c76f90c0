# SPDX-License-Identifier: Apache-2.0
"""The stall injector and its runner, with the libraries of COMPAT_BUILD_DIR."""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

HERE = pathlib.Path(__file__).resolve().parent
WITH_FAULTY_DISK = """
import os, pathlib, subprocess, sys
from harness.disks import Disk
environment = os.environ | Disk(pathlib.Path(sys.argv[1])).environment
maps = subprocess.check_output(["cat", "/proc/self/maps"], env=environment, text=True)
assert "libcompat_stalls" in maps and "libcompat_faulty_disk" in maps
"""
BRIEF = ["--one_in=1", "--min_ms=1", "--max_ms=1"]


class StallsTest(unittest.TestCase):
    def setUp(self) -> None:
        self.build = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.build / "tests").symlink_to(pathlib.Path(os.environ["COMPAT_BUILD_DIR"], "tests"))

    def output_of(self, *arguments: str, code: int) -> str:
        command = [sys.executable, str(HERE / "run.py"), f"--build_dir={self.build}", *arguments]
        done = subprocess.run(command, cwd=HERE.parent, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def test_a_tight_timing_check_fails_only_under_stalls(self) -> None:
        for call in ("lock", "clock"):
            with self.subTest(call):
                check = [str(self.build / "tests" / "compat_tight_check"), call]
                subprocess.run(check, check=True)
                always = ["--one_in=1", "--gap_ms=1", "--max_ms=15"]
                output = self.output_of(*always, "--seed=7", "--", *check, code=1)
                self.assertIn("too slow\nFAILED with --seed=7: exit code 1", output)
                self.assertIn("0 of 1 runs passed", output)

    def test_an_entry_runs_with_its_environment_and_another_seed_each_time(self) -> None:
        (self.build / "CTestTestfile.cmake").write_text(
            'add_test(entry sh -c "date && echo $WORD $COMPAT_STALL_SEED >>seen")\n'
            "set_tests_properties(entry PROPERTIES ENVIRONMENT WORD=seed)\n"
            "add_test(entry_that_fails false)\n"
        )
        self.assertIn("2 of 2 runs passed", self.output_of(*BRIEF, "--runs=2", "en.ry", code=0))
        self.assertEqual((self.build / "seen").read_text(), "seed 1\nseed 2\n")
        self.assertIn("no ctest entry matches typo", self.output_of("entry", "typo", code=1))

    def test_a_pass_without_stalls_fails(self) -> None:
        output = self.output_of("--runs=1", f"--one_in={10**15}", "--", "true", code=1)
        self.assertIn("no stall was injected", output)

    def test_a_run_that_hangs_fails(self) -> None:
        self.assertIn("timed out", self.output_of("--timeout=1", "--", "sleep", "600", code=1))

    def test_it_is_loaded_beside_the_faulty_disk(self) -> None:
        check = [sys.executable, "-B", "-c", WITH_FAULTY_DISK, str(self.build)]
        self.output_of(*BRIEF, "--runs=1", "--", *check, code=0)


if __name__ == "__main__":
    unittest.main()
