# SPDX-License-Identifier: Apache-2.0
"""The source of the copy matrix: what is written to it, and what clients have been told."""

import contextlib
import dataclasses
import itertools
import threading
from typing import Any, NamedTuple

from harness import backup, event_topics, share
from harness.deployment import SECONDS, Deployment, UnavailableError
from harness.event_topics import FAR, PAST, delay_to, record
from harness.raw_producer import RawProducer, list_offset
from harness.records import NewRecord
from harness.waiting import wait_until
from harness.wire import WireClient

COMPACTED = {
    "cleanup.policy": "compact",
    "segment.ms": "100",
    "delete.retention.ms": "100",
    "min.cleanable.dirty.ratio": "0.0",
}
TOPICS = {
    "events": {"gneiss.remote.backup": "true", "gneiss.remote.delete.delay.ms": "7200000"},
    "table": COMPACTED | {"gneiss.key.index": "true", "delete.retention.ms": "3600000"},
    "packed": {"gneiss.storage.compression": "zstd", "gneiss.storage.compression.lag.ms": "0"},
    "tiered": {"remote.storage.enable": "true", "local.retention.ms": "1"},
    "ledger": event_topics.CONDITIONAL | {"gneiss.strict.headers": "true"},
    "queue": event_topics.KEY_ORDER,
    "live": {},
    "rung": {},
    "alarms": delay_to("rung"),
    "due": {},
    "timers": delay_to("due"),
}
# The ways or the broker set these themselves.
CONFIGS_OF_WAYS = {
    "gneiss.auto.created",
    "gneiss.clone.at",
    "gneiss.clone.source",
    "gneiss.conditional.own.retention",
    "gneiss.remote.epoch",
    "gneiss.remote.replacing",
    "gneiss.remote.source",
    "gneiss.replication",
    "gneiss.upstream",
    "gneiss.upstream.source",
}
TRANSACTIONAL = ("events", "table", "tiered", "ledger", "timers")
COMPACTED_TOPICS = ("table", "timers")
GROUP, SHARE_GROUP = "readers", "workers"
SHARE_START, SHARE_ACKNOWLEDGED = 2, 4
EARLIEST_LOCAL = -4


class Record(NamedTuple):
    offset: int
    key: bytes | None
    value: bytes | None
    headers: tuple[tuple[str, bytes | None], ...]


@dataclasses.dataclass
class Log:
    records: list[Record] = dataclasses.field(default_factory=list)
    start: int = 0
    aborted: set[int] = dataclasses.field(default_factory=set)
    open: set[int] = dataclasses.field(default_factory=set)


def disk_bytes(brokers: Deployment, topic: str) -> int:
    """Of the largest replica."""
    lines = "".join(brokers.request(node, "/metrics").text for node in brokers.present).splitlines()
    sizes = [one for one in lines if one.startswith("gneiss_partition_disk_bytes{")]
    return max(int(float(one.split()[-1])) for one in sizes if f'topic="{topic}"' in one)


def create_topics(brokers: Deployment) -> None:
    """Each has one replica, on the first node."""
    for name, configs in TOPICS.items():
        topic = {
            "Name": name,
            "NumPartitions": -1,
            "ReplicationFactor": -1,
            "Assignments": [{"BrokerIds": [brokers.nodes[0].id]}],
            "Configs": [{"Name": key, "Value": value} for key, value in configs.items()],
        }
        brokers.call("CreateTopics", 7, Topics=[topic])


class Writer:
    """Writes the keys 0, 1, 2... to `live`, and as due timers to `alarms`, until it is stopped."""

    def __init__(self, brokers: Deployment) -> None:
        self.acknowledged = 0  # in both topics
        self._addresses = itertools.cycle(node.place.address for node in brokers.nodes)
        self._client: WireClient | None = None
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._write, daemon=True)
        self._thread.start()

    def await_progress(self) -> int:
        before = self.acknowledged
        wait_until(lambda: self.acknowledged > before + 2, "the writer's progress", SECONDS)
        return self.acknowledged

    def stop(self) -> int:
        self._stopping.set()
        self._thread.join()
        return self.acknowledged

    def _write(self) -> None:
        with contextlib.suppress(UnavailableError):
            producer = RawProducer(self._call)
            for number in itertools.count():
                producer.send("live", record(str(number)))
                producer.send("alarms", record(str(number), at=PAST))
                self.acknowledged += 1
        self._disconnect()

    def _call(self, api: str, version: int, **fields: Any) -> Any:
        while not self._stopping.wait(0.005):
            with contextlib.suppress(OSError, EOFError):
                self._client = self._client or WireClient(next(self._addresses), "writer", 10)
                response = self._client.call(api, version, **fields)
                if not share.errors(response):
                    return response
            self._disconnect()
        raise UnavailableError("it is stopped")

    def _disconnect(self) -> None:
        if self._client:
            self._client.close()
        self._client = None


