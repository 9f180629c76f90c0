# SPDX-License-Identifier: Apache-2.0
"""The base of the tests, which share one cluster."""

import os
import pathlib
import shutil
import tempfile
import unittest
from collections.abc import Callable, Mapping, Sequence
from typing import Any, Protocol, TypeVar

from confluent_kafka import Producer

from harness.cluster import SETTLE_SECONDS, Cluster, broker_kinds
from harness.nodes import Node
from harness.tools import ToolCase

SHOWN = 20


class Load(Protocol):
    """What runs beside a test; stop() may be called again."""

    def stop(self) -> object: ...


AnyLoad = TypeVar("AnyLoad", bound=Load)


class ClusterCase(ToolCase):
    cluster: Cluster  # run_cluster.py sets it

    @classmethod
    def start_own_cluster(
        cls,
        controller_settings: Mapping[str, object],
        controllers: int = 1,
        controller_kind: str | None = None,
        kinds: Sequence[str] | None = None,
    ) -> None:
        """In place of the shared one; for setUpClass."""
        scratch = tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"])
        folder = pathlib.Path(cls.enterClassContext(scratch))
        cluster = Cluster(
            folder,
            broker_kinds() if kinds is None else kinds,
            controllers,
            controller_settings=controller_settings,
            controller_kind=controller_kind,
        )
        cls.cluster = cls.enterClassContext(cluster)

    def run(self, result: unittest.TestResult | None = None) -> unittest.TestResult | None:
        """After a failure it keeps the nodes' logs."""
        result = result or self.defaultTestResult()
        before = len(result.failures + result.errors)
        super().run(result)
        if len(result.failures + result.errors) > before and hasattr(self, "cluster"):
            kept = tempfile.mkdtemp(prefix="failed-", dir=os.environ["COMPAT_WORK_DIR"])
            for log in self.cluster.folder.glob("node-*/log"):
                shutil.copy(log, f"{kept}/{log.parent.name}.log")
            self.cluster.print_logs()
            self.say(f"the logs are in {kept}")
        return result

    def setUp(self) -> None:
        """Whatever an earlier test has left behind."""
        self.cluster.mend()
        self.cluster.wait_until_complete()
        self.bootstrap = self.cluster.bootstrap

    def run_beside(self, load: AnyLoad) -> AnyLoad:
        """Does not outlive the test."""
        self.addCleanup(load.stop)
        return load

    def write_to(self, topic: str, *values: bytes) -> None:
        """Returns when all replicas in sync of its first partition have them."""
        producer = Producer({"bootstrap.servers": self.bootstrap, "acks": "all", "log_level": 0})
        # A new leader may refuse the first batch and accept the next, which would reorder them.
        for part in (values[:1], values[1:]):
            for value in part:
                producer.produce(topic, value, partition=0)
            self.assertEqual(producer.flush(SETTLE_SECONDS), 0)

    def await_metadata(self, holds: Callable[[Any], bool]) -> None:
        """Brokers apply a change some time after the controller has acknowledged it."""
        running = [one.id for one in self.cluster.brokers.values() if one.running]
        self.cluster.wait_for(
            lambda: all(holds(self.cluster.metadata(one)) for one in running), "the metadata"
        )

    def await_partitions(self, topic: str, holds: Callable[[list[Any]], bool]) -> None:
        self.await_metadata(
            lambda seen: any(
                one["Name"] == topic and holds(one["Partitions"]) for one in seen["Topics"]
            )
        )

    def await_configs(self, entity: Sequence[str], holds: Callable[[str], bool]) -> None:
        describe = ["configs", *entity, "--describe"]
        self.cluster.wait_for(lambda: holds(self.run_tool(*describe)), f"the configs of {entity}")

    def await_log(self, node: Node, text: str) -> None:
        self.cluster.wait_for(lambda: text.encode() in node.log.read_bytes(), text)

    def assert_nothing_wrong(self, wrong: Sequence[str]) -> None:
        for what in wrong[:SHOWN]:
            self.say(f"WRONG: {what}")  # the summary comes only after all other tests
        self.assertEqual(len(wrong), 0, "\n".join(wrong[:SHOWN]))

    def say(self, what: str) -> None:
        print(f"{self.id().rpartition('.')[2]}: {what}", flush=True)
