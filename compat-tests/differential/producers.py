# SPDX-License-Identifier: Apache-2.0
"""Transactional producers, request by request: what the cases of "transactions" are made of."""

import collections
import struct
import time
from collections.abc import Iterable
from typing import Any

from harness import records, wire
from transaction_talk import Answer, TransactionConversation

TIMEOUT_MS = 600_000
COMMIT, ABORT = True, False
# What speaks each of the two client protocols.
VERSIONS = {
    1: {"Produce": 11, "TxnOffsetCommit": 4, "EndTxn": 4},
    2: {"Produce": 12, "TxnOffsetCommit": 5, "EndTxn": 5},
}
BUSY = 51  # CONCURRENT_TRANSACTIONS


class Producer:
    """One producer of a transactional id; others may have the same.

    By protocol 1 it names partitions and groups before it writes to them, and keeps its epoch. By
    protocol 2 (KIP-890) it does not name them, and has a new epoch after each transaction.
    It believes what it was told last, as a client does. Threads: one.
    """

    def __init__(
        self, talk: TransactionConversation, name: str, transactional_id: str, protocol: int = 2
    ) -> None:
        self.talk, self.name, self.transactional_id = talk, name, transactional_id
        self.protocol = protocol
        self.id = self.epoch = -1
        self._sequences: collections.Counter[tuple[str, int]] = collections.Counter()

    def init(self, version: int = 5, why: str = "", **fields: Any) -> Answer:
        """Asks for an id and an epoch. An open transaction is ended first, and it has to ask again:
        begin() does."""
        known = {"TransactionalId": self.transactional_id, "TransactionTimeoutMs": TIMEOUT_MS}
        answer = self._call("inits", why, "InitProducerId", version, {**known, **fields})
        return self._adopt(answer)

    def raise_epoch(self, version: int = 5, why: str = "", **fields: Any) -> Answer:
        """The same call by a producer that has an id already."""
        return self.init(
            version,
            f"again {why}",
            **{"ProducerId": self.id, "ProducerEpoch": self.epoch, **fields},
        )

    def begin(self) -> Producer:
        answer = self.init()
        if answer and answer["ErrorCode"] == BUSY:
            self.init(why="again")
        return self

    def add(
        self,
        topic: str,
        partitions: Iterable[int] = (0,),
        version: int = 3,
        why: str = "",
        **fields: Any,
    ) -> Answer:
        known = {
            "V3AndBelowTransactionalId": self.transactional_id,
            "V3AndBelowProducerId": self.id,
            "V3AndBelowProducerEpoch": self.epoch,
            "V3AndBelowTopics": [{"Name": topic, "Partitions": list(partitions)}],
        }
        return self._call(
            "adds partitions", why, "AddPartitionsToTxn", version, {**known, **fields}
        )

    def add_group(self, group: str, version: int = 4, why: str = "", **fields: Any) -> Answer:
        return self._call(
            "adds a group",
            why,
            "AddOffsetsToTxn",
            version,
            {**self._caller(), "GroupId": group, **fields},
        )

    def produce(
        self,
        topic: str,
        *values: str,
        partition: int = 0,
        version: int | None = None,
        why: str = "",
        request: dict[str, Any] | None = None,
        **batch: int,
    ) -> Answer:
        """`request` and `batch`: fields that are to be others than they should."""
        version = VERSIONS[self.protocol]["Produce"] if version is None else version
        known = {
            "producer_id": self.id,
            "epoch": self.epoch,
            "sequence": self._sequences[topic, partition],
            "attributes": records.TRANSACTIONAL,
        }
        data = records.batch(
            [value.encode() for value in values], int(time.time() * 1000), **{**known, **batch}
        )
        answer = self._call(
            "writes",
            why,
            "Produce",
            version,
            {
                "TransactionalId": self.transactional_id,
                "Acks": -1,
                "TimeoutMs": 30_000,
                "TopicData": [
                    {
                        "Name": topic,
                        "TopicId": self.talk.topic_ids.get(topic, wire.ZERO_UUID),
                        "PartitionData": [{"Index": partition, "Records": data}],
                    }
                ],
                **(request or {}),
            },
        )
        if answer and not answer["Responses"][0]["PartitionResponses"][0]["ErrorCode"]:
            self._sequences[topic, partition] += len(values)
        return answer

    def write(self, topic: str, *values: str, partition: int = 0) -> None:
        """What a client does to write to a partition in its transaction."""
        if self.protocol == 1:
            self.add(topic, [partition])
        self.produce(topic, *values, partition=partition)

    def commit_offset(
        self,
        group: str,
        offset: int,
        topic: str,
        partitions: Iterable[int] = (0,),
        version: int | None = None,
        why: str = "",
        **fields: Any,
    ) -> Answer:
        version = VERSIONS[self.protocol]["TxnOffsetCommit"] if version is None else version
        parts = [
            {"PartitionIndex": at, "CommittedOffset": offset, "CommittedMetadata": self.name}
            for at in partitions
        ]
        return self._call(
            "commits offsets",
            why,
            "TxnOffsetCommit",
            version,
            {
                **self._caller(),
                "GroupId": group,
                "Topics": [
                    {
                        "Name": topic,
                        "TopicId": self.talk.topic_ids.get(topic, wire.ZERO_UUID),
                        "Partitions": parts,
                    }
                ],
                **fields,
            },
        )

    def write_offset(self, group: str, offset: int, topic: str, **fields: Any) -> None:
        """What a client does to commit an offset in its transaction."""
        if self.protocol == 1:
            self.add_group(group)
        self.commit_offset(group, offset, topic, **fields)

    def end(
        self, committed: bool, version: int | None = None, why: str = "", **fields: Any
    ) -> Answer:
        version = VERSIONS[self.protocol]["EndTxn"] if version is None else version
        answer = self._call(
            "commits" if committed else "aborts",
            why,
            "EndTxn",
            version,
            {**self._caller(), "Committed": committed, **fields},
        )
        return self._adopt(answer) if version >= 5 else answer

    def _caller(self) -> dict[str, Any]:
        return {
            "TransactionalId": self.transactional_id,
            "ProducerId": self.id,
            "ProducerEpoch": self.epoch,
        }

    def _call(self, what: str, why: str, api: str, version: int, fields: dict[str, Any]) -> Answer:
        step = self.talk.numbered(f"{self.name} {what} {why}".strip() + f" by version {version}")
        answer = self.talk.call(step, api, version, **fields)
        self.talk.settle(self.transactional_id)
        return answer

    def _adopt(self, answer: Answer) -> Answer:
        if answer and answer["ErrorCode"] == 0:
            if (self.id, self.epoch) != (answer["ProducerId"], answer["ProducerEpoch"]):
                self._sequences.clear()
            self.id, self.epoch = answer["ProducerId"], answer["ProducerEpoch"]
        return answer


