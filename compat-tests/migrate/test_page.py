# SPDX-License-Identifier: Apache-2.0
"""docs/migrate.md under load: every record is stored once and read once."""

import collections
import os
import pathlib
import shlex
import subprocess
import tempfile
import unittest
from collections.abc import Collection, Iterator

from confluent_kafka import (
    OFFSET_INVALID,
    Consumer,
    KafkaException,
    Producer,
    TopicPartition,
)
from confluent_kafka.admin import AdminClient

from harness import committed
from harness.broker_process import BrokerProcess
from harness.cluster import Cluster
from harness.nodes import Node, Place
from harness.page import DOCS, Page
from harness.process import WITH_PARENT
from harness.stored import read_partitions
from harness.workload import PARTITIONS, Records, create_topic

SOLE = {"offsets.topic.replication.factor": 1, "transaction.state.log.replication.factor": 1}
KAFKA, OURS, ALONE = 1, 11, 21
RECORDS = 300
COMMITTED = 40
ASK_SECONDS = 30
MIRROR_SECONDS = 150


class PageCase(unittest.TestCase):
    """One of Kafka's brokers, with one controller, and the page."""

    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"])
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.cluster = Cluster(
            self.folder, ["java"], controllers=1, settings=SOLE, controller_kind="java"
        )
        self.enterContext(self.cluster)
        (controller,) = self.cluster.controllers.values()
        self.ours = self.cluster.place(OURS)
        self.page = Page(
            self.folder,
            {
                "10.0.0.1:9092": self.cluster.brokers[KAFKA].place.relay,
                "10.0.0.1:9093": controller.place.relay,
                "10.0.0.11:9092": self.ours.address,
                "/var/lib/gneiss": str(self.ours.folder / "data"),
                "1,2,3": str(KAFKA),
                "11,12,13": str(OURS),
            },
            DOCS / "migrate.md",
        )
        self.page.add_kafka_tools()
        self.page.add_program("gneiss", shlex.split(os.environ["COMPAT_BROKER"])[:1])
        (self.folder / "admin.properties").touch()
        theirs = self.cluster.brokers[KAFKA].place.folder / "server.properties"
        (self.folder / "kafka.properties").write_text(theirs.read_text())

    def make_node(self, place: Place, flags: list[str]) -> Node:
        program = shlex.split(os.environ["COMPAT_BROKER"])
        return Node(place, ["env", "-C", str(self.folder), *program, *flags])

    def start(self, place: Place, flags: list[str]) -> Node:
        """A broker of ours. Returns when it serves."""
        node = self.make_node(place, flags)
        before = node.log.stat().st_size if node.log.exists() else 0
        node.start()
        self.addCleanup(node.kill)

        def serves() -> bool:
            if not node.running:
                raise AssertionError(f"the broker ended:\n{node.log_tail()}")
            return b"ready listeners=" in node.log.read_bytes()[before:]

        self.cluster.wait_for(serves, "our broker to serve")
        return node

    def write(self, bootstrap: str, topic: str) -> dict[int, list[bytes]]:
        """partition -> values"""
        producer = Producer({"bootstrap.servers": bootstrap})
        for number in range(RECORDS):
            producer.produce(topic, str(number), partition=number % PARTITIONS)
        self.assertEqual(producer.flush(60), 0)
        return {p: [b"%d" % n for n in range(p, RECORDS, PARTITIONS)] for p in range(PARTITIONS)}

    def commit(self, bootstrap: str) -> None:
        """Of the group `readers`, in all partitions of `orders`."""
        consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": "readers"})
        offsets = [
            TopicPartition("orders", partition, COMMITTED) for partition in range(PARTITIONS)
        ]

        def is_done() -> bool:
            try:
                consumer.commit(offsets=offsets, asynchronous=False)
            except KafkaException:  # the coordinator is on its way
                return False
            return True

        self.cluster.wait_for(is_done, "a commit")
        consumer.close()

    def wait_for_offsets(self, bootstrap: str, wanted: Collection[int]) -> None:
        """Until that group has one of these in each partition."""
        consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": "readers"})
        asked = [TopicPartition("orders", partition) for partition in range(PARTITIONS)]

        def found() -> list[int]:
            try:
                return [one.offset for one in consumer.committed(asked, ASK_SECONDS)]
            except KafkaException:  # the coordinator is on its way
                return []

        def is_there() -> bool:
            offsets = found()
            return bool(offsets) and all(offset in wanted for offset in offsets)

        self.cluster.wait_for(is_there, lambda: f"{wanted}, not {found()}", MIRROR_SECONDS)
        consumer.close()

    def read_once(self, follower: committed.Follower, topic: str) -> list[str]:
        """What was not, as sentences, once all is written."""
        stored = committed.read_all(self.cluster.bootstrap, topic, PARTITIONS)
        got = follower.got[topic]
        self.cluster.wait_for(lambda: len(got) >= len(stored), f"{len(stored)} records to be read")
        follower.stop()
        times = collections.Counter((one.partition(), one.offset()) for one in got)
        return [f"{place} was read {count} times" for place, count in times.items() if count != 1]


