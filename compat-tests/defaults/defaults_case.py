# SPDX-License-Identifier: Apache-2.0
"""The base of tests whose nodes state nothing about replication, fsync or retention."""

import contextlib
import os
import pathlib
import tempfile
import unittest
from collections.abc import Callable, Mapping, Sequence
from typing import Any
from unittest import mock

from harness import nodes, records
from harness.deployment import SECONDS, Deployment, UnavailableError
from harness.raw_producer import produce
from harness.stored import read_partitions
from harness.waiting import wait_until

TOPIC, BROKER = 2, 4  # types of config resources
# The harness would state these. None leaves a setting out.
UNSTATED = dict.fromkeys(
    name
    for name in {**nodes.CONTROLLER, **nodes.BROKER}
    if "factor" in name or ".min.isr" in name or "insync" in name
)


class DefaultsCase(unittest.TestCase):
    size = 1

    def deploy(self, settings: Mapping[str, str] = {}, has_faulty_disks: bool = False) -> None:
        stack = self.enterContext(contextlib.ExitStack())
        self.folder = pathlib.Path(
            stack.enter_context(tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"]))
        )
        own = {name: value.format(folder=self.folder) for name, value in settings.items()}
        (self.folder / "bucket").mkdir()
        more = {**(UNSTATED if self.size > 1 else {}), **own}
        self.deployment = Deployment(
            stack, self.folder, self.size, more, has_faulty_disks=has_faulty_disks
        )
        self.nodes, self.call = self.deployment.nodes, self.deployment.call
        self.deployment.await_ready()

    def restart(self) -> None:
        nodes.kill_together(self.nodes)
        for disk in self.deployment.disks.values():
            disk.lose_power(mock.Mock(choice=min, randint=min))  # all that was not fsynced
        for node in self.nodes:
            self.deployment.start(node)
        self.deployment.await_ready()

    def create(self, name: str, partitions: int = 1, factor: int = -1, **configs: str) -> None:
        entries = [{"Name": key.replace("_", "."), "Value": configs[key]} for key in configs]
        topic = {"Name": name, "NumPartitions": partitions, "ReplicationFactor": factor}
        self.call("CreateTopics", 5, Topics=[topic | {"Configs": entries}])

    def write(self, topic: str, values: Sequence[bytes], timestamp: int = records.BEGAN_MS) -> None:
        produce(self.call, topic, records.batch(values, timestamp))

    def read(self, topic: str, partitions: int = 1) -> list[bytes]:
        found = read_partitions(self.deployment.bootstrap, topic, partitions)
        return [value for stored in found.values() for _, value in stored]

    def partition(self, topic: str) -> Any:
        return self.call("Metadata", 9, Topics=[{"Name": topic}])["Topics"][0]["Partitions"][0]

    def config(self, node: nodes.Node, topic: str, name: str) -> str:
        asked = [{"ResourceType": TOPIC, "ResourceName": topic, "ConfigurationKeys": [name]}]
        found = self.deployment.ask(node, "DescribeConfigs", 4, Resources=asked)
        return str(found["Results"][0]["Configs"][0]["Value"])

    def await_equal(self, read: Callable[[], object], expected: object) -> None:
        wait_until(
            lambda: read() == expected,
            lambda: f"{expected}, not {read()}",
            SECONDS,
            retry_on=(UnavailableError,),
        )