def pair(
    talk: TransactionConversation, transactional_id: str, protocol: int = 2
) -> tuple[Producer, Producer]:
    """Two producers that do not know of one another."""
    return (
        Producer(talk, "old", transactional_id, protocol),
        Producer(talk, "new", transactional_id, protocol),
    )


def mark(
    talk: TransactionConversation,
    why: str,
    producer: Producer,
    committed: bool,
    topic: str,
    partitions: Iterable[int] = (0,),
    version: int = 2,
    **fields: Any,
) -> Answer:
    """A marker by hand, as the coordinator sends it for a transaction of the second protocol."""
    marker = {
        "ProducerId": producer.id,
        "ProducerEpoch": producer.epoch + 1,
        "TransactionResult": committed,
        "CoordinatorEpoch": 0,
        "TransactionVersion": 2,
        "Topics": [{"Name": topic, "PartitionIndexes": list(partitions)}],
        **fields,
    }
    return talk.call(
        talk.numbered(f"marker {why} by version {version}"),
        "WriteTxnMarkers",
        version,
        Markers=[marker],
    )


def read_log(
    talk: TransactionConversation, topic: str, partitions: Iterable[int] = (0,), start: int = 0
) -> None:
    """What readers of both isolation levels get, batch by batch."""
    for level, name in enumerate(("uncommitted", "committed")):
        answer = talk.ask(
            "Fetch",
            11,
            MaxWaitMs=0,
            MinBytes=0,
            MaxBytes=1 << 24,
            IsolationLevel=level,
            Topics=[
                {
                    "Topic": topic,
                    "Partitions": [
                        {"Partition": at, "FetchOffset": start, "PartitionMaxBytes": 1 << 20}
                        for at in partitions
                    ],
                }
            ],
        )
        found = answer["Responses"][0]["Partitions"]
        for partition in found:
            if partition["AbortedTransactions"]:
                # Kafka also names some that begin behind what a reader gets.
                partition["AbortedTransactions"] = [
                    one
                    for one in partition["AbortedTransactions"]
                    if one["FirstOffset"] < partition["LastStableOffset"]
                ]
            partition["Records"] = [
                _described(batch) for batch in records.batches(partition["Records"] or b"")
            ]
        talk.record(
            talk.numbered(f"{topic} read {name} from {start}"), "Fetch", {"Partitions": found}
        )


