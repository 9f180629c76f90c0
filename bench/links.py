# SPDX-License-Identifier: Apache-2.0
"""Two ways to link a local broker to an upstream Kafka: Gneiss's own, and MirrorMaker 2.

Both forward the topics `NAME-forward*` and mirror `NAME-mirror*`. Gneiss also caches `NAME-cache*`.
"""

import abc
import argparse
import pathlib
import subprocess

import machine
from brokers import KAFKA_JVM, ROOT, Broker, proc_value, with_settings
from harness import packages

MIRROR_MAKER_TOPICS = (
    "offset-syncs.topic heartbeats.topic checkpoints.topic "
    "config.storage offset.storage status.storage"
)


class Link(abc.ABC):
    """Until start(), `local` is a broker without a link. REQUIRES: close() at the end."""

    def __init__(self, flags: argparse.Namespace, directory: pathlib.Path, port: int) -> None:
        self.flags, self.directory, self.upstream_port = flags, directory, port
        self.name = directory.name
        self.local = Broker([flags.gneiss], directory / "data")
        self.process = self.local.process  # after start(), the one that does the link's work

    @abc.abstractmethod
    def start(self) -> None: ...

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def close(self) -> None:
        self.kill()
        self.local.kill()

    def cpu_seconds(self) -> float:
        processes = machine.tree(self.process.pid, machine.processes())
        return sum(process.cpu_ticks for process in processes) / machine.TICKS

    def private_mb(self) -> float:
        return proc_value(f"/proc/{self.process.pid}/status", "RssAnon") / 1024

    def log_tail(self) -> str:
        return self.local.log_tail()


class GneissLink(Link):
    def start(self) -> None:
        if self.process.poll() is None:
            self.local.stop()
        command = [self.flags.gneiss, f"--upstream=127.0.0.1:{self.upstream_port}"]
        modes = ("forward", "mirror", "cache")
        patterns = [f"upstream.{mode}.topics={self.name}-{mode}.*" for mode in modes]
        self.local = Broker(with_settings(command, patterns), self.directory / "data")
        self.process = self.local.process


class MirrorMakerLink(Link):
    def start(self) -> None:
        settings = [
            "clusters=local,upstream",
            f"local.bootstrap.servers=127.0.0.1:{self.local.port}",
            f"upstream.bootstrap.servers=127.0.0.1:{self.upstream_port}",
            "local->upstream.enabled=true",
            f"local->upstream.topics={self.name}-forward.*",
            "upstream->local.enabled=true",
            f"upstream->local.topics={self.name}-mirror.*",
            "replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
            "replication.factor=1",
            *(f"{topic}.replication.factor=1" for topic in MIRROR_MAKER_TOPICS.split()),
            # By default the tasks of a killed worker may stay unassigned for five minutes.
            "scheduled.rebalance.max.delay.ms=0",
        ]
        properties = self.directory / "mirror.properties"
        properties.write_text("\n".join(settings), encoding="utf-8")
        archives = packages.classpath(self.flags.work_dir, ROOT / "compat-tests/migrate/pom.xml")
        java = ["java", "-Xmx512m", *KAFKA_JVM.split(), "-cp", archives]
        quiet = "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"
        command = [*java, quiet, "org.apache.kafka.connect.mirror.MirrorMaker", str(properties)]
        with open(self.local.log, "ab") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log)
