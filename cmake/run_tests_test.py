#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""run_tests.py with the real ctest, on entries that are shell scripts."""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

ROOT = pathlib.Path(__file__).resolve().parents[1]
GOOGLETEST = """\
[ RUN      ] NetTest.Ipv6
net_test.cc:42: Skipped
no IPv6
a log line of the fixture's destructor
[  SKIPPED ] NetTest.Ipv6 (0 ms)
[  SKIPPED ] 1 test, listed below:
[  SKIPPED ] NetTest.Ipv6
"""
UNITTEST = """\
import unittest
class GoTest(unittest.TestCase):
    def test_login(self):
        self.skipTest("needs go")
"""


class RunTestsTest(unittest.TestCase):
    def run_entries(self, *options: str, **scripts: str) -> tuple[int, list[str]]:
        """The exit code, and the lines between those of ctest and `last_line`."""
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "clients.py").write_text(UNITTEST)
        with open(folder / "CTestTestfile.cmake", "w", encoding="utf-8") as entries:
            for name, script in scripts.items():
                (folder / name).write_text(script)
                entries.write(f"add_test({name} sh {name})\n")
                entries.write(f"set_tests_properties({name} PROPERTIES SKIP_RETURN_CODE 77)\n")
        command = [ROOT / "cmake" / "run_tests.py", folder / "report.xml", "--test-dir", folder]
        command += options
        done = subprocess.run(command, capture_output=True, errors="replace", check=False)
        *lines, self.last_line = done.stdout.rpartition("\n\n")[2].splitlines()
        return done.returncode, lines

    def test_the_last_line_says_whether_anything_was_skipped(self) -> None:
        for script, expected in {
            "true": "complete: 2 passed, 0 failed, 0 skipped",
            "exit 77": "incomplete: 1 passed, 0 failed, 1 skipped",
            "echo 'excused: once'; exit 77": "incomplete: 1 passed, 0 failed, 1 skipped",
            "echo 'skipped: a case'": "incomplete: 2 passed, 0 failed, 1 skipped",
            "false": "failed: 1 passed, 1 failed, 0 skipped",
            "echo 'skipped: a case'; false": "failed and incomplete: 1 passed, 1 failed, 1 skipped",
        }.items():
            self.run_entries(good="true", other=script)
            self.assertEqual(self.last_line, expected)

    def test_each_kind_of_skip_is_named_with_its_reason(self) -> None:
        code, lines = self.run_entries(
            containers="echo 'skipped: no engine'; exit 77",
            net=f"seq 10000; cat <<'END'\n{GOOGLETEST}END\n",
            security=f"PYTHONPATH={ROOT}/compat-tests {sys.executable} -m harness.unit clients",
            silent="exit 77",
            soak="echo 'excused: 2 times'",
        )
        self.assertEqual(code, 0)
        self.assertEqual(
            lines,
            [
                "excused: soak: 2 times",
                "skipped: containers: no engine",
                "skipped: net: NetTest.Ipv6: no IPv6",
                "skipped: security: clients.GoTest.test_login: needs go",
                "skipped: silent: SKIP_RETURN_CODE=77",
            ],
        )

    def test_a_failed_entry_fails_the_run(self) -> None:
        code, lines = self.run_entries(good="true", bad="printf '\\377\\001 why'; false")
        self.assertNotEqual(code, 0)
        self.assertEqual(lines[:2], ["Nothing was skipped or excused.", "failed: bad:"])
        self.assertIn("why", lines[2])

    def test_frames_of_libraries_do_not_hide_the_cause(self) -> None:
        frames = '  File "/usr/lib/python3.11/x.py", line 1, in f\n    f()\n' * 100
        _, lines = self.run_entries(
            bad=f"cat <<'END'\nERROR: test\n{frames}OSError: why\nEND\nfalse"
        )
        self.assertEqual(lines[2:], ["ERROR: test", "OSError: why"])

    def allow_skips(self, patterns: str) -> None:
        path = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "allowed")
        path.write_text(patterns)
        self.enterContext(mock.patch.dict(os.environ, GNEISS_ALLOWED_SKIPS=str(path)))

    def test_in_ci_only_listed_cases_may_be_skipped(self) -> None:
        self.allow_skips("# why\n\nnet: NetTest.Ipv6: *\n")
        script = f"cat <<'END'\n{GOOGLETEST}END\n"
        self.assertEqual(self.run_entries(net=script)[0], 0)
        code, lines = self.run_entries(other=script)
        self.assertNotEqual(code, 0)
        self.assertIn("does not allow skipping other: NetTest.Ipv6", lines[-1])

    def test_in_ci_no_pattern_allows_a_skipped_entry(self) -> None:
        self.allow_skips("*\n")
        code, lines = self.run_entries(helm="exit 77")
        self.assertNotEqual(code, 0)
        self.assertEqual(lines[-1], "failed: helm did not run")

    def test_each_selected_name_has_to_exist(self) -> None:
        self.assertEqual(self.run_entries("--only=g.*d", good="true", bad="false")[0], 0)
        code, lines = self.run_entries("--only=good renamed", good="true")
        self.assertNotEqual(code, 0)
        self.assertEqual(lines[-1], "failed: no entry matches renamed")

    def test_no_entry_fails_the_run(self) -> None:
        self.assertNotEqual(self.run_entries()[0], 0)


if __name__ == "__main__":
    unittest.main()
