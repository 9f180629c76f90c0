#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Ten thousand partitions in 512 MB, under one hard load after the other.

    bench/memory_limit.py [--rounds 1] [--megabytes 512] [--seconds 15]

The limit is that of `ulimit -m`. The broker keeps to it as to a container's, but the kernel does
not enforce it, so the figures also tell by how much it was passed. A producer sends one request at
a time, with a batch of one record for each of many partitions. A reader asks for half of all
partitions, from their beginning and without a session; a slow one takes 320 KB a second.
"""

import argparse
import concurrent.futures
import contextlib
import dataclasses
import os
import random
import socket
import struct
import time

from brokers import Broker, Command, Figures, PeakMemory, flag_parser, print_spreads, run_in_turn
from raw_client import Client, one_record_batch, text

TOPICS = ("first", "second")
PARTITIONS = 5000  # of each
SLOW_BYTES, SLOW_SECONDS = 64 << 10, 0.2


@dataclasses.dataclass(frozen=True)
class Load:
    producers: int
    batches: int  # in a request
    record_bytes: int
    readers: int = 0
    slow_readers: int = 0
    length: int = 1  # times --seconds


LOADS = {
    # So long that the indexes of segments fill the memory.
    "tiny records": Load(20, 1000, 20, length=5),
    "large requests": Load(20, 1000, 10_000, readers=2, slow_readers=8),
    "many producers": Load(200, 100, 2000, slow_readers=40),
    "wide requests": Load(50, 5000, 20, readers=4),
    "many readers": Load(4, 1000, 100, readers=20, slow_readers=300),
}


class SlowClient(Client):
    def read(self, size: int) -> bytes:
        parts = [super().read(size % SLOW_BYTES)]
        for _ in range(size // SLOW_BYTES):
            time.sleep(SLOW_SECONDS)
            parts.append(super().read(SLOW_BYTES))
        return b"".join(parts)


def produce(port: int, load: Load, batch: bytes, until: float) -> int:
    """Returns how many batches were taken."""
    client, taken = Client(port), 0
    while time.monotonic() < until:
        topic, first = random.choice(TOPICS), random.randrange(0, PARTITIONS, load.batches)
        partitions = [(topic, first + index) for index in range(load.batches)]
        taken += load.batches - len(client.produce(partitions, batch))
    return taken


def fetch_request() -> bytes:
    """Of version 4; it begins at any partition, so that all are read."""
    first = random.randrange(PARTITIONS)
    indexes = [*range(first, PARTITIONS), *range(first)]
    head = struct.pack(">iiiibi", -1, 100, 1, 50 << 20, 0, 1) + text(random.choice(TOPICS))
    asked = b"".join(struct.pack(">iqi", index, 0, 1 << 20) for index in indexes)
    return head + struct.pack(">i", PARTITIONS) + asked


def read(client: Client, requests: list[bytes]) -> None:
    """Until its connection is shut down."""
    with contextlib.suppress(OSError, EOFError):
        while True:
            client.call_encoded(1, 4, random.choice(requests))


def run_load(broker: Broker, load: Load, seconds: float) -> float:
    """Returns the batches a second."""
    batch, requests = one_record_batch(load.record_bytes), [fetch_request() for _ in range(50)]
    readers = [Client(broker.port) for _ in range(load.readers)]
    readers += [SlowClient(broker.port) for _ in range(load.slow_readers)]
    with concurrent.futures.ThreadPoolExecutor(load.producers + len(readers)) as threads:
        for reader in readers:
            threads.submit(read, reader, requests)
        began = time.monotonic()
        until = began + seconds * load.length
        try:
            producers = [
                threads.submit(produce, broker.port, load, batch, until)
                for _ in range(load.producers)
            ]
            return sum(one.result() for one in producers) / (time.monotonic() - began)
        finally:
            for reader in readers:
                with contextlib.suppress(OSError):  # the broker has closed it
                    reader.socket.shutdown(socket.SHUT_RDWR)


def one_run(flags: argparse.Namespace, command: Command, directory: str) -> Figures:
    limited = ["prlimit", f"--rss={flags.megabytes << 20}", *command]
    broker = Broker(limited, os.path.join(directory, "data"))
    figures = {}
    try:
        for topic in TOPICS:
            Client(broker.port).create({topic: PARTITIONS})
        for name, load in LOADS.items():
            with PeakMemory(broker) as peak:
                figures[f"{name}: batches/s"] = run_load(broker, load, flags.seconds)
            figures[f"{name}: private memory, at most (MB)"] = peak.mb
    finally:
        broker.kill()
    return figures


def main() -> None:
    parser = flag_parser(__doc__, rounds=1)
    parser.add_argument("--megabytes", type=int, default=512, help="the limit")
    parser.add_argument("--seconds", type=float, default=15, help="of a load")
    parser.set_defaults(only=["Gneiss"])
    flags = parser.parse_args()
    print_spreads(run_in_turn(flags, one_run, f"in {flags.megabytes} MB"))


if __name__ == "__main__":
    main()
