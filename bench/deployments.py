# SPDX-License-Identifier: Apache-2.0
"""A broker, or a cluster of three, that stays up over all rows and rounds of warm.py."""

import abc
import argparse
import contextlib
import dataclasses
import os
import pathlib
import sys
from collections.abc import Iterator
from typing import Any

import brokers
import machine
from brokers import Broker, Command, Figures
from harness.ports import free_port
from harness.wire import WireClient
from members import HOST, Members
from security import make_certificate
from warm_up import compiler_seconds

IDLE_SECONDS = 0.3
# By default Kafka removes a deleted topic's files a minute later, in another broker's turn.
PROMPT_DELETION = {"log.segment.delete.delay.ms": 100, "log.initial.task.delay.ms": 100}


@dataclasses.dataclass
class Usage:
    """What a load has cost."""

    cpu_seconds: float = 0
    private_mb: float = 0
    others: dict[str, float] = dataclasses.field(default_factory=dict)


class Deployment(abc.ABC):
    server: Broker | Members

    def __init__(self, flags: argparse.Namespace, directory: str) -> None:
        self.flags, self.directory = flags, directory
        self.usage = Usage()  # of the last `measured` block

    @abc.abstractmethod
    def create(self, topic: str, partitions: int) -> None: ...

    def configure(self, topic: str, configs: dict[str, str]) -> None:
        changes = [{"Name": name, "Value": value} for name, value in configs.items()]
        resource = {"ResourceType": 2, "ResourceName": topic, "Configs": changes}
        self._change("IncrementalAlterConfigs", 1, Resources=[resource])

    def delete(self, topic: str) -> None:
        self._change("DeleteTopics", 4, TopicNames=[topic], TimeoutMs=60_000)
        self.settle()

    def _change(self, api: str, version: int, **fields: Any) -> None:
        with contextlib.closing(WireClient(f"{HOST}:{self.server.port}", "bench", 120)) as client:
            response: Any = client.call(api, version, **fields)
        if response["Responses"][0]["ErrorCode"]:
            sys.exit(f"{self.server.name} refuses {api}: {response}")

    def load(self, **workload: object) -> Figures:
        return brokers.load(self.flags.raw_load, self.server, **workload)

    def compiler_seconds(self) -> float:
        return compiler_seconds(self.server.pids())

    def is_jvm(self) -> bool:
        return self.compiler_seconds() > 0

    def settle(self) -> None:
        brokers.wait_until_idle(self.server.cpu_seconds, IDLE_SECONDS)

    def quiesce(self) -> None:
        """Returns when no work and no writeback is left that could hit the next load."""
        os.sync()
        brokers.wait_until_idle(
            lambda: self.server.cpu_seconds() + machine.disk_busy_seconds(self.directory),
            IDLE_SECONDS,
        )

    @contextlib.contextmanager
    def measured(self) -> Iterator[None]:
        """CPU time counts until the broker is idle again, so deferred flushes are included."""
        others = machine.Others()
        before = self.server.cpu_seconds()
        with brokers.PeakMemory(self.server) as memory:
            yield
            self.settle()
        self.usage = Usage(self.server.cpu_seconds() - before, memory.mb, others.used())

    def close(self) -> None:
        self.server.kill()


class SingleBroker(Deployment):
    server: Broker

    def __init__(self, flags: argparse.Namespace, command: Command, directory: str) -> None:
        super().__init__(flags, directory)
        self.tls_flags: dict[str, object] = {}  # for raw_load
        self._command = (
            self._configured(command) if brokers.takes_gneiss_flags(command) else command
        )
        self._data_dir = f"{directory}/data"
        self.server = Broker(self._command, self._data_dir)

    def _configured(self, command: Command) -> Command:
        store = make_certificate(pathlib.Path(self.directory))
        address = f"{HOST}:{free_port()}"
        self.tls_flags = {"bootstrap": address, "ca_file": store}
        settings = {**PROMPT_DELETION, "ssl.keystore.location": store, "ssl.keystore.type": "PEM"}
        listeners = f"--listeners=PLAINTEXT://{HOST}:{{port}},SSL://{address}"
        return brokers.with_settings(
            [*command, "--data_dir={dir}", listeners],
            (f"{name}={value}" for name, value in settings.items()),
        )

    def create(self, topic: str, partitions: int) -> None:
        self.load(workload="create", topic=topic, partitions=partitions)

    def empty_caches(self) -> None:
        """A native broker is restarted, because mapped pages cannot be evicted and it may have
        caches of its own. Kafka caches no records, and would lose its compiled code."""
        restart = not self.is_jvm()
        if restart:
            self.server.stop()
        machine.evict_from_page_cache(self._data_dir)
        if restart:
            self.server = Broker(self._command, self._data_dir)


class Cluster(Deployment):
    server: Members

    def __init__(self, flags: argparse.Namespace, command: Command, directory: str) -> None:
        super().__init__(flags, directory)
        self.server = Members(command, directory, PROMPT_DELETION)
        self.server.wait_until_in_sync()

    def create(self, topic: str, partitions: int) -> None:
        self.server.create([topic], partitions)
        # One replicated batch per partition: until then a follower may still be backing off.
        self.load(topic=topic, records=16, megabytes=1)
