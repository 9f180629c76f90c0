#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Short-lived idempotent producers write one batch to each partition. Measures memory, and restarts
after kill -9 and after a clean stop, and checks that retries are still duplicates."""

import argparse
import shlex
import sys
import time

import brokers
from harness import records
from raw_client import Client, list_offsets, produce_all

TOPIC = "many-producers"
RETRIED_EVERY = 97


def one_run(flags: argparse.Namespace, command: brokers.Command, directory: str) -> brokers.Figures:
    partitions = [(TOPIC, index) for index in range(flags.partitions)]
    now = int(time.time() * 1000)

    def write(broker: brokers.Broker, step: int) -> None:
        client = Client(broker.port)
        for producer in range(0, flags.producers, step):
            produce_all(client, partitions, records.batch([b"value"], now, producer, 0, 0))
        ends = list_offsets(broker.port, TOPIC, flags.partitions)
        if ends != [flags.producers] * flags.partitions:
            sys.exit(f"records are missing or duplicated: the logs end at {ends}")

    broker = brokers.Broker(shlex.split(flags.writer) or command, f"{directory}/data")
    Client(broker.port).create({TOPIC: flags.partitions})
    with brokers.PeakMemory(broker) as peak:
        write(broker, 1)
    figures = {"writing, peak MB": peak.mb, "writing, CPU-s": broker.cpu_seconds()}
    broker.kill()
    for after in ("kill", "stop"):
        broker = brokers.Broker(command, f"{directory}/data")
        with brokers.PeakMemory(broker) as peak:
            write(broker, flags.producers)
            figures[f"start after {after}, CPU-s"] = broker.cpu_seconds()
            write(broker, RETRIED_EVERY)
            broker.settle()
        figures[f"idle again after {after}, CPU-s"] = broker.cpu_seconds()
        figures[f"after {after}, peak MB"] = peak.mb
        broker.stop()
    return figures


def main() -> None:
    parser = brokers.flag_parser(__doc__, rounds=1)
    parser.add_argument("--producers", type=int, default=200_000)
    parser.add_argument("--partitions", type=int, default=10)
    parser.add_argument("--writer", default="", help="another build, which writes the data")
    flags = parser.parse_args()
    what = f"{flags.producers} producers, {flags.partitions} partitions"
    brokers.print_spreads(brokers.run_in_turn(flags, one_run, what))


if __name__ == "__main__":
    main()
