#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What a long history of topics and configs leaves behind, beside a short one.

    bench/metadata_history.py --gneiss build/bin/gneiss [--changes 100000] [--only gneiss]

A round creates a thousand topics, changes a config of each and deletes them; ten topics stay. The
size is that of the metadata below the data directory. A start is from exec to the first answered
Metadata, after a clean stop and after kill -9.
"""

import argparse
import os
import pathlib

from brokers import Broker, Command, Figures, flag_parser, print_spreads, run_in_turn
from raw_client import Client

TOPICS_PER_ROUND = 1000
CHANGES_PER_TOPIC = 3  # created, configured, deleted
METADATA_FOLDERS = ("metadata", "__cluster_metadata-0")


def make_history(port: int, changes: int) -> None:
    client = Client(port)
    for number in range(max(1, changes // CHANGES_PER_TOPIC // TOPICS_PER_ROUND)):
        count = min(TOPICS_PER_ROUND, max(1, changes // CHANGES_PER_TOPIC))
        names = [f"round-{number}-{i}" for i in range(count)]
        client.create(dict.fromkeys(names, 1))
        client.set_config(names, "retention.ms", str(1000 + number))
        client.require("DeleteTopics", 1, "Responses", TopicNames=names, TimeoutMs=60_000)


def metadata_megabytes(data: str) -> float:
    folders = [pathlib.Path(data, name) for name in METADATA_FOLDERS]
    return (
        sum(
            f.stat().st_size
            for folder in folders
            if folder.exists()
            for f in folder.rglob("*")
            if f.is_file()
        )
        / 1e6
    )


def one_run(flags: argparse.Namespace, command: Command, directory: str) -> Figures:
    data = os.path.join(directory, "data")
    figures: Figures = {}
    broker = Broker(command, data)
    Client(broker.port).create({f"kept-{i}": 1 for i in range(10)})
    for changes in (100, flags.changes):
        make_history(broker.port, changes)
        broker.settle()
        figures[f"metadata after {changes} changes (MB)"] = metadata_megabytes(data)
        broker.kill()
        broker = Broker(command, data)
        figures[f"start after {changes} changes, kill -9 (ms)"] = broker.start_seconds * 1000
        broker.stop()
        broker = Broker(command, data)
        figures[f"start after {changes} changes, clean (ms)"] = broker.start_seconds * 1000
    broker.stop()
    return figures


def main() -> None:
    parser = flag_parser(__doc__)
    parser.add_argument("--changes", type=int, default=100_000)
    flags = parser.parse_args()
    print_spreads(run_in_turn(flags, one_run, f"{flags.changes} changes"))


if __name__ == "__main__":
    main()
