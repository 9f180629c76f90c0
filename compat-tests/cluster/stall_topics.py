# SPDX-License-Identifier: Apache-2.0
"""Workloads on one partition each: records, conditional appends, transactions and a share group."""

import collections
import contextlib
import itertools
from collections.abc import Mapping, Sequence
from typing import Any

from confluent_kafka import KafkaError

from harness import event_topics, records, share
from harness.deployment import UnavailableError
from harness.history import Entries, Key
from stall_client import Client, Endpoint
from stall_matrix import TRANSACTION
from stall_states import commit_of, fetch_commits
from stall_workload import WRITERS, Workload

IN_FLIGHT = 5
BUSY_BYTES = 70_000  # within a second; over SegmentOptions::busy_bytes and Segment::kFreshBytes
# After the transaction's timeout.
ABORTED = (
    KafkaError.INVALID_PRODUCER_EPOCH,
    KafkaError.INVALID_TXN_STATE,
    KafkaError.PRODUCER_FENCED,
)
INVALID_RECORD_STATE = 121


def base_offset(response: Any) -> int:
    return int(response["Responses"][0]["PartitionResponses"][0]["BaseOffset"])


def committed_records(partition: Any) -> Entries:
    """Of a fetch response. Each batch has one record, and so has each transaction."""
    aborted = {one["FirstOffset"] for one in partition.get("AbortedTransactions") or []}
    return {
        batch.base_offset: (value or b"").decode().rstrip()
        for batch in records.batches(partition["Records"] or b"")
        if not batch.is_control and batch.base_offset not in aborted
        for _, value in batch.records
    }


async def new_producer_id(client: Client) -> int:
    return int((await client.call("InitProducerId", 4, TransactionalId=None))["ProducerId"])


class AbortedError(Exception):
    pass


class TopicWorkload(Workload):
    configs: Mapping[str, str] = {}

    def __init__(self, name: str, endpoints: Sequence[Endpoint]) -> None:
        super().__init__(name, endpoints)
        self.topic_id = ""  # the test creates the topic
        self._positions: collections.Counter[Client] = collections.Counter()

    def produce_request(self, client: Client, batch: bytes) -> dict[str, Any]:
        data = [{"Name": self.name, "PartitionData": [{"Records": batch}]}]
        return {"Acks": -1, "TimeoutMs": int(client.timeout * 1000), "TopicData": data}

    async def read(self, client: Client) -> None:
        if found := await self._fetch(client, 1000):
            self.saw(client, found)
            self.succeeded(client)

    async def check(self) -> list[str]:
        wanted = [{"Name": self.name, "Partitions": [{"Timestamp": -1}]}]
        response = await self.admin.retry("ListOffsets", 8, ReplicaId=-1, Topics=wanted)
        log: dict[Key, str] = {}
        self._positions[self.admin] = 0
        while self._positions[self.admin] < response["Topics"][0]["Partitions"][0]["Offset"]:
            log |= await self._fetch(self.admin, 100)
        return [*self.history.check(log), *await self.check_more(log)]

    async def check_more(self, _log: Entries, /) -> list[str]:
        return []

    async def _fetch(self, client: Client, wait_ms: int) -> Entries:
        position = {"FetchOffset": self._positions[client], "PartitionMaxBytes": 8 << 20}
        wanted = [{"Topic": self.name, "Partitions": [position]}]
        response = await client.call(
            "Fetch", 11, MaxWaitMs=wait_ms, MinBytes=1, IsolationLevel=1, Topics=wanted
        )
        (partition,) = share.partitions_of(response)
        for batch in records.batches(partition["Records"] or b""):
            assert batch.base_offset == self._positions[client], f"a gap in offsets before {batch}"
            self._positions[client] = batch.next_offset
        return committed_records(partition)


