# SPDX-License-Identifier: Apache-2.0
"""The workload of the damage matrix, and what clients have to see of it."""

import dataclasses
import functools
from collections.abc import Callable
from typing import Any

from harness import records, share
from harness.share import Call
from harness.waiting import wait_until

SECONDS = 90
COMPACTED = {
    "cleanup.policy": "compact",
    "segment.ms": "100",
    "delete.retention.ms": "100",
    "min.cleanable.dirty.ratio": "0.0",
}
TOPICS = {"events": {}, "quiet": {}, "table": COMPACTED | {"gneiss.key.index": "true"}}
BUSY_BYTES = 70_000  # give a partition segments
KEYS = 6

Record = tuple[int, bytes | None, bytes | None]  # offset, key, value


class UnavailableError(Exception):
    """A request has got an error, or no response."""


@dataclasses.dataclass
class Producer:
    transactional_id: str | None
    id: int
    epoch: int
    sequences: dict[str, int] = dataclasses.field(default_factory=dict)
    pending: list[tuple[str, Record]] = dataclasses.field(default_factory=list)

    @property
    def fields(self) -> dict[str, Any]:
        ids = {"ProducerId": self.id, "ProducerEpoch": self.epoch}
        return {"TransactionalId": self.transactional_id, **ids}


def list_offset(call: Call, topic: str, timestamp: int) -> int:
    wanted = [{"Name": topic, "Partitions": [{"Timestamp": timestamp}]}]
    response = call("ListOffsets", 7, ReplicaId=-1, Topics=wanted)
    return int(response["Topics"][0]["Partitions"][0]["Offset"])


def read(call: Call, topic: str, committed: bool) -> list[Record]:
    """From the log start offset, as a consumer does. Each batch has one record at most."""
    found: list[Record] = []
    position = list_offset(call, topic, -2)
    while True:
        wanted = [{"FetchOffset": position, "PartitionMaxBytes": 1 << 20}]
        topics = [{"Topic": topic, "Partitions": wanted}]
        data = share.partitions_of(call("Fetch", 12, IsolationLevel=committed, Topics=topics))[0]
        aborted = [(a["FirstOffset"], a["ProducerId"]) for a in data["AbortedTransactions"] or []]
        for batch in records.batches(data["Records"] or b""):
            position = batch.next_offset
            own = [one for one in aborted if one[0] < position and one[1] == batch.producer_id]
            if batch.is_control and batch.records and batch.records[0][0] == bytes(4):
                aborted = [one for one in aborted if one not in own]
            elif not batch.is_control and not own:
                found += [(batch.base_offset, *record) for record in batch.records]
        if position >= data["LastStableOffset" if committed else "HighWatermark"]:
            return found
        assert data["Records"], f"a consumer of {topic} hangs at {position}: {data}"


def live_keys(log: list[Record]) -> list[Record]:
    return sorted(one for one in {record[1]: record for record in log}.values() if one[2])


