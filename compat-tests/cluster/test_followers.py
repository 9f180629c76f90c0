# SPDX-License-Identifier: Apache-2.0
"""Followers as consumers and operators see them."""

import json
import re

from confluent_kafka import OFFSET_BEGINNING, Consumer, TopicPartition

from harness.cluster import links
from harness.cluster_case import ClusterCase
from harness.control import page
from harness.nodes import Node
from harness.workload import create_topic
from test_absence import has_stores


def under_replicated(broker: Node) -> int:
    line = r'^gneiss_replicated_partitions\{state="under_replicated"\} (\d+)'
    (count,) = re.findall(line, page(broker, "/metrics"), re.MULTILINE)
    return int(count)


class FollowersTest(ClusterCase):
    def setUp(self) -> None:
        super().setUp()
        self.topic = self.unique("followed")
        self.leader, self.follower, *_ = self.cluster.brokers.values()
        create_topic(self.bootstrap, self.topic, 1)
        self.cluster.move_leader(self.topic, list(self.cluster.brokers)[:3])

    def test_a_consumer_reads_from_the_follower_in_its_rack(self) -> None:
        sources: list[int] = []

        def note_source(statistics: str) -> None:
            if topic := json.loads(statistics)["topics"].get(self.topic):
                sources.append(topic["partitions"].get("0", {}).get("broker", -1))

        self.write_to(self.topic, b"before")
        consumer = Consumer(
            {
                "bootstrap.servers": self.bootstrap,
                "group.id": self.topic,
                "client.rack": self.follower.place.rack,
                "statistics.interval.ms": 100,
                "stats_cb": note_source,
            }
        )
        self.addCleanup(consumer.close)
        consumer.assign([TopicPartition(self.topic, 0, OFFSET_BEGINNING)])
        values: list[bytes] = []

        def has_read(count: int) -> bool:
            sources.clear()
            values.extend(message.value() for message in consumer.consume(10, 0.3))
            return len(values) >= count and sources[-1:] == [self.follower.id]

        self.cluster.wait_for(lambda: has_read(1), "a record from the follower")
        self.write_to(self.topic, b"after")
        self.cluster.wait_for(lambda: has_read(2), "the next record from the follower")
        self.assertEqual(values, [b"before", b"after"])

    def test_the_leader_says_which_replica_is_out_of_sync_and_why(self) -> None:
        if not has_stores(self.leader):
            self.skipTest("a Java broker has no such pages")
        self.assertEqual(under_replicated(self.leader), 0)
        self.follower.kill()
        self.write_to(self.topic, b"without it")
        self.cluster.wait_for(lambda: under_replicated(self.leader), "the metric to rise")
        self.assertRegex(
            page(self.leader, "/readyz"),
            f"broker {self.follower.id} is fenced.*: not in the ISR of",
        )
        self.follower.start()
        self.cluster.wait_until_complete()
        self.cluster.wait_for(lambda: not under_replicated(self.leader), "the metric to fall")
        self.assertNotIn("not in the ISR", page(self.leader, "/readyz"))

    def test_a_follower_that_is_cut_off_from_the_leader_is_not_said_to_catch_up(self) -> None:
        if not has_stores(self.leader):
            self.skipTest("a Java broker has no such pages")
        self.cluster.network.cut(links(self.leader.id, [self.follower.id]))
        self.addCleanup(self.cluster.network.heal)
        self.write_to(self.topic, b"without it")
        told = f"broker {self.follower.id} does not fetch"
        self.cluster.wait_for(lambda: told in page(self.leader, "/readyz"), told)