class Model:
    """Its clients talk to `brokers`, which a way may replace. REQUIRES: create_topics."""

    def __init__(self, stack: contextlib.ExitStack, brokers: Deployment) -> None:
        self.brokers = brokers
        self.logs = {name: Log() for name in (*TRANSACTIONAL, "packed", "queue")}
        for key_type in (0, 1):  # creates the coordinators' topics
            self.call("FindCoordinator", 3, Key="any", KeyType=key_type)
        self.plain, self.rare = RawProducer(self.call), RawProducer(self.call)
        self._long = RawProducer(self.call, "long")
        self._write_history()
        self.group_offset = self.logs["events"].records[-2].offset
        offsets = [{"Name": "events", "Partitions": [{"CommittedOffset": self.group_offset}]}]
        self.call("OffsetCommit", 8, GroupId=GROUP, Topics=offsets)
        self._consume_shared()
        self._await_housekeeping()
        self._long.begin(*TRANSACTIONAL)
        for topic in TRANSACTIONAL:
            self.logs[topic].open.add(self.send(self._long, topic, "open"))
            self.send(self.plain, topic, "behind")
        self.writer = Writer(brokers)
        stack.callback(self.writer.stop)
        self.writer.await_progress()

    def call(self, api: str, version: int, **fields: Any) -> Any:
        return self.brokers.call(api, version, **fields)

    def send(self, producer: RawProducer, topic: str, key: str, size: int | None = 100) -> int:
        """Without a size, a tombstone."""
        log = self.logs[topic]
        value = None if size is None else f"{topic} {len(log.records)}".ljust(size).encode()
        new = record(key, value, at=FAR if topic == "timers" and value else None)
        new = NewRecord(new.key, new.value, [*new.headers, ("note", b"kept")])
        offset = producer.send(topic, new)
        log.records.append(Record(offset, new.key, new.value, tuple(new.headers)))
        return offset

    def commit_open_transaction(self) -> None:
        self._long.end(commits=True)
        for log in self.logs.values():
            log.open.clear()

    def delete_records(self, topic: str, offset: int) -> None:
        deleted = [{"Name": topic, "Partitions": [{"Offset": offset}]}]
        self.call("DeleteRecords", 2, Topics=deleted, TimeoutMs=5000)

    def _write_history(self) -> None:
        short = RawProducer(self.call, "short")
        for number in range(6):
            short.begin(*TRANSACTIONAL)
            for topic in TRANSACTIONAL:
                offset = self.send(short, topic, f"t{number}")
                if number % 2 == 0:
                    self.logs[topic].aborted.add(offset)
                self.send(self.plain, topic, f"k{number % 4}")
            short.end(commits=number % 2 == 1)
            self.send(self.plain, "packed", f"k{number}", 200_000)
            self.send(self.plain, "queue", f"k{number}")
        for topic in (*COMPACTED_TOPICS, "ledger"):
            self.send(self.plain, topic, "k0", None)
        for _ in range(3):  # so the log remembers its first batch
            self.send(self.rare, "events", "rare")
        self.logs["events"].start = 4
        backup.run(self.brokers.bootstrap, "now", "--topic=events")
        self.delete_records("events", 4)

    def _consume_shared(self) -> None:
        described = self.call("Metadata", 12, Topics=[{"Name": "queue"}])["Topics"][0]
        share.configure_group(self.call, SHARE_GROUP, {"share.auto.offset.reset": "earliest"})
        member = share.ShareMember(self.call, SHARE_GROUP, "A" * 21 + "Q", described["TopicId"])
        wait_until(lambda: member.poll_assignment("queue"), "an assignment", SECONDS)
        wait_until(lambda: share.acquired(member.fetch(ShareSessionEpoch=0)), "records", SECONDS)
        member.acknowledge(
            (0, SHARE_START - 1, [share.ACCEPT]),
            (SHARE_ACKNOWLEDGED, SHARE_ACKNOWLEDGED, [share.ACCEPT]),
            ShareSessionEpoch=-1,
        )
        member.heartbeat(MemberEpoch=-1)

    def _await_housekeeping(self) -> None:
        def is_compacted() -> bool:
            self.send(self.plain, "table", "filler")
            first = self.call("Fetch", 12, Topics=[{"Topic": "table", "Partitions": [wanted]}])
            return b"table 1 " not in share.partitions_of(first)[0]["Records"]

        wanted = {"PartitionMaxBytes": 1 << 20}
        wait_until(is_compacted, "log compaction", SECONDS, 0.1)
        wait_until(lambda: list_offset(self.call, "tiered", EARLIEST_LOCAL), "tiering", SECONDS)
        await_compression(self.brokers, "packed")


def await_compression(brokers: Deployment, topic: str) -> None:
    """Until it takes a tenth of its records' size."""

    def is_small() -> bool:
        for node in brokers.present:
            brokers.request(node, "/flush", {})
        return 0 < disk_bytes(brokers, topic) < 120_000

    wait_until(is_small, lambda: f"less than {disk_bytes(brokers, topic)} bytes", SECONDS, 0.2)