class Model:
    """`call` retries until some broker responds without an error."""

    def __init__(self, call: Call) -> None:
        self._call = call
        self._written: dict[str, list[Record]] = {topic: [] for topic in TOPICS}
        self._hidden: set[tuple[str, Record]] = set()  # aborted, or in an open transaction
        self._starts = dict.fromkeys(TOPICS, 0)
        self._ends = dict.fromkeys(TOPICS, 0)
        self._retries: dict[str, tuple[bytes, int]] = {}
        self._rounds = 0
        for name, configs in TOPICS.items():
            share.create_topic(call, name, 1, configs)
        for key_type in (0, 1):  # creates the coordinators' topics
            call("FindCoordinator", 3, Key="any", KeyType=key_type)
        self._plain, self._short, self._long = map(self._producer, (None, "short", "long"))
        self._consume_shared()
        for number in range(KEYS):
            self._send(self._plain, "table", b"k0-%d" % number, 300)

    def write_round(self) -> None:
        """Deletes the keys of the round before, and leaves a transaction open."""
        self.commit_open_transaction()
        self._rounds += 1
        self._send(self._plain, "events", b"large", BUSY_BYTES)
        for number in range(KEYS):
            self._begin(self._short)
            for topic in TOPICS:
                self._send(self._short, topic, b"t%d" % number, 9000 if topic == "events" else 300)
                self._send(self._plain, topic, b"k%d-%d" % (self._rounds, number), 300)
            self._send(self._plain, "table", b"k%d-%d" % (self._rounds - 1, number), None)
            self._end(self._short, commits=number % 2 == 1)
        offsets = [{"Name": "events", "Partitions": [{"CommittedOffset": self._rounds}]}]
        self._call("OffsetCommit", 8, GroupId=f"group-{self._rounds}", Topics=offsets)
        if self._rounds == 1:
            self._starts["quiet"] = 4
            deleted = [{"Name": "quiet", "Partitions": [{"Offset": 4}]}]
            self._call("DeleteRecords", 2, Topics=deleted, TimeoutMs=5000)
            wait_until(self._have_tombstones_expired, "log compaction", SECONDS, 0.1)
        self._begin(self._long)
        for topic in TOPICS:
            self._send(self._long, topic, b"open", 300)
            self._send(self._plain, topic, b"last", 300)

    def commit_open_transaction(self) -> None:
        if self._long.pending:
            self._end(self._long, commits=True)

    def checks(self, look_up: Callable[[str], int]) -> dict[str, Callable[[Call], None]]:
        """Each raises UnavailableError, or AssertionError for a wrong result."""
        return {
            **{topic: functools.partial(self._check_topic, topic) for topic in TOPICS},
            "keys": lambda _: self._check_keys(look_up),
            "offsets": self._check_offsets,
            "transactions": self._check_transactions,
            "share": self._check_share_group,
        }

    def check_after_loss(self, call: Call, intact: Callable[[str, int], bool]) -> None:
        """Nothing is extra, and committed records are there if `intact(topic, offset)`."""
        for topic, written in self._written.items():
            seen = read(call, topic, committed=True)
            extra = [one[:2] for one in seen if one not in written or (topic, one) in self._hidden]
            assert not extra, f"{topic} serves {extra}"
            assert seen == sorted(set(seen)), f"{topic} has duplicates, or is out of order"
            expected = self._expected(topic, committed=True)
            missing = set(live_keys(expected) if topic == "table" else expected)
            missing -= set(read(call, topic, committed=False))
            unreported = sorted(one[0] for one in missing if intact(topic, one[0]))
            assert not unreported, f"{topic} lacks the offsets {unreported}"

    def log_ends(self) -> dict[str, int]:
        return dict(self._ends)

    def _expected(self, topic: str, committed: bool) -> list[Record]:
        log = [one for one in self._written[topic] if one[0] >= self._starts[topic]]
        if not committed:
            return log
        open_from = [one[0] for name, one in self._long.pending if name == topic]
        end = min([self._ends[topic], *open_from])
        return [one for one in log if one[0] < end and (topic, one) not in self._hidden]

    def _check_topic(self, topic: str, call: Call) -> None:
        end = list_offset(call, topic, -1)
        assert end == self._ends[topic], f"{topic} ends at {end}, not at {self._ends[topic]}"
        for committed in (True,) if topic == "table" else (True, False):
            seen, expected = read(call, topic, committed), self._expected(topic, committed)
            extra = [one[:2] for one in seen if one not in expected]
            if topic == "table":
                seen, expected = live_keys(seen), live_keys(expected)
            differing = sorted(one[:2] for one in set(seen) ^ set(expected))
            assert seen == expected and not extra, f"{topic} {committed=}: {extra=} {differing=}"
        batch, offset = self._retries[topic]
        assert self._produce(call, None, topic, batch) == offset, f"{topic} stores a retry twice"

    def _check_keys(self, look_up: Callable[[str], int]) -> None:
        live = {key: offset for offset, key, _ in live_keys(self._expected("table", True))}
        for key in ("t0", "t1", "k1-0", f"k{self._rounds}-0"):
            offset = look_up(key)
            assert offset == live.get(key.encode(), -1), f"the key {key} is found at {offset}"

    def _check_offsets(self, call: Call) -> None:
        for number in range(1, self._rounds + 1):
            topics = call("OffsetFetch", 7, GroupId=f"group-{number}", Topics=None)["Topics"]
            offsets = [one["CommittedOffset"] for topic in topics for one in topic["Partitions"]]
            assert offsets == [number], f"group-{number} has the offsets {offsets}"

    def _check_transactions(self, call: Call) -> None:
        listed = call("ListTransactions", 0)["TransactionStates"]
        seen = {one["ProducerId"]: one["TransactionState"] == "Ongoing" for one in listed}
        if not seen:  # it lists only what it has loaded
            call("DescribeTransactions", 0, TransactionalIds=["long"])
            raise UnavailableError("the coordinator has just loaded")
        assert seen == {self._short.id: False, self._long.id: bool(self._long.pending)}, listed

    def _check_share_group(self, call: Call) -> None:
        groups = [{"GroupId": "workers", "Topics": None}]
        topics = call("DescribeShareGroupOffsets", 1, Groups=groups)["Groups"][0]["Topics"]
        seen = [(one["StartOffset"], one["Lag"]) for topic in topics for one in topic["Partitions"]]
        assert seen == [(4, 5)], f"the share group's start offset and lag are {seen}"

    def _consume_shared(self) -> None:
        topic_id = share.create_topic(self._call, "jobs", 1)
        self._produce(self._call, None, "jobs", records.batch([b"job"] * 10))
        share.configure_group(self._call, "workers", {"share.auto.offset.reset": "earliest"})
        member = share.ShareMember(self._call, "workers", "A" * 21 + "Q", topic_id)
        wait_until(lambda: member.poll_assignment("jobs"), "an assignment", SECONDS)
        wait_until(lambda: share.acquired(member.fetch(ShareSessionEpoch=0)), "jobs", SECONDS)
        member.acknowledge((0, 3, [share.ACCEPT]), (7, 7, [share.ACCEPT]), ShareSessionEpoch=-1)
        member.heartbeat(MemberEpoch=-1)

    def _have_tombstones_expired(self) -> bool:
        self._send(self._plain, "table", b"filler", 10)
        return all(value for _, _, value in read(self._call, "table", committed=False))

    def _producer(self, name: str | None) -> Producer:
        given = self._call("InitProducerId", 4, TransactionalId=name, TransactionTimeoutMs=900_000)
        return Producer(name, given["ProducerId"], given["ProducerEpoch"])

    # These versions keep the producer's epoch, so only the markers separate its transactions.
    def _begin(self, producer: Producer) -> None:
        fields = producer.fields | {"Topics": [{"Name": one, "Partitions": [0]} for one in TOPICS]}
        self._call("AddPartitionsToTxn", 3, **{f"V3AndBelow{k}": v for k, v in fields.items()})

    def _end(self, producer: Producer, commits: bool) -> None:
        def is_complete() -> bool:
            ids = [producer.transactional_id]
            states = self._call("DescribeTransactions", 0, TransactionalIds=ids)
            return "Complete" in states["TransactionStates"][0]["TransactionState"]

        self._call("EndTxn", 3, Committed=commits, **producer.fields)
        wait_until(is_complete, "the markers", SECONDS, 0.005)
        self._ends = {topic: list_offset(self._call, topic, -1) for topic in TOPICS}
        if commits:
            self._hidden -= set(producer.pending)
        producer.pending = []

    def _send(self, producer: Producer, topic: str, key: bytes, size: int | None) -> None:
        """Without a size, a tombstone."""
        sequence = producer.sequences[topic] = producer.sequences.get(topic, -1) + 1
        value = None if size is None else f"{topic} {producer.id} {sequence}".ljust(size).encode()
        attributes = records.TRANSACTIONAL if producer.transactional_id else 0
        batch = records.batch(
            [value], records.BEGAN_MS, producer.id, producer.epoch, sequence, attributes, key
        )
        offset = self._produce(self._call, producer.transactional_id, topic, batch)
        self._written[topic].append((offset, key, value))
        self._ends[topic] = offset + 1
        if producer.transactional_id:
            producer.pending.append((topic, (offset, key, value)))
            self._hidden.add(producer.pending[-1])
        else:
            self._retries[topic] = batch, offset

    @staticmethod
    def _produce(call: Call, name: str | None, topic: str, batch: bytes) -> int:
        data = [{"Name": topic, "PartitionData": [{"Records": batch}]}]
        response = call("Produce", 9, TransactionalId=name, Acks=-1, TimeoutMs=4000, TopicData=data)
        return int(response["Responses"][0]["PartitionResponses"][0]["BaseOffset"])
