# SPDX-License-Identifier: Apache-2.0
"""All brokers agree on a topic's link to upstream, under either kind of controller."""

import os
import shlex
from typing import Any
from unittest import mock

from confluent_kafka import Producer

from harness.broker_process import BrokerProcess
from harness.stored import read_partitions
from harness.workload import create_topic
from linked_case import LinkedCase

TOPIC, BROKER = 2, 4
MODE = "gneiss.upstream"
PARTITIONS = 4


class LinkedTopicsTest(LinkedCase):
    @classmethod
    def setUpClass(cls) -> None:
        settings = {
            "upstream.mirror.topics": "mirror.*",
            "upstream.forward.topics": "forward.*",
        }
        cls.start_with_upstream(settings)

    def modes(self, topic: str) -> set[str | None]:
        """As the running brokers describe it."""
        asked = [{"ResourceType": TOPIC, "ResourceName": topic, "ConfigurationKeys": [MODE]}]
        responses = [
            self.cluster.ask("DescribeConfigs", 4, node, Resources=asked)["Results"][0]["Configs"]
            for node, broker in self.cluster.brokers.items()
            if broker.running
        ]
        return {configs[0]["Value"] if configs else None for configs in responses}

    def await_mode(self, topic: str, mode: str) -> None:
        self.cluster.wait_for(
            lambda: self.modes(topic) == {mode}, lambda: f"{mode}, not {self.modes(topic)}"
        )

    def alter(self, api: str, kind: int, name: str, configs: dict[str, str]) -> None:
        listed = [{"Name": key, "Value": value} for key, value in configs.items()]
        asked: Any = [{"ResourceType": kind, "ResourceName": name, "Configs": listed}]
        result = self.cluster.ask(api, 1, Resources=asked)["Responses"][0]
        self.assertEqual(result["ErrorCode"], 0, result)

    def test_link_survives_replaced_configs_and_a_restart(self) -> None:
        create_topic(self.bootstrap, "mirror.kept", copies=1)
        self.await_mode("mirror.kept", "mirror")
        self.alter("AlterConfigs", TOPIC, "mirror.kept", {"flush.ms": "1000"})
        self.alter("AlterConfigs", BROKER, "", {"min.insync.replicas": "1"})
        self.cluster.brokers[3].stop()
        self.cluster.start_and_wait(self.cluster.brokers[3])
        self.assertEqual(self.modes("mirror.kept"), {"mirror"})

    def test_new_topic_does_not_inherit_the_mode_of_a_deleted_one(self) -> None:
        topic = "forward.again"
        create_topic(self.bootstrap, topic, configs={MODE: "none"})
        self.await_mode(topic, "none")
        self.cluster.ask("DeleteTopics", 5, TopicNames=[topic], TimeoutMs=30_000)
        self.cluster.wait_for(lambda: self.modes(topic) == {None}, "the deletion")
        create_topic(self.bootstrap, topic)
        self.await_mode(topic, "forward")

    def test_next_broker_promotes_partitions_of_several_leaders(self) -> None:
        topic = "mirror.promoted"
        self.cluster.brokers[1].stop()
        create_topic(self.upstream.bootstrap, topic, PARTITIONS, copies=1)
        producer = Producer({"bootstrap.servers": self.upstream.bootstrap})
        for partition in range(PARTITIONS):
            producer.produce(topic, b"value", partition=partition)
        self.assertEqual(producer.flush(30), 0)
        self.await_mode(topic, "mirror")
        self.alter("IncrementalAlterConfigs", TOPIC, topic, {MODE: "promote"})
        self.await_mode(topic, "none")
        stored = read_partitions(self.cluster.brokers[2].place.relay, topic, PARTITIONS)
        self.assertEqual([len(records) for records in stored.values()], [1] * PARTITIONS)

    def test_standalone_broker_joins_with_its_cache(self) -> None:
        program = os.environ["COMPAT_BROKER"]
        with mock.patch.dict(os.environ, COMPAT_BROKER=f"{program} --join"):
            joining = self.cluster.add("gneiss")
        flags = [f"--upstream={self.upstream.bootstrap}", "--set=upstream.cache.topics=joined"]
        folder = joining.place.folder
        alone = BrokerProcess([*shlex.split(program), *flags], folder / "data", folder / "alone")
        alone.start()
        self.addCleanup(alone.kill)
        create_topic(alone.bootstrap, "joined", copies=1)
        self.assertEqual(alone.stop(), 0)
        self.cluster.start_and_wait(joining)
        self.await_mode("joined", "cache")
