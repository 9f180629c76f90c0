# SPDX-License-Identifier: Apache-2.0
"""The rows of warm.py: each one's load, its figures and its goals."""

import abc
import dataclasses
import sys
import time

import brokers
import machine
from brokers import Figures
from deployments import Cluster, Deployment, SingleBroker
from table import KAFKA, Goal

MB_PER_S, REQUESTS_PER_S, CPU, P99 = "MB/s", "requests/s", "CPU-s/GB", "p99 ms"
P50, CPU_PER_REQUEST = "p50 ms", "CPU-µs/request"
TOPIC, LIVE_TOPIC = "bench", "bench-live"

Flags = dict[str, object]  # of raw_load


@dataclasses.dataclass
class Row(abc.ABC):
    """On each broker: prepare(), warm_up() for each window, run() for each round, finish()."""

    title: str
    partitions: int
    produce: Flags
    _: dataclasses.KW_ONLY
    volume: float = 1  # the share of --megabytes that it writes
    units: tuple[str, ...] = (MB_PER_S, CPU)
    goal: tuple[float, float] | None = None  # over Kafka's: least rate, most CPU time
    tls: bool = False
    cluster: bool = False

    def prepare(self, on: Deployment) -> None:
        on.create(TOPIC, self.partitions)

    @abc.abstractmethod
    def run(self, on: Deployment) -> Figures:
        """By unit."""

    def warm_up(self, on: Deployment) -> Figures:
        return self.run(on)

    def finish(self, on: Deployment) -> None:
        on.delete(TOPIC)

    def rate(self, figures: Figures) -> float:
        """What has to stop rising in the warm-up."""
        return figures[self.units[0]]

    def figure(self, unit: str) -> str:
        return f"{self.title} ({unit})"

    def goals(self) -> list[Goal]:
        if self.goal is None:
            return []
        return [
            Goal(self.figure(self.units[0]), KAFKA, least=self.goal[0]),
            Goal(self.figure(self.units[1]), KAFKA, most=self.goal[1]),
        ]

    def _megabytes(self, on: Deployment) -> int:
        return max(1, int(on.flags.megabytes * self.volume))

    def _fill(self, on: Deployment) -> None:
        on.load(topic=TOPIC, megabytes=self._megabytes(on), **self.produce)

    def _measure(self, on: Deployment, **workload: object) -> Figures:
        if self.tls:
            assert isinstance(on, SingleBroker)
            workload |= on.tls_flags
        with on.measured():
            ran = on.load(topic=TOPIC, **workload)
        if workload.get("read_committed") and not ran["aborted_transactions"]:
            sys.exit(f"{on.server.name} reported no aborted transactions")
        return {
            MB_PER_S: ran["mb_per_s"],
            REQUESTS_PER_S: ran["requests_per_s"],
            CPU: on.usage.cpu_seconds / (ran["bytes"] / 1e9),
        } | ({P50: ran["p50_ms"], P99: ran["p99_ms"]} if P99 in self.units else {})


class Produce(Row):
    """For --seconds, or until its volume is written."""

    def run(self, on: Deployment) -> Figures:
        megabytes = self._megabytes(on)
        machine.prefault(megabytes * (3 if self.cluster else 1))
        return self._measure(on, seconds=on.flags.seconds, megabytes=megabytes, **self.produce)


class BulkProduce(Produce):
    """Writes gigabytes, so each run gets a new topic."""

    def run(self, on: Deployment) -> Figures:
        figures = super().run(on)
        self.finish(on)
        self.prepare(on)
        return figures


class SyncedProduce(Row):
    """With flush.messages=1 on a new topic, for --fsync_seconds: long enough for the background
    work to count."""

    def prepare(self, on: Deployment) -> None:
        super().prepare(on)
        on.configure(TOPIC, {"flush.messages": "1"})
        on.settle()

    def run(self, on: Deployment) -> Figures:
        figures = self._measure(on, seconds=on.flags.fsync_seconds, **self.produce)
        self.finish(on)
        self.prepare(on)
        return figures

    def warm_up(self, on: Deployment) -> Figures:
        return self._measure(on, seconds=on.flags.seconds, **self.produce)


class ClientProduce(BulkProduce):
    """Through librdkafka, with broker_bench's flags."""

    def _measure(self, on: Deployment, **_: object) -> Figures:
        megabytes = self._megabytes(on)
        flags = {"topic": TOPIC, "records": megabytes * 1000, "record_bytes": 1000, **self.produce}
        with on.measured():
            ran = brokers.load(on.flags.load, on.server, **flags)
        return {MB_PER_S: ran["mb_per_s"], CPU: on.usage.cpu_seconds / (megabytes / 1000)}


