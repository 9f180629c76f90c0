#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Tiered storage on an S3 server in this process: uploads, cold reads, a hang and a restore.

    bench/tiered.py --only gneiss --partitions 1 --megabytes 1000
    bench/tiered.py --only gneiss --partitions 1000 --megabytes 2000

The topic is filled first and then tiered. Reads and the restore wait --delay_ms for each request.
"""

import argparse
import contextlib
import statistics
import time
from typing import Any

import brokers
from brokers import Broker, Command, Figures, load
from harness.s3_mock import S3Mock
from harness.waiting import wait_until
from harness.wire import Value
from raw_client import Client

TOPIC = "bench"
LATEST, LOCAL_START = -1, -4
PHASE_SECONDS, IDLE_SECONDS, PAIRS = 600, 3, 3
SETTINGS = (
    "remote.log.storage.system.enable=true",
    "remote.log.manager.task.interval.ms=200",
    "log.local.retention.bytes=0",
    "gneiss.remote.url=s3://bucket",
    "gneiss.remote.s3.access.key.id=bench",
    "gneiss.remote.s3.secret.access.key=bench",
)


def offsets(client: Client, partitions: int, timestamp: int) -> list[int]:
    asked = [{"PartitionIndex": index, "Timestamp": timestamp} for index in range(partitions)]
    response: Any = client.call(
        "ListOffsets", 8, ReplicaId=-1, Topics=[{"Name": TOPIC, "Partitions": asked}]
    )
    return [one["Offset"] for one in response["Topics"][0]["Partitions"]]


def upload(flags: argparse.Namespace, broker: Broker, s3: S3Mock) -> Figures:
    client = Client(broker.port)
    client.create({TOPIC: flags.partitions})
    load(
        flags.raw_load,
        broker,
        megabytes=flags.megabytes,
        records=64,
        batches=min(flags.partitions, 20),
    )
    broker.settle()
    ends = offsets(client, flags.partitions, LATEST)
    s3.requests.clear()
    began, cpu = time.monotonic(), broker.cpu_seconds()
    client.set_config([TOPIC], "remote.storage.enable", "true")
    wait_until(
        lambda: offsets(client, len(ends), LOCAL_START) == ends, "uploads", PHASE_SECONDS, 0.2
    )
    size = sum(map(len, s3.objects.values()))
    figures = {
        "upload (MB/s)": size / 1e6 / (time.monotonic() - began),
        "upload (CPU-s/GiB)": (broker.cpu_seconds() - cpu) * 2**30 / size,
        "PUTs per GiB": s3.requests["PUT"] * 2**30 / size,
    }
    s3.requests.clear()
    time.sleep(IDLE_SECONDS)
    return figures | {"idle requests": s3.requests.total()}


def read(flags: argparse.Namespace, broker: Broker, s3: S3Mock) -> Figures:
    client = Client(broker.port)
    topics: Value = [{"Topic": TOPIC, "Partitions": [{"PartitionMaxBytes": 1 << 20}]}]

    def fetch() -> Any:
        response: Any = client.call("Fetch", 12, ReplicaId=-1, MinBytes=1, Topics=topics)
        return response["Responses"][0]["Partitions"][0]["Records"]

    s3.requests.clear()
    s3.sent_bytes = 0
    began = time.monotonic()
    wait_until(fetch, "a record", PHASE_SECONDS, 0)
    first = time.monotonic() - began
    with brokers.PeakMemory(broker) as peak:
        ran = load(flags.raw_load, broker, workload="fetch", passes=1)
    return {
        "first record (ms)": first * 1000,
        "cold read (MB/s)": ran["mb_per_s"],
        "GETs per GiB": s3.requests["GET"] * 2**30 / ran["bytes"],
        "downloaded ÷ served": s3.sent_bytes / ran["bytes"],
        "private memory while reading (MB)": peak.mb,
    }


def hang(flags: argparse.Namespace, broker: Broker, s3: S3Mock) -> Figures:
    """Producers to the tiered topic while its uploads hang, in turn with uploads disabled."""
    client = Client(broker.port)
    client.set_config([TOPIC], "local.retention.bytes", "-2")
    client.set_config([TOPIC], "segment.ms", "100")
    ratios = []
    for _ in range(PAIRS):
        p99 = []
        with s3.lock:
            for is_disabled in ("true", "false"):
                client.set_config([TOPIC], "remote.log.copy.disable", is_disabled)
                p99.append(load(flags.raw_load, broker, seconds=2, record_bytes=100)["p99_ms"])
        broker.settle()
        ratios.append(p99[1] / p99[0])
    return {"produce p99, hanging store ÷ no uploads": statistics.median(ratios)}


def one_run(flags: argparse.Namespace, command: Command, directory: str) -> Figures:
    with contextlib.closing(S3Mock()) as s3:
        s3.verified_bytes_max = 100  # on the broker's own cores
        command = brokers.with_settings(
            command, [*SETTINGS, f"gneiss.remote.s3.endpoint={s3.endpoint}"]
        )
        broker = Broker(command, f"{directory}/data")
        figures = upload(flags, broker, s3)
        s3.delay_seconds = flags.delay_ms / 1000
        figures |= read(flags, broker, s3)
        broker.kill()
        broker = Broker([*command, "--restore"], f"{directory}/restored")
        figures["restore (s)"] = broker.start_seconds
        s3.delay_seconds = 0
        broker.settle()
        figures |= hang(flags, broker, s3)
        broker.kill()
    return figures


def main() -> None:
    parser = brokers.flag_parser(__doc__)
    parser.add_argument("--raw_load", default=str(brokers.ROOT / "build/bin/raw_load"))
    parser.add_argument("--partitions", type=int, default=1)
    parser.add_argument("--megabytes", type=int, default=1000)
    parser.add_argument("--delay_ms", type=int, default=50)
    flags = parser.parse_args()
    brokers.print_spreads(brokers.run_in_turn(flags, one_run, f"{flags.partitions} partitions"))


if __name__ == "__main__":
    main()
