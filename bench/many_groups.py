#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A thousand groups of ten members each on one broker, and a producer beside them; all in turn.

    bench/many_groups.py --gneiss build/bin/gneiss [--groups 1000] [--members 10] [--only gneiss]

All members join at once; then of each group one member leaves and comes back, which every other
member learns from its next heartbeat. Each member has a connection and heartbeats of its own, of
the classic protocol. The probe writes a record of 1 KB every 5 ms and fetches it: its figures, for
each phase, are the median, the 99th percentile and the longest of both. The members are simulated
at a lower priority than the broker and the probe, or they would be what is measured.
"""

from __future__ import annotations

import argparse
import concurrent.futures
import multiprocessing
import os
import resource
import selectors
import socket
import statistics
import struct
import sys
import time
from multiprocessing.sharedctypes import Synchronized
from multiprocessing.synchronize import Event

from brokers import Broker, Command, Figures, flag_parser, print_spreads, run_in_turn
from raw_client import Client, one_record_batch, text

PROBE_INTERVAL = 0.005
HEARTBEAT_INTERVAL = 3.0
LOOK_INTERVAL = 0.05
SESSION_MS, REBALANCE_MS = 60_000, 60_000
QUIET_SECONDS = 5
CROWD_NICENESS = 10
GIVE_UP = 240
FILES_PER_MEMBER = 2.2  # Gneiss keeps more than half of its limit from clients
JOIN, HEARTBEAT, LEAVE, SYNC = 11, 12, 13, 14
PHASES = ("alone", "joining", "heartbeats only", "rebalancing")

Probed = tuple[int, float, float]  # phase, seconds to write, seconds to fetch


def data(value: bytes) -> bytes:
    return struct.pack(">i", len(value)) + value


class Parser:
    def __init__(self, answer: bytes) -> None:
        self.answer, self.at = answer, 0

    def number(self, form: str) -> int:
        value: int = struct.unpack_from(form, self.answer, self.at)[0]
        self.at += struct.calcsize(form)
        return value

    def string(self) -> str:
        length = max(self.number(">h"), 0)
        self.at += length
        return self.answer[self.at - length : self.at].decode()

    def skip_data(self) -> None:
        length = max(self.number(">i"), 0)
        self.at += length


class Member:
    """A member of a group, driven by the answers that come in. One request at a time."""

    def __init__(self, port: int, group: str) -> None:
        self.group, self.id, self.generation = group, "", -1
        self.stable, self.got = False, b""
        self.next_beat: float | None = None
        self.waits_for: int | None = None
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=GIVE_UP)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def send(self, key: int, version: int, body: bytes) -> None:
        request = struct.pack(">hhi", key, version, 1) + text("bench") + body
        self.waits_for = key
        self.socket.sendall(struct.pack(">i", len(request)) + request)

    def join(self) -> None:
        self.stable, self.next_beat = False, None
        self.send(
            JOIN,
            2,
            text(self.group)
            + struct.pack(">ii", SESSION_MS, REBALANCE_MS)
            + text(self.id)
            + text("consumer")
            + struct.pack(">i", 1)
            + text("range")
            + data(b"\0\0\0\0\0\0\0\0\0\0"),
        )

    def identity(self) -> bytes:
        return text(self.group) + struct.pack(">i", self.generation) + text(self.id)

    def beat(self) -> None:
        self.next_beat = None
        self.send(HEARTBEAT, 1, self.identity())

    def leave(self) -> None:
        self.stable = False
        self.send(LEAVE, 1, text(self.group) + text(self.id))

    def receive(self, now: float) -> None:
        self.got += self.socket.recv(65_536)
        if len(self.got) < 4 or len(self.got) < 4 + struct.unpack_from(">i", self.got)[0]:
            return
        answer, self.got = Parser(self.got[8:]), b""
        answer.number(">i")  # throttle time
        error, key = answer.number(">h"), self.waits_for
        self.waits_for = None
        if key == LEAVE or error != 0:
            if key == LEAVE or error == 25:
                self.id = ""
            self.join()
        elif key == JOIN:
            self.sync(answer)
        else:
            self.stable = self.stable or key == SYNC
            self.next_beat = now + HEARTBEAT_INTERVAL

    def sync(self, answer: Parser) -> None:
        self.generation = answer.number(">i")
        answer.string()  # protocol
        leader, self.id = answer.string(), answer.string()
        members = []
        for _ in range(answer.number(">i")):
            members.append(answer.string())
            answer.skip_data()
        body = self.identity() + struct.pack(">i", len(members) if leader == self.id else 0)
        if leader == self.id:
            body += b"".join(text(member) + data(b"its part") for member in members)
        self.send(SYNC, 1, body)


class Crowd:
    """All members, on one thread."""

    def __init__(self, port: int, groups: int, members: int) -> None:
        self.members = [Member(port, f"group-{g}") for g in range(groups) for _ in range(members)]
        self.selector = selectors.EpollSelector()
        self.groups, self.next_look = groups, 0.0
        for member in self.members:
            self.selector.register(member.socket, selectors.EVENT_READ, member)

    def turn(self) -> bool:
        """True when it has looked after everybody: not each time, there are thousands."""
        for key, _ in self.selector.select(LOOK_INTERVAL):
            key.data.receive(time.monotonic())
        now = time.monotonic()
        if now < self.next_look:
            return False
        self.next_look = now + LOOK_INTERVAL
        for member in self.members:
            if member.next_beat is not None and member.next_beat <= now:
                member.beat()
        return True

    def run_for(self, seconds: float) -> None:
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self.turn()

    def settle(self) -> float:
        """Until every group is stable in one generation. Returns the seconds that it took."""
        start = time.monotonic()
        while True:
            if (
                self.turn()
                and all(member.stable for member in self.members)
                and len({(m.group, m.generation) for m in self.members}) == self.groups
            ):
                return time.monotonic() - start
            if time.monotonic() - start > GIVE_UP:
                sys.exit(f"{sum(not m.stable for m in self.members)} members are not stable")

    def close(self) -> None:
        for member in self.members:
            member.socket.close()


def probe(
    port: int, stop: Event, phase: Synchronized[int], results: multiprocessing.Queue[list[Probed]]
) -> None:
    """Puts (phase, seconds to write, seconds to fetch) of each record into `results` at the end."""
    client, batch, found = Client(port), one_record_batch(1000), []
    written = text("probe")
    while not stop.is_set():
        of, start = phase.value, time.monotonic()
        answer = client.call_encoded(
            0,
            8,
            struct.pack(">hhii", -1, -1, 30_000, 1)
            + written
            + struct.pack(">iii", 1, 0, len(batch))
            + batch,
        )
        produced = time.monotonic()
        error, offset = struct.unpack_from(">hq", answer, 4 + len(written) + 4 + 4)
        if error != 0:
            sys.exit(f"Produce failed with {error}")
        client.call_encoded(
            1,
            4,
            struct.pack(">iiiibi", -1, 500, 1, 1 << 20, 0, 1)
            + written
            + struct.pack(">iiqi", 1, 0, offset, 1 << 20),
        )
        fetched = time.monotonic()
        found.append((of, produced - start, fetched - produced))
        time.sleep(PROBE_INTERVAL)
    results.put(found)


def add_latencies(figures: Figures, found: list[Probed]) -> None:
    for number, phase in enumerate(PHASES):
        for column, what in ((1, "write"), (2, "fetch")):
            times = sorted(row[column] * 1000 for row in found if row[0] == number)
            figures[f"{what}, {phase}, p50 (ms)"] = statistics.median(times)
            figures[f"{what}, {phase}, p99 (ms)"] = times[len(times) * 99 // 100]
            figures[f"{what}, {phase}, longest (ms)"] = times[-1]


def measure(flags: argparse.Namespace, broker: Broker) -> Figures:
    Client(broker.port).create({"probe": 1})
    Client(broker.port).wait_for_coordinator("group-0")
    broker.settle()
    stop, phase = multiprocessing.Event(), multiprocessing.Value("i", 0)
    results: multiprocessing.Queue[list[Probed]] = multiprocessing.Queue()
    prober = multiprocessing.Process(target=probe, args=(broker.port, stop, phase, results))
    prober.start()
    figures: Figures = {}
    try:
        time.sleep(QUIET_SECONDS)
        os.nice(CROWD_NICENESS)
        crowd = Crowd(broker.port, flags.groups, flags.members)
        phase.value = 1
        for member in crowd.members:
            member.join()
        figures["all groups stable (s)"] = crowd.settle()
        phase.value = 2
        crowd.run_for(QUIET_SECONDS)
        phase.value = 3
        for member in crowd.members[:: flags.members]:
            if member.waits_for is None:
                member.next_beat = None
                member.leave()
        figures["all groups stable again (s)"] = crowd.settle()
        stop.set()
        add_latencies(figures, results.get(timeout=GIVE_UP))
        prober.join()
        figures["resident (MB)"] = broker.resident_mb()
        crowd.close()
    finally:
        if prober.is_alive():
            prober.kill()
    return figures


def one_run(flags: argparse.Namespace, command: Command, directory: str) -> Figures:
    """REQUIRES: a process of its own, whose priority it lowers."""
    broker = Broker(command, os.path.join(directory, "data"))
    try:
        return measure(flags, broker)
    finally:
        broker.kill()


def in_own_process(flags: argparse.Namespace, command: Command, directory: str) -> Figures:
    with concurrent.futures.ProcessPoolExecutor(1) as process:
        return process.submit(one_run, flags, command, directory).result()


def main() -> None:
    parser = flag_parser(__doc__)
    parser.add_argument("--groups", type=int, default=1000)
    parser.add_argument("--members", type=int, default=10, help="of each group")
    flags = parser.parse_args()
    _, files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))  # of this process, and of the broker
    if files < (needed := flags.groups * flags.members * FILES_PER_MEMBER):
        sys.exit(f"So many members need a limit of {needed:.0f} open files, not {files}.")
    print_spreads(run_in_turn(flags, in_own_process, f"{flags.groups} groups of {flags.members}"))


if __name__ == "__main__":
    main()
