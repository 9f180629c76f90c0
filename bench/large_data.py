#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Writing, memory and restarts by how much a broker holds; all brokers in turn.

    bench/large_data.py --gigabytes 3 10 30 --picture docs/growth-data.svg

A topic is filled to each size in turn. The broker is then killed and started, and stopped and
started, each time with its files evicted from the page cache. A start ends when every partition
has taken a write. At the end the topic is read once.
"""

import argparse
import contextlib
import os
import pathlib
import statistics
import sys
import time

import brokers
import chart
import machine
from brokers import Broker, Command, Figures, load, proc_value
from raw_client import Client, list_offsets, one_record_batch, produce_all

TOPIC = "bench"
RESTARTS = (("kill -9", Broker.kill), ("a stop", Broker.stop))
DRAWN = (
    "start after kill -9 (s)",
    "read after kill -9 (MB)",
    "start after a stop (s)",
    "private memory (MB)",
)


def start_cold(command: Command, data: str, ends: list[int], after: str) -> tuple[Broker, Figures]:
    os.sync()
    machine.evict_from_page_cache(data)
    broker = Broker(command, data)
    began = time.monotonic()
    with contextlib.closing(Client(broker.port)) as client:
        produce_all(client, [(TOPIC, i) for i in range(len(ends))], one_record_batch(100))
    figures = {
        f"start after {after} (s)": broker.start_seconds + time.monotonic() - began,
        f"read after {after} (MB)": proc_value(f"/proc/{broker.server.pid}/io", "read_bytes") / 1e6,
    }
    if list_offsets(broker.port, TOPIC, len(ends)) != [end + 1 for end in ends]:
        sys.exit(f"the log end offsets have changed after {after}")
    return broker, figures


def one_run(flags: argparse.Namespace, command: Command, directory: str) -> Figures:
    data = f"{directory}/data"
    command = brokers.with_settings(command, flags.set)
    broker = Broker(command, data)
    load(flags.raw_load, broker, workload="create", partitions=flags.partitions)
    figures: Figures = {}
    for before, size in zip([0, *flags.gigabytes], flags.gigabytes, strict=False):
        with brokers.PeakMemory(broker) as peak:
            ran = load(
                flags.raw_load,
                broker,
                megabytes=1000 * (size - before),
                records=flags.records,
                batches=min(flags.partitions, 60),
                connections=2,
                in_flight=4,
            )
        found = {
            "written (MB/s)": ran["mb_per_s"],
            "p99 (ms)": ran["p99_ms"],
            "private memory (MB)": peak.mb,
        }
        for after, end in () if flags.no_restarts else RESTARTS:
            ends = list_offsets(broker.port, TOPIC, flags.partitions) or sys.exit("no offsets")
            end(broker)
            broker, started = start_cold(command, data, ends, after)
            found |= started
        figures |= {f"{size} GB: {name}": value for name, value in found.items()}
    figures["replay (MB/s)"] = load(flags.raw_load, broker, workload="fetch", passes=1)["mb_per_s"]
    figures["page tables (MB)"] = proc_value(f"/proc/{broker.server.pid}/status", "VmPTE") / 1024
    broker.kill()
    return figures


def main() -> None:
    parser = brokers.flag_parser(__doc__, rounds=1)
    parser.add_argument("--raw_load", default=str(brokers.ROOT / "build/bin/raw_load"))
    parser.add_argument("--gigabytes", type=int, nargs="+", default=[3, 10, 30], help="ascending")
    parser.add_argument("--partitions", type=int, default=500)
    parser.add_argument("--records", type=int, default=16, help="of 1 KB, in each batch")
    parser.add_argument("--set", action="append", default=[], metavar="KEY=VALUE")
    either = parser.add_mutually_exclusive_group()
    either.add_argument("--no_restarts", action="store_true", help="a JVM then stays warm")
    either.add_argument("--picture", type=pathlib.Path, help="an SVG file to write")
    flags = parser.parse_args()
    what = f"{flags.partitions} partitions, batches of {flags.records} KB"
    runs = brokers.run_in_turn(flags, one_run, what)
    brokers.print_spreads(runs)
    if not flags.picture:
        return
    panels = [chart.Panel(title, {}) for title in DRAWN]
    for panel in panels:
        for name, rounds in runs.items():
            panel.lines[name] = {
                size: statistics.median(run[f"{size} GB: {panel.title}"] for run in rounds)
                for size in flags.gigabytes
            }
    flags.picture.write_text(chart.draw(what, "GB stored", panels))


if __name__ == "__main__":
    main()
