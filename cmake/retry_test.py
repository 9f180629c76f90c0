#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The retries of run_tests.py with the real ctest, on entries that fail only the first time."""

import pathlib
import shlex
import shutil
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))
from checkout_case import CheckoutCase
from repository import ROOT


def prints(text: str) -> str:
    return f"echo {shlex.quote(text)}; exit 1"


def googletest(text: str, case: str = "NetTest.Connects") -> str:
    return prints(
        f"[ RUN      ] {case}\nrecords/net_test.cc:42: Failure\n{text}\n"
        f"I20270102 10:00:00.0 1 log.cc:1] 10 records\n[  FAILED  ] {case} (3 ms)"
    )


def python_tests(*bodies: str) -> str:
    source = "import unittest\nfrom harness.waiting import wait_until\n"
    source += "class Test(unittest.TestCase):\n"
    source += "".join(f"  def test_{i}(self):\n    {body}\n" for i, body in enumerate(bodies))
    return (
        f"mkdir $$; cd $$; printf %s {shlex.quote(source)} >suite.py; echo 10 records\n"
        f"PYTHONPATH={ROOT}/compat-tests exec {sys.executable} -m harness.unit -v suite"
    )


WAITS = "wait_until(lambda: None, 'a leader', 0)"
TIMEOUT = python_tests(WAITS)
RETRIED = {
    "timeout": TIMEOUT,
    "chained": python_tests("try: 1 / 0\n    finally: raise ConnectionRefusedError"),
    "error_code": python_tests("error_code = 6; self.assertEqual(error_code, 0)"),
    "unit_timeout": googletest("Value of: ComesTrue(is_open)\n  Actual: false\nExpected: true"),
    "kafka": prints("admin on kafka: timed out\ndifferential: FAILED"),
    "port": prints("bind: Address already in use"),
}
NEVER_RETRIED = {
    "segfault": "kill -SEGV $$",
    "abort": "kill -ABRT $$",
    "killed": "kill -KILL $$",
    "child_segfault": "sh -c 'kill -SEGV $$' 2>&1; exit 1",
    "broker_crash": f"({TIMEOUT}); echo the process of log crashed with SIGBUS; exit 1",
    "check": f"echo 'F20270102 10:00:00.0 1 log.cc:1] impossible'; {TIMEOUT}",
    "rocksdb": prints("gneiss: db.cc:1: f(): Assertion `x' failed."),
    "sanitizer": prints("WARNING: ThreadSanitizer: data race"),
    "lost": python_tests("self.fail('100 acknowledged records are lost, the first is 10')"),
    "doubled": python_tests("self.fail('partition 0, exact: 7 stored twice (behind 7)')"),
    "gap": python_tests("raise RuntimeError('KafkaError{code=OUT_OF_ORDER_SEQUENCE_NUMBER}')"),
    "other_bytes": python_tests("self.assertEqual([b'a'], [b'b'])"),
    "too_few": python_tests("self.assertGreaterEqual(len([]), 1)"),
    "bare_assert": python_tests("assert [1] == [1, 1]"),
    "unpacked": python_tests("(only,) = [1, 1]"),
    "never_arrives": python_tests("wait_until(lambda: None, '12 records', 0)"),
    "polled": python_tests("wait_until(lambda: ['a'] == ['a', 'b'], 'both', 0)"),
    "unit_polled": googletest("Value of: ComesTrue(End() == 3)\n  Actual: false\nExpected: true"),
    "accepted": python_tests("self.assertRaises(OSError, int)"),
    "differs": prints("0 differences are meant, 1 are not\ndifferential: FAILED"),
    "behind_a_timeout": python_tests(WAITS, "self.assertEqual(1, 2)"),
    "checker": f"echo 'test_x: WRONG: 7 is not there'; {TIMEOUT}",
    "own_format": prints("partition 0: 3 records stored, 4 sent\nFAILED with COMPAT_SEED=1"),
    "junit": prints("AssertionFailedError: expected: <a> but was: <b>"),
    "unit": googletest('Expected equality of these values:\n  got\n    Which is: "a"\n  "b"'),
    "simulated": googletest("Failed\ntimed out", "RaftSimulationTest.Runs"),
}


