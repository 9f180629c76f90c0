# SPDX-License-Identifier: Apache-2.0
"""Checks the journal of a share group's workers.

A record's value is its plan, a letter for each delivery: A accept, L release, R reject. The last
letter repeats. All workers append to one file, one write a line, so its order is that of time:

    WORKER poll
    WORKER delivered PARTITION OFFSET DELIVERY_COUNT PLAN
    WORKER confirmed|failed PARTITION      the result of this poll's acknowledgements
"""

import collections
import dataclasses
from collections.abc import Mapping

DELIVERY_LIMIT = 5
Position = tuple[int, int]  # partition and offset


def action(plan: str, delivery_count: int) -> str:
    return plan[min(delivery_count, len(plan)) - 1]


@dataclasses.dataclass
class _Poll:
    line: int = 0
    previous_line: int = 0
    settling: list[Position] = dataclasses.field(default_factory=list)


class Journal:
    def __init__(self) -> None:
        self.confirmed_by: collections.Counter[str] = collections.Counter()
        self._line = 0
        self._polls: dict[str, _Poll] = collections.defaultdict(_Poll)
        self._settled_at: dict[Position, int] = {}
        self._plans: dict[Position, set[str]] = collections.defaultdict(set)
        self._actions: dict[Position, set[str]] = collections.defaultdict(set)
        self._violations: list[str] = []

    def add(self, line: str) -> None:
        self._line += 1
        match line.split():
            case [worker, "poll"]:
                self._polls[worker] = _Poll(self._line, self._polls[worker].line)
            case [worker, "delivered", partition, offset, count, plan]:
                self._deliver(worker, (int(partition), int(offset)), int(count), plan)
            case [worker, "confirmed", partition]:
                for position in self._polls[worker].settling:
                    if position[0] == int(partition):
                        self._settled_at.setdefault(position, self._line)
                        self.confirmed_by[worker] += 1
            case [_, "failed", _]:
                pass  # The broker may or may not have applied them.
            case _:
                raise ValueError(f"line {self._line} of the journal: {line!r}")

    def is_settled(self, position: Position) -> bool:
        return position in self._settled_at

    def check(self, plans: Mapping[Position, str], letters: Mapping[Position, int]) -> list[str]:
        """When the lag is 0. `letters` has the delivery count of each dead letter."""
        found = list(self._violations)
        for position, seen in self._plans.items():
            if seen != {plans.get(position)}:
                found.append(f"{position} was delivered with a wrong value: {seen}")
        for position in plans:
            if "A" not in self._actions[position] and position not in letters:
                found.append(f"{position} is lost: neither accepted nor a dead letter")
        for position, count in letters.items():
            if "R" not in self._actions[position] and count != DELIVERY_LIMIT:
                found.append(f"{position} is a dead letter without a reject, at count {count}")
        return found

    def _deliver(self, worker: str, position: Position, count: int, plan: str) -> None:
        poll = self._polls[worker]
        # Clients fetch one poll ahead, so they can return a record whose lock they have just lost.
        if self._settled_at.get(position, self._line) < poll.previous_line:
            self._violations.append(f"{position} was settled and came again in line {self._line}")
        if not 1 <= count <= DELIVERY_LIMIT:
            self._violations.append(f"{position} has delivery count {count} in line {self._line}")
        self._plans[position].add(plan)
        self._actions[position].add(action(plan, count))
        if action(plan, count) != "L":
            poll.settling.append(position)
