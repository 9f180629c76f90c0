# SPDX-License-Identifier: Apache-2.0
"""Many clients of a broker on loopback that cost little: they send bytes that were encoded once."""

import collections
import contextlib
import dataclasses
import resource
import selectors
import socket
import ssl
import time
from collections.abc import Callable, Iterable, Mapping
from typing import Any

from harness import wire
from harness.waiting import wait_until

HOST = "127.0.0.1"
MEGABYTE = 1 << 20
TICK_SECONDS = 0.1
PRODUCE_VERSION, FETCH_VERSION = 7, 4


def produce_fields(topic: str, batch: bytes, partitions: Iterable[int] = (0,)) -> dict[str, Any]:
    data = [{"Index": index, "Records": batch} for index in partitions]
    return {"Acks": -1, "TimeoutMs": 30_000, "TopicData": [{"Name": topic, "PartitionData": data}]}


def fetch_fields(topics: Mapping[str, Iterable[int]], offset: int = 0) -> dict[str, Any]:
    """With the limits of Java's consumer."""
    each = {"FetchOffset": offset, "PartitionMaxBytes": MEGABYTE}
    wanted = [
        {"Topic": topic, "Partitions": [{"Partition": index, **each} for index in partitions]}
        for topic, partitions in topics.items()
    ]
    return {"MaxWaitMs": 500, "MinBytes": 1, "MaxBytes": 50 * MEGABYTE, "Topics": wanted}


def frame(api: str, version: int, fields: wire.Fields) -> bytes:
    key, body = wire.encode_request(api, version, fields)
    return wire.frame_of(key, version, 1, b"crowd", body)


def trusting_context() -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return context


def move_topic(client: wire.WireClient, topic: str, partitions: int, log_dir: str) -> None:
    def is_there() -> bool:
        wanted = [{"Name": topic, "Partitions": range(partitions)}]
        dirs: Any = [{"Path": log_dir, "Topics": wanted}]
        client.call("AlterReplicaLogDirs", 2, Dirs=dirs)
        described: Any = client.call("DescribeLogDirs", 2, Topics=None)["Results"]
        topics = next(one["Topics"] for one in described if one["LogDir"] == log_dir)
        replicas = [
            replica for one in topics if one["Name"] == topic for replica in one["Partitions"]
        ]
        return sum(not replica["IsFutureKey"] for replica in replicas) == partitions

    wait_until(is_there, f"{topic} in {log_dir}", 120, 0.2)


def allow_many_sockets() -> None:
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))


@dataclasses.dataclass(eq=False)
class Member:
    connection: socket.socket
    requests: collections.deque[bytes]
    unsent: memoryview
    size_field: bytes = b""
    unread: int = 0
    largest_response: int = 0  # of those that have begun to arrive
    responses: int = 0


class Crowd:
    """Each member sends its requests in a circle, the next when it has the last one's response."""

    def __init__(self, port: int, requests: Iterable[list[bytes]], in_flight: int = 1) -> None:
        allow_many_sockets()
        self.members = []
        self.disconnected = 0
        self._selector = selectors.DefaultSelector()
        self._buffer = bytearray(MEGABYTE)
        for own in requests:
            connection = socket.create_connection((HOST, port))
            connection.setblocking(False)
            member = Member(connection, collections.deque(own), memoryview(own[0] * in_flight))
            self._selector.register(connection, selectors.EVENT_WRITE, member)
            self.members.append(member)

    def run(self, is_over: Callable[[], object], seconds: float, read_rate: int = 0) -> bool:
        """Returns whether it was over in time. `read_rate`: each member's bytes a second."""
        end = time.monotonic() + seconds
        while not is_over():
            if (began := time.monotonic()) > end:
                return False
            for key, _ in self._selector.select(TICK_SECONDS):
                try:
                    self._step(key.data, int(read_rate * TICK_SECONDS) or MEGABYTE)
                except BlockingIOError:
                    pass
                except ConnectionError:
                    self._selector.unregister(key.fileobj)
                    self.disconnected += 1
            if read_rate:
                time.sleep(max(0, began + TICK_SECONDS - time.monotonic()))
        return True

    def close(self) -> None:
        self._selector.close()
        for member in self.members:
            member.connection.close()

    def _step(self, member: Member, bytes_max: int) -> None:
        connection = member.connection
        if member.unsent:
            member.unsent = member.unsent[connection.send(member.unsent) :]
            if not member.unsent:
                self._selector.modify(connection, selectors.EVENT_READ, member)
            return
        while missing := 4 - len(member.size_field):
            member.size_field += self._buffer[: self._read(connection, missing)]
            member.unread = int.from_bytes(member.size_field, "big")
        member.largest_response = max(member.largest_response, member.unread)
        member.unread -= self._read(connection, min(member.unread, bytes_max))
        if member.unread == 0:
            member.responses += 1
            member.requests.rotate(-1)
            member.size_field, member.unsent = b"", memoryview(member.requests[0])
            self._selector.modify(connection, selectors.EVENT_WRITE, member)

    def _read(self, connection: socket.socket, size: int) -> int:
        if count := connection.recv_into(self._buffer, size):
            return count
        raise ConnectionError("closed")


def handshake_storm(port: int, rate: float, is_over: Callable[[], object], seconds: float) -> int:
    """`rate` clients a second send a ClientHello, and leave after a second. Returns how many had
    got the server's response."""
    allow_many_sockets()
    sent = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        trusting_context().wrap_bio(ssl.MemoryBIO(), sent).do_handshake()
    hello = sent.read()
    waiting: collections.deque[socket.socket] = collections.deque()
    began, answered = time.monotonic(), 0
    for number in range(int(rate * seconds)):
        if is_over() or time.monotonic() > began + seconds:
            break
        if number % 10 == 0:
            time.sleep(max(0, began + number / rate - time.monotonic()))
        waiting.append(socket.socket())
        waiting[-1].setblocking(False)
        waiting[-1].connect_ex((HOST, port))
        with contextlib.suppress(OSError):  # the listen backlog is full
            waiting[-1].send(hello)
        if len(waiting) > rate:
            with waiting.popleft() as oldest, contextlib.suppress(OSError):
                answered += bool(oldest.recv(1))
    for connection in waiting:
        connection.close()
    return answered