@dataclasses.dataclass
class Fetch(Row):
    """Readers replay the topic from the page cache for --seconds."""

    fetch: Flags

    def prepare(self, on: Deployment) -> None:
        super().prepare(on)
        self._fill(on)

    def run(self, on: Deployment) -> Figures:
        return self._measure(on, workload="fetch", seconds=on.flags.seconds, **self.fetch)


class FirstFetch(Fetch):
    """One reader reads each byte of a new topic once, so no cache of the broker's can help."""

    def run(self, on: Deployment) -> Figures:
        on.quiesce()
        figures = self._measure(on, workload="fetch", passes=1)
        self.finish(on)
        self.prepare(on)
        return figures


class ColdFetch(Fetch):
    """One pass over a topic that is only on disk."""

    def run(self, on: Deployment) -> Figures:
        assert isinstance(on, SingleBroker)
        on.empty_caches()
        machine.prefault(self._megabytes(on))
        return self._measure(on, passes=1, **self.fetch)


class ColdReplayBesideProducers(ColdFetch):
    def prepare(self, on: Deployment) -> None:
        super().prepare(on)
        on.create(LIVE_TOPIC, self.partitions)

    def finish(self, on: Deployment) -> None:
        super().finish(on)
        on.delete(LIVE_TOPIC)


class Tail(Row):
    def run(self, on: Deployment) -> Figures:
        return self._measure(on, workload="tail", seconds=on.flags.seconds, **self.produce)

    def rate(self, figures: Figures) -> float:
        """The producer fixes the rate per second, so this is the rate per CPU second."""
        return 1 / figures[CPU]


class Queries(Row):
    """Requests without records."""

    def run(self, on: Deployment) -> Figures:
        with on.measured():
            ran = on.load(topic=TOPIC, seconds=on.flags.seconds, **self.produce)
        return {
            REQUESTS_PER_S: ran["requests_per_s"],
            CPU_PER_REQUEST: on.usage.cpu_seconds * 1e6 / ran["requests"],
        }


class CatchUp(Row):
    """From the reassignment that adds an empty replica until it is in the ISR."""

    def prepare(self, on: Deployment) -> None:
        super().prepare(on)
        self._reassign(on, [1])
        self._fill(on)

    def run(self, on: Deployment) -> Figures:
        megabytes = self._megabytes(on)
        machine.prefault(megabytes)
        with on.measured():
            began = time.monotonic()
            self._reassign(on, [1, 2])
            seconds = time.monotonic() - began
        self._reassign(on, [1])
        on.settle()
        return {MB_PER_S: megabytes / seconds, CPU: on.usage.cpu_seconds / (megabytes / 1000)}

    def _reassign(self, on: Deployment, replicas: list[int]) -> None:
        assert isinstance(on, Cluster)
        on.server.place(TOPIC, self.partitions, replicas)


# Values have 1000 bytes unless record_bytes says otherwise.
LARGE: Flags = {"records": 256, "connections": 2, "in_flight": 5}
MEDIUM: Flags = {"batches": 6, "records": 16, "connections": 4, "in_flight": 5}
TINY: Flags = {"batches": 24, "record_bytes": 200, "connections": 4, "in_flight": 5}
WIDE: Flags = {"batches": 500, "connections": 4, "in_flight": 2}

