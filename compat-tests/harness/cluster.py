# SPDX-License-Identifier: Apache-2.0
"""A cluster on this machine: controllers and brokers, Gneiss's or Kafka's.

    with Cluster(folder, ["gneiss", "gneiss", "java"]) as cluster:
        cluster.brokers[1].kill()

Brokers have the ids 1, 2..., controllers 3001, 3002... Nothing outlives the process that made it.
The kinds of controllers:

    gneiss       processes of their own
    combined     the first brokers, whose Node is in both `brokers` and `controllers`
    java         Kafka's, as a dynamic quorum
    java-static  Kafka's, with controller.quorum.voters
"""

import contextlib
import dataclasses
import functools
import itertools
import os
import pathlib
import random
import shutil
import socket
from collections.abc import Callable, Iterable, Mapping, Sequence
from types import TracebackType
from typing import Any, Self

from harness import nodes
from harness.control import why_not_ready
from harness.disks import Disk
from harness.network import Network
from harness.nodes import Node, Place
from harness.ports import hold_port
from harness.waiting import wait_until
from harness.wire import WireClient

CLUSTER_ID = "Z25laXNzLWNvbXBhdC0wMQ"
FIRST_CONTROLLER = 3001
# Six JVMs may start side by side on two cores.
START_SECONDS = 180
SETTLE_SECONDS = 90
ASK_SECONDS = 5
PREFERRED = 0  # a type of election


