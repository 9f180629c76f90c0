# SPDX-License-Identifier: Apache-2.0
"""While every disk refuses records, groups go on and transactions end."""

import contextlib
import functools
from collections.abc import Sequence
from typing import Any

from confluent_kafka import Consumer, Producer

from coordinator_case import CoordinatorCase, CoordinatorClusterCase
from harness import records, share
from harness.cluster import SETTLE_SECONDS
from harness.disks import Disk, State
from standalone_case import TOPIC, StandaloneCase, beyond_kafka

KAFKA_STORAGE_ERROR = 56


class LowDisksCase(CoordinatorCase):
    def run_low(self, disks: Sequence[Disk]) -> Any:
        """Returns a producer with an open transaction. No group has been used yet."""
        share.create_topic(self.call, TOPIC, 1)
        producer = Producer({"bootstrap.servers": self.bootstrap, "transactional.id": "open"})
        producer.init_transactions(SETTLE_SECONDS)
        producer.begin_transaction()
        for value in (b"first", b"second"):
            producer.produce(TOPIC, value)
        self.assertEqual(producer.flush(SETTLE_SECONDS), 0)
        for disk in disks:
            self.enterContext(disk.being(State.LOW))
        return producer

    def consume_one(self, protocol: str) -> Any:
        settings = {
            "bootstrap.servers": self.bootstrap,
            "group.id": protocol,
            "group.protocol": protocol,
            "auto.offset.reset": "earliest",
            "enable.auto.commit": False,
        }
        with contextlib.closing(Consumer(settings)) as consumer:
            consumer.subscribe([TOPIC])
            record = consumer.poll(SETTLE_SECONDS)
            consumer.commit(record, asynchronous=False)
            return record.value()

    def check_all_goes_on(self, producer: Any) -> None:
        producer.commit_transaction(SETTLE_SECONDS)
        for protocol in ("classic", "consumer"):
            self.assertEqual([self.consume_one(protocol) for _ in range(2)], [b"first", b"second"])
        self.assertEqual(self.join_streams("streams"), 0)
        self.assertEqual(self.alter_share("share", 1), 0)
        self.assertEqual(self.join_share("share"), 0)
        self.assertEqual(self.init("restarted"), 0)
        produce = functools.partial(share.produce, self.call, TOPIC, records.batch([b"refused"]))
        self.wait_until(lambda: share.errors(produce()) == {KAFKA_STORAGE_ERROR}, "a refusal")


@beyond_kafka
class StandaloneTest(StandaloneCase, LowDisksCase):
    settings = StandaloneCase.settings | {"group.initial.rebalance.delay.ms": 0}

    def setUp(self) -> None:
        self.disk = Disk(self.folder)
        self.launcher = ("env", *map("=".join, self.disk.environment.items()))
        super().setUp()

    def test_after_a_restart(self) -> None:
        producer = self.run_low([self.disk])
        self.crash()
        self.check_all_goes_on(producer)


@beyond_kafka
class ClusterTest(CoordinatorClusterCase, LowDisksCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.start_own_cluster({"share.coordinator.state.topic.num.partitions": 3}, 3, "combined")

    def test_after_a_replica_has_left(self) -> None:
        producer = self.run_low(list(map(self.cluster.fit_disk, self.cluster.brokers.values())))
        self.wait_until(lambda: len(self.cluster.partitions(TOPIC)[0]["IsrNodes"]) < 3, "the ISR")
        self.check_all_goes_on(producer)
