# SPDX-License-Identifier: Apache-2.0
"""The checker has to find each kind of damage in histories from many seeds, and none in good ones,
or a passing run would say nothing."""

import dataclasses
import itertools
import random
import unittest
from collections.abc import Callable

from harness.transaction_checker import Outcome, Seen, Sent, check

SEEDS = range(200)
PARTITIONS = 3


class History:
    """A good one: random transactions, copied by random transactions, read by a live reader."""

    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.sent: list[Sent] = []
        self.outcomes: dict[str, Outcome] = {}
        self._numbers = [0] * PARTITIONS
        for transaction in range(self.random.randrange(10, 40)):
            self._write(f"input {transaction}")
        self.copy: list[Seen] = []
        for partition in range(PARTITIONS):
            self._copy(partition)
        self.live = list(self.copy)
        self.random.shuffle(self.live)
        self.live.sort(key=lambda one: one.offset)  # partitions are read side by side

    def _write(self, transaction: str) -> None:
        self.outcomes[transaction] = self.random.choice(
            [*3 * [Outcome.COMMITTED], Outcome.ABORTED, Outcome.UNKNOWN]
        )
        for _ in range(self.random.randrange(2, 6)):
            partition = self.random.randrange(PARTITIONS)
            self.sent.append(Sent(partition, self._numbers[partition], transaction))
            self._numbers[partition] += 1

    def _copy(self, partition: int) -> None:
        left = [
            one.number
            for one in self.sent
            if one.partition == partition and self.outcomes[one.transaction] is Outcome.COMMITTED
        ]
        offset = 0
        while left:
            offset += self.random.randrange(4)  # aborted ones and markers
            part, left = left[:5], left[5:]
            for number in part:
                self.copy.append(
                    Seen(partition, offset, number, f"copy {partition} to {part[-1]}", len(part))
                )
                offset += 1

    def wrong(self) -> list[str]:
        return check(self.sent, self.outcomes, self.copy, self.live)

    def pick(self) -> int:
        """The place of a record in the copy that has another one of its partition behind it."""
        return self.random.choice(
            [
                place
                for place, (one, following) in enumerate(itertools.pairwise(self.copy))
                if one.partition == following.partition
            ]
        )


def lose(history: History) -> None:
    lost = history.copy.pop(history.pick())
    history.live.remove(lost)


def duplicate(history: History) -> None:
    twice = history.copy[history.pick()]
    end = max(one.offset for one in history.copy if one.partition == twice.partition) + 1
    history.copy.append(dataclasses.replace(twice, offset=end))


def reorder(history: History) -> None:
    place = history.pick()
    one, other = history.copy[place : place + 2]
    history.copy[place : place + 2] = [
        dataclasses.replace(other, offset=one.offset),
        dataclasses.replace(one, offset=other.offset),
    ]


def source_of(history: History, one: Seen) -> Sent:
    (sent,) = [
        sent
        for sent in history.sent
        if (sent.partition, sent.number) == (one.partition, one.number)
    ]
    return sent


def show_aborted(history: History) -> None:
    one = history.copy[history.pick()]
    sent = source_of(history, one)
    history.outcomes[sent.transaction] = Outcome.ABORTED


def show_what_goes(history: History) -> None:
    """A reader gets a record that a later one does not get."""
    one = history.copy[history.pick()]
    history.live.append(dataclasses.replace(one, offset=1_000_000))


def tear_copy(history: History) -> None:
    """One record of a copier's transaction is missing: its transaction had one more."""
    place = history.pick()
    torn = history.copy[place].transaction
    history.copy = [
        dataclasses.replace(one, size=one.size + 1) if one.transaction == torn else one
        for one in history.copy
    ]


def tear_input(history: History) -> None:
    """A transaction whose writer does not know its end is there but for a record."""
    one = history.copy[history.pick()]
    sent = source_of(history, one)
    history.outcomes[sent.transaction] = Outcome.UNKNOWN
    history.sent.append(Sent(0, 1_000_000, sent.transaction))


def change(history: History) -> None:
    place = history.random.randrange(len(history.live))
    history.live[place] = dataclasses.replace(history.live[place], number=1_000_000)


def skip(history: History) -> None:
    history.live.remove(history.copy[history.pick()])


def go_back(history: History) -> None:
    history.live.append(history.copy[history.pick()])


DAMAGES: list[tuple[str, Callable[[History], None]]] = [
    ("lost", lose),
    ("duplicated", duplicate),
    ("reordered", reorder),
    ("aborted read", show_aborted),
    ("aborted read", show_what_goes),
    ("torn", tear_copy),
    ("torn", tear_input),
    ("changed", change),
    ("skipped", skip),
    ("went back", go_back),
]


class CheckerTest(unittest.TestCase):
    def test_good_histories_are_accepted(self) -> None:
        for seed in SEEDS:
            with self.subTest(seed=seed):
                self.assertEqual(History(seed).wrong(), [])

    def test_each_damage_is_found_by_its_name(self) -> None:
        for kind, damage in DAMAGES:
            for seed in SEEDS:
                with self.subTest(damage=damage.__name__, seed=seed):
                    history = History(seed)
                    damage(history)
                    kinds = {wrong.split(":")[0] for wrong in history.wrong()}
                    self.assertIn(kind, kinds)


if __name__ == "__main__":
    unittest.main()
