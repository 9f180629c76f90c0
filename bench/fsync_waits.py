#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""How many fsyncs in a row a client waits for, on one node and on three with three replicas.

    bench/fsync_waits.py [--fsync_delay_ms 20] [--nodes 1 3] [--broker old='/path/gneiss --set=...']

Each figure is a median time divided by the delay that is added to each fsync. Transactions use the
original protocol, and write a record and an offset.
"""

import argparse
import contextlib
import os
import pathlib
import shlex
import statistics
import time
from collections.abc import Callable

import brokers
from brokers import Command, Figures
from harness import records
from harness.deployment import Deployment
from harness.raw_producer import RawProducer, produce

TOPIC, WIDE_TOPIC, PARTITIONS = "orders", "wide", 20
REPETITIONS = 7


def median_seconds(timed: Callable[[], object], before: Callable[[], object] = object) -> float:
    found = []
    for _ in range(REPETITIONS):
        before()
        began = time.monotonic()
        timed()
        found.append(time.monotonic() - began)
    return statistics.median(found)


def time_produce(deployment: Deployment) -> Figures:
    def seconds(size: int) -> float:
        batch = records.batch([bytes(size)])
        return median_seconds(lambda: produce(deployment.call, TOPIC, batch))

    # The large batches give the partition a segment, so the small ones after them are journaled.
    return {
        "Produce to a quiet partition": seconds(100),
        "Produce of 500 KB": seconds(500_000),
        "Produce to a busy partition": seconds(100),
    }


def time_transactions(deployment: Deployment) -> Figures:
    deployment.call("FindCoordinator", 2, Key="id", KeyType=1)
    producer = RawProducer(deployment.call, "id")

    def transact(awaits_markers: bool = False) -> None:
        producer.begin(WIDE_TOPIC)
        producer.send(WIDE_TOPIC, records.NewRecord(b"key", b"value"))
        producer.send_offset("payers", TOPIC, 1)
        producer.end(commits=True, awaits_markers=awaits_markers)

    return {
        "a transaction after a pause": median_seconds(transact, lambda: transact(True)),
        "a transaction right after another": median_seconds(transact),
    }


def time_groups(deployment: Deployment, count: int) -> Figures:
    groups = [f"group-{number}" for number in range(count)]

    def create(api: str, version: int, name_field: str, offset_field: str) -> None:
        partitions = [{"PartitionIndex": index, offset_field: 0} for index in range(PARTITIONS)]
        topics = [{name_field: WIDE_TOPIC, "Partitions": partitions}]
        for group in groups:
            deployment.call(api, version, GroupId=group, Topics=topics)

    def delete() -> None:
        deployment.call("DeleteGroups", 2, GroupsNames=groups)

    return {
        f"DeleteGroups of {count} consumer groups": median_seconds(
            delete, lambda: create("OffsetCommit", 8, "Name", "CommittedOffset")
        ),
        f"DeleteGroups of {count} share groups": median_seconds(
            delete, lambda: create("AlterShareGroupOffsets", 0, "TopicName", "StartOffset")
        ),
    }


def one_run(flags: argparse.Namespace, command: Command, directory: str) -> Figures:
    os.environ["COMPAT_BROKER"] = shlex.join(command)
    figures: Figures = {}
    for size in flags.nodes:
        folder = pathlib.Path(directory, str(size))
        folder.mkdir()
        with contextlib.ExitStack() as stack:
            deployment = Deployment(stack, folder, size, {})
            deployment.await_ready()
            deployment.create_topic(TOPIC)
            wide = {"Name": WIDE_TOPIC, "NumPartitions": PARTITIONS, "ReplicationFactor": size}
            deployment.call("CreateTopics", 5, Topics=[wide])
            deployment.call("FindCoordinator", 2, Key="payers")
            found = time_produce(deployment) | time_transactions(deployment)
            for name, seconds in (found | time_groups(deployment, flags.groups)).items():
                figures[f"{size} node(s): {name}"] = seconds * 1000 / flags.fsync_delay_ms
    return figures


def main() -> None:
    parser = brokers.flag_parser(__doc__ or "", rounds=1)
    parser.add_argument("--fsync_delay_ms", type=float, default=20)
    parser.add_argument("--nodes", type=int, nargs="+", default=[1, 3], choices=[1, 3])
    parser.add_argument("--groups", type=int, default=10)
    flags = parser.parse_args()
    flags.only = flags.only or [name for name in brokers.commands_of(flags) if name != "Kafka"]
    os.environ.setdefault("COMPAT_WORK_DIR", flags.work_dir)
    with brokers.slow_fsyncs(flags.fsync_delay_ms) as slow:
        brokers.print_spreads(brokers.run_in_turn(flags, one_run, f"fsyncs in a row{slow}"))


if __name__ == "__main__":
    main()
