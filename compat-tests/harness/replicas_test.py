# SPDX-License-Identifier: Apache-2.0

import unittest

from harness.records import batch
from harness.replicas import BEFORE_LENGTH, batches, compare


def stored(first: int, values: list[bytes], epoch: int = 0) -> bytes:
    """A batch as a leader stores it."""
    data = batch(values)
    return first.to_bytes(8, "big") + data[8:12] + epoch.to_bytes(4, "big") + data[16:]


class ReplicasTest(unittest.TestCase):
    def setUp(self) -> None:
        self.data = stored(0, [b"a", b"b"]) + stored(2, [b"c"], epoch=3)
        self.log = list(batches(self.data))

    def test_batches_are_told_apart(self) -> None:
        found = [(one.first, one.last, one.epoch) for one in self.log]
        self.assertEqual(found, [(0, 1, 0), (2, 2, 3)])

    def test_the_end_of_a_torn_batch_is_left_out(self) -> None:
        for size in (1, BEFORE_LENGTH, len(stored(2, [b"c"])) - 1):
            torn = self.data + stored(3, [b"d"])[:size]
            self.assertEqual(list(batches(torn)), self.log)

    def test_equal_replicas_are_accepted(self) -> None:
        self.assertEqual(compare("t-0", {1: self.log, 2: list(self.log), 3: self.log}), [])

    def test_any_other_byte_or_end_is_found(self) -> None:
        others = {
            "a record": stored(0, [b"a", b"B"]) + stored(2, [b"c"], epoch=3),
            "an epoch": stored(0, [b"a", b"b"]) + stored(2, [b"c"], epoch=4),
            "less": stored(0, [b"a", b"b"]),
            "more": self.data + stored(3, [b"d"]),
            "nothing": b"",
        }
        for what, data in others.items():
            with self.subTest(what):
                wrong = compare("t-0", {1: self.log, 2: self.log, 3: list(batches(data))})
                self.assertEqual(len(wrong), 1)
                self.assertRegex(wrong[0], "^t-0: broker 1 has .*, broker 3 has ")


if __name__ == "__main__":
    unittest.main()