ROWS: dict[str, Row] = {
    "fetch-large": Fetch(
        "fetch 256 KB batches, 6 partitions, 3 readers",
        6,
        LARGE,
        {"connections": 3},
        volume=0.5,
        goal=(1.1, 0.6),
    ),
    "fetch-tiny": Fetch(
        "fetch batches of one 200 B record, 24 partitions, 8 readers",
        24,
        TINY,
        {"connections": 8},
        volume=0.1,
        goal=(1.0, 1.5),
    ),
    "fetch-wide": Fetch(
        "fetch 1 KB batches, 2000 partitions, 8 readers",
        2000,
        WIDE,
        {"connections": 8},
        volume=0.25,
        goal=(1.0, 1.2),
    ),
    "once-large": FirstFetch("one reader reads 256 KB batches once", 6, LARGE, {}, volume=0.3),
    "once-tiny": FirstFetch("one reader reads 200 B records once", 24, TINY, {}, volume=0.1),
    "produce-large": BulkProduce(
        "produce 256 KB batches, 2 connections, 5 in flight", 6, LARGE, goal=(2.2, 0.34)
    ),
    "produce-medium": BulkProduce(
        "produce 6 batches of 16 KB a request, 24 partitions", 24, MEDIUM, goal=(1.6, 0.5)
    ),
    "produce-dense": BulkProduce(
        "produce batches of 2000 records of 50 B",
        6,
        LARGE | {"records": 2000, "record_bytes": 50},
        goal=(2.5, 0.5),
    ),
    "produce-connections": Produce(
        "produce one 200 B record a request, 200 connections",
        24,
        {"record_bytes": 200, "connections": 200},
        volume=0.1,
        units=(REQUESTS_PER_S, CPU),
        goal=(1.7, 0.45),
    ),
    "produce-serial": Produce(
        "produce one 200 B record a request, one connection",
        1,
        {"record_bytes": 200},
        volume=0.05,
        units=(REQUESTS_PER_S, CPU),
        goal=(1.8, 0.4),
    ),
    "produce-wide": Produce(
        "produce 500 batches of 1 KB a request, 2000 partitions",
        2000,
        WIDE,
        volume=0.25,
        goal=(1.7, 0.45),
    ),
    **{
        f"produce-{codec}": BulkProduce(
            f"produce 6 batches of 200 JSON events a request, {codec}",
            24,
            MEDIUM | {"records": 200, "codec": codec},
            goal=(ratio, 1 / ratio),
        )
        for codec, ratio in {"gzip": 2, "lz4": 2.2, "zstd": 2, "snappy": 2.2}.items()
    },
    **{
        workload.replace("_", "-"): Queries(
            f"{apis} of {partitions} partitions, 50 connections",
            partitions,
            {"workload": workload, "connections": 50},
            units=(REQUESTS_PER_S, CPU_PER_REQUEST),
            goal=(2, 0.5),
        )
        for workload, apis, partitions in (
            ("group_offsets", "OffsetCommit and OffsetFetch", 8),
            ("metadata", "Metadata", 200),
            ("list_offsets", "ListOffsets", 200),
        )
    },
    "fsync-large": SyncedProduce(
        "fsync 256 KB batches, 6 partitions", 6, LARGE, units=(MB_PER_S, CPU, P99)
    ),
    "fsync-medium": SyncedProduce(
        "fsync 6 batches of 16 KB a request, 24 partitions", 24, MEDIUM, units=(MB_PER_S, CPU, P99)
    ),
    "fsync-wide": SyncedProduce(
        "fsync 500 batches of 1 KB a request, 2000 partitions",
        2000,
        WIDE,
        units=(MB_PER_S, CPU, P99),
    ),
    "fsync-connections": SyncedProduce(
        "fsync one 200 B record a request, 200 connections",
        24,
        {"record_bytes": 200, "connections": 200},
        units=(REQUESTS_PER_S, CPU),
    ),
    "fsync-serial": SyncedProduce(
        "fsync one 200 B record a request, one connection",
        1,
        {"record_bytes": 200},
        units=(REQUESTS_PER_S, CPU, P99),
    ),
    "tail": Tail(
        "50 readers at the tail, 100 batches of 16 KB a second",
        6,
        {"records": 16, "rate": 100, "connections": 50},
        units=(CPU, P99),
    ),
    **{
        f"latency-{rate}": Tail(
            f"end to end at {rate} records of 1 KB a second", 6, {"rate": rate}, units=(P50, P99)
        )
        for rate in (200, 2000)
    },
    "read-committed": Fetch(
        "fetch 16 KB batches with read_committed, a fifth aborted, 3 readers",
        6,
        {"workload": "transactions", "records": 16, "connections": 4},
        {"connections": 3, "read_committed": True},
        volume=0.25,
    ),
    "tls-fetch": Fetch(
        "fetch 256 KB batches over TLS", 6, LARGE, {"connections": 3}, volume=0.25, tls=True
    ),
    "tls-produce": BulkProduce("produce 256 KB batches over TLS", 6, LARGE, volume=0.5, tls=True),
    "cold-tiny": ColdFetch(
        "cold fetch of batches of one 200 B record, 8 readers",
        24,
        TINY,
        {"workload": "fetch", "connections": 8},
        volume=0.1,
    ),
    "cold-replay": ColdReplayBesideProducers(
        "cold replay of 16 KB batches, and the latency of 4 producers beside it",
        24,
        MEDIUM,
        {"workload": "replay", "producer_topic": LIVE_TOPIC, "connections": 4, "rate": 250},
        volume=0.5,
        units=(MB_PER_S, P99),
    ),
    "replicated": BulkProduce(
        "produce 256 KB batches, replication factor 3", 6, LARGE, volume=0.3, cluster=True
    ),
    "replicated-client": ClientProduce(
        "librdkafka produces 1 KB records, replication factor 3",
        6,
        {"replicas": 3},
        volume=0.3,
        cluster=True,
    ),
    "catch-up": CatchUp("an empty follower catches up on 16 KB batches", 6, MEDIUM, cluster=True),
}

# A JVM gets these first. Rows with few, large requests would take many minutes to make its
# per-request code hot.
SINGLE_WARM_UP = [ROWS["produce-connections"], ROWS["tail"]]
CLUSTER_WARM_UP = [
    Produce("small replicated requests", 6, {"connections": 2}, volume=0.05, cluster=True)
]
