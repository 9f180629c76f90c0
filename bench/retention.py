#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What it takes to give back the space of records that have expired; all brokers in turn.

    bench/retention.py --gneiss build/bin/gneiss [--megabytes 1024] [--rounds 3]

Half of a topic is two hours old, half is new; then retention.ms is set to one hour. The figures
are of the time until the old half is invisible (ListOffsets), the time until nine tenths of its
space are back, and what the broker read and wrote meanwhile. Kafka looks at its logs every second
here, not every five minutes, and deletes a file file.delete.delay.ms (a minute) later.
"""

import argparse
import os
import sys
import time
from collections.abc import Callable

from brokers import (
    Broker,
    Command,
    Figures,
    flag_parser,
    print_spreads,
    run_in_turn,
    size_mb,
    with_settings,
)
from raw_client import EARLIEST, GIVE_UP, Client, list_offsets, one_record_batch, produce_all

TOPIC = "bench"
HOUR_MS = 3_600_000
BATCH_BYTES = 100_000
SEGMENT_BYTES = 32_000_000


def fill(client: Client, partitions: int, megabytes: float, timestamp: int) -> int:
    batch = one_record_batch(BATCH_BYTES, timestamp)
    per_partition = int(megabytes * 1e6 / BATCH_BYTES / partitions)
    for _ in range(per_partition):
        produce_all(client, [(TOPIC, index) for index in range(partitions)], batch)
    return per_partition


def seconds_until(what: str, is_so: Callable[[], bool], start: float) -> float:
    while not is_so():
        if time.monotonic() - start > GIVE_UP:
            sys.exit(f"{what} after {GIVE_UP} s: no")
        time.sleep(0.002)
    return time.monotonic() - start


def one_run(flags: argparse.Namespace, command: Command, directory: str) -> Figures:
    data = os.path.join(directory, "data")
    broker = Broker(with_settings(command, flags.set), data)
    client = Client(broker.port)
    client.create({TOPIC: flags.partitions})
    for name, value in (("retention.ms", -1), ("segment.bytes", SEGMENT_BYTES)):
        client.set_config([TOPIC], name, str(value))
    now = int(time.time() * 1000)
    old = fill(client, flags.partitions, flags.megabytes / 2, now - 2 * HOUR_MS)
    fill(client, flags.partitions, flags.megabytes / 2, now)
    broker.settle()
    before = size_mb(data)
    # A segment or file may hold records of both halves, so a few old ones may stay.
    nearly_all = old - int((1.25 * SEGMENT_BYTES + 1e6) / BATCH_BYTES)
    read, written = broker.read_bytes(), broker.written_bytes()
    start = time.monotonic()
    client.set_config([TOPIC], "retention.ms", str(HOUR_MS))
    figures = {
        "invisible after (s)": seconds_until(
            "invisible",
            lambda: (
                min(list_offsets(broker.port, TOPIC, flags.partitions, EARLIEST) or [0])
                >= nearly_all
            ),
            start,
        )
    }
    figures["space back after (s)"] = seconds_until(
        "space back",
        lambda: size_mb(data) < before - 0.9 * nearly_all * flags.partitions * BATCH_BYTES / 1e6,
        start,
    )
    figures["read meanwhile (MB)"] = (broker.read_bytes() - read) / 1e6
    figures["written meanwhile (MB)"] = (broker.written_bytes() - written) / 1e6
    figures["size before (MB)"] = before
    figures["size after (MB)"] = size_mb(data)
    broker.stop()
    return figures


def main() -> None:
    parser = flag_parser(__doc__)
    parser.add_argument("--megabytes", type=int, default=1024)
    parser.add_argument("--partitions", type=int, default=4)
    parser.add_argument(
        "--set",
        action="append",
        default=["log.retention.check.interval.ms=1000"],
        metavar="KEY=VALUE",
        help="a setting of the broker; may be repeated",
    )
    flags = parser.parse_args()
    print_spreads(
        run_in_turn(
            flags,
            one_run,
            f"{flags.megabytes} MB in {flags.partitions} partitions, {' '.join(flags.set)}",
        )
    )


if __name__ == "__main__":
    main()
