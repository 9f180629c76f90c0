#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Share groups beside a warm Kafka: rate, CPU time per record, first record, memory.

    bench/share.py [--modes implicit single] [--workers 1 8] [--rounds 1] [--only Gneiss]

Java workers drain a backlog of 100 B records in 16 KB batches, as a new group in each run. Only
confirmed acknowledgements count. The modes:

    implicit  each poll accepts the records of the last one
    explicit  acknowledge() for each record
    single    one record a poll (share.acquire.mode=record_limit)
"""

import argparse
import contextlib
import itertools
import os
import subprocess
import sys
import time
from collections.abc import Iterator
from typing import NamedTuple

import brokers
import raw_client
from brokers import ROOT, Broker, Command, Figures
from harness import share
from harness.wire import WireClient
from warm_up import Window, compiler_seconds, is_warm

MODES = ["implicit", "explicit", "single"]
TOPIC, WIDE_TOPIC = "queue", "wide"
WIDE_PARTITIONS = 100
EARLIEST = {"share.auto.offset.reset": "earliest"}
# Only until the workers have their partitions: Kafka would idle for 5 s before each run.
QUICK_JOIN = {"share.heartbeat.interval.ms": "500"}
DEFAULT_HEARTBEAT = {"share.heartbeat.interval.ms": "5000"}
BROKER_SETTINGS = ["group.share.min.heartbeat.interval.ms=500"]
POLL_SECONDS = 0.1
STEADY_WINDOWS = 2
BACKLOG_USED_MAX = 0.7  # beyond it some partitions run empty


class Run(NamedTuple):
    rate: float
    cpu_us_per_record: float
    compiler_cores: float


def connect(broker: Broker) -> contextlib.closing[WireClient]:
    return contextlib.closing(WireClient(f"127.0.0.1:{broker.port}", "bench"))


class Workers:
    """Drives ShareLoad.java."""

    def __init__(self, process: subprocess.Popen[str], broker: Broker, backlog: int) -> None:
        self._process, self._broker, self._backlog = process, broker, backlog
        self._groups = (f"run-{number}" for number in itertools.count())

    @contextlib.contextmanager
    def group(self, mode: str, workers: int, *, quick_join: bool = True) -> Iterator[float]:
        """Runs a new group. Yields the seconds until every worker has had a record."""
        group = next(self._groups)
        with connect(self._broker) as client:
            share.configure_group(client.call, group, EARLIEST | (QUICK_JOIN if quick_join else {}))
            started = time.monotonic()
            self._send(f"start {group} {mode} {workers}")
            join_seconds = time.monotonic() - started
            share.configure_group(client.call, group, DEFAULT_HEARTBEAT)
        yield join_seconds
        self._send("stop")

    def has_backlog(self) -> bool:
        return self._send("count") < BACKLOG_USED_MAX * self._backlog

    def measure(self, seconds: float) -> Run:
        broker = self._broker
        compiled, cpu = compiler_seconds(broker.pids()), broker.cpu_seconds()
        first = self._send("count")
        began = time.monotonic()
        time.sleep(POLL_SECONDS)
        while time.monotonic() < began + seconds and self.has_backlog():
            time.sleep(POLL_SECONDS)
        records = self._send("count") - first
        elapsed = time.monotonic() - began
        cpu = broker.cpu_seconds() - cpu
        compiled = compiler_seconds(broker.pids()) - compiled
        if not records:
            sys.exit(f"{broker.name}: no record was acknowledged; is --megabytes too small?")
        return Run(records / elapsed, 1e6 * cpu / records, compiled / elapsed)

    def _send(self, command: str) -> int:
        assert self._process.stdin is not None and self._process.stdout is not None
        print(command, file=self._process.stdin, flush=True)
        if not (line := self._process.stdout.readline()):
            sys.exit(f"the workers of {self._broker.name} failed")
        return int(line)


@contextlib.contextmanager
def start_workers(flags: argparse.Namespace, broker: Broker, backlog: int) -> Iterator[Workers]:
    command = brokers.java_load(flags.work_dir, "ShareLoad", "-XX:+UseParallelGC")
    command += [f"127.0.0.1:{broker.port}", TOPIC]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as jvm:
        yield Workers(jvm, broker, backlog)


def fill(flags: argparse.Namespace, broker: Broker) -> int:
    """Returns the number of records."""
    brokers.load(
        flags.raw_load, broker, workload="create", topic=TOPIC, partitions=flags.partitions
    )
    shape = {"records": 148, "record_bytes": 100, "batches": flags.partitions}
    brokers.load(flags.raw_load, broker, topic=TOPIC, megabytes=flags.megabytes, **shape)
    os.sync()
    broker.settle()
    return sum(raw_client.list_offsets(broker.port, TOPIC, flags.partitions) or [])


def warm_up(flags: argparse.Namespace, workers: Workers, mode: str) -> bool:
    """For every broker, since the client is a JVM too. False if the time ran out first."""
    windows: list[Window] = []
    deadline = time.monotonic() + flags.warm_up_seconds

    def is_over() -> bool:
        return is_warm(windows, STEADY_WINDOWS) or time.monotonic() >= deadline

    while not is_over():
        with workers.group(mode, 8):
            while not is_over() and workers.has_backlog():
                run = workers.measure(flags.seconds)
                windows.append(Window(run.rate, run.compiler_cores))
    return is_warm(windows, STEADY_WINDOWS)


def hold_wide_topic(member: share.ShareMember) -> None:
    """Leaves one accepted and one acquired record in every partition."""
    deadline = time.monotonic() + raw_client.GIVE_UP
    partitions = range(WIDE_PARTITIONS)
    held = 0
    while held < 2 * WIDE_PARTITIONS:
        if time.monotonic() > deadline:
            sys.exit(f"only {held} records of {WIDE_TOPIC} were delivered")
        if len(member.poll_assignment(WIDE_TOPIC)) < WIDE_PARTITIONS:
            time.sleep(0.02)
            continue
        ranges = share.acquired(member.fetch(partitions=partitions))
        held += sum(one.last - one.first + 1 for one in ranges)
    share.checked(member.acknowledge((1, 1, [share.ACCEPT]), partitions=partitions))


def many_share_partitions(broker: Broker, groups: int) -> Figures:
    with contextlib.ExitStack() as connections:
        admin = connections.enter_context(connect(broker))
        admin.call("FindCoordinator", 6, CoordinatorKeys=["any"])
        topic_id = share.create_topic(admin.call, WIDE_TOPIC, WIDE_PARTITIONS)
        partitions = [(WIDE_TOPIC, index) for index in range(WIDE_PARTITIONS)]
        producer = raw_client.Client(broker.port)
        for _ in range(2):
            raw_client.produce_all(producer, partitions, raw_client.one_record_batch(100))
        before = broker.private_mb()
        for group in (f"wide-{number}" for number in range(groups)):
            share.configure_group(admin.call, group, EARLIEST)
            client = connections.enter_context(connect(broker))
            hold_wide_topic(share.ShareMember(client.call, group, "member", topic_id))
        title = f"{groups * WIDE_PARTITIONS} share partitions"
        after = broker.private_mb()
        return {f"{title}: private MB": after, f"{title}: MB added": after - before}


def rates(flags: argparse.Namespace, broker: Broker) -> Figures:
    figures: Figures = {}
    with start_workers(flags, broker, fill(flags, broker)) as workers:
        for mode in flags.modes:
            if not warm_up(flags, workers, mode):
                print(f"{mode}: not yet steady after the warm-up", file=sys.stderr, flush=True)
        for mode, count in itertools.product(flags.modes, flags.workers):
            with workers.group(mode, count):
                run = workers.measure(flags.seconds)
            print(f"{mode}, {count} workers: {run}", file=sys.stderr, flush=True)
            figures[f"{mode}, {count} workers: records/s"] = run.rate
            figures[f"{mode}, {count} workers: CPU µs/record"] = run.cpu_us_per_record
        with workers.group("implicit", 1, quick_join=False) as join_seconds:
            figures["first record of a new group: s"] = join_seconds
    return figures


def one_run(flags: argparse.Namespace, command: Command, directory: str) -> Figures:
    figures: Figures = {}
    if flags.modes:
        broker = Broker(brokers.with_settings(command, BROKER_SETTINGS), f"{directory}/rates")
        figures |= rates(flags, broker)
        broker.kill()
    if flags.groups:
        broker = Broker(command, f"{directory}/memory")
        figures |= many_share_partitions(broker, flags.groups)
        broker.kill()
    return figures


def main() -> None:
    parser = brokers.flag_parser(__doc__ or "")
    parser.add_argument("--raw_load", default=str(ROOT / "build/bin/raw_load"))
    parser.add_argument("--modes", nargs="*", choices=MODES, default=MODES)
    parser.add_argument("--workers", nargs="+", type=int, default=[1, 8, 64])
    parser.add_argument("--partitions", type=int, default=8)
    parser.add_argument("--megabytes", type=int, default=1500, help="of the backlog")
    parser.add_argument("--seconds", type=float, default=8, help="of one run")
    parser.add_argument("--warm_up_seconds", type=float, default=240, help="limit for each mode")
    parser.add_argument(
        "--groups", type=int, default=100, help=f"of {WIDE_PARTITIONS} partitions each, for memory"
    )
    flags = parser.parse_args()
    brokers.print_spreads(brokers.run_in_turn(flags, one_run, f"{flags.partitions} partitions"))


if __name__ == "__main__":
    main()
