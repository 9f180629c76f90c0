# SPDX-License-Identifier: Apache-2.0

import unittest

from harness.readers import Event, Kind, check

BEGAN, READ, COMMITTED = Kind


class ReadersTest(unittest.TestCase):
    def wrong(self, *history: tuple[Kind, int]) -> str:
        return "\n".join(check([Event(kind, 0, offset) for kind, offset in history], {0: 3}))

    def test_a_group_that_reads_some_records_again_is_in_order(self) -> None:
        again = [(BEGAN, 0), (READ, 1), (COMMITTED, 1), (BEGAN, 1), (READ, 2), (COMMITTED, 3)]
        self.assertEqual(self.wrong(*again), "")

    def test_a_record_that_nobody_has_read_is_found(self) -> None:
        self.assertRegex(self.wrong((BEGAN, 0), (READ, 2)), "1 of 3 records were never read.* 1$")
        self.assertRegex(self.wrong(), "3 of 3 records were never read")

    def test_a_forgotten_commit_is_found(self) -> None:
        forgotten = [(BEGAN, 0), (READ, 1), (COMMITTED, 2), (BEGAN, 1), (READ, 2)]
        self.assertRegex(self.wrong(*forgotten), "commit 2 was acknowledged, .* began at 1")


if __name__ == "__main__":
    unittest.main()
