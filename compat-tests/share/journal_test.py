# SPDX-License-Identifier: Apache-2.0
"""The checker reports each kind of violation, and nothing in a correct history."""

import unittest

from journal import DELIVERY_LIMIT, Journal

DELIVERY = "a poll; a delivered 0 7 1 A"
AGAIN = "b poll; b poll; b delivered 0 7 1 A"


def check(history: str, plan: str = "A", letter: int = 0) -> str:
    journal = Journal()
    for line in history.split(";"):
        journal.add(line)
    return "\n".join(journal.check({(0, 7): plan}, {(0, 7): letter} if letter else {}))


class JournalTest(unittest.TestCase):
    def test_confirmed_record_must_not_come_again(self) -> None:
        self.assertIn("came again", check(f"{DELIVERY}; a confirmed 0; {AGAIN}"))

    def test_unconfirmed_record_may_come_again(self) -> None:
        self.assertEqual(check(f"{DELIVERY}; a failed 0; a confirmed 1; {AGAIN}"), "")

    def test_prefetched_record_is_no_redelivery(self) -> None:
        history = f"b poll; {DELIVERY}; a confirmed 0; b poll; b delivered 0 7 1 A"
        self.assertEqual(check(history), "")

    def test_undelivered_record_is_lost(self) -> None:
        self.assertIn("lost", check("a poll"))

    def test_rejected_record_needs_a_dead_letter(self) -> None:
        self.assertIn("lost", check("a delivered 0 7 1 R", "R"))
        self.assertEqual(check("a delivered 0 7 1 R", "R", letter=1), "")

    def test_released_record_is_a_dead_letter_only_at_the_limit(self) -> None:
        self.assertIn("without a reject", check("a delivered 0 7 1 L", "L", letter=1))
        self.assertEqual(check("a delivered 0 7 1 L", "L", letter=DELIVERY_LIMIT), "")

    def test_count_and_value_are_checked(self) -> None:
        self.assertIn("delivery count", check(f"a delivered 0 7 {DELIVERY_LIMIT + 1} A"))
        self.assertIn("wrong value", check(DELIVERY, "LA"))
