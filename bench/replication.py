#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Three brokers that keep copies for each other, beside three Java brokers: the same controllers,
the same load.

    bench/replication.py [--rounds 5] [--only Gneiss]

Everything is on this machine: the client, a controller and three brokers share its cores, so rates
say little by themselves, and what one broker does three times costs three times as much. Producers
use acks=all and topics have three replicas. CPU time is that of the three brokers.

A load leaves gigabytes in the page cache. They are written before the next one begins, or its
fsyncs would wait for them.
"""

import argparse
import os
import time

from brokers import Command, Figures, load, print_spreads, run_in_turn
from members import REPLICATED, Members, parse_flags, wait_until_complete
from raw_client import GIVE_UP, Client, one_record_batch

# What each row is called, and the flags of broker_bench.
PRODUCE: dict[str, dict[str, object]] = {
    "1 KB, 6 partitions": {"records": 1_000_000, "partitions": 6, "topic": "few"},
    "1 KB, 500 partitions": {"records": 500_000, "partitions": 500, "topic": "many"},
}
# What an empty replica has to fetch: all of it from the first broker.
BEHIND: dict[str, object] = {"records": 2_000_000, "partitions": 6, "topic": "behind"}
LATENCY = {
    "workload": "latency",
    "rate": 500,
    "seconds": 20,
    "linger_ms": 0,
    "topic": "latency",
    "partitions": 6,
}


def catch_up(flags: argparse.Namespace, members: Members) -> Figures:
    """The second broker gets a copy of what only the first one has."""
    topic, partitions = str(BEHIND["topic"]), int(str(BEHIND["partitions"]))
    load(flags.load, members, **(BEHIND | {"records": partitions}))
    members.place(topic, partitions, [1])
    load(flags.load, members, **BEHIND)
    os.sync()
    leader, follower, _ = members.nodes
    before = [members.cpu_seconds_of(node) for node in (leader, follower)]
    began = time.monotonic()
    members.place(topic, partitions, [1, 2])
    seconds = time.monotonic() - began
    after = [members.cpu_seconds_of(node) for node in (leader, follower)]
    gigabytes = float(str(BEHIND["records"])) / 1e6
    return {
        "an empty replica: MB/s": gigabytes * 1000 / seconds,
        "an empty replica: CPU-s/GB of the follower": (after[1] - before[1]) / gigabytes,
        "an empty replica: CPU-s/GB of the leader": (after[0] - before[0]) / gigabytes,
    }


def failover(members: Members) -> float:
    """Seconds from kill -9 of a leader until another one has acknowledged a record."""
    members.wait_until_in_sync()
    batch = one_record_batch(1000)
    leader = members.nodes[members.leaders("first")[0] - 1]
    others = [Client(node.place.port) for node in members.nodes if node is not leader]
    began = time.monotonic()
    leader.kill()
    while all(other.produce([("first", 0)], batch) for other in others):
        if time.monotonic() > began + GIVE_UP:
            raise SystemExit(f"none of the {members.name} takes over")
        time.sleep(0.01)
    seconds = time.monotonic() - began
    leader.start()
    return seconds


def one_run(flags: argparse.Namespace, command: Command, directory: str) -> Figures:
    members = Members(command, directory)
    try:
        wait_until_complete(flags, members)
        figures = {"an idle broker: resident (MB)": members.memory_mb("VmRSS")}
        figures["kill -9 to the next acknowledged record (s)"] = failover(members)
        members.wait_until_in_sync()
        for name, workload in PRODUCE.items():
            members.create([str(workload["topic"])], int(str(workload["partitions"])))
            os.sync()
            before = members.cpu_seconds()
            ran = load(flags.load, members, **workload, **REPLICATED)
            gigabytes = float(str(workload["records"])) / 1e6
            figures[f"{name}: MB/s"] = ran["mb_per_s"]
            figures[f"{name}: CPU-s/GB"] = (members.cpu_seconds() - before) / gigabytes
        figures |= catch_up(flags, members)
        members.create([str(LATENCY["topic"])], int(str(LATENCY["partitions"])))
        os.sync()
        ran = load(flags.load, members, **LATENCY, **REPLICATED)
        for quantile in ("p50_ms", "p99_ms"):
            figures[f"500 records/s: {quantile.removesuffix('_ms')} (ms)"] = ran[quantile]
        return figures
    finally:
        members.kill()


def main() -> None:
    flags = parse_flags(__doc__ or "")
    print_spreads(run_in_turn(flags, one_run, "three replicas, acks=all"))


if __name__ == "__main__":
    main()
