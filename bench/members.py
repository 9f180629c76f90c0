# SPDX-License-Identifier: Apache-2.0
"""Three brokers of one kind under one of Kafka's controllers, all on this machine."""

import argparse
import atexit
import contextlib
import os
import pathlib
import shlex
import sys
from collections.abc import Mapping
from typing import Any

import machine
from brokers import KAFKA_JVM, ROOT, Command, flag_parser, is_kafka, load, proc_value
from harness import nodes
from harness.cluster import CLUSTER_ID
from harness.nodes import Node
from harness.ports import free_port
from harness.waiting import wait_until
from harness.wire import Value, WireClient

CONTROLLER = 3001
HOST = "127.0.0.1"
JAVA_BROKER = ("-Xmx1g", *KAFKA_JVM.split())
START_SECONDS = 120
REPLICATED = {"replicas": 3, "topic_configs": "min.insync.replicas=2"}
CATCH_UP_SECONDS = 600


def parse_flags(doc: str, **defaults: int) -> argparse.Namespace:
    """Of programs that start Members. `defaults`: their own flags, which are numbers."""
    parser = flag_parser(doc)
    parser.add_argument("--load", default=str(ROOT / "build/bin/broker_bench"))
    for name, default in defaults.items():
        parser.add_argument(f"--{name}", type=int, default=default)
    flags = parser.parse_args()
    os.environ.setdefault("COMPAT_WORK_DIR", flags.work_dir)
    return flags


def new_place(directory: str, node: int) -> nodes.Place:
    folder = pathlib.Path(directory) / str(node)
    folder.mkdir(parents=True, exist_ok=True)
    port = free_port()
    return nodes.Place(node, folder, HOST, port, port)  # no relay between


class ThreeBrokers:
    """What the load needs to know of three brokers; see brokers.Broker."""

    name: str
    nodes: list[Node]
    port: int

    def cpu_seconds(self) -> float:
        return sum(self.cpu_seconds_of(node) for node in self.nodes)

    @staticmethod
    def cpu_seconds_of(node: Node) -> float:
        among = machine.processes()
        return sum(process.cpu_ticks for process in machine.tree(node.pid, among)) / machine.TICKS

    def memory_mb(self, kind: str) -> float:
        """Of the largest broker. `kind`: a line of /proc/PID/status."""
        return max(proc_value(f"/proc/{node.pid}/status", kind) for node in self.nodes) / 1024

    def private_mb(self) -> float:
        return self.memory_mb("RssAnon")

    def pids(self) -> list[int]:
        return [node.pid for node in self.nodes]

    def create(self, topics: list[str], partitions: int) -> None:
        """Returns when all brokers know them: librdkafka gives up on one that does not."""
        configs: list[Value] = [{"Name": "min.insync.replicas", "Value": "2"}]
        client = WireClient(f"{HOST}:{self.port}", "bench")
        for topic in topics:
            wanted: dict[str, Value] = {
                "Name": topic,
                "NumPartitions": partitions,
                "ReplicationFactor": 3,
            }
            answer: Any = client.call("CreateTopics", 7, Topics=[{**wanted, "Configs": configs}])
            if answer["Topics"][0]["ErrorCode"]:
                sys.exit(f"{topic} is not created: {answer}")
        client.close()

        def knows_all(node: nodes.Node) -> bool:
            return set(topics) <= {one["Name"] for one in self._metadata(None, node)["Topics"]}

        wait_until(lambda: all(map(knows_all, self.nodes)), topics[-1], START_SECONDS, 0.1)

    def leaders(self, topic: str) -> dict[int, int]:
        """By partition."""
        (told,) = self._metadata([{"Name": topic}])["Topics"]
        return {one["PartitionIndex"]: one["LeaderId"] for one in told["Partitions"]}

    def registered(self) -> set[int]:
        """The brokers that the first one knows to serve."""
        return {one["NodeId"] for one in self._metadata([])["Brokers"]}

    def wait_until_in_sync(self) -> None:
        """All brokers are there, and all replicas."""

        def is_in_sync() -> bool:
            metadata = self._metadata(None)
            return len(metadata["Brokers"]) == len(self.nodes) and all(
                len(one["IsrNodes"]) == len(one["ReplicaNodes"])
                for topic in metadata["Topics"]
                for one in topic["Partitions"]
            )

        wait_until(is_in_sync, "full ISRs", CATCH_UP_SECONDS, 0.2, (OSError, EOFError))

    def _metadata(self, topics: Value, of: Node | None = None) -> Any:
        port = of.place.port if of else self.port
        with contextlib.closing(WireClient(f"{HOST}:{port}", "bench")) as client:
            return client.call("Metadata", 12, Topics=topics)

    def place(self, topic: str, partitions: int, replicas: list[int]) -> None:
        """Returns when these brokers have the topic, all in sync."""
        client = WireClient(f"{HOST}:{self.port}", "bench")
        wanted: list[Value] = [
            {"PartitionIndex": one, "Replicas": replicas} for one in range(partitions)
        ]
        client.call(
            "AlterPartitionReassignments", 0, Topics=[{"Name": topic, "Partitions": wanted}]
        )

        def found() -> list[tuple[list[int], set[int]]]:
            answer: Any = client.call("Metadata", 12, Topics=[{"Name": topic}])
            (told,) = answer["Topics"]
            return [(one["ReplicaNodes"], set(one["IsrNodes"])) for one in told["Partitions"]]

        wait_until(
            lambda: found() == [(replicas, set(replicas))] * partitions,
            lambda: f"{topic} to get to {replicas}: {found()}",
            CATCH_UP_SECONDS,
        )
        client.close()

    def kill(self) -> None:
        for node in self.nodes:
            node.kill()


class Members(ThreeBrokers):
    def __init__(
        self, command: Command, directory: str, settings: Mapping[str, object] = nodes.USUAL
    ) -> None:
        kind = "java" if is_kafka(command) else "gneiss"
        self.name = f"three brokers ({kind})"
        controller, *places = (new_place(directory, node) for node in (CONTROLLER, 1, 2, 3))
        self.controller = nodes.java_controller(controller, controller.address)
        nodes.format_controllers([controller], CLUSTER_ID)
        self.nodes = []
        for place in places:
            if kind == "java":
                nodes.format_broker(place, CLUSTER_ID)
                self.nodes.append(
                    nodes.java_broker(place, controller.address, settings, jvm=JAVA_BROKER)
                )
            else:
                os.environ["COMPAT_BROKER"] = shlex.join(command)
                self.nodes.append(nodes.gneiss_broker(place, controller.address, settings))
        for node in (self.controller, *self.nodes):
            atexit.register(node.kill)
            node.start()
        self.port = places[0].port

    def kill(self) -> None:
        super().kill()
        self.controller.kill()


def wait_until_complete(flags: argparse.Namespace, members: Members) -> None:
    """A topic of three replicas can be made when all have joined."""
    wait_until(
        lambda: load(flags.load, members, topic="first", records=3, partitions=3, **REPLICATED),
        "all brokers",
        START_SECONDS,
        0.5,
        (SystemExit,),
    )
