# SPDX-License-Identifier: Apache-2.0
"""A leader that clients still reach after the cluster has replaced it."""

from confluent_kafka import Consumer, KafkaError, TopicPartition

from harness.cluster import SETTLE_SECONDS, links
from harness.cluster_case import ClusterCase
from harness.workload import create_topic
from test_absence import has_stores

POSITION = 2  # of a consumer that has read from the new leader; the old log ends at 1


class StaleLeaderTest(ClusterCase):
    def setUp(self) -> None:
        super().setUp()
        active = self.cluster.active_controller()
        replicas = sorted(self.cluster.brokers, key=lambda one: one == active)[:3]
        self.old, self.new = (self.cluster.brokers[one] for one in replicas[:2])
        if not has_stores(self.old):
            self.skipTest("a Java broker resets the consumer")
        self.topic = self.unique("stale")
        create_topic(self.bootstrap, self.topic, 1)
        self.cluster.move_leader(self.topic, replicas)
        self.cluster.wait_until_complete()
        self.write_to(self.topic, b"0")

    def test_it_does_not_reset_a_consumer_that_is_ahead_of_it(self) -> None:
        others = {one.id for one in self.cluster.everyone()} - {self.old.id}
        self.cluster.network.cut(links(self.old.id, others))
        self.addCleanup(self.cluster.network.heal)
        self.cluster.wait_for(lambda: self.current("LeaderId") == self.new.id, "a new leader")
        self.bootstrap = self.new.place.relay
        self.write_to(self.topic, b"1", b"2")
        self.cluster.wait_for(
            lambda: self.fetch_error(self.old.id, POSITION) == KafkaError.NOT_LEADER_FOR_PARTITION,
            "the old leader to doubt its metadata",
        )
        self.assertEqual(self.fetch_error(self.old.id, 0), 0)
        self.cluster.wait_for(
            lambda: self.fetch_error(self.new.id, 99) == KafkaError.OFFSET_OUT_OF_RANGE,
            "the new leader to reject an offset that does not exist",
        )

        # With a leader epoch a consumer begins with OffsetForLeaderEpoch, and else with Fetch.
        consumers = [self.consumer_at_old_leader(e) for e in (-1, self.current("LeaderEpoch"))]
        early = [one.consume(1, 1) for one in consumers]  # it may find the new leader by itself
        self.cluster.network.heal()
        first = [
            (messages or one.consume(1, SETTLE_SECONDS))[0].offset()
            for one, messages in zip(consumers, early, strict=True)
        ]
        self.assertEqual(first, [POSITION, POSITION])

    def current(self, field: str) -> int:
        return int(self.cluster.partitions(self.topic, self.new.id)[0][field])

    def fetch_error(self, broker: int, offset: int) -> int:
        partition = {"Partition": 0, "FetchOffset": offset, "PartitionMaxBytes": 1024}
        topics = [{"Topic": self.topic, "Partitions": [partition]}]
        response = self.cluster.ask("Fetch", 12, broker, Topics=topics)
        return int(response["Responses"][0]["Partitions"][0]["ErrorCode"])

    def consumer_at_old_leader(self, leader_epoch: int) -> Consumer:
        consumer = Consumer(
            {
                "bootstrap.servers": self.old.place.relay,
                "group.id": self.topic,
                "enable.auto.commit": False,
                "auto.offset.reset": "earliest",
            }
        )
        self.addCleanup(consumer.close)
        consumer.assign([TopicPartition(self.topic, 0, POSITION, leader_epoch=leader_epoch)])
        return consumer
