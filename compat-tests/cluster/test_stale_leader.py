# SPDX-License-Identifier: Apache-2.0
"""A leader that clients still reach after the cluster has replaced it."""

from confluent_kafka import Consumer, KafkaError, TopicPartition

from harness.cluster import SETTLE_SECONDS, broker_kinds, links
from harness.cluster_case import ClusterCase
from harness.workload import create_topic

POSITION = 2  # of a consumer that has read from the new leader; the old log ends at 1


class StaleLeaderTest(ClusterCase):
    def setUp(self) -> None:
        super().setUp()
        active = self.cluster.active_controller()
        replicas = sorted(self.cluster.brokers, key=lambda one: one == active)[:3]
        self.old, self.new = (self.cluster.brokers[one] for one in replicas[:2])
        if broker_kinds()[self.old.id - 1] != "gneiss":
            self.skipTest("Java brokers and older releases reset the consumer")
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
        epoch = self.current("LeaderEpoch")
        self.assertEqual(self.validation_error(epoch), KafkaError.NOT_LEADER_FOR_PARTITION)
        self.cluster.wait_for(
            lambda: self.fetch_error(self.new.id, 99) == KafkaError.OFFSET_OUT_OF_RANGE,
            "the new leader to reject an offset that does not exist",
        )

        consumers = [self.consumer_at_old_leader(one) for one in (-1, epoch)]
        early = [one.consume(1, 1) for one in consumers]  # it may find the new leader by itself
        self.cluster.network.heal()
        first = [
            message.error() or message.offset()
            for one, messages in zip(consumers, early, strict=True)
            for message in messages or one.consume(1, SETTLE_SECONDS)
        ]
        self.assertEqual(first, [POSITION, POSITION])

    def current(self, field: str) -> int:
        return int(self.cluster.partitions(self.topic, self.new.id)[0][field])

    def fetch_error(self, broker: int, offset: int) -> int:
        partition = {"Partition": 0, "FetchOffset": offset, "PartitionMaxBytes": 1024}
        topics = [{"Topic": self.topic, "Partitions": [partition]}]
        response = self.cluster.ask("Fetch", 12, broker, Topics=topics)
        return int(response["Responses"][0]["Partitions"][0]["ErrorCode"])

    def validation_error(self, epoch: int) -> int:
        topics = [{"Topic": self.topic, "Partitions": [{"Partition": 0, "LeaderEpoch": epoch}]}]
        response = self.cluster.ask("OffsetForLeaderEpoch", 4, self.old.id, Topics=topics)
        return int(response["Topics"][0]["Partitions"][0]["ErrorCode"])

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
