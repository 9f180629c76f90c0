# SPDX-License-Identifier: Apache-2.0

import contextlib
import io
import unittest

from harness.excuses import GRACE_SECONDS, Excuse, Excuses


class ExcusesTest(unittest.TestCase):
    def setUp(self) -> None:
        self.now = 100.0
        self.excuses = Excuses(lambda: self.now)
        self.output = self.enterContext(contextlib.redirect_stdout(io.StringIO()))

    def claim(self, client: str = "reader") -> None:
        self.excuses.claim(Excuse.OFFSET_FETCH, client, self.now, "NOT_COORDINATOR")

    def wrong(self) -> str:
        return "\n".join(self.excuses.check())

    def test_an_error_of_each_client_during_a_fault_is_excused_and_counted(self) -> None:
        with self.excuses.fault():
            self.now += 1000
            self.claim("one")
            self.claim("other")
        self.assertEqual(self.wrong(), "")
        self.assertIn("excused: 2 times in 1 faults", self.output.getvalue())

    def test_an_error_before_any_fault_is_not_excused(self) -> None:
        self.claim()
        self.assertRegex(self.wrong(), "no fault was injected, but NOT_COORDINATOR")

    def test_an_error_long_after_the_last_fault_is_not_excused(self) -> None:
        with self.excuses.fault():
            pass
        self.now += GRACE_SECONDS + 1
        self.claim()
        self.assertRegex(self.wrong(), "no fault was injected")

    def test_one_fault_excuses_a_client_once(self) -> None:
        with self.excuses.fault():
            self.claim()
            self.claim()
        self.assertRegex(self.wrong(), "a second time")

    def test_an_error_that_comes_with_many_faults_is_not_excused(self) -> None:
        for number in range(20):
            with self.excuses.fault():
                if number < 4:
                    self.claim()
        self.assertRegex(self.wrong(), "4 of 20 faults, 3 are allowed")


if __name__ == "__main__":
    unittest.main()
