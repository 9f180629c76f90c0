# SPDX-License-Identifier: Apache-2.0
"""Reads everything back and compares it with what was acknowledged to the writers."""

import collections
import itertools
import time
from collections.abc import Iterable, Mapping, Sequence
from typing import Protocol

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, TopicPartition

from harness.writers import parse, payload

READ_SECONDS = 60
Stored = Sequence[tuple[int, bytes]]  # (offset, value) of a partition


class Acknowledged(Protocol):
    """What is known of a writer (writers.Writer)."""

    name: str
    idempotent: bool
    sent: list[int]  # by partition
    acknowledged: dict[int, dict[int, int]]  # partition -> sequence -> offset


def read_partitions(
    bootstrap: str, topic: str, partitions: int, security: Mapping[str, str] | None = None
) -> dict[int, Stored]:
    """Every message of the topic up to its ends: partition -> list of (offset, value)."""
    consumer = Consumer(
        {
            "bootstrap.servers": bootstrap,
            "group.id": "verify",
            "enable.auto.commit": False,
            "enable.partition.eof": True,
            "fetch.wait.max.ms": 50,
            "auto.offset.reset": "error",
            **(security or {}),
        }
    )
    consumer.assign([TopicPartition(topic, p, OFFSET_BEGINNING) for p in range(partitions)])
    found: dict[int, list[tuple[int, bytes]]] = {p: [] for p in range(partitions)}
    ended: set[int] = set()
    deadline = time.monotonic() + READ_SECONDS
    while len(ended) < partitions:
        if time.monotonic() > deadline:
            raise AssertionError(f"only partitions {sorted(ended)} read in {READ_SECONDS} s")
        for message in consumer.consume(5000, 0.2):
            error, partition = message.error(), message.partition()
            offset, value = message.offset(), message.value()
            if partition is None:
                raise KafkaException(error)
            if error is None and offset is not None and value is not None:
                found[partition].append((offset, value))
            elif error is not None and error.code() == KafkaError._PARTITION_EOF:
                ended.add(partition)
            else:
                raise KafkaException(error)
    consumer.close()
    return dict(found)


def check_partition(partition: int, messages: Stored, writers: Iterable[Acknowledged]) -> list[str]:
    """Returns what is wrong with the contents of one partition, as sentences."""
    wrong = []
    offsets = [offset for offset, _ in messages]
    if offsets != list(range(len(messages))):
        gap = next(i for i, offset in enumerate(offsets) if offset != i)
        wrong.append(f"partition {partition}: offset {offsets[gap]} where {gap} should be")
    stored = collections.defaultdict(list)  # writer -> [(sequence, offset)] in log order
    for offset, value in messages:
        name, sent_to, sequence = parse(value)
        if sent_to != partition or value != payload(name, sent_to, sequence):
            wrong.append(f"partition {partition}: offset {offset} holds other bytes than were sent")
        stored[name].append((sequence, offset))
    for writer in writers:
        wrong += check_writer(partition, stored[writer.name], writer)
    return wrong


def check_writer(
    partition: int, stored: Sequence[tuple[int, int]], writer: Acknowledged
) -> list[str]:
    """`stored` is what the log of `partition` holds of this writer: [(sequence, offset)]."""
    where, wrong = f"partition {partition}, {writer.name}", []
    sequences = [sequence for sequence, _ in stored]
    for before, after in itertools.pairwise(sequences):
        if after <= before:
            kind = "twice" if after == before else "out of order"
            wrong.append(f"{where}: {after} stored {kind} (behind {before})")
    found = dict(stored)
    lost = sorted(set(writer.acknowledged[partition]) - set(found))
    if lost:
        wrong.append(f"{where}: {len(lost)} acknowledged records are lost, the first is {lost[0]}")
    for sequence, offset in writer.acknowledged[partition].items():
        # A retried batch may be acknowledged as a duplicate without an offset.
        if offset >= 0 and found.get(sequence, offset) != offset:
            wrong.append(
                f"{where}: {sequence} was acknowledged at {offset}, stored at {found[sequence]}"
            )
    if writer.idempotent and sequences != list(range(writer.sent[partition])):
        wrong.append(f"{where}: {len(sequences)} records stored, {writer.sent[partition]} sent")
    return wrong
