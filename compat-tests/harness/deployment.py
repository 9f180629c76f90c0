# SPDX-License-Identifier: Apache-2.0
"""A standalone broker or three combined nodes, behind the same raw and HTTP requests."""

import contextlib
import http.client
import json
import os
import pathlib
import shlex
import subprocess
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

from harness import nodes, share
from harness.console_case import Response, exchange
from harness.control import why_not_ready
from harness.disks import Disk
from harness.network import Network
from harness.nodes import Node, Place
from harness.ports import hold_port
from harness.waiting import wait_until
from harness.wire import WireClient

SECONDS = 90
HOST = "127.0.0.1"
SETTINGS = {
    "broker.session.timeout.ms": 9000,  # the default: a busy machine must not fence a broker
    "offsets.topic.num.partitions": 1,
    "transaction.state.log.num.partitions": 1,
    "share.coordinator.state.topic.num.partitions": 1,
    "log.cleaner.backoff.ms": 100,
}


class UnavailableError(Exception):
    """A request has got an error, or no response."""


class Deployment:
    """Runs until `stack` is closed. Nodes start on what `folder` has in node-ID/data."""

    def __init__(
        self,
        stack: contextlib.ExitStack,
        folder: pathlib.Path,
        size: int,
        more: Mapping[str, str | None],
        network: Network | None = None,
        has_faulty_disks: bool = False,
        *,
        log_dirs: Sequence[str] = ("data",),
        flags: Sequence[str] = (),
    ) -> None:
        """Without a `network`, nodes talk to each other without relays. `flags` are for the first
        start."""

        def port() -> int:
            return int(stack.enter_context(hold_port(HOST)).getsockname()[1])

        def place(node: int, second: Place | None = None) -> Place:
            own = port()
            (folder / f"node-{node}").mkdir(exist_ok=True)
            relay = network.add(node, HOST, own) if network else own
            return Place(node, folder / f"node-{node}", HOST, own, relay, network, second)

        self._command = shlex.split(os.environ["COMPAT_BROKER"])
        places = [place(node, place(node)) for node in range(1, size + 1)]
        settings = {**SETTINGS, **more}
        if size > 1:
            voters = nodes.voters(places)
            self.nodes = [nodes.gneiss_controller(one, voters, settings) for one in places]
        else:
            own = [f"--set={name}={value}" for name, value in settings.items()]
            if "log.dirs" not in settings:
                own += [f"--data_dir={places[0].folder}/data"]
            own += [f"--listeners=PLAINTEXT://{places[0].address}"]
            self.nodes = [Node(places[0], self._command + own)]
        self._log_dirs = log_dirs
        self._http_ports = {node: port() for node in self.nodes}
        self._clients: dict[Node, WireClient] = {}
        self._order = list(self.nodes)  # the last to succeed comes first
        self._away: set[Node] = set()
        self.disks = {node: Disk(node.place.folder) for node in self.nodes if has_faulty_disks}
        for node, disk in self.disks.items():
            node.environment = disk.environment
        for node in self.nodes:
            stack.callback(node.kill)
            stack.callback(self._disconnect, node)
            node.set_flag(*self.data_flag(node).removeprefix("--").split("=", 1))
            self.start(node, *flags)

    @property
    def bootstrap(self) -> str:
        return ",".join(node.place.address for node in self.nodes)

    @property
    def present(self) -> list[Node]:
        return [node for node in self.nodes if node not in self._away]

    @contextlib.contextmanager
    def without(self, node: Node) -> Iterator[None]:
        """Meanwhile it is asked only by name, so it may be down."""
        self._away.add(node)
        try:
            yield
        finally:
            self._away.remove(node)

    def data_flag(self, node: Node) -> str:
        return "--data_dir=" + ",".join(str(node.place.folder / one) for one in self._log_dirs)

    def http_address(self, node: Node) -> str:
        return f"{HOST}:{self._http_ports[node]}"

    def start(self, node: Node, *flags: str) -> None:
        self._disconnect(node)
        node.start(f"--http_address={self.http_address(node)}", *flags)

    def run(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        command = [self._command[0], *arguments]
        return subprocess.run(command, capture_output=True, text=True, check=False, timeout=SECONDS)

    def ask(
        self,
        node: Node,
        api: str,
        version: int,
        allowed: Collection[int] = (),
        seconds: float = 10,
        **fields: Any,
    ) -> Any:
        """Raises UnavailableError after an error code that is not `allowed`."""
        assert node.running, f"node {node.id} has ended with {node.process.returncode}"
        try:
            if node not in self._clients:
                self._clients[node] = WireClient(node.place.address, "test", seconds)
            self._clients[node].socket.settimeout(seconds)
            response = self._clients[node].call(api, version, **fields)
        except (OSError, EOFError) as error:
            self._disconnect(node)
            raise UnavailableError(f"{api} to node {node.id}: {error!r}") from error
        if codes := share.errors(response) - set(allowed):
            raise UnavailableError(f"{api} to node {node.id}: errors {codes}")
        return response

    def call(self, api: str, version: int, **fields: Any) -> Any:
        """Asks all nodes in turn, until one responds without an error."""

        def attempt() -> Any:
            errors = []
            for node in [one for one in self._order if one not in self._away]:
                try:
                    response = self.ask(node, api, version, **fields)
                except UnavailableError as error:
                    errors.append(error)
                    continue
                self._order = [node, *(one for one in self.nodes if one is not node)]
                return response
            raise UnavailableError(errors)

        return wait_until(attempt, api, SECONDS, retry_on=(UnavailableError,))

    def request(self, node: Node, path: str, body: object = None, user: str = "") -> Response:
        """A GET, or with `body` a POST of it as JSON."""
        connection = http.client.HTTPConnection(self.http_address(node), timeout=SECONDS)
        try:
            return exchange(connection, "GET" if body is None else "POST", path, body, user, {})
        except OSError as error:
            raise UnavailableError(repr(error)) from error

    def get(self, node: Node, path: str, allowed: Collection[int] = ()) -> Any:
        """The JSON. Raises UnavailableError after a status other than 200 and those `allowed`."""
        response = self.request(node, path)
        if response.status not in (http.HTTPStatus.OK, *allowed):
            raise UnavailableError(f"{path}: {response.status} {response.text}")
        return json.loads(response.text)

    def await_ready(self) -> None:
        def reasons() -> str:
            assert all(node.running for node in self.nodes), "a node has ended"
            return "".join(map(why_not_ready, self.nodes))

        wait_until(lambda: not reasons(), reasons, SECONDS)

    def create_topic(self, name: str, **configs: str) -> None:
        """One partition, with a replica on each node."""
        entries = [{"Name": key.replace("_", "."), "Value": configs[key]} for key in configs]
        topic = {"Name": name, "NumPartitions": 1, "ReplicationFactor": len(self.nodes)}
        self.call("CreateTopics", 5, Topics=[topic | {"Configs": entries}])

    def move_topics(self, wanted: Mapping[str, set[str]]) -> None:
        """`wanted`: all topics of a standalone broker, by the path of their log directory."""
        for path, names in wanted.items():
            topics = [{"Name": name, "Partitions": [0]} for name in names]
            self.call("AlterReplicaLogDirs", 2, Dirs=[{"Path": path, "Topics": topics}])

        def placement() -> dict[str, set[str]]:
            dirs = self.call("DescribeLogDirs", 2, Topics=None)["Results"]
            return {one["LogDir"]: {topic["Name"] for topic in one["Topics"]} for one in dirs}

        wait_until(lambda: placement() == wanted, "the moves", SECONDS)

    def elect(self, node: Node) -> None:
        """Raises UnavailableError until it leads everything, with all replicas in the ISR."""
        order = [node.id, *(one.id for one in self.nodes if one is not node)]
        topics = self.ask(node, "Metadata", 12, Topics=None)["Topics"]
        states = {topic["Name"]: topic["Partitions"][0] for topic in topics}
        if behind := [name for name, one in states.items() if len(one["IsrNodes"]) < len(order)]:
            raise UnavailableError(f"{behind} are under-replicated")
        if all(one["LeaderId"] == node.id for one in states.values()):
            return
        wanted = [{"Name": name, "Partitions": [{"Replicas": order}]} for name in states]
        self.ask(node, "AlterPartitionReassignments", 0, Topics=wanted)
        self.ask(node, "ElectLeaders", 2, TopicPartitions=None)
        raise UnavailableError(f"node {node.id} does not lead yet")

    def reconnect(self) -> None:
        """The next requests use new connections."""
        for node in self.nodes:
            self._disconnect(node)

    def _disconnect(self, node: Node) -> None:
        if node in self._clients:
            self._clients.pop(node).close()
