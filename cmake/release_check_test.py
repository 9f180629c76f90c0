#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""release_check.py in a repository whose steps are shell commands, and the real list of steps."""

import pathlib
import re
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))
import release_steps
from checkout_case import CheckoutCase
from repository import ROOT, listed

# Each notes its seed, and runs the file of its name if that exists.
STEPS = """
def _fake(name, minutes, *others):
    command = f"echo {name} $GNEISS_TEST_SEED >>~/runs; [ ! -e {name} ] || . ./{name}"
    return Step(name, minutes, command, *others)
BUILDS = [_fake("compile", 10)]
STEPS = [_fake("soak", 60, ("compile",), True), _fake("long-others", 10, ("compile",))]
STEPS += [_fake("lint", 5)]
"""


class ReleaseCheckTest(CheckoutCase):
    def setUp(self) -> None:
        super().setUp()
        self.write("cmake/release_steps.py", (ROOT / "cmake/release_steps.py").read_text() + STEPS)
        self.first = self.commit("Replace the steps")

    def check(self, *options: str, runs: str, passes: bool) -> str:
        (self.scratch / "runs").write_text("")
        output = self.script("release_check.py", *options, passes=passes)
        lines = [line.split() for line in listed(self.scratch / "runs")]
        self.assertEqual([name for name, _ in lines], runs.split(), output)
        self.seeds = dict(lines)
        return output

    def test_it_starts_only_what_fits_and_resumes_on_another_machine(self) -> None:
        output = self.check("--minutes=15", runs="lint", passes=False)
        self.assertRegex(output, r"remaining.*: soak \(70\) long-others \(20\)\nincomplete: 1 of 3")
        self.commit("Record")
        self.move_to_a_fresh_clone()
        self.check("--minutes=30", runs="compile long-others", passes=False)
        self.check(runs="soak", passes=True)
        self.check(runs="", passes=True)

    def test_a_fix_repeats_only_the_failed_step_with_its_seed(self) -> None:
        self.write("soak", "false")
        self.commit("Break it")
        output = self.check(runs="compile soak long-others lint", passes=False)
        seed = self.seeds["soak"]
        self.assertNotEqual(seed, self.seeds["lint"])
        (failure,) = re.findall(rf"failed: (soak@\w+) at \w+ with seed {seed}", output)
        self.write("soak", "true")
        self.write("engine/log.cc", "fixed")
        self.commit(f"Fix the log\n\nFlaky-Cause: {failure} a race")
        self.write("engine/log_test.cc", "more")
        self.commit("Add a test")
        output = self.check(runs="compile soak", passes=True)
        self.assertEqual(self.seeds["soak"], seed)
        self.assertRegex(output, r"long-others lint\n  not seen: \w+ Fix the log\npassed: 3 of 3")
        self.assertEqual(len(listed(self.root / ".ci/release_results.txt")), 1 + 3)

    def test_an_unexplained_pass_after_a_failure_fails_the_check(self) -> None:
        self.write("lint", "! mkdir ~/failed")
        self.commit("Fail once")
        self.check("--steps=lint", runs="lint", passes=False)
        output = self.check(runs="lint compile soak long-others", passes=False)
        self.assertRegex(output, r"flaky.txt: lint@.*\nfailed: 3 of 3 steps pass")

    def test_a_new_candidate_repeats_the_steps_and_the_stalest_first(self) -> None:
        times = {"soak": 3, "long-others": 2, "lint": 1}
        lines = [f"{name} passed {self.first} 1 1 {at} {self.first}" for name, at in times.items()]
        self.write(".ci/release_results.txt", "\n".join([f"candidate {self.first}", *lines]))
        self.commit("Record")
        self.check(runs="", passes=True)
        self.check("--candidate=HEAD", "--minutes=0", runs="", passes=False)
        self.check(runs="lint compile long-others soak", passes=True)

    def test_a_failed_build_stops_only_the_steps_that_need_it(self) -> None:
        self.write("compile", "false")
        self.commit("Break the build")
        self.assertIn("build-compile.log", self.check(runs="compile lint", passes=False))

    def test_an_interrupted_step_has_no_result(self) -> None:
        self.write("long-others", "if mkdir ~/once; then kill $PPID; sleep 600; fi")
        self.commit("Interrupt once")
        self.check(runs="compile soak long-others", passes=False)
        self.check(runs="long-others lint", passes=True)

    def test_neither_uncommitted_changes_nor_variables_count(self) -> None:
        self.write("lint", '[ -n "${ONLY:-}" ]')
        self.commit("Fail")
        self.write("lint", "true")
        self.environment["ONLY"] = "one"
        self.assertIn("Uncommitted", self.check("--steps=lint", runs="lint", passes=False))

    def test_bad_options_are_named(self) -> None:
        for option in ("--steps=lnit", "--steps=(", "--candidate=nowhere"):
            output = self.check(option, runs="", passes=False)
            self.assertIn(f"={option.partition('=')[2]} is invalid", output)

    def test_the_gate_names_the_last_pass_of_what_it_leaves_out(self) -> None:
        self.check("--steps=long.*", runs="compile long-others", passes=True)
        self.write("long-others", "false")
        second = self.commit("Break it")
        self.check("--candidate=HEAD", "--steps=long.*", runs="compile long-others", passes=False)
        entries = (
            "add_test(a true)\nadd_test(b true)\nset_tests_properties(a PROPERTIES LABELS gate)"
        )
        self.write("build/CTestTestfile.cmake", entries)
        output = self.script("release_results.py", "build", passes=True)
        self.assertIn(f"1 entries, last passed at {self.first}, failed at {second}: b\n", output)
        self.assertIn("no recorded pass: soak lint\n", output)


class StepsTest(unittest.TestCase):
    def test_only_the_hour_of_faults_is_planned_for_over_30_minutes(self) -> None:
        steps = release_steps.BUILDS + release_steps.STEPS
        self.assertEqual([step.name for step in steps if step.minutes >= 30], ["soak-faults"])

    def test_the_workflow_runs_each_step_once(self) -> None:
        workflow = (ROOT / ".github/workflows/release-check.yml").read_text()
        regexes = " ".join(re.findall(r'^ +- "(.*)"$', workflow, re.MULTILINE)).split()
        names = [step.name for step in release_steps.STEPS]
        run = [name for regex in regexes for name in names if re.fullmatch(regex, name)]
        self.assertCountEqual(run, set(names))


if __name__ == "__main__":
    unittest.main()
