# SPDX-License-Identifier: Apache-2.0
"""An idempotent or transactional producer of raw requests. `call` is that of a Deployment."""

import collections
from typing import Any

from harness import records
from harness.deployment import SECONDS
from harness.records import NewRecord
from harness.share import Call
from harness.waiting import wait_until


def list_offset(call: Call, topic: str, timestamp: int = -1, replica: int = -1) -> int:
    wanted = [{"Name": topic, "Partitions": [{"Timestamp": timestamp}]}]
    response = call("ListOffsets", 8, ReplicaId=replica, Topics=wanted)
    return int(response["Topics"][0]["Partitions"][0]["Offset"])


def produce(call: Call, topic: str, batch: bytes, partition: int = 0, **fields: Any) -> Any:
    """Returns the partition's response."""
    data = [{"Name": topic, "PartitionData": [{"Index": partition, "Records": batch}]}]
    response = call("Produce", 9, **{"Acks": -1, "TimeoutMs": 4000, "TopicData": data, **fields})
    return response["Responses"][0]["PartitionResponses"][0]


class RawProducer:
    """Writes to partition 0 of each topic."""

    def __init__(self, call: Call, transactional_id: str | None = None) -> None:
        given = call(
            "InitProducerId", 4, TransactionalId=transactional_id, TransactionTimeoutMs=900_000
        )
        self.transactional_id = transactional_id
        self.id: int = given["ProducerId"]
        self.last_batch = b""
        self._epoch: int = given["ProducerEpoch"]
        self._call = call
        self._sequences: collections.Counter[str] = collections.Counter()

    def batch(self, topic: str, *new: NewRecord, compressed: bool = False) -> bytes:
        """With the next sequence number, which only send() uses up."""
        attributes = records.TRANSACTIONAL if self.transactional_id else 0
        sequence = self._sequences[topic]
        return records.batch_of(
            new, records.BEGAN_MS, self.id, self._epoch, sequence, attributes, compressed
        )

    def send(self, topic: str, *new: NewRecord, compressed: bool = False) -> int:
        """One batch. Returns its base offset."""
        self.last_batch = self.batch(topic, *new, compressed=compressed)
        response = produce(
            self._call, topic, self.last_batch, TransactionalId=self.transactional_id
        )
        assert not response["ErrorCode"], f"{topic} refuses a batch: {response}"
        self._sequences[topic] += len(new)
        return int(response["BaseOffset"])

    def reset_sequence(self, topic: str) -> None:
        """As a client does when the topic has a new id."""
        self._sequences[topic] = 0

    # These versions keep the producer's epoch, so only the markers separate its transactions.
    def begin(self, *topics: str) -> None:
        fields = self.ids | {"Topics": [{"Name": one, "Partitions": [0]} for one in topics]}
        self._call("AddPartitionsToTxn", 3, **{f"V3AndBelow{k}": v for k, v in fields.items()})

    def send_offset(self, group: str, topic: str, offset: int) -> None:
        self._call("AddOffsetsToTxn", 3, GroupId=group, **self.ids)
        topics = [{"Name": topic, "Partitions": [{"CommittedOffset": offset}]}]
        self._call("TxnOffsetCommit", 2, GroupId=group, Topics=topics, **self.ids)

    def end(self, commits: bool, awaits_markers: bool = True) -> None:
        def is_complete() -> bool:
            states = self._call("DescribeTransactions", 0, TransactionalIds=[self.transactional_id])
            return "Complete" in states["TransactionStates"][0]["TransactionState"]

        self._call("EndTxn", 3, Committed=commits, **self.ids)
        if awaits_markers:
            wait_until(is_complete, "the markers", SECONDS, 0.005)

    @property
    def ids(self) -> dict[str, Any]:
        ids = {"ProducerId": self.id, "ProducerEpoch": self._epoch}
        return {"TransactionalId": self.transactional_id, **ids}
