#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""How large __consumer_offsets gets under millions of commits; all brokers in turn.

    bench/offsets_topic.py --gneiss build/bin/gneiss [--commits 2000000] [--only gneiss]

Groups commit offsets one after the other, each request for one partition, pipelined over one
connection per group. The size is that of everything below the data directory, the write-ahead log
included. Then the broker is stopped, started, killed, and started again: each start lasts until
every group's offset has been fetched, and each has to be the last one that was acknowledged.
"""

import argparse
import functools
import os
import struct
import sys
import time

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
from harness.waiting import wait_until
from raw_client import GIVE_UP, Client, text

TOPIC = "orders"
WINDOW = 100  # requests of one group that are under way


def commit_request(group: str, offset: int, correlation: int) -> bytes:
    body = text(group) + struct.pack(">i", -1) + text("") + struct.pack(">i", 1) + text(TOPIC)
    body += struct.pack(">iiq", 1, 0, offset) + text("")
    request = struct.pack(">hhi", 8, 5, correlation) + text("bench") + body
    return struct.pack(">i", len(request)) + request


def commit_once(client: Client, group: str) -> bool:
    client.socket.sendall(commit_request(group, 0, 1))
    return client.read_frame().endswith(b"\0\0")


def fetch_offset(port: int, group: str) -> int | None:
    try:
        answer = Client(port).call_encoded(
            9, 3, text(group) + struct.pack(">i", 1) + text(TOPIC) + struct.pack(">ii", 1, 0)
        )
    except OSError, EOFError:
        return None
    if not answer.endswith(b"\0\0"):
        return None  # it is still reading the groups
    (offset,) = struct.unpack_from(">q", answer, 4 + 4 + 2 + len(TOPIC) + 4 + 4)
    return offset if offset >= 0 else None


def commit_all(port: int, directory: str, groups: list[str], rounds: int) -> tuple[float, float]:
    """Returns the seconds it took and the greatest size seen."""
    clients = {}
    for group in groups:
        clients[group] = Client(port)
        # The first one makes the offsets topic, and waits for it.
        clients[group].wait_for_coordinator(group)
        wait_until(
            functools.partial(commit_once, clients[group], group), "OffsetCommit", GIVE_UP, 0.01
        )
    peak = size_mb(directory)
    measured = start = time.monotonic()
    for first in range(1, rounds + 1, WINDOW):
        count = min(WINDOW, rounds + 1 - first)
        for group, client in clients.items():
            client.socket.sendall(
                b"".join(commit_request(group, first + i, 1) for i in range(count))
            )
        for client in clients.values():
            (size,) = struct.unpack(">i", client.read(4))
            answer = client.read(size)
            if not answer.endswith(b"\0\0"):
                sys.exit("a commit was refused")
            if client.read((count - 1) * (4 + size)) != (struct.pack(">i", size) + answer) * (
                count - 1
            ):
                sys.exit("a commit was refused")
        if time.monotonic() - measured > 1:
            peak = max(peak, size_mb(directory))
            measured = time.monotonic()
    return time.monotonic() - start, peak


def started(command: Command, data: str, groups: list[str], rounds: int) -> tuple[Broker, float]:
    begin = time.monotonic()
    broker = Broker(command, data)
    for group in groups:
        offset = wait_until(
            functools.partial(fetch_offset, broker.port, group), "OffsetFetch", GIVE_UP, 0.01
        )
        if offset != rounds:
            sys.exit(f"{group} is at {offset}, not at {rounds}")
    return broker, time.monotonic() - begin


def one_run(flags: argparse.Namespace, command: Command, directory: str) -> Figures:
    data = os.path.join(directory, "data")
    command = with_settings(command, flags.set)
    groups = [f"group-{i}" for i in range(flags.groups)]
    rounds = flags.commits // flags.groups
    broker = Broker(command, data)
    Client(broker.port).create({TOPIC: 1})
    before = size_mb(data)
    written = broker.written_bytes()
    seconds, peak = commit_all(broker.port, data, groups, rounds)
    figures = {"commits per second": rounds * flags.groups / seconds}
    time.sleep(flags.settle)
    figures["size before (MB)"] = before
    figures["greatest size (MB)"] = peak
    figures["size after (MB)"] = size_mb(data)
    figures["written to disk (MB)"] = (broker.written_bytes() - written) / 1e6
    broker.stop()
    broker, figures["start until all offsets are served (s)"] = started(
        command, data, groups, rounds
    )
    broker.kill()
    broker, figures["start after kill -9 (s)"] = started(command, data, groups, rounds)
    figures["size at the end (MB)"] = size_mb(data)
    broker.stop()
    return figures


def main() -> None:
    parser = flag_parser(__doc__, rounds=1)
    parser.add_argument("--commits", type=int, default=2_000_000)
    parser.add_argument("--groups", type=int, default=100)
    parser.add_argument(
        "--settle",
        type=float,
        default=15,
        help="seconds between the last commit and the measurement of the size",
    )
    parser.add_argument(
        "--set",
        action="append",
        default=["log.cleaner.backoff.ms=1000"],
        metavar="KEY=VALUE",
        help="a setting of the broker; may be repeated",
    )
    flags = parser.parse_args()
    print_spreads(
        run_in_turn(
            flags,
            one_run,
            f"{flags.commits} commits of {flags.groups} groups, {' '.join(flags.set)}",
        )
    )


if __name__ == "__main__":
    main()
