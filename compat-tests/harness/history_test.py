# SPDX-License-Identifier: Apache-2.0

import unittest

from harness.history import History


class HistoryTest(unittest.TestCase):
    def test_each_anomaly_is_reported(self) -> None:
        history = History()
        history.allowed |= set("abc")
        history.note("acknowledged", {0: "a"})
        history.note("read", {1: "b"})
        for log, expected in {
            "ab": [],
            "abc": [],
            "a": ["lost"],
            "cb": ["lost"],
            "ba": ["lost", "lost"],
            "aba": ["duplicated"],
            "abd": ["extra"],
        }.items():
            found = [what.partition(":")[0] for what in history.check(dict(enumerate(log)))]
            self.assertEqual(found, expected, log)
