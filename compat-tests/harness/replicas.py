# SPDX-License-Identifier: Apache-2.0
"""Whether all replicas of a partition hold the same bytes."""

import dataclasses
import hashlib
import itertools
import struct
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from harness import records
from harness.wire import WireClient

# Who says to be this replica may read from followers too, up to the log's end: Kafka's
# kafka-replica-verification does so.
DEBUGGING_CONSUMER = -2
FETCH_VERSION = 11  # the last without epochs of the reader's own
CHUNK = 1 << 20
OFFSET_OUT_OF_RANGE = 1
# Base offset, length, leader epoch, magic, CRC, attributes, last offset delta.
HEADER = struct.Struct(">qiibIhi")
BEFORE_LENGTH = 12  # bytes that the length of a batch does not count


@dataclasses.dataclass(frozen=True)
class Batch:
    """A record batch as it is stored: the digest is that of all its bytes, header included."""

    first: int
    last: int
    epoch: int
    digest: str


def batches(data: bytes) -> Iterator[Batch]:
    """Those that are there as a whole."""
    at = 0
    while at + HEADER.size <= len(data):
        first, length, epoch, _, _, _, delta = HEADER.unpack_from(data, at)
        end = at + BEFORE_LENGTH + length
        if end > len(data):
            return
        digest = hashlib.sha256(data[at:end]).hexdigest()
        yield Batch(first, first + delta, epoch, digest)
        at = end


def read_log(client: WireClient, topic: str, partition: int) -> list[Batch]:
    """All that this broker has of the partition."""
    return [batch for data in fetch_all(client, topic, partition) for batch in batches(data)]


def read_keys(client: WireClient, topic: str, partition: int) -> dict[bytes | None, bytes]:
    """The newest value of each key that is not deleted: each replica compacts at its own time, so
    this is all that has to be equal. REQUIRES: no batch is compressed."""
    newest = {
        key: value
        for data in fetch_all(client, topic, partition)
        for batch in records.batches(data)
        for key, value in batch.records
    }
    return {key: value for key, value in newest.items() if value is not None}


def fetch_all(client: WireClient, topic: str, partition: int) -> Iterator[bytes]:
    offset = 0
    while True:
        answer: Any = client.call(
            "Fetch",
            FETCH_VERSION,
            ReplicaId=DEBUGGING_CONSUMER,
            MaxBytes=CHUNK,
            Topics=[
                {
                    "Topic": topic,
                    "Partitions": [
                        {
                            "Partition": partition,
                            "FetchOffset": offset,
                            "PartitionMaxBytes": CHUNK,
                        }
                    ],
                }
            ],
        )
        ((told,),) = [one["Partitions"] for one in answer["Responses"]]
        if told["ErrorCode"] == OFFSET_OUT_OF_RANGE and told["LogStartOffset"] > offset:
            offset = told["LogStartOffset"]
            continue
        if told["ErrorCode"]:
            raise AssertionError(f"{topic}-{partition} at {offset}: error {told['ErrorCode']}")
        found = list(batches(told["Records"] or b""))
        if not found:
            return
        yield told["Records"]
        offset = found[-1].last + 1


def compare(name: str, logs: Mapping[int, Sequence[Batch]]) -> list[str]:
    """Where the replicas of a partition differ, as sentences. `logs`: broker -> what it has."""
    (first, expected), *others = logs.items()
    return [
        f"{name}: broker {first} has {one}, broker {other} has {another}"
        for other, log in others
        for one, another in _first_difference(expected, log)
    ]


def _first_difference(
    one: Sequence[Batch], other: Sequence[Batch]
) -> Iterable[tuple[Batch | None, Batch | None]]:
    pairs = itertools.zip_longest(one, other)
    return itertools.islice((pair for pair in pairs if pair[0] != pair[1]), 1)
