# SPDX-License-Identifier: Apache-2.0
"""The processes of a cluster: controllers, brokers and combined nodes, Gneiss's or Kafka's."""

import base64
import dataclasses
import os
import pathlib
import shlex
import shutil
import signal
import subprocess
import uuid
from collections.abc import Collection, Mapping, Sequence

from harness import java_programs
from harness.network import Address, Network
from harness.packages import FRUGAL_JVM
from harness.process import WITH_PARENT, Process

STOP_SECONDS = 60
IN_ORDER = (0, 128 + signal.SIGTERM)  # the latter is a JVM's
SESSION_MS = 3000
SCRAM_MODULE = "org.apache.kafka.common.security.scram.ScramLoginModule"
PROGRAMS = {"gneiss": "COMPAT_BROKER", "other": "COMPAT_OTHER_BROKER"}

CONTROLLER_JVM = ("-Xmx128m", *FRUGAL_JVM)
BROKER_JVM = ("-Xmx320m", *FRUGAL_JVM)

# What all nodes know; it is about the cluster, not about one of them.
COMMON = {
    "broker.session.timeout.ms": SESSION_MS,
    "broker.heartbeat.interval.ms": 500,
}
CONTROLLER = {
    "default.replication.factor": 3,
    "min.insync.replicas": 2,
}
BROKER = {
    "initial.broker.registration.timeout.ms": 180_000,  # controllers start slowly on a busy machine
    "offsets.topic.num.partitions": 6,
    "offsets.topic.replication.factor": 3,
    "transaction.state.log.num.partitions": 6,
    "transaction.state.log.replication.factor": 3,
    "transaction.state.log.min.isr": 2,
    "transaction.abort.timed.out.transaction.cleanup.interval.ms": 500,
    "group.initial.rebalance.delay.ms": 0,
    "group.min.session.timeout.ms": 3000,
    "group.consumer.min.session.timeout.ms": 3000,
    "group.consumer.session.timeout.ms": 3000,
    "group.consumer.min.heartbeat.interval.ms": 300,
    "group.consumer.heartbeat.interval.ms": 300,
    # Members made of raw requests send no heartbeats while their coordinator moves.
    "group.streams.max.session.timeout.ms": 600_000,
    "group.streams.session.timeout.ms": 600_000,
    # A follower that one hears nothing of leaves the in-sync replicas after this time.
    "replica.lag.time.max.ms": 6000,
    "replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector",
}
LISTENER_NAMES = {
    "controller.listener.names": "CONTROLLER",
    "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
}
# A node's own settings override those above. The value None restores a default.
USUAL: Mapping[str, object] = {}
JAVA_BROKER = {
    "share.coordinator.state.topic.replication.factor": 1,
    "share.coordinator.state.topic.min.isr": 1,
    "log.cleaner.dedupe.buffer.size": 4 << 20,  # 128 MB by default
}


@dataclasses.dataclass(frozen=True)
class Place:
    """Where a node lives. Others reach it through a relay."""

    node: int
    folder: pathlib.Path
    host: str
    port: int
    relay_port: int
    network: Network | None = None  # that has the relay
    second: Place | None = None  # the controller listener of a combined node

    @property
    def controller(self) -> Place:
        """Of the node's controller listener."""
        return self.second or self

    @property
    def listener(self) -> Address:
        return self.host, self.port

    @property
    def address(self) -> str:
        return self._with_port(self.port)

    @property
    def rack(self) -> str:
        return f"rack-{self.node}"

    @property
    def relay(self) -> str:
        return self._with_port(self.relay_port)

    def set_up(self, is_up: bool) -> None:
        if self.network:
            self.network.set_up(self.listener, is_up)
        if self.second:
            self.second.set_up(is_up)

    def _with_port(self, port: int) -> str:
        return f"[{self.host}]:{port}" if ":" in self.host else f"{self.host}:{port}"


