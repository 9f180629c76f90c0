#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Three combined nodes (process.roles=broker,controller) with default settings, on this machine.

    bench/quorum.py [--rows topic failover] [--rounds 3] [--only Gneiss]

Every run measures the first start, without Kafka's format step. The client sends plain requests
and repeats a failed one after 10 ms, so no client's backoff is in the figures. The partitions of
`large` are assigned to three scripted brokers that store nothing: it measures the controllers.
"""

import argparse
import contextlib
import os
import statistics
import time
from functools import partial
from typing import Any

from brokers import Command, Figures, flag_parser, print_spreads, run_in_turn
from combined_nodes import CombinedNodes, ScriptedBroker, repeat
from raw_client import Client

TOPICS = 100
OFFSETS_PER_GROUP = 20
GROUPS_IN_ALL_PARTITIONS = 200  # of __consumer_offsets
IDLE_SECONDS = 10
PARTITIONS_PER_TOPIC = 5000


def idle(cluster: CombinedNodes, _: argparse.Namespace) -> Figures:
    time.sleep(IDLE_SECONDS / 2)
    before = cluster.cpu_seconds()
    time.sleep(IDLE_SECONDS)
    share = (cluster.cpu_seconds() - before) / IDLE_SECONDS / len(cluster.nodes)
    return {
        "an idle node: CPU (% of a core)": 100 * share,
        "an idle node: private memory (MB)": cluster.private_mb(),
    }


def topic(cluster: CombinedNodes, _: argparse.Namespace) -> Figures:
    standby = cluster.active_first()[-1]
    seconds = []
    for _number in range(2 * TOPICS):  # the first half warms up
        began = time.monotonic()
        cluster.create_topic(standby, [[1, 2, 3]])
        seconds.append(time.monotonic() - began)
    return {"create a topic, median (ms)": 1000 * statistics.median(seconds[TOPICS:])}


def failover(cluster: CombinedNodes, _: argparse.Namespace) -> Figures:
    figures = {}
    for position, role in enumerate(("the active controller", "a standby controller")):
        others = cluster.active_first()
        killed = others.pop(position)
        name = cluster.create_topic(killed, [[node.id for node in (killed, *others)]])
        cluster.produce(name, killed)
        began = time.monotonic()
        killed.kill()
        if position == 0:
            cluster.create_topic(others[0], [[node.id for node in others]])
            figures[f"kill -9 of {role} to the next topic (s)"] = time.monotonic() - began
        cluster.produce(name, others[0])
        figures[f"kill -9 of a leader that is {role} to the next acknowledged record (s)"] = (
            time.monotonic() - began
        )
        killed.start()
        cluster.wait_until_in_sync()
    return figures


def offsets(cluster: CombinedNodes, flags: argparse.Namespace) -> Figures:
    order = cluster.active_first()
    name = cluster.create_topic(order[0], [[1, 2, 3]] * OFFSETS_PER_GROUP)
    clients = [Client(node.place.port) for node in order]
    clients[0].wait_for_coordinator("group-0")

    def commit(group: str) -> bool:
        return any(client.commit(group, name, OFFSETS_PER_GROUP) for client in clients)

    def commit_all(groups: int) -> None:
        for number in range(groups):
            repeat(partial(commit, f"group-{number}"), "a commit")

    commit_all(flags.groups)
    clients.pop().close()
    began = time.monotonic()
    order[-1].kill()
    commit_all(GROUPS_IN_ALL_PARTITIONS)
    seconds = time.monotonic() - began
    order[-1].start()
    cluster.wait_until_in_sync()
    return {f"{flags.groups} groups: kill -9 of a coordinator until all commit again (s)": seconds}


def large(cluster: CombinedNodes, flags: argparse.Namespace) -> Figures:
    active, _, standby = cluster.active_first()
    ids = [101, 102, 103]
    assignment = [ids[i % 3 :] + ids[: i % 3] for i in range(PARTITIONS_PER_TOPIC)]
    with contextlib.ExitStack() as running:
        first, *_others = [running.enter_context(ScriptedBroker(cluster, one)) for one in ids]
        for created in range(0, flags.partitions, PARTITIONS_PER_TOPIC):
            cluster.create_topic(active, assignment[: flags.partitions - created])
        cluster.produce(cluster.create_topic(active, [[1, 2, 3]]), active)  # all have replayed it
        began = time.monotonic()
        first.fence()
        repeat(lambda: ids[0] not in cluster.registered(), "the fencing")
        fenced = time.monotonic() - began

        cluster.wipe(standby)
        cluster.create_topic(active, [[active.id]])
        end = cluster.describe_quorum()["HighWatermark"]

        def has_caught_up(voter: Any) -> bool:
            return bool(voter["ReplicaId"] == standby.id and voter["LogEndOffset"] >= end)

        began = time.monotonic()
        standby.start()
        repeat(
            lambda: any(map(has_caught_up, cluster.describe_quorum()["CurrentVoters"])), "the voter"
        )
        replaced = time.monotonic() - began
    return {
        f"{flags.partitions} partitions: fence a broker that has them all (s)": fenced,
        f"{flags.partitions} partitions: an empty node becomes a voter with the log (s)": replaced,
    }


ROWS = {row.__name__: row for row in (idle, failover, topic, offsets, large)}


def one_run(flags: argparse.Namespace, command: Command, directory: str) -> Figures:
    cluster = CombinedNodes(command, directory)
    try:
        began = time.monotonic()
        for node in cluster.nodes:
            node.start()
        first = cluster.nodes[0]
        repeat(lambda: len(cluster.registered()) == len(cluster.nodes), "three brokers")
        cluster.produce(cluster.create_topic(first, [[1, 2, 3]]), first)
        figures = {
            "three empty nodes to the first acknowledged record (s)": time.monotonic() - began
        }
        for name, row in ROWS.items():
            if name in flags.rows:
                figures |= row(cluster, flags)
        return figures
    finally:
        cluster.kill()


def main() -> None:
    parser = flag_parser(__doc__ or "", rounds=1)
    parser.add_argument("--rows", nargs="*", choices=list(ROWS), default=list(ROWS))
    parser.add_argument("--partitions", type=int, default=100_000)
    parser.add_argument("--groups", type=int, default=5000)
    flags = parser.parse_args()
    os.environ.setdefault("COMPAT_WORK_DIR", flags.work_dir)
    print_spreads(run_in_turn(flags, one_run, "three combined nodes"))


if __name__ == "__main__":
    main()
