# SPDX-License-Identifier: Apache-2.0
"""What a history of transactions and of their readers must not show.

The anomalies are those of Jepsen's workload for Kafka, with its names in brackets:

    lost          a committed record that no reader gets (lost-write)
    duplicated    a record that is there twice (duplicate)
    reordered     records of a partition in another order than they were written (nonmonotonic-send)
    aborted read  a record of an aborted transaction, or one that was gone later (G1a)
    torn          a transaction of which only a part is there (G1b)
    changed       another record than before at the same offset (inconsistent-offsets)
    skipped       a reader went past a record (poll-skip)
    went back     a reader got an offset again, or an earlier one (nonmonotonic-poll)
"""

import collections
import dataclasses
import enum
from collections.abc import Iterable, Sequence


class Outcome(enum.Enum):
    """How a transaction ended, as far as its writer knows."""

    COMMITTED = enum.auto()
    ABORTED = enum.auto()
    UNKNOWN = enum.auto()


@dataclasses.dataclass(frozen=True)
class Sent:
    """A record of the input. `number` counts the records that were sent to the partition."""

    partition: int
    number: int
    transaction: str


@dataclasses.dataclass(frozen=True)
class Seen:
    """A record of a copy: where it was, and which one of the input it is. A copier that can say so
    names its own transaction and how many records that has."""

    partition: int
    offset: int
    number: int
    transaction: str | None = None
    size: int = 0


def check(
    sent: Sequence[Sent], outcomes: dict[str, Outcome], copy: Sequence[Seen], live: Iterable[Seen]
) -> list[str]:
    """`copy`: what a reader gets at last, partition by partition, from the first offset to the end.
    `live`: what another one got while all went on, in the order in which it got it."""
    return [
        *_check_inputs(sent, outcomes, copy),
        *_check_order(copy),
        *_check_transactions(copy),
        *_check_live(copy, live),
    ]


def _check_inputs(
    sent: Sequence[Sent], outcomes: dict[str, Outcome], copy: Sequence[Seen]
) -> Iterable[str]:
    """Each committed record is there once, and no other."""
    found = collections.Counter((one.partition, one.number) for one in copy)
    parts: dict[str, list[bool]] = collections.defaultdict(list)
    for one in sent:
        count = found.pop((one.partition, one.number), 0)
        where = f"{one.number} of partition {one.partition} ({one.transaction})"
        outcome = outcomes[one.transaction]
        if count > 1:
            yield f"duplicated: {where} is there {count} times"
        if count and outcome is Outcome.ABORTED:
            yield f"aborted read: {where}"
        if not count and outcome is Outcome.COMMITTED:
            yield f"lost: {where}"
        if outcome is Outcome.UNKNOWN:
            parts[one.transaction].append(count > 0)
    for transaction, there in parts.items():
        if any(there) and not all(there):
            yield f"torn: {sum(there)} of {len(there)} records of {transaction}"
    for partition, number in found:
        yield f"aborted read: {number} of partition {partition} was never sent"


def _check_order(copy: Sequence[Seen]) -> Iterable[str]:
    last: dict[int, int] = {}
    for one in copy:
        before = last.get(one.partition, -1)
        if one.number < before:
            yield f"reordered: {one.number} is behind {before} in partition {one.partition}"
        last[one.partition] = max(before, one.number)


def _check_transactions(copy: Sequence[Seen]) -> Iterable[str]:
    """Those of the copiers."""
    sizes = collections.Counter(one.transaction for one in copy if one.transaction)
    for transaction, size in {one.transaction: one.size for one in copy if one.transaction}.items():
        if sizes[transaction] != size:
            yield f"torn: {sizes[transaction]} of {size} records of {transaction}"


def _check_live(copy: Sequence[Seen], live: Iterable[Seen]) -> Iterable[str]:
    stored = {(one.partition, one.offset): one for one in copy}
    offsets: dict[int, list[int]] = collections.defaultdict(list)
    for one in copy:
        offsets[one.partition].append(one.offset)
    places = {
        key: place
        for partition, all_ in offsets.items()
        for place, key in enumerate((partition, offset) for offset in all_)
    }
    last: dict[int, int] = {}  # partition -> the place of what its reader got last
    for one in live:
        where = f"offset {one.offset} of partition {one.partition}"
        there = stored.get((one.partition, one.offset))
        if there is None:
            yield f"aborted read: {where} held {one.number}, and nothing later"
            continue
        if there != one:
            yield f"changed: {where} held {one}, and later {there}"
        place, before = places[one.partition, one.offset], last.get(one.partition, -1)
        if place > before + 1:
            yield f"skipped: {place - before - 1} records before {where}"
        if place <= before:
            yield f"went back: to {where}"
        last[one.partition] = place