class Node(Process):
    """One process, which may be started again on the same data. Threads: one, which has to outlive
    it."""

    def __init__(self, place: Place, command: list[str]) -> None:
        self.place = place
        self.id = place.node
        self.is_java = command[0] == "java"
        super().__init__([*WITH_PARENT, *command], place.folder / "log")

    def start(self, *more_flags: str) -> None:
        """Does not wait until it serves."""
        self.place.set_up(True)
        self.spawn(*more_flags)

    def stop(self) -> None:
        """In order, which may take a while: leadership moves away first."""
        stop_together([self])

    def wait(self) -> int:
        """Until it has ended. Returns the exit code."""
        code = self.process.wait(STOP_SECONDS)
        self.place.set_up(False)
        return code

    def kill(self) -> None:
        if self.running:
            self.place.set_up(False)
        super().kill()

    def set_program(self, kind: str) -> None:
        """Another build of ours, one of PROGRAMS; from the next start on."""
        self._command[len(WITH_PARENT)] = shlex.split(os.environ[PROGRAMS[kind]])[0]

    def set_flag(self, name: str, value: object) -> None:
        """One that it has got already; from the next start on."""
        given = f"--{name}="
        self._command = [
            f"{given}{value}" if part.startswith(given) else part for part in self._command
        ]


def stop_together(stopped: Collection[Node]) -> None:
    for node in stopped:
        node.send_signal(signal.SIGTERM)
    for node in stopped:
        if (code := node.wait()) not in IN_ORDER:
            raise AssertionError(f"node {node.id} stopped with code {code}:\n{node.log_tail()}")


def kill_together(killed: Collection[Node]) -> None:
    """None of them has time to react to the end of another."""
    for node in killed:
        node.send_signal(signal.SIGSTOP)
    for node in killed:
        node.kill()


def scram_flags(user: str, password: str, listener: str = "CONTROLLER") -> list[str]:
    protocols = {"PLAINTEXT": "PLAINTEXT", "CONTROLLER": "PLAINTEXT", listener: "SASL_PLAINTEXT"}
    login = f'{SCRAM_MODULE} required username="{user}" password="{password}";'
    return [
        "--set=listener.security.protocol.map=" + ",".join(map(":".join, protocols.items())),
        "--set=sasl.enabled.mechanisms=SCRAM-SHA-512",
        "--set=sasl.mechanism.controller.protocol=SCRAM-SHA-512",
        f"--set=listener.name.{listener.lower()}.scram-sha-512.sasl.jaas.config={login}",
        f"--add_scram=SCRAM-SHA-512=[name={user},password={password}]",
    ]


def voters(places: Collection[Place]) -> str:
    """The value of controller.quorum.voters."""
    return ",".join(f"{place.node}@{place.controller.relay}" for place in places)


def java_controller(
    place: Place,
    quorum: str,
    settings: Mapping[str, object] = USUAL,
    jvm: Sequence[str] = CONTROLLER_JVM,
) -> Node:
    """A combined node if the place has two listeners. `quorum`: bootstrap servers, or voters."""
    settings = _controller_settings(place, quorum, settings)
    return Node(place, _kafka(place, {**JAVA_BROKER, **settings}, jvm))


def gneiss_controller(
    place: Place,
    quorum: str,
    settings: Mapping[str, object] = USUAL,
    cluster_id: str | None = None,
    program: str = "COMPAT_BROKER",
) -> Node:
    """Likewise. `program`: the variable with its command line."""
    command = _gneiss(place, _controller_settings(place, quorum, settings), program)
    return Node(place, [*command, f"--cluster_id={cluster_id}"] if cluster_id else command)


def java_broker(
    place: Place,
    quorum: str,
    settings: Mapping[str, object] = USUAL,
    jvm: Sequence[str] = BROKER_JVM,
) -> Node:
    settings = _broker_settings(place, quorum, settings)
    return Node(place, _kafka(place, {**JAVA_BROKER, **settings}, jvm))


def gneiss_broker(
    place: Place,
    quorum: str,
    settings: Mapping[str, object] = USUAL,
    program: str = "COMPAT_BROKER",
) -> Node:
    return Node(place, _gneiss(place, _broker_settings(place, quorum, settings), program))


def other_broker(place: Place, quorum: str, settings: Mapping[str, object] = USUAL) -> Node:
    """Another build of ours, as halfway through an upgrade."""
    return gneiss_broker(place, quorum, settings, PROGRAMS["other"])


BROKERS = {"gneiss": gneiss_broker, "other": other_broker, "java": java_broker}


