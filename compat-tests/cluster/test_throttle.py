# SPDX-License-Identifier: Apache-2.0
"""Copies that are being made leave the network to clients, as far as Kafka's tool is told to."""

import json

from confluent_kafka import Producer

from harness.cluster_case import ClusterCase
from harness.workload import create_topic, differences

MEGABYTE = 1_000_000
RECORD_BYTES = 10_000
RECORDS = 4000
# With this rate the whole copy would take longer than the cluster is waited for.
LOW_RATE = 300_000
HIGH_RATE = 500 * MEGABYTE
# A fetch may take a megabyte, and another one before it counts.
COPIED = 3 * MEGABYTE


class ThrottleTest(ClusterCase):
    def fill(self, topic: str) -> None:
        producer = Producer({"bootstrap.servers": self.bootstrap})
        for number in range(RECORDS):
            producer.produce(topic, f"{number}".encode().ljust(RECORD_BYTES), partition=0)
            producer.poll(0)
        self.assertEqual(producer.flush(60), 0)

    def bytes_of(self, topic: str, broker: int) -> int:
        wanted = [{"Topic": topic, "Partitions": [0]}]
        directories = self.cluster.ask("DescribeLogDirs", 4, broker, Topics=wanted)["Results"]
        return sum(
            int(one["PartitionSize"])
            for directory in directories
            for found in directory["Topics"]
            for one in found["Partitions"]
        )

    def test_a_copy_is_as_slow_as_the_tool_is_told(self) -> None:
        topic = self.unique("copied")
        create_topic(self.bootstrap, topic, partitions=1, copies=1)
        self.fill(topic)
        leader = self.cluster.leader(topic)
        copy = next(broker for broker in self.cluster.brokers if broker != leader)
        plan = self.cluster.folder / f"{topic}.json"
        wanted = {"topic": topic, "partition": 0, "replicas": [leader, copy]}
        plan.write_text(json.dumps({"version": 1, "partitions": [wanted]}))
        execute = ["--reassignment-json-file", str(plan), "--execute", "--throttle"]

        self.run_tool("reassign-partitions", *execute, str(LOW_RATE))
        self.cluster.wait_for(
            lambda: self.bytes_of(topic, copy) >= COPIED, f"broker {copy} to go on with its copy"
        )
        self.assertLess(self.bytes_of(topic, copy), RECORDS * RECORD_BYTES / 2)

        self.run_tool("reassign-partitions", *execute, str(HIGH_RATE), "--additional")
        self.cluster.wait_until_complete()
        self.run_tool("reassign-partitions", "--reassignment-json-file", str(plan), "--verify")
        for kind, name in [("topics", topic), ("brokers", str(leader)), ("brokers", str(copy))]:
            entity = ["--entity-type", kind, "--entity-name", name]
            self.await_configs(entity, lambda shown: "throttled" not in shown)
        self.assert_nothing_wrong(differences(self.cluster, [topic]))
