# SPDX-License-Identifier: Apache-2.0
"""Three combined nodes of one kind with default settings, for quorum.py and steady.py."""

import contextlib
import dataclasses
import itertools
import os
import shlex
import shutil
import sys
import threading
from collections.abc import Callable, Sequence
from typing import Any, Self

from brokers import Command, is_kafka
from harness import nodes
from harness.cluster import CLUSTER_ID
from harness.nodes import Node, Place
from harness.ports import hold_port
from harness.waiting import wait_until
from harness.wire import WireClient
from members import HOST, JAVA_BROKER, START_SECONDS, ThreeBrokers, new_place
from raw_client import one_record_batch

RETRY_SECONDS = 0.01
HEARTBEAT_SECONDS = 2
REQUEST_TIMED_OUT = 7
TOPIC_ALREADY_EXISTS = 36
DEFAULTS = dict.fromkeys([*nodes.COMMON, *nodes.BROKER, *nodes.CONTROLLER, *nodes.JAVA_BROKER])


def repeat(attempt: Callable[[], Any], what: str) -> Any:
    """Until it returns something true."""
    return wait_until(attempt, what, START_SECONDS, RETRY_SECONDS, (OSError, EOFError))


def _call(place: Place, api: str, version: int, **fields: Any) -> Any:
    with contextlib.closing(WireClient(place.address, "bench")) as client:
        return client.call(api, version, **fields)


class CombinedNodes(ThreeBrokers):
    """They are not started yet."""

    def __init__(self, command: Command, directory: str) -> None:
        places = [
            dataclasses.replace(new_place(directory, node), second=new_place(directory, node))
            for node in (1, 2, 3)
        ]
        voters = nodes.voters(places)
        if is_kafka(command):
            self.nodes = [nodes.java_controller(at, voters, DEFAULTS, JAVA_BROKER) for at in places]
            nodes.format_controllers(places, CLUSTER_ID, static=True)
        else:
            os.environ["COMPAT_BROKER"] = shlex.join(command)
            self.nodes = [
                nodes.gneiss_controller(at, voters, DEFAULTS, CLUSTER_ID) for at in places
            ]
        self.name = "three combined nodes"
        self.port = places[0].port
        self._numbers = itertools.count()

    def describe_quorum(self) -> Any:
        topic = {"TopicName": "__cluster_metadata", "Partitions": [{"PartitionIndex": 0}]}
        asked = itertools.cycle(self.nodes)

        def from_leader() -> Any:
            response = _call(next(asked).place.controller, "DescribeQuorum", 2, Topics=[topic])
            found = [one for topic in response["Topics"] for one in topic["Partitions"]]
            return found and not found[0]["ErrorCode"] and found[0]

        return repeat(from_leader, "an active controller")

    def active_first(self) -> list[Node]:
        active = self.describe_quorum()["LeaderId"]
        return sorted(self.nodes, key=lambda node: node.id != active)

    def create_topic(self, through: Node, assignment: Sequence[Sequence[int]]) -> str:
        name = f"topic-{next(self._numbers)}"
        partitions = [{"PartitionIndex": i, "BrokerIds": ids} for i, ids in enumerate(assignment)]
        topic = {
            "Name": name,
            "NumPartitions": -1,
            "ReplicationFactor": -1,
            "Assignments": partitions,
        }

        def is_created() -> bool:
            (result,) = _call(through.place, "CreateTopics", 7, Topics=[topic])["Topics"]
            return result["ErrorCode"] in (0, TOPIC_ALREADY_EXISTS)

        repeat(is_created, name)
        return name

    def produce(self, topic: str, bootstrap: Node) -> None:
        """One record with acks=all to the first partition."""
        data = [{"Name": topic, "PartitionData": [{"Index": 0, "Records": one_record_batch(100)}]}]

        def is_acknowledged() -> bool:
            asked = {"Topics": [{"Name": topic}], "AllowAutoTopicCreation": False}
            partitions = _call(bootstrap.place, "Metadata", 12, **asked)["Topics"][0]["Partitions"]
            if not partitions or partitions[0]["LeaderId"] < 0:
                return False
            leader = self.nodes[partitions[0]["LeaderId"] - 1].place
            response = _call(leader, "Produce", 9, Acks=-1, TimeoutMs=30_000, TopicData=data)
            return not response["Responses"][0]["PartitionResponses"][0]["ErrorCode"]

        repeat(is_acknowledged, f"a record in {topic}")

    def wipe(self, node: Node) -> None:
        node.kill()
        shutil.rmtree(node.place.folder / "data")
        if node.is_java:
            nodes.format_broker(node.place, CLUSTER_ID)


class ScriptedBroker:
    """Registers and sends heartbeats, and nothing else."""

    def __init__(self, cluster: CombinedNodes, node: int) -> None:
        self._id = node
        self._port = hold_port(HOST)
        self._controller: Any = WireClient(
            cluster.active_first()[0].place.controller.address, "bench"
        )
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._run)
        self._epoch = self._register()

    def __enter__(self) -> Self:
        self._heartbeat(want_fence=False)
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stop()
        self._controller.close()
        self._port.close()

    def fence(self) -> None:
        self._stop()
        self._heartbeat(want_fence=True)

    def _register(self) -> int:
        software = {"ClientSoftwareName": "bench", "ClientSoftwareVersion": "1"}
        features = [
            {
                "Name": one["Name"],
                "MinSupportedVersion": one["MinVersion"],
                "MaxSupportedVersion": one["MaxVersion"],
            }
            for one in self._controller.call("ApiVersions", 4, **software)["SupportedFeatures"]
        ]
        response = self._controller.call(
            "BrokerRegistration",
            4,
            BrokerId=self._id,
            ClusterId=CLUSTER_ID,
            IncarnationId=nodes.new_uuid(),
            Listeners=[{"Name": "PLAINTEXT", "Host": HOST, "Port": self._port.getsockname()[1]}],
            Features=features,
            LogDirs=[nodes.new_uuid()],
        )
        if response["ErrorCode"]:
            sys.exit(f"broker {self._id} is not registered: {response}")
        return int(response["BrokerEpoch"])

    def _heartbeat(self, want_fence: bool) -> None:
        response = self._controller.call(
            "BrokerHeartbeat",
            1,
            BrokerId=self._id,
            BrokerEpoch=self._epoch,
            CurrentMetadataOffset=self._epoch,
            WantFence=want_fence,
        )
        if response["ErrorCode"] == REQUEST_TIMED_OUT:  # a busy controller
            self._heartbeat(want_fence)
        elif response["ErrorCode"] or response["IsFenced"] != want_fence:
            raise RuntimeError(f"a heartbeat of broker {self._id} failed: {response}")

    def _run(self) -> None:
        while not self._stopping.wait(HEARTBEAT_SECONDS):
            self._heartbeat(want_fence=False)

    def _stop(self) -> None:
        self._stopping.set()
        self._thread.join()