def _described(batch: records.Batch) -> dict[str, Any]:
    if batch.is_control:
        ((key, value),) = batch.records
        kind = struct.unpack(">hh", key or b"")[1]
        content = (
            f"{'commit' if kind == records.COMMIT else 'abort'} "
            f"of coordinator epoch {struct.unpack('>hi', value or b'')[1]}"
        )
    else:
        content = " ".join((value or b"").decode() for _, value in batch.records)
    return {
        "Offsets": f"{batch.base_offset} to {batch.next_offset - 1}",
        "Attributes": f"{batch.attributes:#x}",
        "ProducerId": batch.producer_id,
        "ProducerEpoch": batch.epoch,
        "Sequence": batch.sequence,
        "Content": content,
    }


def read_ends(talk: TransactionConversation, topic: str, partitions: Iterable[int] = (0,)) -> None:
    for level, name in enumerate(("uncommitted", "committed")):
        for version in (2, 11):
            talk.call(
                talk.numbered(f"{topic}'s end {name} by version {version}"),
                "ListOffsets",
                version,
                ReplicaId=-1,
                IsolationLevel=level,
                Topics=[
                    {
                        "Name": topic,
                        "Partitions": [
                            {"PartitionIndex": at, "Timestamp": -1} for at in partitions
                        ],
                    }
                ],
            )


def read_producers(
    talk: TransactionConversation, topic: str, partitions: Iterable[int] = (0,)
) -> None:
    talk.call(
        talk.numbered(f"{topic}'s producers"),
        "DescribeProducers",
        0,
        Topics=[{"Name": topic, "PartitionIndexes": list(partitions)}],
    )


def read_offsets(talk: TransactionConversation, group: str) -> None:
    for stable in (False, True):
        kind = "stable" if stable else "present"
        talk.call(
            talk.numbered(f"{group}'s {kind} offsets"),
            "OffsetFetch",
            9,
            Groups=[{"GroupId": group, "Topics": None}],
            RequireStable=stable,
        )


def describe(talk: TransactionConversation, *transactional_ids: str) -> None:
    talk.call(
        talk.numbered(f"describes {', '.join(transactional_ids)}"),
        "DescribeTransactions",
        0,
        TransactionalIds=list(transactional_ids),
    )


# By broker: how far its __transaction_state was read, and the last value of each id.
_STATES_READ: dict[str, tuple[int, dict[str, bytes | None]]] = {}


def read_states(talk: TransactionConversation, *transactional_ids: str) -> None:
    """What the coordinator has stored last of each of these ids."""
    broker = next(iter(talk.topic_ids.values()))  # a later broker may get the same address
    offset, found = _STATES_READ.get(broker, (0, {}))
    while True:
        answer = talk.ask(
            "Fetch",
            11,
            MaxWaitMs=0,
            MinBytes=0,
            MaxBytes=1 << 24,
            Topics=[
                {
                    "Topic": "__transaction_state",
                    "Partitions": [
                        {"Partition": 0, "FetchOffset": offset, "PartitionMaxBytes": 1 << 24}
                    ],
                }
            ],
        )
        part = answer["Responses"][0]["Partitions"][0]
        for batch in records.batches(part["Records"] or b""):
            offset = batch.next_offset
            for key, value in [] if batch.is_control else batch.records:
                name = wire.decode("TransactionLogKey", 0, (key or b"")[2:])["TransactionalId"]
                found[name] = value
        if offset >= part["HighWatermark"]:
            break
    _STATES_READ[broker] = offset, found
    for name in transactional_ids:
        talk.record(
            talk.numbered(f"the coordinator's log of {name}"),
            "TransactionLogValue",
            _state(found.get(name)) or {"Deleted": name in found},
        )


def _state(value: bytes | None) -> dict[str, Any] | None:
    if value is None:
        return None
    (version,) = struct.unpack_from(">h", value)
    return {"Version": version, **wire.decode("TransactionLogValue", version, value[2:])}
