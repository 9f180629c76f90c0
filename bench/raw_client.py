# SPDX-License-Identifier: Apache-2.0
"""The requests that benchmarks share. Produce is encoded by hand, so that the load costs little."""

import os
import struct
import sys
import time
from collections.abc import Sequence
from typing import Any

from harness import records
from harness.waiting import wait_until
from harness.wire import WireClient

ROUND_PARTITIONS = 500  # per Produce request
TOPIC_RESOURCE = 2
OFFSET_COMMIT = 8
GIVE_UP = 120  # seconds
LATEST, EARLIEST = -1, -2  # timestamps of ListOffsets

Partition = tuple[str, int]  # topic and index


def one_record_batch(value_bytes: int, timestamp: int | None = None) -> bytes:
    """`timestamp` in milliseconds; now, if there is none."""
    stamp = int(time.time() * 1000) if timestamp is None else timestamp
    return records.batch([os.urandom(value_bytes)], stamp)


def text(value: str) -> bytes:
    return struct.pack(">h", len(value)) + value.encode()


class Client(WireClient):
    def __init__(self, port: int) -> None:
        super().__init__(f"127.0.0.1:{port}", "bench", GIVE_UP)

    def require(self, api: str, version: int, results: str, **fields: Any) -> None:
        """Exits if an element of the response's field `results` has an error."""
        response: Any = self.call(api, version, **fields)
        for result in response[results]:
            if result["ErrorCode"]:
                sys.exit(f"{api} failed: {result}")

    def create(self, topics: dict[str, int]) -> None:
        """`topics`: {name: partitions}."""
        wanted = [
            {"Name": name, "NumPartitions": count, "ReplicationFactor": 1}
            for name, count in topics.items()
        ]
        self.require("CreateTopics", 4, "Topics", Topics=wanted)

    def set_config(self, topics: Sequence[str], name: str, value: str) -> None:
        change = {"ResourceType": TOPIC_RESOURCE, "Configs": [{"Name": name, "Value": value}]}
        resources = [{"ResourceName": topic, **change} for topic in topics]
        self.require("IncrementalAlterConfigs", 0, "Responses", Resources=resources)

    def wait_for_coordinator(self, key: str, key_type: int = 0) -> None:
        wait_until(
            lambda: self.call("FindCoordinator", 1, Key=key, KeyType=key_type)["ErrorCode"] == 0,
            f"the coordinator of {key}",
            GIVE_UP,
        )

    def commit(self, group: str, topic: str, partitions: int) -> bool:
        """An offset for each partition, without membership. Returns whether it was accepted."""
        body = text(group) + struct.pack(">ihqi", -1, 0, -1, 1)
        body += text(topic) + struct.pack(">i", partitions)
        body += b"".join(struct.pack(">iqh", index, 1, 0) for index in range(partitions))
        return self.call_encoded(OFFSET_COMMIT, 2, body).endswith(b"\0\0")

    def produce(
        self, partitions: list[Partition], batch: bytes, transactional_id: str = ""
    ) -> list[Partition]:
        """`partitions`: [(topic, index)], topic by topic. Returns what was refused."""
        by_topic: dict[str, list[int]] = {}
        for topic, index in partitions:
            by_topic.setdefault(topic, []).append(index)
        body = [text(transactional_id) if transactional_id else struct.pack(">h", -1)]
        body.append(struct.pack(">hii", -1, 30_000, len(by_topic)))
        for topic, indexes in by_topic.items():
            body.append(text(topic) + struct.pack(">i", len(indexes)))
            for index in indexes:
                body.append(struct.pack(">ii", index, len(batch)))
                body.append(batch)
        answer = self.call_encoded(0, 8, b"".join(body))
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
                errors, message = struct.unpack_from(">ih", answer, at + 30)
                if errors > 0:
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
        answer = Client(port).call_encoded(2, 1, request)
    except OSError, EOFError:
        return None
    entries = list(struct.iter_unpack(">ihqq", answer[4 + len(text(topic)) + 4 :]))
    if any(error != 0 for _, error, _, _ in entries):
        return None
    return [offset for _, _, _, offset in entries]
