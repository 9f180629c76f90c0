#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A steady load of 1 KB records over many partitions: bytes written, CPU time and latency.

    bench/steady.py single [--partitions 300] [--mb_per_s 5] [--skew 3] [--producers 50]
    bench/steady.py backlog
    bench/steady.py retention --seconds 3600
    bench/steady.py replicated [--idle_partitions 3000] [--fsync_delay_ms 2]

single: one broker gets batches of one record from raw_load, and is then killed and restarted.
backlog: after that load, one consumer reads it all from disk while the producers go on.
retention: that load at the limit of retention.bytes, in the first and the last quarter of the time.
replicated: three combined nodes with three replicas, and default Java clients (SteadyLoad.java).

Bytes written are those of the pages that the brokers dirty (write_bytes of /proc/PID/io), per byte
of a batch and replica; for `replicated`, per byte of a value and replica.
"""

import argparse
import contextlib
import json
import os
import resource
import subprocess
import sys
import time

import brokers
import machine
from brokers import ROOT, Broker, Command, Figures, PeakMemory, proc_value
from combined_nodes import CombinedNodes

TOPIC, IDLE_TOPIC, WARM_UP_TOPIC = "steady", "idle", "warm-up"
RECORD_BYTES = 1000
REPLICAS = 3
SEGMENT_BYTES_MIN = 1 << 20  # Kafka's


class Meter:
    """What the brokers use from now on."""

    def __init__(self, server: Broker | CombinedNodes) -> None:
        self._server = server
        self._before = self._read()

    def _read(self) -> tuple[float, float, int, dict[int, int]]:
        pids = self._server.pids()
        sleeps = {}
        for pid in pids:
            for thread in machine.processes(f"/proc/{pid}/task"):
                with contextlib.suppress(OSError):  # it has ended
                    status = f"/proc/{pid}/task/{thread.pid}/status"
                    sleeps[thread.pid] = proc_value(status, "voluntary_ctxt_switches")
        written = sum(proc_value(f"/proc/{pid}/io", "write_bytes") for pid in pids)
        return time.monotonic(), self._server.cpu_seconds(), written, sleeps

    def figures(self, ran: Figures, replicas: int) -> Figures:
        began, cpu_before, written_before, sleeps_before = self._before
        now, cpu, written, sleeps = self._read()
        wake_ups = sum(count - sleeps_before.get(thread, 0) for thread, count in sleeps.items())
        return {
            "MB/s": ran["bytes"] / 1e6 / (now - began),
            "bytes written per byte": (written - written_before) / ran["bytes"] / replicas,
            "CPU-s/GB": (cpu - cpu_before) / (ran["bytes"] / 1e9),
            "cores": (cpu - cpu_before) / (now - began),
            "wake-ups per record": wake_ups / ran["records"],
            "p50 (ms)": ran["p50_ms"],
            "p99 (ms)": ran["p99_ms"],
            "p99.9 (ms)": ran["p999_ms"],
        }


def raw_load(flags: argparse.Namespace, broker: Broker, **more: object) -> Figures:
    batches = min(flags.batches, max(1, flags.partitions // 4))
    load = {
        "workload": "steady",
        "topic": TOPIC,
        "partitions": flags.partitions,
        "batches": batches,
        "connections": flags.producers,
        "rate": flags.mb_per_s * 1e6 / RECORD_BYTES / batches / flags.producers,
        "skew": flags.skew,
    }
    return brokers.load(flags.raw_load, broker, **(load | more))


def measure(flags: argparse.Namespace, broker: Broker, seconds: float) -> Figures:
    meter = Meter(broker)
    with PeakMemory(broker) as memory:
        ran = raw_load(flags, broker, seconds=seconds)
    held = {"private memory (MB)": memory.mb, "descriptors": broker.descriptors()}
    return meter.figures(ran, 1) | held


def run_single(flags: argparse.Namespace, command: Command, directory: str) -> Figures:
    broker = Broker(command, f"{directory}/data")
    try:
        raw_load(flags, broker, seconds=flags.warm_up_seconds)
        figures = measure(flags, broker, flags.seconds)
        broker.kill()
        began = time.monotonic()
        broker = Broker(command, f"{directory}/data")
        raw_load(flags, broker, workload="create")
        return figures | {"serving after kill -9 (s)": time.monotonic() - began}
    finally:
        broker.kill()


def run_backlog(flags: argparse.Namespace, command: Command, directory: str) -> Figures:
    broker = Broker(command, f"{directory}/data")
    try:
        before = raw_load(flags, broker, seconds=flags.seconds)
        # A JVM has to compile its fetch path. On the backlog itself, that would map its pages.
        raw_load(flags, broker, workload="tail", topic=WARM_UP_TOPIC, seconds=flags.warm_up_seconds)
        machine.evict_from_page_cache(directory)
        ran = raw_load(flags, broker, workload="replay", producer_topic=TOPIC)
    finally:
        broker.kill()
    return {
        "drained (MB/s)": ran["mb_per_s"],
        "producers' p99 before (ms)": before["p99_ms"],
        "producers' p99 meanwhile (ms)": ran["p99_ms"],
    }


def run_retention(flags: argparse.Namespace, command: Command, directory: str) -> Figures:
    kept = int(flags.mb_per_s * 1e6 * flags.retention_seconds / flags.partitions)
    settings = [
        f"log.retention.bytes={kept}",
        "log.retention.check.interval.ms=30000",
    ]
    if brokers.is_kafka(command):  # Kafka would keep a segment of 1 GB for each partition
        settings.append(f"log.segment.bytes={max(kept // 4, SEGMENT_BYTES_MIN)}")
    broker = Broker(brokers.with_settings(command, settings), f"{directory}/data")
    quarters = []
    try:
        raw_load(flags, broker, seconds=flags.warm_up_seconds + flags.retention_seconds)
        for _ in range(4):
            figures = measure(flags, broker, flags.seconds / 4)
            stored = brokers.size_mb(f"{directory}/data") * 1e6 / (kept * flags.partitions)
            quarters.append(figures | {"stored per byte retained": stored})
    finally:
        broker.kill()
    ends = {"first": quarters[0], "last": quarters[-1]}
    return {f"{name}, {end}": ends[end][name] for name in quarters[0] for end in ends}


def run_replicated(flags: argparse.Namespace, command: Command, directory: str) -> Figures:
    topics = {TOPIC: flags.partitions}
    if flags.idle_partitions:
        topics[IDLE_TOPIC] = flags.idle_partitions
    rate = round(flags.mb_per_s * 1e6 / RECORD_BYTES)
    cluster = CombinedNodes(command, directory)
    try:
        for node in cluster.nodes:
            node.start()
        cluster.wait_until_in_sync()
        for topic, partitions in topics.items():
            cluster.create([topic], partitions)
        load = [*brokers.java_load(flags.work_dir, "SteadyLoad"), f"127.0.0.1:{cluster.port}"]
        load += map(str, [rate, flags.warm_up_seconds, flags.seconds, *topics])
        with subprocess.Popen(load, stdout=subprocess.PIPE, text=True) as jvm:
            assert jvm.stdout is not None
            try:
                jvm.stdout.readline()  # it is warm
                meter = Meter(cluster)
                latencies = jvm.stdout.readline() or sys.exit("the load has failed")
            finally:
                jvm.kill()
        records = rate * flags.seconds
        ran = json.loads(latencies) | {"records": records, "bytes": records * RECORD_BYTES}
        return meter.figures(ran, REPLICAS) | {"private memory (MB)": cluster.private_mb()}
    finally:
        cluster.kill()


def main() -> None:
    rows = {
        "single": run_single,
        "backlog": run_backlog,
        "retention": run_retention,
        "replicated": run_replicated,
    }
    parser = brokers.flag_parser(__doc__ or "", rounds=1)
    parser.add_argument("row", choices=rows)
    parser.add_argument("--raw_load", default=str(ROOT / "build/bin/raw_load"))
    parser.add_argument("--partitions", type=int, default=300, help="at most 9999")
    parser.add_argument("--mb_per_s", type=float, default=5)
    parser.add_argument("--seconds", type=int, default=900)
    parser.add_argument("--warm_up_seconds", type=int, default=60)
    parser.add_argument("--producers", type=int, default=4, help="on one broker")
    parser.add_argument("--batches", type=int, default=25, help="on one broker: in each request")
    parser.add_argument("--skew", type=float, default=1, help="on one broker: as in raw_load")
    parser.add_argument("--retention_seconds", type=int, default=600, help="the load that is kept")
    parser.add_argument("--idle_partitions", type=int, default=0, help="replicated: also consumed")
    parser.add_argument("--memory_mb", type=int, help="Gneiss's limit, as with ulimit -m")
    parser.add_argument("--fsync_delay_ms", type=float, help="added to each fsync")
    flags = parser.parse_args()
    os.environ.setdefault("COMPAT_WORK_DIR", flags.work_dir)
    if flags.memory_mb:
        resource.setrlimit(resource.RLIMIT_RSS, (flags.memory_mb << 20,) * 2)
    what = f"{flags.mb_per_s:g} MB/s over {flags.partitions} partitions for {flags.seconds} s"
    with brokers.slow_fsyncs(flags.fsync_delay_ms) as slow:
        what += slow
        brokers.print_spreads(brokers.run_in_turn(flags, rows[flags.row], f"{flags.row}: {what}"))


if __name__ == "__main__":
    main()