class Records(TopicWorkload):
    """Idempotent producers, which retry until each record is acknowledged."""

    def size_of(self, _sequence: int) -> int:
        return 0

    async def write(self, client: Client) -> None:
        producer = await new_producer_id(client)
        pending: dict[str, Any] = {}
        for sequence in itertools.count():
            value = self.new_value()
            self.history.allowed.add(value)
            padded = value.encode().ljust(self.size_of(sequence))
            batch = records.batch([padded], records.BEGAN_MS, producer, 0, sequence)
            pending[value] = self.produce_request(client, batch)
            # The first is sent alone: a leader accepts any sequence from an unknown producer.
            while pending and sequence % IN_FLIGHT == 0:
                with contextlib.suppress(UnavailableError):
                    await self._send(client, pending)
                await self.pause()

    async def _send(self, client: Client, pending: dict[str, Any]) -> None:
        responses = await client.pipeline("Produce", 9, list(pending.values()))
        for value, response in zip(list(pending), responses, strict=True):
            if not share.errors(response):
                self.acknowledged(client, {base_offset(response): value})
                del pending[value]
        for response in responses:
            client.check(response)


class BusyRecords(Records):
    """They are stored in segments, and read from mapped files."""

    def size_of(self, sequence: int) -> int:
        return 0 if sequence % (8 * IN_FLIGHT) else BUSY_BYTES


class ConditionalAppends(TopicWorkload):
    """The writers race for one key. Each value names the record that it expects to follow."""

    configs = event_topics.CONDITIONAL

    async def write(self, client: Client) -> None:
        producer = await new_producer_id(client)
        for epoch in itertools.count():  # so that the sequence is 0, whatever became of the last
            with contextlib.suppress(UnavailableError):
                newest = self.history.newest() or (-1, "nothing")
                value = f"{self.new_value()} after {newest[1].split()[0]}"
                self.history.allowed.add(value)
                record = event_topics.record("key", value, newest[0])
                batch = records.batch_of([record], records.BEGAN_MS, producer, epoch, 0)
                request = self.produce_request(client, batch)
                response = await client.call("Produce", 9, [KafkaError.INVALID_RECORD], **request)
                if not share.errors(response):
                    self.acknowledged(client, {base_offset(response): value})
                else:
                    self.history.allowed.remove(value)
            await self.pause()

    async def check_more(self, log: Entries) -> list[str]:
        return [
            f"against its condition: the record {value} follows {before}"
            for before, value in itertools.pairwise(["nothing", *log.values()])
            if value.split()[-1] != before.split()[0]
        ]


class Transactions(TopicWorkload):
    """Each has a record and an offset commit. Every fourth is aborted."""

    def __init__(self, name: str, endpoints: Sequence[Endpoint], version: int) -> None:
        """`version`: of the transaction protocol, 1 or 2."""
        super().__init__(name, endpoints)
        self._is_v2 = version == 2
        self._begun: list[str] = []

    async def write(self, client: Client) -> None:
        leader = self.connect(client.stall_timeout)
        name = self.new_value()
        timeout = TRANSACTION
        while True:
            try:
                await self._run_producer(client, leader, name, timeout)
                timeout = TRANSACTION
            except AbortedError:
                timeout = 6 * TRANSACTION  # on a busy machine every transaction may time out

    async def _run_producer(self, client: Client, leader: Client, name: str, timeout: int) -> None:
        async def call(to: Client, api: str, version: int, **fields: Any) -> Any:
            response = await to.retry(api, version, allowed=ABORTED, **fields)
            if share.errors(response):
                raise AbortedError
            return response

        ids: dict[str, Any] = {"TransactionalId": name}
        given = await call(client, "InitProducerId", 4, TransactionTimeoutMs=timeout * 1000, **ids)
        while True:
            producer, epoch = given["ProducerId"], given["ProducerEpoch"]
            ids |= {"ProducerId": producer, "ProducerEpoch": epoch}
            value = self.new_value()
            self._begun.append(value)
            commits = len(self._begun) % 4 != 0 or timeout > TRANSACTION
            if not self._is_v2:
                added = ids | {"Topics": [{"Name": self.name, "Partitions": [0]}]}
                await call(
                    client,
                    "AddPartitionsToTxn",
                    3,
                    **{f"V3AndBelow{k}": v for k, v in added.items()},
                )
                await call(client, "AddOffsetsToTxn", 3, GroupId=value, **ids)
            batch = records.batch(
                [value.encode()], records.BEGAN_MS, producer, epoch, 0, records.TRANSACTIONAL
            )
            request = self.produce_request(leader, batch)
            stored = await call(
                leader, "Produce", 12 if self._is_v2 else 9, TransactionalId=name, **request
            )
            await self.pause()
            await call(
                client, "TxnOffsetCommit", 5 if self._is_v2 else 3, **commit_of(value), **ids
            )
            for _ in range(2):  # so that EndTxn is the likeliest request to meet a stall
                await self.pause()
            if commits:
                self.history.allowed.add(value)
            given = await call(client, "EndTxn", 5 if self._is_v2 else 3, Committed=commits, **ids)
            if commits:
                self.acknowledged(client, {base_offset(stored): value})
            await self.pause()
            # Version 1 needs a new epoch, or a delayed EndTxn could end the next transaction.
            if not self._is_v2 or timeout > TRANSACTION:
                return

    async def check_more(self, log: Entries) -> list[str]:
        commits = await fetch_commits(self.admin.retry, self._begun, RequireStable=True)
        return [
            f"torn: {value} has only its {'offset commit' if value in commits else 'record'}"
            for value in set(commits.values()) ^ set(log.values())
        ]


