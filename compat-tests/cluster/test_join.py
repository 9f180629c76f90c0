# SPDX-License-Identifier: Apache-2.0
"""Brokers form a cluster: whichever of them is asked, the answer is that of all."""

import functools
import os
import time

from confluent_kafka import Producer

from harness.cluster_case import ClusterCase
from harness.stored import read_partitions
from harness.tools import NativeRunner
from harness.workload import create_topic

PARTITIONS = 6
RECORDS = 60


class JoinTest(ClusterCase):
    def test_a_topic_made_through_one_broker_is_known_to_all(self) -> None:
        leaders = set()
        for node, broker in self.cluster.brokers.items():
            topic = self.unique(f"through-{node}")
            create_topic(broker.place.relay, topic, PARTITIONS, copies=1)
            for other in self.cluster.brokers:
                self.cluster.wait_for(
                    functools.partial(self.cluster.partitions, topic, other),
                    f"broker {other} to know {topic}",
                )
            leaders |= {one["LeaderId"] for one in self.cluster.partitions(topic).values()}
        self.assertEqual(leaders, set(self.cluster.brokers))

    def test_a_client_that_knows_one_broker_uses_all(self) -> None:
        for node, broker in self.cluster.brokers.items():
            topic = self.unique(f"any-{node}")
            create_topic(broker.place.relay, topic, PARTITIONS, copies=1)
            producer = Producer({"bootstrap.servers": broker.place.relay})
            for number in range(RECORDS):
                producer.produce(topic, str(number), partition=number % PARTITIONS)
            self.assertEqual(producer.flush(30), 0)
            stored = read_partitions(broker.place.relay, topic, PARTITIONS)
            for partition, messages in stored.items():
                expected = [str(n).encode() for n in range(partition, RECORDS, PARTITIONS)]
                self.assertEqual([value for _, value in messages], expected)

    def test_stock_tools_work_with_each_broker(self) -> None:
        for node, broker in self.cluster.brokers.items():
            with self.subTest(broker=node):
                self.bootstrap = broker.place.relay
                topic = self.unique(f"tools-{node}")
                create = ["--create", "--topic", topic, "--partitions", "2"]
                self.run_tool("topics", *create, "--replication-factor", "3")
                self.await_partitions(topic, bool)
                self.run_tool("topics", "--alter", "--topic", topic, "--partitions", "3")
                self.await_partitions(topic, lambda found: bool(found[2:]))
                described = self.run_tool("topics", "--describe", "--topic", topic)
                self.assertEqual(described.count("Leader:"), 3)
                entity = ["--entity-type", "topics", "--entity-name", topic]
                self.run_tool("configs", *entity, "--alter", "--add-config", "retention.ms=5000")
                self.await_configs(entity, lambda shown: "retention.ms=5000" in shown)
                self.produce(topic, ["one", "two"])
                self.assertEqual(sorted(self.consume(topic, 2)), ["one", "two"])
                offsets = self.run_tool("get-offsets", "--topic", topic)
                self.assertEqual(sum(int(line.split(":")[2]) for line in offsets.split()), 2)
                self.run_tool("topics", "--delete", "--topic", topic)
                self.check_cluster_tools()

    def check_cluster_tools(self) -> None:
        status = self.run_tool("metadata-quorum", "describe", "--status")
        self.assertIn(f"{self.cluster.active_controller()}", status)
        self.run_tool("metadata-quorum", "describe", "--replication")
        self.assertIn("metadata.version", self.run_tool("features", "describe"))
        brokers = ",".join(map(str, self.cluster.brokers))
        log_dirs = self.run_tool("log-dirs", "--describe", "--broker-list", brokers)
        for node in self.cluster.brokers:
            self.assertIn(f'"broker":{node}', log_dirs)
        self.run_tool("consumer-groups", "--list")
        versions = self.run_tool("broker-api-versions")
        self.assertEqual(versions.count("(id: "), len(self.cluster.brokers))

    def test_our_tools_find_the_active_controller_by_any(self) -> None:
        if "COMPAT_BUILD_DIR" not in os.environ:
            self.skipTest("COMPAT_BUILD_DIR does not say where gneiss-tools is")
        tools = NativeRunner(f"{os.environ['COMPAT_BUILD_DIR']}/bin/gneiss-tools")
        active = self.cluster.active_controller()
        for node, controller in self.cluster.controllers.items():
            there = ["--bootstrap-controller", controller.place.controller.relay]
            for tool, command, told in (
                ("metadata-quorum", ["describe", "--status"], rf"LeaderId: +{active}\n"),
                ("features", ["upgrade", "--feature", "group.version=1", "--dry-run"], "can be"),
                ("features", ["describe", "--node-id", str(node)], "metadata.version"),
            ):
                with self.subTest(controller=node, tool=tool, command=command):
                    code, output, errors = tools.run(tool, [*there, *command], b"")
                    self.assertEqual(code, 0, output + errors)
                    self.assertRegex(output, told)

    def test_new_clients_are_not_sent_to_a_broker_that_has_just_died(self) -> None:
        """Clients keep to the controller that Metadata has named (Java brokers name any)."""
        *_, killed = self.cluster.brokers.values()
        killed.kill()
        for number in range(12):
            create_topic(self.bootstrap, self.unique(f"after-{number}"), copies=1)

    def test_topics_can_be_made_after_the_active_controller_was_killed(self) -> None:
        killed = self.cluster.controllers[self.cluster.active_controller()]
        killed.kill()
        began = time.monotonic()
        create_topic(self.bootstrap, self.unique("orphan"))
        self.say(f"a topic was made {time.monotonic() - began:.1f} s after the kill")
        self.assertNotEqual(self.cluster.active_controller(), killed.id)
