#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Gneiss in front of Apache Kafka, beside a warm MirrorMaker 2. README.md has the method.

bench/upstream.py [--rows mirrormaker link proxy distant] [--upstream Gneiss]
"""

import argparse
import contextlib
import os
import pathlib
import statistics
import struct
import sys
import time
from collections.abc import Callable

import brokers
import machine
from brokers import ROOT, Broker, Figures, PeakMemory
from harness.ports import free_port
from harness.relay import DelayedRelay
from harness.waiting import wait_until
from links import GneissLink, Link, MirrorMakerLink
from raw_client import GIVE_UP, Client, list_offsets, one_record_batch, produce_all, text
from warm_up import Window, compiler_seconds, is_warm

FETCH, DELETE_RECORDS = 1, 21
ANY_REPLICA = -2  # a copy answers this replica id's ListOffsets itself
PARTITIONS = 6
RECORDS_BEFORE_KILL, SMALL_BATCHES = 2000, 3000
WARM_UP_MB, DISTANT_MB = 50, 30
PROTOCOLS = "PLAINTEXT:PLAINTEXT,DISTANT:PLAINTEXT,CONTROLLER:PLAINTEXT"
ROUND_TRIP_SECONDS = 0.1


def record_count(broker: Broker, topic: str, partitions: int = 1) -> int:
    return sum(list_offsets(broker.port, topic, partitions, replica_id=ANY_REPLICA) or [])


def write_singly(broker: Broker, topic: str, count: int) -> bytes:
    """Batches of one record. Returns the end of their random value."""
    client, batch = Client(broker.port), one_record_batch(200)
    for _ in range(count):
        produce_all(client, [(topic, 0)], batch)
    return batch[-100:-1]


def median_write_ms(broker: Broker, topic: str, seconds: float) -> float:
    client, batch = Client(broker.port), one_record_batch(200)
    end = time.monotonic() + seconds
    durations: list[float] = []
    while not durations or time.monotonic() < end:
        durations.append(produce_all(client, [(topic, 0)], batch)[1])
    return statistics.median(durations) * 1000


def fetch_last(broker: Broker, topic: str) -> bytes:
    head = struct.pack(">iiiibi", -1, 0, 0, 1 << 20, 0, 1) + text(topic)
    partition = struct.pack(">iiqi", 1, 0, record_count(broker, topic) - 1, 1 << 20)
    return Client(broker.port).call_encoded(FETCH, 4, head + partition)


def delete_records(broker: Broker, topic: str) -> None:
    ends = b"".join(struct.pack(">iq", index, -1) for index in range(PARTITIONS))
    body = struct.pack(">i", 1) + text(topic) + struct.pack(">i", PARTITIONS) + ends
    Client(broker.port).call_encoded(DELETE_RECORDS, 0, body + struct.pack(">i", 30_000))


def wait_for(link: Link, what: str, is_done: Callable[[], bool]) -> None:
    def failure() -> str:
        return f"{what}:\n{link.log_tail()}"

    wait_until(lambda: is_done() or link.process.poll() is not None, failure, GIVE_UP, 0.02)
    if link.process.poll() is not None:
        sys.exit(f"the link ended before {failure()}")


class Comparison:
    """One upstream broker, with a second listener behind a delay, and the figures so far."""

    def __init__(self, flags: argparse.Namespace, directory: pathlib.Path) -> None:
        self.flags = flags
        self.figures: dict[str, dict[type[Link], list[float]]] = {}
        self.notes: list[str] = []
        port, direct = free_port(), "PLAINTEXT://127.0.0.1:{port}"
        self.relay = DelayedRelay(port, ROUND_TRIP_SECONDS)
        command = brokers.commands_of(flags)[flags.upstream]
        command += ["--data_dir={dir}", f"--listeners={direct},DISTANT://127.0.0.1:{port}"]
        settings = [
            f"advertised.listeners={direct},DISTANT://127.0.0.1:{self.relay.port}",
            f"listener.security.protocol.map={PROTOCOLS}",
            # These free the disk space of the warm-up.
            "log.segment.bytes=67108864",
            "log.retention.check.interval.ms=5000",
            "log.segment.delete.delay.ms=0",
        ]
        self.upstream = Broker(brokers.with_settings(command, settings), directory / "data")

    def add(self, link: Link, figure: str, value: float) -> None:
        print(f"{link.name}: {figure}: {value:.4g}", file=sys.stderr, flush=True)
        self.figures.setdefault(figure, {}).setdefault(type(link), []).append(value)

    def load(self, broker: Broker, topic: str, **workload: object) -> Figures:
        return brokers.load(self.flags.load, broker, topic=topic, **workload)

    def fill(self, broker: Broker, topic: str, megabytes: int) -> Figures:
        return self.load(broker, topic, megabytes=megabytes, records=100, in_flight=5)

    def create(self, link: Link, kind: str, partitions: int) -> str:
        topic = f"{link.name}-{kind}"
        if kind != "local":
            Client(self.upstream.port).create({topic: partitions})
        if kind.startswith(("local", "forward")):
            Client(link.local.port).create({topic: partitions})
        return topic

    def wait_until_level(self, link: Link, topic: str, partitions: int = 1) -> None:
        def is_level() -> bool:
            there = record_count(self.upstream, topic, partitions)
            return record_count(link.local, topic, partitions) == there > 0

        wait_for(link, f"both sides to have all of {topic}", is_level)

    def transfer(self, link: Link, mode: str, megabytes: int, partitions: int) -> tuple[int, float]:
        """Writes at the source until the target has it all. Returns the bytes and the MB/s."""
        topic, start = f"{link.name}-{mode}", time.monotonic()
        source = link.local if mode == "forward" else self.upstream
        size = int(self.fill(source, topic, megabytes)["bytes"])
        self.wait_until_level(link, topic, partitions)
        return size, size / 1e6 / (time.monotonic() - start)

    def prepare(self, link: Link) -> float:
        """For a measured run. Returns the CPU time so far."""
        os.sync()
        machine.prefault(2 * self.flags.megabytes)
        return link.cpu_seconds()

    def add_cpu(self, link: Link, what: str, before: float, size: float) -> None:
        brokers.wait_until_idle(link.cpu_seconds, 0.3)
        self.add(link, f"{what}, CPU s/GB", (link.cpu_seconds() - before) / size * 1e9)

    def start_and_kill(self, link: Link) -> None:
        topic = self.create(link, "forward-kill", 1)
        write_singly(link.local, topic, 1)
        link.start()
        self.wait_until_level(link, topic)
        self.add(link, "start to the first forwarded record, CPU s", link.cpu_seconds())
        write_singly(link.local, topic, RECORDS_BEFORE_KILL - 1)
        self.wait_until_level(link, topic)
        link.kill()
        link.start()
        last = write_singly(link.local, topic, 1)
        wait_for(link, "a record after kill -9", lambda: last in fetch_last(self.upstream, topic))
        duplicates = record_count(self.upstream, topic) - record_count(link.local, topic)
        self.add(link, f"duplicates of {RECORDS_BEFORE_KILL} records after kill -9", duplicates)

    def warm_up(self, link: Link) -> None:
        windows: list[Window] = []
        deadline = time.monotonic() + self.flags.warm_up_seconds
        while not is_warm(windows, steady=3):
            start, compiled = time.monotonic(), compiler_seconds([link.process.pid])
            if windows and start > deadline:
                self.notes.append("--warm_up_seconds ran out before MirrorMaker was warm.")
                return
            for mode in ("forward", "mirror"):
                self.transfer(link, mode, WARM_UP_MB, PARTITIONS)
                for broker in (link.local, self.upstream):
                    delete_records(broker, f"{link.name}-{mode}")
            seconds = time.monotonic() - start
            compiling = compiler_seconds([link.process.pid]) - compiled
            windows.append(Window(1 / seconds, compiling / seconds))

    def link_rows(self, link: Link) -> None:
        for mode in ("forward", "mirror"):
            self.create(link, mode, PARTITIONS)
        self.start_and_kill(link)
        if isinstance(link, MirrorMakerLink):
            self.warm_up(link)
        with PeakMemory(link) as memory:
            for mode in ("forward", "mirror") * self.flags.rounds:
                before = self.prepare(link)
                size, rate = self.transfer(link, mode, self.flags.megabytes, PARTITIONS)
                self.add_cpu(link, mode, before, size)
                self.add(link, f"{mode}, MB/s", rate)
        self.add(link, "peak private memory, MB", memory.mb)

    def write_and_read(self, link: Link, what: str, topic: str) -> None:
        for _ in range(self.flags.rounds):
            before = self.prepare(link)
            size = self.fill(link.local, topic, self.flags.megabytes)["bytes"]
            self.add_cpu(link, f"write to {what}", before, size)
            before = link.cpu_seconds()
            size = self.load(link.local, topic, workload="fetch", seconds=0.5)["bytes"]
            self.add_cpu(link, f"read from {what}", before, size)

    def proxy_rows(self, link: Link) -> None:
        with PeakMemory(link) as memory:
            self.write_and_read(link, "a local topic", self.create(link, "local", PARTITIONS))
        self.add(link, "peak private memory without an upstream, MB", memory.mb)
        bulk = self.create(link, "mirror-bulk", PARTITIONS)
        topics = {kind: self.create(link, kind, 1) for kind in ("direct", "cache", "mirror")}
        link.start()
        self.write_and_read(link, "a mirror", bulk)

        def median_ms(kind: str, seconds: float) -> float:
            broker = self.upstream if kind == "direct" else link.local
            return median_write_ms(broker, topics[kind], seconds)

        os.sync()
        for kind in topics:
            median_ms(kind, self.flags.warm_up_seconds / 20)
        for _ in range(self.flags.rounds):
            direct = median_ms("direct", 0.5)
            self.add(link, "write to upstream directly, median ms", direct)
            for mode in ("cache", "mirror"):
                self.add(link, f"added by a {mode}, median ms", median_ms(mode, 0.5) - direct)

    def distant_rows(self, link: Link) -> None:
        for mode in ("forward", "mirror"):
            self.create(link, mode, 1)
        small, cache = self.create(link, "forward-small", 1), self.create(link, "cache", 1)
        size = self.fill(self.upstream, cache, DISTANT_MB)["bytes"]
        link.upstream_port = self.relay.port
        link.start()
        self.load(link.local, cache, workload="fetch", connections=5, passes=1)
        self.add(link, "traffic for five readers ÷ topic size", self.relay.relayed_bytes / size)
        write_singly(link.local, small, 1)
        self.wait_until_level(link, small)
        start = time.monotonic()
        write_singly(link.local, small, SMALL_BATCHES)
        self.wait_until_level(link, small)
        seconds = time.monotonic() - start
        self.add(link, f"100 ms away: forward {SMALL_BATCHES} batches of one record, s", seconds)
        for mode in ("forward", "mirror"):
            _, rate = self.transfer(link, mode, DISTANT_MB, 1)
            self.add(link, f"100 ms away: {mode} one partition's backlog, MB/s", rate)

    def print_table(self) -> None:
        print("| figure | Gneiss | MirrorMaker 2 |\n|---|---|---|")
        for figure, by_link in self.figures.items():
            cells = [cell(by_link.get(kind, [])) for kind in (GneissLink, MirrorMakerLink)]
            print(f"| {figure} | {' | '.join(cells)} |")
        print("", *self.notes, sep="\n")


def cell(values: list[float]) -> str:
    return brokers.spread(values) if len(values) > 1 else "".join(f"{one:.4g}" for one in values)


# MirrorMaker comes first, so that its warm-up also warms upstream.
ROWS = {
    "mirrormaker": Comparison.link_rows,
    "link": Comparison.link_rows,
    "proxy": Comparison.proxy_rows,
    "distant": Comparison.distant_rows,
}


def main() -> None:
    parser = brokers.flag_parser(__doc__ or "")
    parser.add_argument("--load", default=str(ROOT / "build/bin/raw_load"))
    parser.add_argument("--rows", nargs="+", choices=ROWS, default=list(ROWS))
    parser.add_argument("--upstream", choices=("Kafka", "Gneiss"), default="Kafka")
    parser.add_argument("--megabytes", type=int, default=200, help="of each measured run")
    parser.add_argument("--warm_up_seconds", type=float, default=80, help="at most")
    flags = parser.parse_args()
    machine.adopt_orphans()
    with brokers.data_directory(flags) as directory, contextlib.ExitStack() as cleanup:
        comparison = Comparison(flags, pathlib.Path(directory))
        cleanup.callback(comparison.upstream.kill)
        for name in flags.rows:
            others = machine.Others()
            kind = MirrorMakerLink if name == "mirrormaker" else GneissLink
            link = kind(flags, pathlib.Path(directory, name), comparison.upstream.port)
            with contextlib.closing(link):
                ROWS[name](comparison, link)
            if what_else := machine.disturbance(others.used()):
                comparison.notes.append(f"Other programs worked beside {name} ({what_else}).")
    print(f"{machine.describe()}; {flags.rounds} rounds, upstream is {flags.upstream}\n")
    comparison.print_table()


if __name__ == "__main__":
    main()
