# SPDX-License-Identifier: Apache-2.0
"""Volumes that are mounted and unmounted, and the oracle for them: an acknowledged record that is
intact on any volume is in the end served, or can be restored with `gneiss set-aside`."""

import itertools
import os
import pathlib
import shlex
import subprocess
import threading
import uuid

from confluent_kafka import KafkaError, Message, Producer

from harness.cluster import SETTLE_SECONDS, Cluster
from harness.nodes import Node
from harness.stored import read_partitions
from harness.workload import PARTITIONS


class Volumes:
    """All that one node has ever run on. None is deleted. REQUIRES: the node is down."""

    def __init__(self, node: Node) -> None:
        self._data = node.place.folder / "data"
        self.unmounted: list[pathlib.Path] = []  # the one that was mounted longest ago first

    def mount(self, volume: pathlib.Path | None) -> None:
        """None leaves the mount point empty."""
        if self._data.exists():
            self.unmounted.append(self._data.rename(self._data.with_name(uuid.uuid4().hex)))
        if volume:
            self.unmounted.remove(volume)
            volume.rename(self._data)


class Ledger:
    """Writes distinct keys with acks=all, and remembers which were acknowledged."""

    def __init__(self, cluster: Cluster, topic: str) -> None:
        self.topic = topic
        self.acknowledged: set[bytes] = set()
        self._cluster = cluster
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._write, daemon=True)
        self._thread.start()

    def stop(self) -> None:
        self._stopping.set()
        self._thread.join()

    def _write(self) -> None:
        def delivered(error: KafkaError | None, message: Message) -> None:
            if error is None and (value := message.value()):
                self.acknowledged.add(value)

        producer = Producer(
            {
                "bootstrap.servers": self._cluster.bootstrap,
                "acks": "all",
                "message.timeout.ms": 2000,
                "reconnect.backoff.max.ms": 200,
                "retry.backoff.max.ms": 200,
                "log_level": 0,
            }
        )
        for number in itertools.count():
            key = b"%d" % number
            producer.produce(self.topic, key.ljust(500), key, number % PARTITIONS, delivered)
            producer.poll(0)
            if self._stopping.wait(0.01):
                break
        producer.flush(SETTLE_SECONDS)


def values_in(cluster: Cluster, topic: str) -> set[bytes]:
    partitions = len(cluster.wait_for(lambda: cluster.partitions(topic), f"{topic} to be known"))
    stored = read_partitions(cluster.bootstrap, topic, partitions)
    return {value for records in stored.values() for _, value in records}


def set_aside(node: Node, *arguments: str) -> str:
    program = shlex.split(os.environ["COMPAT_BROKER"])[0]
    command = [program, "set-aside", *arguments, f"--data_dir={node.place.folder / 'data'}"]
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def restorable(cluster: Cluster, node: Node, topic: str) -> set[bytes]:
    """What the node has set aside of the topic, read from a topic that it is restored to."""
    if topic not in set_aside(node, "list").split():
        return set()
    target = f"restored-{uuid.uuid4().hex[:8]}"
    set_aside(node, "restore", topic, f"--topic={target}")
    return values_in(cluster, target)