class RetryTest(CheckoutCase):
    def run_entries(
        self, scripts: dict[str, str], *options: str, passes: bool, later: str = "", more: str = ""
    ) -> str:
        """Each entry runs its script the first time, and `later` the second."""
        shutil.rmtree(self.root / "build", ignore_errors=True)
        for name, script in scripts.items():
            self.write(
                f"build/{name}",
                f"echo {name}$GNEISS_TEST_SEED >>runs\n"
                f"[ ! -e {name}.ran ] || {{ {later or 'true'}; exit; }}\n: >{name}.ran\n{script}",
            )
        entries = "".join(f"add_test({name} sh {name})\n" for name in scripts)
        self.write("build/CTestTestfile.cmake", entries + more)
        arguments = ["build/test.xml", "--test-dir=build", "--retries=3", *options]
        return self.script("run_tests.py", *arguments, passes=passes)

    def runs(self) -> list[str]:
        return sorted((self.root / "build" / "runs").read_text().split())

    def test_a_pass_on_retry_is_reported_and_leaves_a_line_and_logs(self) -> None:
        self.environment["GNEISS_TEST_SEED"] = "7"
        keeps = "mkdir -p compat/f; echo why >compat/f/node-1.log; echo see $PWD/compat/f\n"
        output = self.run_entries({"good": "true", "slow": keeps + TIMEOUT}, passes=True)
        self.assertEqual(self.runs(), ["good7", "slow7", "slow7"])
        self.assertRegex(output, r"(?s)\nflaky: slow@.*waiting for a leader.*\nflaky: 2 passed")
        (line,) = self.flaky_lines()
        self.assertRegex(line, r"^slow@\w+ \w{10} suite.Test.test_0$")
        kept = self.scratch / ".local/state/gneiss/flaky" / line.split()[0]
        self.assertIn("waiting for a leader", (kept / "output.log").read_text())
        self.assertEqual((kept / "f-node-1.log").read_text(), "why\n")

    def test_timeouts_and_errors_are_retried(self) -> None:
        self.run_entries(RETRIED, "--retries=99", passes=True)
        self.assertEqual(len(self.flaky_lines()), len(RETRIED))

    def test_crashes_and_wrong_records_are_never_retried(self) -> None:
        output = self.run_entries(NEVER_RETRIED, "--retries=99", passes=False)
        self.assertEqual([one for one in NEVER_RETRIED if f"not retried: {one}:" not in output], [])
        self.assertEqual(self.runs(), sorted(NEVER_RETRIED))
        self.assertEqual(self.flaky_lines(), [])

    def test_simulations_fuzzers_and_linters_are_never_retried(self) -> None:
        for label in ("simulation", "fuzzer", "linter"):
            more = f"set_tests_properties(a PROPERTIES LABELS {label})"
            self.run_entries({"a": "false"}, passes=False, more=more)
            self.assertEqual(self.runs(), ["a"])

    def test_a_hang_is_never_retried(self) -> None:
        more = "set_tests_properties(a PROPERTIES TIMEOUT 0.1)"
        output = self.run_entries({"a": "exec sleep 600"}, passes=False, more=more)
        self.assertIn("not retried: a: ctest reports Timeout", output)

    def test_there_is_one_retry_and_it_may_skip_nothing(self) -> None:
        for later in ("false", "echo skipped: the case"):
            self.run_entries({"a": "false"}, passes=False, later=later)
            self.assertEqual(self.runs(), ["a", "a"])
        self.assertEqual(self.flaky_lines(), [])

    def test_the_runs_of_a_gate_share_three_retries(self) -> None:
        self.run_entries(dict.fromkeys("abcd", "false"), passes=False)
        self.assertEqual(self.runs(), list("abcd"))
        self.environment["GNEISS_RETRIED"] = str(self.scratch / "retried")
        self.run_entries(dict.fromkeys("abc", "false"), passes=True)
        self.run_entries({"d": "false"}, passes=False)

    def test_retries_can_be_turned_off(self) -> None:
        self.run_entries({"a": "false"}, "--retries=0", passes=False)

    def test_a_line_outlives_the_clone_that_found_it(self) -> None:
        self.run_entries({"a": "false"}, passes=True)
        lines = self.flaky_lines()
        self.move_to_a_fresh_clone()
        self.assertEqual(self.flaky_lines(), [])
        self.script("flaky_list.py", "--max=1", passes=True)
        self.assertEqual(self.flaky_lines(), lines)

    def test_only_a_cause_or_fifty_passes_remove_a_line(self) -> None:
        self.write(".ci/flaky.txt", "a@1 commit\nb@1 commit\n")
        self.commit("Add two")
        self.write(".ci/flaky.txt", "")
        self.commit("Drop them\n\nFlaky-Cause: a@1\nFlaky-Passes: b@1 49 under stalls")
        self.script("flaky_list.py", "--max=1", passes=False)
        self.assertEqual(len(self.flaky_lines()), 2)
        self.commit("Fix them\n\nFlaky-Cause: a@1 a race\nFlaky-Passes: b@1 50 under stalls")
        self.script("flaky_list.py", "--max=0", passes=True)
        self.assertEqual(self.flaky_lines(), [])


if __name__ == "__main__":
    unittest.main()