def format_controllers(
    places: Sequence[Place], cluster_id: str, static: bool = False, release: str | None = None
) -> None:
    """What `kafka-storage format` does to each. It runs once, since a JVM is slow to start: but for
    the ids of the node, what it writes is the same. Data that are there already stay."""
    if _data(places[0]).exists():
        return
    directories = {place.node: new_uuid() for place in places}
    initial = ",".join(f"{one.node}@{one.relay}:{directories[one.node]}" for one in places)
    first, *others = places
    tool = ["kafka.tools.StorageTool", "format", "-t", cluster_id]
    tool += ["--release-version", release] if release else []
    tool += [] if static else ["--initial-controllers", initial]
    command = [*_java(CONTROLLER_JVM), *tool, "-c", str(first.folder / "server.properties")]
    with open(first.folder / "log", "ab") as log:
        code = subprocess.run(command, check=False, stdout=log, stderr=log).returncode
    if code != 0:
        raise AssertionError(f"cannot format the storage:\n{(first.folder / 'log').read_text()}")
    for place in others:
        shutil.copytree(_data(first), _data(place))
        _write_identity(place, cluster_id, directories[place.node])


def format_broker(place: Place, cluster_id: str) -> None:
    """A Java one. Gneiss finds all this out by itself."""
    _data(place).mkdir()
    _write_identity(place, cluster_id, new_uuid())


def _write_identity(place: Place, cluster_id: str, directory: str) -> None:
    (_data(place) / "meta.properties").write_text(
        f"version=1\ncluster.id={cluster_id}\nnode.id={place.node}\ndirectory.id={directory}\n"
    )


def new_uuid() -> str:
    """As Kafka prints them."""
    return base64.urlsafe_b64encode(uuid.uuid4().bytes).decode().rstrip("=")


def _data(place: Place) -> pathlib.Path:
    return place.folder / "data"


def _broker_settings(place: Place, quorum: str, own: Mapping[str, object]) -> dict[str, object]:
    return {
        **COMMON,
        **BROKER,
        **own,
        "process.roles": "broker",
        "broker.rack": place.rack,
        **_addresses(place.node, quorum, {"PLAINTEXT": place}),
    }


def _controller_settings(place: Place, quorum: str, own: Mapping[str, object]) -> dict[str, object]:
    listeners = {"PLAINTEXT": place} if place.second else {}
    return {
        **(_broker_settings(place, quorum, USUAL) if place.second else COMMON),
        **CONTROLLER,
        **LISTENER_NAMES,
        **own,
        "process.roles": "broker,controller" if place.second else "controller",
        **_addresses(place.node, quorum, {**listeners, "CONTROLLER": place.controller}),
    }


def _addresses(node: int, quorum: str, listeners: Mapping[str, Place]) -> dict[str, object]:
    return {
        "node.id": node,
        f"controller.quorum.{'voters' if '@' in quorum else 'bootstrap.servers'}": quorum,
        "listeners": ",".join(f"{name}://{at.address}" for name, at in listeners.items()),
        "advertised.listeners": ",".join(f"{name}://{at.relay}" for name, at in listeners.items()),
    }


def _assignments(settings: Mapping[str, object]) -> list[str]:
    return [f"{name}={value}" for name, value in settings.items() if value is not None]


def _gneiss(place: Place, settings: Mapping[str, object], program: str) -> list[str]:
    return [
        *shlex.split(os.environ[program]),
        f"--data_dir={_data(place)}",
        f"--listeners={settings['listeners']}",
        *(f"--set={one}" for one in _assignments({**settings, "listeners": None})),
    ]


def _kafka(place: Place, settings: Mapping[str, object], jvm: Sequence[str]) -> list[str]:
    lines = _assignments({**LISTENER_NAMES, **settings, "log.dirs": _data(place)})
    path = place.folder / "server.properties"
    path.write_text("".join(f"{line}\n" for line in lines))
    return [*_java(jvm), "kafka.Kafka", str(path)]


def _java(jvm: Sequence[str]) -> list[str]:
    return [
        "java",
        *jvm,
        f"-Dorg.slf4j.simpleLogger.defaultLogLevel={os.environ.get('COMPAT_KAFKA_LOG', 'warn')}",
        "-Dorg.slf4j.simpleLogger.showDateTime=true",
        "-Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS",
        *java_programs.kafka_options(os.environ["COMPAT_WORK_DIR"]),
    ]