class Cluster:
    """Threads: one, which has to outlive it."""

    def __init__(
        self,
        folder: pathlib.Path,
        kinds: Sequence[str],
        controllers: int = 3,
        settings: Mapping[str, object] = nodes.USUAL,
        controller_settings: Mapping[str, object] = nodes.USUAL,
        cluster_id: str | None = CLUSTER_ID,
        controller_kind: str | None = None,
    ) -> None:
        """`settings`: of the brokers, besides those of all tests. Nodes start on the data that
        `folder` has in node-ID/data. With COMPAT_IPV6=1 those with odd ids are on [::1]."""
        self._cluster_id = cluster_id
        self._held_ports: list[socket.socket] = []
        self.folder = folder
        self.settings = settings
        self._controller_settings = controller_settings
        self.controller_kind = controller_kind or default_controller_kind()
        self.network = Network()
        self.brokers: dict[int, Node] = {}
        self.in_flight_max = 5  # requests of an idempotent producer that may have to be retried
        self._hosts = "127.%d.%d." % tuple(random.SystemRandom().choices(range(1, 255), k=2))
        self._numbers = itertools.count(1)
        self._kinds = dict(enumerate(kinds, 1))
        self.controllers: dict[int, Node] = {}
        first = 1 if self.is_combined else FIRST_CONTROLLER
        places = [self._controller_place(first + i) for i in range(controllers)]
        for place in places:
            self._make_controller(place, places)
        if self.has_java_controllers:
            is_static = self.controller_kind == "java-static"
            nodes.format_controllers(places, cluster_id or CLUSTER_ID, is_static)
        for kind in kinds[len(self.brokers) :]:
            self.add(kind)

    def __enter__(self) -> Self:
        try:
            for node in self.controllers.values():
                node.start()
            # They need their processors to agree on one of them.
            self.wait_for(self._describe_quorum, "an active controller", START_SECONDS)
            for node in self.brokers.values():
                if node.id not in self.controllers:
                    node.start()
            self.wait_until_complete(START_SECONDS)
        except BaseException:
            self.print_logs()
            self.end()
            raise
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self.end()

    def end(self) -> None:
        for node in self.everyone():
            node.kill()
        self.network.close()
        for held in self._held_ports:
            held.close()

    def print_logs(self) -> None:
        for node in self.everyone():
            if node.log.exists():
                print(
                    f"--- the end of the log of node {node.id}:\n{node.log_tail(3000)}", flush=True
                )

    @property
    def is_combined(self) -> bool:
        return self.controller_kind == "combined"

    @property
    def has_java_controllers(self) -> bool:
        return self.controller_kind.startswith("java")

    @property
    def quorum(self) -> str:
        """All controllers, as bootstrap servers."""
        return ",".join(place.controller.relay for place in self._voter_places())

    @property
    def voters(self) -> str:
        return nodes.voters(self._voter_places())

    def add(self, kind: str, settings: Mapping[str, object] = nodes.USUAL) -> Node:
        """A further broker, which is not started yet."""
        place = self.place(max(self.brokers, default=0) + 1)
        if kind == "java":
            # Its producer snapshots keep one batch. After a restart it responds to the retry of an
            # earlier one with OUT_OF_ORDER_SEQUENCE_NUMBER, which is fatal to librdkafka.
            self.in_flight_max = 1
            nodes.format_broker(place, self._cluster_id or CLUSTER_ID)
        # A Java broker can use bootstrap servers only with a dynamic quorum.
        needs_voters = kind == "java" and self.controller_kind == "java-static"
        quorum = self.voters if needs_voters else self.quorum
        broker = nodes.BROKERS[kind](place, quorum, {**self.settings, **settings})
        self.brokers[place.node] = broker
        return broker

    def add_controller(self) -> Node:
        """A further one of ours, which is not started yet. Its voters are the others and itself."""
        taken = self.brokers if self.is_combined else self.controllers
        place = self._controller_place(max(taken) + 1)
        return self._make_controller(place, [*self._voter_places(), place])

    def remove(self, node: Node) -> None:
        node.kill()
        self.brokers.pop(node.id, None)
        self.controllers.pop(node.id, None)

    def replace_controllers(self, kind: str) -> None:
        """With the same ids, addresses and folders; not started. REQUIRES: all are down."""
        self.controller_kind = kind
        places = self._voter_places()
        for place in places:
            self._make_controller(place, places)

    def replace_disk(self, broker: Node) -> None:
        """By an empty one. REQUIRES: the broker is down."""
        shutil.rmtree(broker.place.folder / "data")
        if broker.is_java:
            nodes.format_broker(broker.place, self._cluster_id or CLUSTER_ID)

    def start_and_wait(self, broker: Node) -> None:
        """Until it is unfenced."""
        broker.start()
        self.wait_for(
            lambda: broker.id in [one["NodeId"] for one in self.metadata(broker.id)["Brokers"]],
            f"broker {broker.id} to be unfenced",
            START_SECONDS,
        )

    def fit_disk(self, broker: Node) -> Disk:
        """Restarts one of our brokers on a disk that can be in trouble."""
        broker.stop()
        disk = Disk(broker.place.folder)
        broker.environment = disk.environment
        broker.start()
        self.wait_until_complete()
        return disk

    def everyone(self) -> list[Node]:
        return list((self.controllers | self.brokers).values())

    @property
    def bootstrap(self) -> str:
        """All brokers, for clients."""
        return ",".join(broker.place.relay for broker in self.brokers.values())

    def mend(self) -> None:
        """Every node runs, and every link is there."""
        self.network.heal()
        for node in self.everyone():
            if node.running:
                node.wake()
            else:
                node.start()

    def ask(self, api: str, version: int, node: int | None = None, **fields: Any) -> Any:
        """The answer of this node, or of the first broker that gives one."""
        asked = [node] if node else [one.id for one in self.brokers.values() if one.running]
        failure: Exception | None = None
        places = {one.id: one.place for one in self.everyone()}
        for one in asked:
            try:
                return _ask(places[one], api, version, fields)
            except ConnectionError as error:
                failure = error
        raise ConnectionError(f"{asked} do not answer {api}: {failure}")

    def ask_controller(self, api: str, version: int, node: int, **fields: Any) -> Any:
        return _ask(self.controllers[node].place.controller, api, version, fields)

    def metadata(self, broker: int | None = None) -> Any:
        """All topics, as this broker sees them."""
        return self.ask("Metadata", 12, broker, Topics=None)

    def partitions(self, topic: str, broker: int | None = None) -> dict[int, Any]:
        """partition -> what Metadata says of it."""
        return {
            one["PartitionIndex"]: one
            for found in self.metadata(broker)["Topics"]
            if found["Name"] == topic
            for one in found["Partitions"]
        }

    def leader(self, topic: str, partition: int = 0) -> int:
        """Waits for one that runs."""

        def found() -> int:
            broker = int(self.partitions(topic).get(partition, {}).get("LeaderId", -1))
            return broker if broker in self.brokers and self.brokers[broker].running else 0

        return int(self.wait_for(found, f"a leader of {topic}-{partition}"))

    def active_controller(self) -> int:
        return int(self.describe_quorum()["LeaderId"])

    def has_active_controller(self) -> bool:
        return self._describe_quorum() is not None

    def describe_quorum(self) -> Any:
        """The active controller's DescribeQuorum response for the metadata partition."""
        return self.wait_for(self._describe_quorum, "an active controller")

    def wait_until_complete(self, seconds: float = SETTLE_SECONDS) -> None:
        """Each broker sees all others, and every replica in sync. Our controllers all vote."""

        def missing() -> list[str]:
            wrong = [what for node in self.brokers for what in self._missing(node)]
            return wrong + self._unready_controllers()

        self.wait_for(lambda: not missing(), lambda: "\n".join(missing()), seconds)

    def move_leader(self, topic: str, replicas: Sequence[int]) -> None:
        """The first of these brokers leads the topic, and they hold it."""
        self.reassign(topic, replicas)
        self.wait_for(lambda: self._elected(topic, replicas), f"{replicas[0]} to lead {topic}")

    def reassign(self, topic: str, replicas: Sequence[int] | None) -> None:
        """Begins it, for all partitions; None cancels it."""
        # Another broker may have made it a moment ago.
        known = self.wait_for(lambda: self.partitions(topic), f"{topic} to be known")
        target = None if replicas is None else list(replicas)
        partitions = [{"PartitionIndex": partition, "Replicas": target} for partition in known]
        wanted = [{"Name": topic, "Partitions": partitions}]
        answer = self.ask("AlterPartitionReassignments", 0, Topics=wanted)
        errors = [answer["ErrorCode"]]
        errors += [one["ErrorCode"] for topic in answer["Responses"] for one in topic["Partitions"]]
        if any(errors):
            raise AssertionError(f"the reassignment was refused: {answer}")

    def wait_for(
        self,
        condition: Callable[[], Any],
        what: str | Callable[[], str],
        seconds: float = SETTLE_SECONDS,
    ) -> Any:
        """Polls until `condition` gives something true; brokers may be away meanwhile."""
        return wait_until(condition, what, seconds, retry_on=(ConnectionError,))

    def _voter_places(self) -> list[Place]:
        return [node.place for node in self.controllers.values()]

    def _controller_place(self, node: int) -> Place:
        place = self.place(node)
        return dataclasses.replace(place, second=self.place(node)) if self.is_combined else place

    def _make_controller(self, place: Place, voters: Sequence[Place]) -> Node:
        quorum = nodes.voters(voters)
        if self.controller_kind == "java":
            quorum = ",".join(one.relay for one in voters)
        settings = {**(self.settings if self.is_combined else {}), **self._controller_settings}
        if self.has_java_controllers:
            node = nodes.java_controller(place, quorum, settings)
        else:
            program = nodes.PROGRAMS[self._kinds.get(place.node, "gneiss")]
            node = nodes.gneiss_controller(place, quorum, settings, self._cluster_id, program)
        self.controllers[node.id] = node
        if self.is_combined:
            self.brokers[node.id] = node
        return node

    def _describe_quorum(self) -> Any:
        """None without an active controller."""
        topic = {"TopicName": "__cluster_metadata", "Partitions": [{"PartitionIndex": 0}]}
        running = [node.id for node in self.controllers.values() if node.running]
        if not running:
            raise AssertionError("no controller is running")
        for node in running:
            with contextlib.suppress(ConnectionError):
                for one in self.ask_controller("DescribeQuorum", 2, node, Topics=[topic])["Topics"]:
                    # Only the leader itself responds without an error.
                    if not one["Partitions"][0]["ErrorCode"]:
                        return one["Partitions"][0]
        return None

    def _unready_controllers(self) -> list[str]:
        return [
            f"controller {node.id} to be ready: {reason}"
            for node in self.controllers.values()
            if not node.is_java and (reason := why_not_ready(node))
        ]

    def _elected(self, topic: str, replicas: Sequence[int]) -> bool:
        partitions = self.partitions(topic)
        for one in partitions.values():
            if one["ReplicaNodes"] != list(replicas) or set(one["IsrNodes"]) != set(replicas):
                return False
        if all(one["LeaderId"] == replicas[0] for one in partitions.values()):
            return True
        wanted = [{"Topic": topic, "Partitions": list(partitions)}]
        self.ask("ElectLeaders", 2, ElectionType=PREFERRED, TopicPartitions=wanted)
        return False

    def _missing(self, broker: int) -> list[str]:
        """What is not yet in order for this broker, as sentences."""
        if not self.brokers[broker].running:
            raise AssertionError(f"broker {broker} ended:\n{self.brokers[broker].log_tail()}")
        try:
            seen = self.metadata(broker)
        except ConnectionError as error:
            return [f"an answer: {error}"]
        brokers = {one["NodeId"] for one in seen["Brokers"]}
        wrong = [f"broker {broker} to see {one}" for one in self.brokers if one not in brokers]
        return wrong + [
            f"{topic['Name']}-{one['PartitionIndex']} to be in sync; broker {broker} sees leader "
            f"{one['LeaderId']} and in-sync {one['IsrNodes']} of {one['ReplicaNodes']}"
            for topic in seen["Topics"]
            for one in topic["Partitions"]
            if one["LeaderId"] < 0 or set(one["IsrNodes"]) != set(one["ReplicaNodes"])
        ]

    def place(self, node: int) -> Place:
        """For a further node, which the caller starts."""
        folder = self.folder / f"node-{node}"
        folder.mkdir(parents=True, exist_ok=True)
        host = "::1" if node % 2 == 1 and _uses_ipv6() else self._hosts + str(next(self._numbers))
        self._held_ports.append(hold_port(host))
        port = int(self._held_ports[-1].getsockname()[1])
        return Place(node, folder, host, port, self.network.add(node, host, port), self.network)


def _ask(place: Place, api: str, version: int, fields: Mapping[str, Any]) -> Any:
    """Not through the relay: that may be cut."""
    try:
        with contextlib.closing(WireClient(place.address, "test", ASK_SECONDS)) as client:
            return client.call(api, version, **fields)
    except (OSError, EOFError) as error:
        raise ConnectionError(f"node {place.node}: {error!r}") from error


@functools.cache
def _uses_ipv6() -> bool:
    if os.environ.get("COMPAT_IPV6") != "1":
        return False
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError as error:
        print(f"\nskipped: IPv6: {error}", flush=True)
        return False
    return True


def broker_kinds() -> list[str]:
    """Of the cluster under test; see run_cluster.py."""
    return os.environ.get("COMPAT_CLUSTER", "gneiss gneiss gneiss").split()


def default_controller_kind() -> str:
    """Kafka's brokers alone are the reference, so they get Kafka's controllers."""
    is_reference = set(broker_kinds()) == {"java"}
    return os.environ.get("COMPAT_CONTROLLERS", "java" if is_reference else "gneiss")


def links(one: int, others: Iterable[int]) -> list[tuple[int, int]]:
    """Both ways between them."""
    return [link for other in others if other != one for link in ((one, other), (other, one))]
