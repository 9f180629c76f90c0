#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""gneiss.storage.compression on batches of one record: size, replay rate, and a producer's latency.

    bench/storage_compression.py [--lines FILE] [--megabytes 120] [--rounds 3]

Each line of the file is a record, and the file is repeated. It has to be longer than a block of
128 KB, or the repetition would be compressed. Without one, the records are generated JSON.
"""

import argparse
import contextlib
import itertools
import json
import pathlib
import random
import subprocess
import time
from collections.abc import Iterator

import brokers
from brokers import ROOT, Command, Figures
from deployments import SingleBroker
from harness.waiting import wait_until

TOPIC = "bench"
BATCH_OVERHEAD = 70


def generated_lines() -> Iterator[bytes]:
    chance = random.Random(1)
    for number in itertools.count():
        order = {
            "order_id": number,
            "customer": f"customer-{chance.randrange(100_000)}",
            "status": chance.choice(["created", "paid", "shipped", "returned"]),
            "amount": round(chance.uniform(1, 500), 2),
            "items": [{"sku": f"sku-{chance.randrange(5000)}", "count": chance.randint(1, 4)}],
            "time": f"2026-01-01T{number // 3600 % 24:02}:{number // 60 % 60:02}:{number % 60:02}Z",
        }
        yield json.dumps(order).encode()


def fill(flags: argparse.Namespace, on: SingleBroker) -> None:
    given = flags.lines and itertools.cycle(flags.lines.read_bytes().splitlines())
    lines, left = [], flags.megabytes * 1_000_000
    for line in given or generated_lines():
        lines.append(line)
        if (left := left - len(line) - BATCH_OVERHEAD) <= 0:
            break
    on.create(TOPIC, 1)
    kcat = ["kcat", "-P", f"-b127.0.0.1:{on.server.port}", f"-t{TOPIC}", "-Xbatch.num.messages=1"]
    subprocess.run(kcat, input=b"\n".join(lines), check=True)
    on.empty_caches()  # the restart turns its segments into SSTs


def tables(on: SingleBroker) -> dict[pathlib.Path, int]:
    found = pathlib.Path(on.directory).glob("data/store-*/*.sst")
    return {one: size for one in found if (size := one.stat().st_size) > 1 << 19}


def replay(on: SingleBroker, state: str) -> Figures:
    size = on.load(workload="fetch", topic=TOPIC, passes=1)["bytes"]
    figures = {f"{state}: on disk / batch bytes": sum(tables(on).values()) / size}
    for readers in (1, 3):
        ran = on.load(workload="fetch", topic=TOPIC, seconds=2, connections=readers)
        figures[f"{state}: replay by {readers} (MB/s)"] = ran["mb_per_s"]
    return figures


def latencies(on: SingleBroker, state: str) -> Figures:
    """End to end, at 2000 records a second."""
    load = {"record_bytes": 50, "rate": 2000, "seconds": 2}
    client = brokers.load(on.flags.load, on.server, workload="latency", topic=state, **load)
    raw = on.load(workload="tail", topic="live", **load)
    return {
        f"{state}: p99, librdkafka (ms)": client["p99_ms"],
        f"{state}: p99, raw requests (ms)": raw["p99_ms"],
    }


def one_run(flags: argparse.Namespace, command: Command, directory: str) -> Figures:
    with contextlib.closing(SingleBroker(flags, command, directory)) as on:
        fill(flags, on)
        figures, plain = replay(on, "plain"), set(tables(on))
        on.load(topic="live", batches=6, megabytes=1)
        on.quiesce()
        figures |= latencies(on, "before")
        zstd = {"gneiss.storage.compression": "zstd", "gneiss.storage.compression.lag.ms": "0"}
        on.configure(TOPIC, zstd)
        wait_until(lambda: set(tables(on)) - plain, "a new file", 60, retry_on=(OSError,))
        began = time.monotonic()
        figures |= latencies(on, "meanwhile")
        wait_until(lambda: not any(one.exists() for one in plain), "compression", 3600)
        figures["compression (MB/s)"] = flags.megabytes / (time.monotonic() - began)
        return figures | replay(on, "zstd")


def main() -> None:
    parser = brokers.flag_parser(__doc__ or "")
    parser.add_argument("--raw_load", default=str(ROOT / "build/bin/raw_load"))
    parser.add_argument("--load", default=str(ROOT / "build/bin/broker_bench"))
    parser.add_argument("--lines", type=pathlib.Path)
    parser.add_argument("--megabytes", type=int, default=120)
    parser.set_defaults(only=["Gneiss"])
    flags = parser.parse_args()
    brokers.print_spreads(brokers.run_in_turn(flags, one_run, f"{flags.megabytes} MB"))


if __name__ == "__main__":
    main()
