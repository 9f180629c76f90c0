# SPDX-License-Identifier: Apache-2.0
import unittest

from report import Results


def attempts(*statuses: str) -> Results:
    return Results("".join(f"{status}\ta.T#m[2]\tquorum\t1\twhy\n" for status in statuses))


class ResultsTest(unittest.TestCase):
    def test_a_failure_is_repeated_and_a_later_pass_is_reported(self) -> None:
        self.assertEqual(attempts("fail").to_repeat(["a.T quorum", "a.U quorum"]), ["a.T#m quorum"])
        self.assertTrue(attempts("fail", "pass").is_success())
        excuse = attempts("fail", "pass").summary()[0]
        self.assertEqual(excuse, "excused: a.T#m[2] (quorum) had failed: why")

    def test_no_later_attempt_hides_a_crash(self) -> None:
        self.assertIn("FAIL: ", attempts("crash", "pass").summary()[0])
        self.assertFalse(attempts("crash", "pass").is_success())

    def test_a_class_that_has_timed_out_is_repeated_as_it_was_selected(self) -> None:
        plan = ["a.T#m.* quorum whole"]
        timeout = "fail\ta.T\tquorum\t240\tno end\n"
        self.assertEqual(Results(timeout).to_repeat(plan), plan)
        self.assertEqual(Results(timeout + "finished\ta.T\tquorum\t0\t\n").to_repeat(plan), [])

    def test_a_run_without_a_passed_test_fails(self) -> None:
        self.assertFalse(attempts("excluded").is_success())


if __name__ == "__main__":
    unittest.main()
