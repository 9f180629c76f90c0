# SPDX-License-Identifier: Apache-2.0
"""The processes of a cluster: Kafka's controllers, and brokers of either kind."""

import base64
import dataclasses
import os
import pathlib
import shlex
import shutil
import signal
import subprocess
import uuid
from collections.abc import Mapping, Sequence

from harness import packages
from harness.child import WITH_PARENT

HERE = pathlib.Path(__file__).resolve().parent
STOP_SECONDS = 60
IN_ORDER = (0, 128 + signal.SIGTERM)  # the latter is a JVM's
SESSION_MS = 3000

# Of JVMs that start fast and share a small machine.
FRUGAL_JVM = ("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1")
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
    # A follower that one hears nothing of leaves the in-sync replicas after this time.
    "replica.lag.time.max.ms": 6000,
    "replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector",
}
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

    @property
    def address(self) -> str:
        return self._with_port(self.port)

    @property
    def rack(self) -> str:
        return f"rack-{self.node}"

    @property
    def relay(self) -> str:
        return self._with_port(self.relay_port)

    def _with_port(self, port: int) -> str:
        return f"[{self.host}]:{port}" if ":" in self.host else f"{self.host}:{port}"


class Node:
    """One process, which may be started again on the same data. Threads: one, which has to outlive
    it."""

    def __init__(self, place: Place, command: list[str]) -> None:
        self.place = place
        self.id = place.node
        self.log = place.folder / "log"
        self.environment: Mapping[str, str] = {}  # besides the test's own
        self._command = [*WITH_PARENT, *command]
        self._process: subprocess.Popen[bytes] | None = None

    @property
    def running(self) -> bool:
        return self._process is not None and self._process.poll() is None

    def start(self, *more_flags: str) -> None:
        """Does not wait until it serves."""
        with open(self.log, "ab") as log:
            self._process = subprocess.Popen(
                [*self._command, *more_flags],
                env={**os.environ, **self.environment},
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )

    def stop(self) -> None:
        """In order, which may take a while: leadership moves away first."""
        self._signal(signal.SIGTERM)
        assert self._process is not None
        code = self._process.wait(STOP_SECONDS)
        if code not in IN_ORDER:
            raise AssertionError(f"node {self.id} stopped with exit code {code}")

    def kill(self) -> None:
        """kill -9: what a crash looks like from outside."""
        if self._process is not None:
            self._process.kill()
            self._process.wait()

    def sleep(self) -> None:
        """Returns when all of its threads stand still, which takes a while on a busy machine."""
        self._signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.pid, os.WSTOPPED)

    def wake(self) -> None:
        self._signal(signal.SIGCONT)

    def set_flag(self, name: str, value: object) -> None:
        """One that it has got already; from the next start on."""
        given = f"--{name}="
        self._command = [
            f"{given}{value}" if part.startswith(given) else part for part in self._command
        ]

    @property
    def pid(self) -> int:
        assert self._process is not None
        return self._process.pid

    def log_tail(self, bytes_max: int = 3000) -> str:
        return self.log.read_bytes()[-bytes_max:].decode(errors="replace")

    def _signal(self, number: int) -> None:
        if self._process is None or self._process.poll() is not None:
            raise AssertionError(f"node {self.id} is not running:\n{self.log_tail()}")
        self._process.send_signal(number)


def controller(place: Place, bootstrap: str, settings: Mapping[str, object] = USUAL) -> Node:
    """`bootstrap`: the controllers' addresses."""
    settings = {
        **COMMON,
        **CONTROLLER,
        **settings,
        "process.roles": "controller",
        "node.id": place.node,
        "controller.quorum.bootstrap.servers": bootstrap,
        "listeners": f"CONTROLLER://{place.address}",
        "advertised.listeners": f"CONTROLLER://{place.relay}",
    }
    return Node(place, _kafka(place, settings, CONTROLLER_JVM))


def java_broker(
    place: Place,
    bootstrap: str,
    settings: Mapping[str, object] = USUAL,
    jvm: Sequence[str] = BROKER_JVM,
) -> Node:
    settings = {
        **COMMON,
        **BROKER,
        **JAVA_BROKER,
        **settings,
        "process.roles": "broker",
        "node.id": place.node,
        "broker.rack": place.rack,
        "controller.quorum.bootstrap.servers": bootstrap,
        "listeners": f"PLAINTEXT://{place.address}",
        "advertised.listeners": f"PLAINTEXT://{place.relay}",
    }
    return Node(place, _kafka(place, settings, jvm))


def gneiss_broker(
    place: Place,
    bootstrap: str,
    settings: Mapping[str, object] = USUAL,
    program: str = "COMPAT_BROKER",
) -> Node:
    """`program`: the variable with its command line."""
    settings = {
        **COMMON,
        **BROKER,
        **settings,
        "process.roles": "broker",
        "node.id": place.node,
        "broker.rack": place.rack,
        "controller.quorum.bootstrap.servers": bootstrap,
        "advertised.listeners": f"PLAINTEXT://{place.relay}",
    }
    command = [
        *shlex.split(os.environ[program]),
        f"--data_dir={place.folder / 'data'}",
        f"--listeners=PLAINTEXT://{place.address}",
        *(f"--set={name}={value}" for name, value in settings.items()),
    ]
    return Node(place, command)


def other_broker(place: Place, bootstrap: str, settings: Mapping[str, object] = USUAL) -> Node:
    """Another build of ours, as halfway through an upgrade."""
    return gneiss_broker(place, bootstrap, settings, "COMPAT_OTHER_BROKER")


BROKERS = {"gneiss": gneiss_broker, "other": other_broker, "java": java_broker}


def format_controllers(places: Sequence[Place], cluster_id: str) -> None:
    """What `kafka-storage format` does to each. It runs once, since a JVM is slow to start: but for
    the ids of the node, what it writes is the same. Data that are there already stay."""
    if _data(places[0]).exists():
        return
    directories = {place.node: new_uuid() for place in places}
    voters = ",".join(f"{one.node}@{one.relay}:{directories[one.node]}" for one in places)
    first, *others = places
    tool = ["kafka.tools.StorageTool", "format", "-t", cluster_id, "--initial-controllers", voters]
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


def _kafka(place: Place, settings: Mapping[str, object], jvm: Sequence[str]) -> list[str]:
    settings = {
        "controller.listener.names": "CONTROLLER",
        "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
        **settings,
        "log.dirs": _data(place),
    }
    path = place.folder / "server.properties"
    path.write_text("".join(f"{name}={value}\n" for name, value in settings.items()))
    return [*_java(jvm), "kafka.Kafka", str(path)]


def _java(jvm: Sequence[str]) -> list[str]:
    archives = packages.classpath(os.environ["COMPAT_WORK_DIR"], HERE.parent / "kafka" / "pom.xml")
    return [
        "java",
        *jvm,
        f"-Dorg.slf4j.simpleLogger.defaultLogLevel={os.environ.get('COMPAT_KAFKA_LOG', 'warn')}",
        "-Dorg.slf4j.simpleLogger.showDateTime=true",
        "-Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS",
        "-cp",
        archives,
    ]