class SharedControllersTest(PageCase):
    def test_topics_move_to_our_brokers_and_back(self) -> None:
        records = Records(self.cluster, "orders", copies=1)
        self.addCleanup(records.stop)
        follower = committed.Follower(self.cluster.bootstrap, [records.topic], PARTITIONS)
        self.addCleanup(follower.stop)
        kafka = self.cluster.brokers[KAFKA]
        self.page.run(*self.page.commands("Check the cluster"))
        for command in self.steps("From Kafka to Gneiss"):
            if "unregister" in command:
                kafka.stop()
            self.page.run(command)
            records.wait_for_progress()
        self.assertEqual(self.leaders(), {OURS})

        kafka.start()
        self.cluster.wait_for(lambda: self.cluster.metadata(KAFKA), "Kafka's broker to be back")
        for command in self.steps("From Gneiss to Kafka"):
            if "unregister" in command:
                self.cluster.brokers.pop(OURS).stop()
            self.page.run(command)
            records.wait_for_progress()
        self.assertEqual(self.leaders(), {KAFKA})

        wrong = records.stop() + records.check() + self.read_once(follower, records.topic)
        self.assertEqual(wrong, [])

    def steps(self, heading: str) -> Iterator[str]:
        for command in self.page.commands(heading):
            if command.startswith("gneiss "):
                self.cluster.brokers[OURS] = self.start(self.ours, shlex.split(command)[1:])
            else:
                yield command

    def leaders(self) -> set[int]:
        """Of all partitions, of internal topics too."""
        topics = self.cluster.metadata()["Topics"]
        return {one["LeaderId"] for topic in topics for one in topic["Partitions"]}


class OneBrokerTest(PageCase):
    def test_a_broker_joins_with_its_data_and_leaves_again(self) -> None:
        alone = self.cluster.place(ALONE)
        self.page.words["10.0.0.21:9092"] = alone.address
        self.page.words["/var/lib/gneiss"] = str(alone.folder / "data")
        broker = self.run_alone(alone)
        create_topic(alone.address, "orders", PARTITIONS, copies=1)
        written = self.write(alone.address, "orders")
        self.commit(alone.address)
        broker.stop()
        # There are groups in the cluster.
        self.wait_for_offsets(self.cluster.bootstrap, {OFFSET_INVALID})

        join, *copies = self.page.commands("From standalone to a cluster")
        self.kill_on_the_way(alone, shlex.split(join)[1:])
        broker = self.start(alone, shlex.split(join)[1:])
        self.cluster.brokers[ALONE] = broker
        self.assertEqual(values(alone.address, "orders"), written)
        self.wait_for_offsets(alone.address, {COMMITTED})
        for command in copies:
            self.page.run(command)

        def in_sync() -> set[int]:
            return set(self.cluster.partitions("orders")[0]["IsrNodes"])

        self.cluster.wait_for(lambda: in_sync() == {ALONE, KAFKA}, "Kafka's broker to have a copy")
        more = self.write(self.cluster.bootstrap, "orders")
        both = {partition: written[partition] + more[partition] for partition in written}
        self.cluster.move_leader("__consumer_offsets", [ALONE, KAFKA])
        self.assertEqual(values(self.cluster.bootstrap, "orders"), both)
        self.cluster.brokers.pop(ALONE).stop()

        (leave,) = self.page.commands("From a cluster to standalone")
        broker = self.start(alone, shlex.split(leave)[1:])
        self.assertEqual(values(alone.address, "orders"), both)
        self.wait_for_offsets(alone.address, {COMMITTED})
        broker.stop()

    def kill_on_the_way(self, place: Place, flags: list[str]) -> None:
        """Somewhere behind the first change of the cluster; the same command has to go on."""
        node = self.make_node(place, flags)
        node.start()
        self.cluster.wait_for(
            lambda: b"topics created in the cluster" in node.log.read_bytes(), "the first step"
        )
        node.kill()

    def run_alone(self, place: Place) -> Node:
        flags = [f"--data_dir={place.folder / 'data'}", f"--listeners=PLAINTEXT://{place.address}"]
        return self.start(place, flags)


class MirrorMakerTest(PageCase):
    def test_a_topic_and_its_groups_are_copied(self) -> None:
        command = shlex.split(os.environ["COMPAT_BROKER"])
        alone = BrokerProcess(command, self.folder / "alone", self.folder / "alone.log")
        alone.start()
        self.addCleanup(alone.kill)
        self.page.words["10.0.0.11:9092"] = alone.bootstrap
        create_topic(self.cluster.bootstrap, "orders", PARTITIONS, copies=1)
        written = self.write(self.cluster.bootstrap, "orders")
        self.commit(self.cluster.bootstrap)

        (mirror,) = self.page.commands("With MirrorMaker")
        with open(self.folder / "mirror.properties", "a", encoding="utf-8") as settings:
            for what in ("emit.checkpoints", "sync.group.offsets", "refresh.groups"):
                settings.write(f"{what}.interval.seconds=1\n")
            settings.write("plugin.discovery=service_load\n")
        with open(self.folder / "mirror.log", "wb") as log:
            process = subprocess.Popen(
                [*WITH_PARENT, "sh", "-ec", f"exec {mirror}"],
                cwd=self.folder,
                env=self.page.environment,
                stdout=log,
                stderr=log,
            )
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

        def copied() -> bool:
            if process.poll() is not None:
                log = (self.folder / "mirror.log").read_text(encoding="utf-8")
                raise AssertionError(f"MirrorMaker ended:\n{log[-3000:]}")
            return values(alone.bootstrap, "orders") == written

        self.cluster.wait_for(copied, "the records to be copied", MIRROR_SECONDS)
        # None is skipped, but MirrorMaker knows only some pairs of offsets.
        self.wait_for_offsets(alone.bootstrap, range(1, COMMITTED + 1))


def values(bootstrap: str, topic: str) -> dict[int, list[bytes]]:
    """Nothing before the topic is there."""
    admin = AdminClient({"bootstrap.servers": bootstrap})
    found = admin.list_topics(timeout=ASK_SECONDS).topics
    if topic not in found or len(found[topic].partitions) < PARTITIONS:
        return {}
    stored = read_partitions(bootstrap, topic, PARTITIONS)
    return {partition: [value for _, value in messages] for partition, messages in stored.items()}


if __name__ == "__main__":
    unittest.main()
