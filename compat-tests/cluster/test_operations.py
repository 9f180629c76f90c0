# SPDX-License-Identifier: Apache-2.0
"""Replaced disks, backups, addresses that change hands, configs set at a controller."""

import itertools
import os
import unittest
from collections.abc import Sequence

from confluent_kafka import Producer

from harness import committed
from harness.cluster import SETTLE_SECONDS, broker_kinds
from harness.cluster_case import ClusterCase
from harness.control import page
from harness.nodes import Node
from harness.retries import retried
from harness.stored import read_partitions
from harness.workload import create_topic, differences
from operations import delete_with_retries
from test_coordinators import TRANSACTION, coordinator_of
from test_elections import UNCLEAN
from test_trouble import TroubleCase

VALUES = [b"%d" % number for number in range(1000)]
BROKER_CONFIG = 4  # a type of resource


def setUpModule() -> None:
    if "java" in broker_kinds():
        raise unittest.SkipTest("these tests ask for more than Java brokers do")


class UnderLoadTest(TroubleCase):
    def test_each_operation_loses_nothing(self) -> None:
        trouble = self.prepare()
        self.run_round(trouble, trouble.operations.kinds())

    @classmethod
    def setUpClass(cls) -> None:
        cls.start_own_cluster(
            {}, controllers=3, controller_kind=os.environ.get("COMPAT_CONTROLLERS", "combined")
        )


class OperationsCase(ClusterCase):
    controller_kind = "gneiss"

    @classmethod
    def setUpClass(cls) -> None:
        cls.start_own_cluster({}, controller_kind=cls.controller_kind)

    def topic_on(self, replicas: Sequence[Node], **configs: str) -> str:
        topic = self.unique("placed")
        settings = {name.replace("_", "."): value for name, value in configs.items()}
        create_topic(self.bootstrap, topic, 1, len(replicas), settings)
        if len(replicas) < 3:  # it would stay offline when a later test replaces a disk
            self.addCleanup(delete_with_retries, self.cluster, topic)
        self.cluster.move_leader(topic, [one.id for one in replicas])
        return topic

    def assert_has(self, topic: str, values: Sequence[bytes]) -> None:
        self.assert_nothing_wrong(differences(self.cluster, [topic]))
        stored = [value for _, value in read_partitions(self.bootstrap, topic, 1)[0]]
        self.assertEqual(len(stored), len(values))
        self.assertEqual(stored, values)

    def await_isr(self, topic: str, *isr: Node) -> None:
        wanted = {one.id for one in isr}
        self.cluster.wait_for(
            lambda: set(self.cluster.partitions(topic)[0]["IsrNodes"]) == wanted, f"ISR {wanted}"
        )


