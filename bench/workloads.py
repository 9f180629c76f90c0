# SPDX-License-Identifier: Apache-2.0
"""The loads of the comparison, each on a broker of its own, and what is measured of them."""

import argparse
import contextlib
import os
from collections.abc import Callable, Iterator

import brokers
import machine
from brokers import ROOT, Broker, Command, Figures, PeakMemory, load

# Kafka's own default, so that a request stands for a producer that does not wait for much.
FLUSH_BATCH_BYTES = 16_384
FLUSH_REQUESTS = 64


def flag_parser(doc: str, rounds: int) -> argparse.ArgumentParser:
    """Of programs whose measurements are Turns."""
    parser = brokers.flag_parser(doc, rounds)
    parser.add_argument("--load", default=str(ROOT / "build/bin/broker_bench"))
    parser.add_argument(
        "--warm_up",
        type=int,
        default=200,
        help="megabytes before each load that do not count: a JVM compiles what it runs often",
    )
    parser.add_argument(
        "--patience",
        type=float,
        default=30,
        help="seconds to wait for others to leave the machine alone",
    )
    return parser


class Turn:
    """One broker's turn at one load. REQUIRES: close() at the end."""

    def __init__(self, flags: argparse.Namespace, command: Command, directory: str) -> None:
        self.flags, self.command = flags, command
        self.data_dir = os.path.join(directory, "data")
        self.broker = Broker(command, self.data_dir)
        self.private_mb = 0.0
        self.others: dict[str, float] = {}  # cores that they used in the worst of the measurements

    def close(self) -> None:
        self.broker.kill()

    def restart(self) -> None:
        self.broker.stop()
        self.broker = Broker(self.command, self.data_dir)

    def warm_up(self) -> None:
        if self.flags.warm_up > 0:
            load(self.flags.load, self.broker, topic="warm-up", records=self.flags.warm_up * 1000)

    @contextlib.contextmanager
    def watched(self) -> Iterator[None]:
        """Nobody else's work and no earlier writing is under way when the block begins, and what
        others do in it is remembered."""
        os.sync()
        machine.wait_until_quiet(self.flags.patience)
        others = machine.Others()
        yield
        self.others = max(self.others, others.used(), key=lambda used: sum(used.values()))

    def measure(self, **workload: object) -> tuple[Figures, float]:
        """The load's own figures, and the CPU seconds that the broker took for it and for what it
        left behind."""
        with self.watched():
            cpu = self.broker.cpu_seconds()
            with PeakMemory(self.broker) as memory:
                figures = load(self.flags.load, self.broker, **workload)
                self.broker.settle()
        self.private_mb = max(self.private_mb, memory.mb)
        return figures, self.broker.cpu_seconds() - cpu

    def throughput(self, what: str, **workload: object) -> Figures:
        figures, cpu_seconds = self.measure(**workload)
        gigabytes = figures["megabytes"] / 1000
        return {
            f"{what} (MB/s)": figures["mb_per_s"],
            f"{what} (CPU-s/GB)": cpu_seconds / gigabytes,
        }

    def latency(self, what: str, rate: int, percentiles: tuple[str, ...]) -> Figures:
        figures, _ = self.measure(
            workload="latency",
            topic=f"latency-{rate}",
            rate=rate,
            seconds=self.flags.seconds,
            linger_ms=0,
        )
        names = {"p50": "p50_ms", "p99": "p99_ms", "p99.9": "p999_ms"}
        return {f"{what}, {name} (ms)": figures[names[name]] for name in percentiles}


def start(turn: Turn) -> Figures:
    """Of a directory that exists: Kafka has to format an empty one first."""
    turn.broker.settle()
    with turn.watched():
        turn.restart()
    return {"start to the first answer (ms)": turn.broker.start_seconds * 1000}


def records_of_1_kb(turn: Turn) -> Figures:
    turn.warm_up()
    records = turn.flags.megabytes * 1000
    produced = turn.throughput("produce 1 KB", records=records)
    return produced | turn.throughput("consume 1 KB", workload="consume", records=records)


def records_of_100_bytes(turn: Turn) -> Figures:
    turn.warm_up()
    shape = {"record_bytes": 100, "records": turn.flags.megabytes * 2500}
    produced = turn.throughput("produce 100 B", **shape)
    return produced | turn.throughput("consume 100 B", workload="consume", **shape)


def compressed_records(turn: Turn) -> Figures:
    turn.warm_up()
    records = turn.flags.megabytes * 1000 // 16
    return turn.throughput(
        "produce 16 KB with lz4", record_bytes=16_384, codec="lz4", records=records
    )


def many_partitions(turn: Turn) -> Figures:
    turn.warm_up()
    records = turn.flags.megabytes * 1000
    return turn.throughput(
        "produce 500 B to 500 partitions", record_bytes=500, partitions=500, records=records
    )


def many_gigabytes(turn: Turn) -> Figures:
    turn.warm_up()
    gigabytes = 6 * turn.flags.megabytes // 1000
    return turn.throughput(f"produce 1 KB, {gigabytes} GB", records=gigabytes * 1_000_000)


def latencies(turn: Turn) -> Figures:
    turn.warm_up()
    busy = turn.latency("end to end at 2000/s", 2000, ("p50", "p99", "p99.9"))
    return busy | turn.latency("end to end at 10/s", 10, ("p50",))


def flushed(turn: Turn) -> Figures:
    """What it costs to have every record on the disk before it is acknowledged."""
    turn.warm_up()
    shape = {
        "records": turn.flags.megabytes * 250,
        "batch_bytes": FLUSH_BATCH_BYTES,
        "in_flight": FLUSH_REQUESTS,
        "idempotence": "false",
        "linger_ms": 0,
    }
    plain, _ = turn.measure(topic="plain", topic_configs=f"flush.messages={2**63 - 1}", **shape)
    before = machine.disk_flushes(turn.data_dir)
    synced, _ = turn.measure(topic="flushed", topic_configs="flush.messages=1", **shape)
    flushes = machine.disk_flushes(turn.data_dir) - before
    return {
        "flush.messages=1, share of the rate without": synced["mb_per_s"] / plain["mb_per_s"],
        "flush.messages=1, flushes of the disk (1/s)": flushes / synced["seconds"],
    }


# By the names that --rows takes.
WORKLOADS: dict[str, Callable[[Turn], Figures]] = {
    "start": start,
    "1kb": records_of_1_kb,
    "100b": records_of_100_bytes,
    "lz4": compressed_records,
    "500-partitions": many_partitions,
    "latency": latencies,
    "flush": flushed,
    "12gb": many_gigabytes,
}
LONG = {"12gb"}
