#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Ten thousand partitions with three replicas, on three brokers of this machine.

    bench/replicated_partitions.py [--rounds 3] [--only Gneiss]

Each partition gets a record of 1 KB with acks=all. Then the brokers are left alone until they have
done what that has left them, and then one of them is restarted, cleanly and after kill -9, until
all of its replicas are in sync again.
"""

import argparse
import time

from brokers import Command, Figures, print_spreads, run_in_turn
from members import Members, parse_flags, wait_until_complete
from raw_client import Client, one_record_batch, produce_all

PARTITIONS_PER_TOPIC = 100
IDLE_SECONDS = 10
CALM = 0.1  # of a core
LOOKS_MAX = 30


def write(members: Members, topics: list[str]) -> float:
    """A record to each partition. Returns the seconds."""
    led = [(leader, topic, p) for topic in topics for p, leader in members.leaders(topic).items()]
    batch = one_record_batch(1000)
    began = time.monotonic()
    for node in members.nodes:
        own = [(topic, partition) for leader, topic, partition in led if leader == node.id]
        produce_all(Client(node.place.port), own, batch)
    return time.monotonic() - began


def share_of_a_core(members: Members) -> float:
    """That each broker takes in the next seconds."""
    before = members.cpu_seconds()
    time.sleep(IDLE_SECONDS)
    return (members.cpu_seconds() - before) / IDLE_SECONDS / len(members.nodes)


def idle(members: Members) -> Figures:
    """Partitions that have become quiet get their files some seconds after the last record. That is
    work for the writes, so it is counted by itself."""
    shares = [share_of_a_core(members) for _ in range(3)]
    while max(shares[-2:]) > CALM and len(shares) < LOOKS_MAX:
        shares.append(share_of_a_core(members))
    return {
        "after the writes, until it is calm (CPU-s of a broker)": sum(shares[:-1]) * IDLE_SECONDS,
        "an idle broker: CPU (% of a core)": 100 * shares[-1],
        "an idle broker: private memory (MB)": members.memory_mb("RssAnon"),
    }


def restart(members: Members, killed: bool) -> float:
    """Of the last broker: seconds from its start until it is in sync."""
    node = members.nodes[-1]
    if killed:
        node.kill()
    else:
        node.stop()
    while node.id in members.registered():
        time.sleep(0.1)
    began = time.monotonic()
    node.start()
    members.wait_until_in_sync()
    return time.monotonic() - began


def one_run(flags: argparse.Namespace, command: Command, directory: str) -> Figures:
    members = Members(command, directory)
    try:
        wait_until_complete(flags, members)
        topics = [f"many-{i:03}" for i in range(flags.partitions // PARTITIONS_PER_TOPIC)]
        members.create(topics, PARTITIONS_PER_TOPIC)
        members.wait_until_in_sync()
        figures = {"a first record to each (s)": write(members, topics)}
        figures["another record to each (s)"] = write(members, topics)
        members.wait_until_in_sync()
        figures |= idle(members)
        figures["start until in sync, after SIGTERM (s)"] = restart(members, killed=False)
        figures["start until in sync, after kill -9 (s)"] = restart(members, killed=True)
        return figures
    finally:
        members.kill()


def main() -> None:
    flags = parse_flags(__doc__ or "", partitions=10_000)
    print_spreads(run_in_turn(flags, one_run, f"{flags.partitions} partitions, three replicas"))


if __name__ == "__main__":
    main()
