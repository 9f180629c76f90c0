# SPDX-License-Identifier: Apache-2.0
"""A disk of a broker fails or is full, and others take over."""

import pathlib
import time

from confluent_kafka import Producer

from harness.cluster_case import ClusterCase
from harness.control import page
from harness.disks import State
from harness.nodes import Node
from harness.seeds import random_bytes
from harness.workload import Records, create_topic, differences
from test_absence import has_stores

PARTITIONS = 6
# A partition that gets so much at once writes into a file of its own, which it has to make.
LARGE = 500_000
LARGE_RECORDS = 8
WATCHED_SECONDS = 3


class DisksTest(ClusterCase):
    def setUp(self) -> None:
        super().setUp()
        ours = [broker for broker in self.cluster.brokers.values() if has_stores(broker)]
        if not ours:
            self.skipTest("a Java broker stops with its disk")
        self.broker = ours[-1]
        self.kept = self.led_topic("kept")
        self.write(self.kept, set(range(PARTITIONS)))  # a partition without records may move
        self.disk = self.add_disk(self.broker)

    def led_topic(self, name: str) -> str:
        """One that the broker leads. A new partition goes to the disk with the fewest."""
        topic = self.unique(name)
        create_topic(self.bootstrap, topic, PARTITIONS)
        others = [broker for broker in self.cluster.brokers if broker != self.broker.id]
        self.cluster.move_leader(topic, [self.broker.id, *others])
        return topic

    def add_disk(self, broker: Node) -> pathlib.Path:
        first, disk = broker.place.folder / "data", broker.place.folder / "data-2"
        broker.stop()
        broker.set_flag("data_dir", f"{first},{disk}")
        broker.start()
        self.cluster.wait_until_complete()
        return disk

    def partitions_on(self, disk: pathlib.Path, topic: str) -> set[int]:
        told = self.cluster.ask("DescribeLogDirs", 4, self.broker.id, Topics=None)
        return {
            partition["PartitionIndex"]
            for directory in told["Results"]
            if directory["LogDir"] == str(disk)
            for found in directory["Topics"]
            if found["Name"] == topic
            for partition in found["Partitions"]
        }

    def write(self, topic: str, partitions: set[int], size: int = 1, records: int = 1) -> None:
        producer = Producer({"bootstrap.servers": self.bootstrap, "acks": "all"})
        for partition in partitions:
            for _ in range(records):
                producer.produce(topic, random_bytes(size), partition=partition)
        self.assertEqual(producer.flush(60), 0)

    def without_it(self, topic: str) -> set[int]:
        """The partitions that the broker neither leads nor is in sync with."""
        partitions = self.cluster.partitions(topic)
        return {p for p, told in partitions.items() if self.broker.id not in told["IsrNodes"]}

    def test_others_take_over_what_lies_on_a_disk_that_was_pulled(self) -> None:
        records = self.run_beside(Records(self.cluster, self.unique("beside")))
        topic = self.led_topic("pulled")
        self.write(topic, set(range(PARTITIONS)))
        lost = self.partitions_on(self.disk, topic)
        self.assertTrue(lost)
        self.assertFalse(self.partitions_on(self.disk, self.kept))
        pulled = self.disk.rename(self.disk.with_name("pulled"))
        self.addCleanup(lambda: pulled.exists() and pulled.rename(self.disk))
        began = time.monotonic()
        self.write(topic, {min(lost)}, LARGE, LARGE_RECORDS)  # no producer has to give up
        self.say(f"written to again after {time.monotonic() - began:.1f} s")
        self.cluster.wait_for(lambda: self.without_it(topic) == lost, f"{lost} to go to others")
        # It must not come back, though it looks up to date where nobody writes.
        began = time.monotonic()
        while time.monotonic() - began < WATCHED_SECONDS:
            self.assertEqual(self.without_it(topic), lost)
        self.assertFalse(self.without_it(self.kept))
        self.write(self.kept, {0})
        self.assertIn("failed over to other brokers", page(self.broker, "/readyz"))

        self.broker.kill()
        pulled.rename(self.disk)
        self.broker.start()
        self.cluster.wait_until_complete()
        self.write(topic, lost)
        self.assertNotIn("failed over to other brokers", page(self.broker, "/readyz"))
        wrong = records.stop() + records.check()
        self.assert_nothing_wrong(wrong + differences(self.cluster, [topic, records.topic]))


class FullDiskTest(ClusterCase):
    def test_others_lead_while_a_disk_is_full_and_it_is_over_by_itself(self) -> None:
        records = self.run_beside(Records(self.cluster, self.unique("full")))
        records.wait_for_progress()
        broker, *others = self.cluster.brokers.values()
        if not has_stores(broker):
            self.skipTest("a Java broker stops with its disk")
        disk = self.cluster.fit_disk(broker)
        self.cluster.move_leader(records.topic, [broker.id, *(other.id for other in others)])
        with disk.being(State.FULL):
            self.cluster.wait_for(lambda: "the disk is full" in page(broker, "/readyz"), "/readyz")
            self.assertRegex(page(broker, "/readyz"), "^not ready")
            self.say(f"went on after {records.wait_for_progress():.1f} s")
            self.assertNotEqual(self.cluster.leader(records.topic), broker.id)
        self.cluster.wait_until_complete()
        self.assertRegex(page(broker, "/readyz"), "^ready")

        broker.kill()
        with disk.being(State.FULL):
            broker.start()
            self.cluster.wait_for(lambda: "waiting for disk space" in broker.log_tail(), "the line")
        self.cluster.wait_until_complete()
        wrong = records.stop() + records.check()
        self.assert_nothing_wrong(wrong + differences(self.cluster, [records.topic]))