class OurBrokersTest(OperationsCase):
    def test_an_empty_broker_does_not_lead_after_a_kill_of_all_in_any_order_of_return(self) -> None:
        empty, *others = self.cluster.brokers.values()
        topics = [self.topic_on(order) for order in itertools.permutations([empty, *others])]
        for topic in topics:
            self.write_to(topic, *VALUES)
        (controller,) = self.cluster.controllers.values()
        for position in (2, 1, 0):
            for node in self.cluster.everyone():
                node.kill()
            self.cluster.replace_disk(empty)
            controller.start()
            for broker in [*others[:position], empty, *others[position:]]:
                self.cluster.start_and_wait(broker)
            for topic in topics:
                self.assert_has(topic, VALUES)

    def test_the_longest_log_is_awaited_and_elected_though_a_shorter_one_comes_first(self) -> None:
        empty, short, complete = self.cluster.brokers.values()
        topic = self.topic_on([empty, short, complete])
        self.write_to(topic, *VALUES[:500])
        short.stop()
        self.write_to(topic, *VALUES[500:])
        complete.kill()
        self.await_isr(topic, empty)
        empty.stop()
        self.cluster.replace_disk(empty)
        for broker in (short, empty):
            self.cluster.start_and_wait(broker)
        self.assertEqual(self.cluster.partitions(topic, empty.id)[0]["LeaderId"], -1)
        self.assertRegex(page(short, "/metrics"), r"\ngneiss_offline_partitions [1-9]")
        empty.stop()  # it must not forget
        for broker in (empty, complete):
            self.cluster.start_and_wait(broker)
        self.assert_has(topic, VALUES)
        self.assertEqual(
            self.cluster.partitions(topic)[0]["ReplicaNodes"], list(self.cluster.brokers)
        )

    def test_an_operator_decides_if_the_only_complete_replica_is_blank(self) -> None:
        empty, behind, _ = self.cluster.brokers.values()
        topic = self.topic_on([empty, behind], min_insync_replicas="1")
        self.write_to(topic, *VALUES)
        behind.stop()
        empty.stop()
        self.cluster.replace_disk(empty)
        for broker in (behind, empty):
            self.cluster.start_and_wait(broker)
        (controller,) = self.cluster.controllers.values()
        self.await_log(empty if controller.is_java else controller, "records lack their disks")
        self.assertEqual(self.cluster.partitions(topic)[0]["LeaderId"], -1)
        self.cluster.ask("ElectLeaders", 2, ElectionType=UNCLEAN, TopicPartitions=None)
        self.assert_has(topic, VALUES)

    def test_a_retention_with_a_unit_that_is_set_at_the_controller_deletes_nothing(self) -> None:
        broker = self.cluster.brokers[1]
        topic = self.topic_on([broker])
        self.write_to(topic, *VALUES)
        config = {"Name": "log.retention.ms", "ConfigOperation": 0, "Value": "7d"}
        default = {"ResourceType": BROKER_CONFIG, "ResourceName": "", "Configs": [config]}
        controller = self.cluster.active_controller()
        response = self.cluster.ask("IncrementalAlterConfigs", 1, controller, Resources=[default])
        self.assertEqual(response["Responses"][0]["ErrorCode"], 0)
        broker.stop()
        self.cluster.start_and_wait(broker)
        asked = {"ResourceType": 2, "ResourceName": topic, "ConfigurationKeys": ["retention.ms"]}
        (described,) = self.cluster.ask("DescribeConfigs", 4, broker.id, Resources=[asked])[
            "Results"
        ]
        self.assertEqual(described["Configs"][0]["Value"], "-1")
        self.assert_has(topic, VALUES)

    def test_a_partition_under_min_isr_does_not_hold_back_the_markers_of_others(self) -> None:
        coordinator, dying, other = self.cluster.brokers.values()
        coordinator_of(self.cluster, TRANSACTION, "markers")
        self.cluster.move_leader("__transaction_state", [coordinator.id, other.id])
        short = self.topic_on([coordinator, dying], min_insync_replicas="2")
        healthy = self.topic_on([dying, other, coordinator])
        producer = Producer(
            {"bootstrap.servers": self.bootstrap, "transactional.id": "markers", "log_level": 0}
        )
        retried(producer.init_transactions, SETTLE_SECONDS)
        producer.begin_transaction()
        for topic in (short, healthy):
            producer.produce(topic, b"record", partition=0)
        self.assertEqual(producer.flush(SETTLE_SECONDS), 0)
        ask = self.cluster.ask
        described = ask("DescribeTransactions", 0, coordinator.id, TransactionalIds=["markers"])
        (state,) = described["TransactionStates"]
        ids = {name: state[name] for name in ("TransactionalId", "ProducerId", "ProducerEpoch")}
        dying.kill()
        # Exactly one request: a client's retry gets CONCURRENT_TRANSACTIONS while a marker is due.
        self.assertEqual(ask("EndTxn", 3, coordinator.id, Committed=True, **ids)["ErrorCode"], 0)
        reader = committed.Follower(other.place.relay, [healthy], 1)
        self.addCleanup(reader.stop)
        self.cluster.wait_for(lambda: reader.got[healthy], "the committed record")

    def test_a_failover_shows_in_the_log_and_in_the_metrics(self) -> None:
        old, new, third = self.cluster.brokers.values()
        topic = self.topic_on([old, new, third])
        new.stop()  # the bursts of earlier tests hide nothing then
        new.start()
        self.cluster.wait_until_complete()
        old.kill()
        self.await_log(new, f"leader changed partition={topic}-0 leader={new.id} leader_epoch=")
        self.await_log(new, f"ISR shrunk partition={topic}-0 leader={new.id}")
        self.await_log(new, f"broker fenced broker={old.id}")
        metrics = page(new, "/metrics")
        for line in (
            "leader_partitions [1-9]",
            "fenced_brokers 1",
            "broker_fenced 0",
            "controller_connected 1",
        ):
            self.assertRegex(metrics, f"\ngneiss_{line}")
        self.cluster.controllers[self.cluster.active_controller()].sleep()
        self.cluster.wait_for(
            lambda: "\ngneiss_controller_connected 0" in page(new, "/metrics"), "the lost contact"
        )


class OurBrokersUnderKafkaTest(OurBrokersTest):
    """Under Kafka's controller the brokers themselves have to get the longest log elected."""

    controller_kind = "java"


class BesideJavaTest(OperationsCase):
    java: Node

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.java = cls.cluster.add("java", {"replica.fetch.max.bytes": 10 << 20})

    def test_a_java_follower_catches_up_with_more_than_a_segment(self) -> None:
        leader = self.cluster.brokers[1]
        topic = self.topic_on([leader], segment_bytes=str(1 << 20))
        self.write_to(topic, *[bytes(100_000)] * 30)
        self.cluster.move_leader(topic, [leader.id, self.java.id])
        self.assert_nothing_wrong(differences(self.cluster, [topic]))

    def test_a_java_replica_is_elected_for_our_empty_leader(self) -> None:
        empty = self.cluster.brokers[2]
        topic = self.topic_on([empty, self.java], min_insync_replicas="2")
        self.write_to(topic, *VALUES)
        self.java.kill()
        self.await_isr(topic, empty)
        empty.stop()
        self.cluster.replace_disk(empty)
        self.cluster.mend()
        self.assert_has(topic, VALUES)

    def test_our_follower_keeps_its_records_when_an_empty_java_broker_is_elected(self) -> None:
        follower = self.cluster.brokers[3]
        topic = self.topic_on([self.java, follower], min_insync_replicas="1")
        self.write_to(topic, *VALUES)
        follower.stop()
        self.java.stop()
        self.cluster.replace_disk(self.java)
        self.cluster.start_and_wait(self.java)
        elect = {"ElectionType": UNCLEAN, "TopicPartitions": [{"Topic": topic, "Partitions": [0]}]}

        def is_elected(broker: Node) -> bool:
            self.cluster.ask("ElectLeaders", 2, **elect)
            return bool(self.cluster.partitions(topic)[0]["LeaderId"] == broker.id)

        self.cluster.wait_for(lambda: is_elected(self.java), "the empty broker to lead")
        follower.start()
        self.await_log(follower, "refusing to truncate committed records")
        self.java.sleep()  # and as the log line says
        self.cluster.wait_for(lambda: is_elected(follower), "our broker to lead")
        self.java.wake()
        self.assert_has(topic, VALUES)


class BesideJavaUnderKafkaTest(BesideJavaTest):
    controller_kind = "java"
