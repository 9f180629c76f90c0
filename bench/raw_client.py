# SPDX-License-Identifier: Apache-2.0
"""Requests as bytes, so that a load costs next to nothing beside the broker that is measured."""

import os
import socket
import struct
import sys
import time

ROUND_PARTITIONS = 500  # per Produce request
GIVE_UP = 120  # seconds
LATEST, EARLIEST = -1, -2  # timestamps of ListOffsets

Partition = tuple[str, int]  # topic and index


def crc32c(data: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = (crc >> 1) ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def varint(value: int) -> bytes:
    value = (value << 1) ^ (value >> 63)
    out = b""
    while value > 0x7F:
        out += bytes([value & 0x7F | 0x80])
        value >>= 7
    return out + bytes([value])


def one_record_batch(value_bytes: int, timestamp: int | None = None) -> bytes:
    """`timestamp` in milliseconds; now, if there is none."""
    value = os.urandom(value_bytes)
    record = b"\0" + varint(0) + varint(0) + varint(-1) + varint(len(value)) + value + varint(0)
    record = varint(len(record)) + record
    stamp = int(time.time() * 1000) if timestamp is None else timestamp
    body = struct.pack(">hiqqqhii", 0, 0, stamp, stamp, -1, -1, -1, 1) + record
    return struct.pack(">qiibI", 0, 9 + len(body), -1, 2, crc32c(body)) + body


def text(value: str) -> bytes:
    return struct.pack(">h", len(value)) + value.encode()


class Client:
    """One connection, one request at a time."""

    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=GIVE_UP)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def call(self, key: int, version: int, body: bytes) -> bytes:
        request = struct.pack(">hhi", key, version, 1) + text("bench") + body
        self.socket.sendall(struct.pack(">i", len(request)) + request)
        size = struct.unpack(">i", self.read(4))[0]
        return self.read(size)[4:]  # behind the correlation id

    def read(self, size: int) -> bytes:
        data = bytearray()
        while len(data) < size:
            part = self.socket.recv(size - len(data))
            if not part:
                raise ConnectionError("the broker closed the connection")
            data += part
        return bytes(data)

    def create(self, topics: dict[str, int]) -> None:
        """`topics`: {name: partitions}."""
        body = struct.pack(">i", len(topics))
        for name, partitions in topics.items():
            body += text(name) + struct.pack(">ihii", partitions, 1, 0, 0)
        answer = self.call(19, 4, body + struct.pack(">ib", 60_000, 0))
        at = 8
        for _ in topics:
            at += 2 + struct.unpack_from(">h", answer, at)[0]
            error, message = struct.unpack_from(">hh", answer, at)
            if error != 0:
                sys.exit(f"CreateTopics failed with {error}")
            at += 4 + max(message, 0)

    def produce(self, partitions: list[Partition], batch: bytes) -> list[Partition]:
        """`partitions`: [(topic, index)], topic by topic. Returns what was refused."""
        by_topic: dict[str, list[int]] = {}
        for topic, index in partitions:
            by_topic.setdefault(topic, []).append(index)
        body = [struct.pack(">hhii", -1, -1, 30_000, len(by_topic))]
        for topic, indexes in by_topic.items():
            body.append(text(topic) + struct.pack(">i", len(indexes)))
            for index in indexes:
                body.append(struct.pack(">ii", index, len(batch)))
                body.append(batch)
        answer = self.call(0, 8, b"".join(body))
        refused = []
        at = 4
        for _ in by_topic:
            length = struct.unpack_from(">h", answer, at)[0]
            topic = answer[at + 2 : at + 2 + length].decode()
            at += 2 + length
            count = struct.unpack_from(">i", answer, at)[0]
            at += 4
            for _ in range(count):
                index, error = struct.unpack_from(">ih", answer, at)
                records, message = struct.unpack_from(">ih", answer, at + 30)
                if records > 0:
                    sys.exit(f"Produce: record errors, code {error}")
                at += 36 + max(message, 0)
                if error != 0:
                    refused.append((topic, index))
        return refused


def produce_all(client: Client, partitions: list[Partition], batch: bytes) -> tuple[int, float]:
    """Until every partition has taken one. Returns how many were refused at first, and the seconds
    that the slowest request took with what had to be repeated of it."""
    refused_first, slowest = 0, 0.0
    for begin in range(0, len(partitions), ROUND_PARTITIONS):
        start = time.monotonic()
        refused = client.produce(partitions[begin : begin + ROUND_PARTITIONS], batch)
        refused_first += len(refused)
        while refused:
            if time.monotonic() > start + GIVE_UP:
                sys.exit("a partition takes no records")
            time.sleep(0.1)
            refused = client.produce(refused, batch)
        slowest = max(slowest, time.monotonic() - start)
    return refused_first, slowest


def list_offsets(
    port: int, topic: str, partitions: int, timestamp: int = LATEST, replica_id: int = -1
) -> list[int] | None:
    """The offset at `timestamp` of each partition of the topic; None until all are served."""
    asked = b"".join(struct.pack(">iq", index, timestamp) for index in range(partitions))
    request = struct.pack(">ii", replica_id, 1) + text(topic)
    request += struct.pack(">i", partitions) + asked
    try:
        answer = Client(port).call(2, 1, request)
    except OSError:
        return None
    entries = list(struct.iter_unpack(">ihqq", answer[4 + len(text(topic)) + 4 :]))
    if any(error != 0 for _, error, _, _ in entries):
        return None
    return [offset for _, _, _, offset in entries]