class SharedRecords(Records):
    """A share group accepts them. After a lost acknowledgement it gets the record again."""

    def __init__(self, name: str, endpoints: Sequence[Endpoint]) -> None:
        super().__init__(name, endpoints)
        self._delivered: set[int] = set()
        self._accepted: set[int] = set()

    async def start(self) -> None:
        join = {"GroupId": self.name, "MemberId": "first", "SubscribedTopicNames": [self.name]}
        while True:  # until the share partition is initialized
            response = await self.admin.retry("ShareGroupHeartbeat", 1, **join)
            if response["Assignment"] and response["Assignment"]["TopicPartitions"]:
                break
            await self.pause()
        await super().start()
        for name, timeout in WRITERS.items():
            self.spawn(f"{name} member", self._consume, self.connect(timeout))

    async def _consume(self, client: Client) -> None:
        member, epochs = self.new_value(), itertools.count()

        async def in_session(api: str, accepted: Sequence[share.Acquired], **fields: Any) -> Any:
            batches = [
                {"FirstOffset": first, "LastOffset": last, "AcknowledgeTypes": [share.ACCEPT]}
                for first, last, _ in accepted
            ]
            topic = {"TopicId": self.topic_id, "Partitions": [{"AcknowledgementBatches": batches}]}
            fields |= {"GroupId": self.name, "MemberId": member, "ShareSessionEpoch": next(epochs)}
            return await client.call(api, 2, [INVALID_RECORD_STATE], Topics=[topic], **fields)

        while True:
            accepted_before = self._accepted.copy()
            response = await in_session(
                "ShareFetch", [], MaxWaitMs=200, MinBytes=1, MaxRecords=500, BatchSize=500
            )
            offsets = set(share.delivery_counts(response))
            self._delivered |= offsets
            for partition in share.partitions_of(response):
                self.saw(client, committed_records(partition))
            await self.pause()
            if not offsets:
                continue
            if share.errors(await in_session("ShareAcknowledge", share.acquired(response))):
                continue  # the locks have expired
            # A replaced leader may deliver them again, but cannot confirm an acknowledgement.
            if again := sorted(accepted_before & offsets):
                self.failures.append(f"accepted again: the records at {again}")
            self._accepted |= offsets
            self.succeeded(client)
            await self.pause()

    async def check_more(self, log: Entries) -> list[str]:
        wanted = [{"GroupId": self.name, "Topics": None}]
        response = await self.admin.retry("DescribeShareGroupOffsets", 1, Groups=wanted)
        start = response["Groups"][0]["Topics"][0]["Partitions"][0]["StartOffset"]
        wrong = [f"skipped: the record at {at}" for at in set(range(start)) - self._delivered]
        if start in self._accepted:
            wrong.append(f"forgotten: the accepted record {log.get(start)} is at the start offset")
        return wrong
