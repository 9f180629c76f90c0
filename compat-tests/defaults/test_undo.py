# SPDX-License-Identifier: Apache-2.0
"""A deleted topic comes back while its producer and its consumer run."""

import collections
import itertools
import shutil

from confluent_kafka import Consumer, KafkaError, Message, Producer

from defaults_case import TOPIC, DefaultsCase
from harness import backup
from harness.deployment import SECONDS
from harness.stored import read_partitions
from harness.waiting import wait_until

BUCKET = {
    "remote.log.storage.system.enable": "true",
    "gneiss.remote.url": "file://{folder}/bucket",
    "gneiss.remote.backup": "true",
}
PARTITIONS, KEYS = 3, 12


class StandaloneTest(DefaultsCase):
    def setUp(self) -> None:
        self.deploy(BUCKET)
        self.create("orders", PARTITIONS, max_message_bytes="12345")
        self.bootstrap = self.deployment.bootstrap
        self.client = {"bootstrap.servers": self.bootstrap, "log_level": 0}
        self.producer = Producer(
            self.client | {"topic.metadata.refresh.interval.ms": 200, "max.in.flight": 1}
        )
        self.numbers = itertools.count()
        self.acknowledged: list[bytes] = []

    def send(self, count: int) -> None:
        def note(error: KafkaError | None, message: Message) -> None:
            if error is None:
                self.acknowledged.append(message.value() or b"")

        for number in itertools.islice(self.numbers, count):
            self.producer.produce(
                "orders", b"%d" % number, b"k%d" % (number % KEYS), on_delivery=note
            )
        self.assertEqual(self.producer.flush(SECONDS), 0)

    def delete_under_the_producer(self) -> None:
        self.call("DeleteTopics", 5, TopicNames=["orders"], TimeoutMs=30_000)

        def is_created_again() -> bool:
            return (
                len(self.producer.list_topics("orders", SECONDS).topics["orders"].partitions) == 1
            )

        wait_until(is_created_again, "the newer topic", SECONDS)

    def test_replace_keeps_the_records_of_both_in_order(self) -> None:
        self.send(120)
        self.delete_under_the_producer()
        at_once = [{"Name": "gneiss.remote.delete.delay.ms", "Value": "0"}]
        resource = {"ResourceType": TOPIC, "ResourceName": "orders", "Configs": at_once}
        self.call("IncrementalAlterConfigs", 1, Resources=[resource])
        self.send(60)
        self.assertIn("--replace", backup.run(self.bootstrap, "undo", "orders", codes=(1,)))
        self.assertIn("newer topic: 60.", backup.run(self.bootstrap, "undo", "orders", "--replace"))
        wait_until(
            lambda: (
                len(self.producer.list_topics("orders", SECONDS).topics["orders"].partitions) > 1
            ),
            "the restored topic",
            SECONDS,
        )
        self.send(60)
        by_key = collections.defaultdict(list)
        for partition, stored in read_partitions(self.bootstrap, "orders", PARTITIONS).items():
            for _, value in stored:
                by_key[int(value) % KEYS, partition].append(int(value))
        expected = [list(range(key, 240, KEYS)) for key in range(KEYS)]
        self.assertEqual([by_key[one] for one in sorted(by_key)], expected)
        self.assertEqual(self.config(self.nodes[0], "orders", "max.message.bytes"), "12345")
        topics = self.call("Metadata", 9, Topics=None)["Topics"]
        self.assertEqual([one["Name"] for one in topics if not one["IsInternal"]], ["orders"])

    def test_the_newer_topic_stays_unless_it_can_be_replaced(self) -> None:
        self.send(KEYS)
        self.delete_under_the_producer()
        self.send(KEYS)
        replace = ["undo", "orders", "--replace"]
        error = backup.run(self.bootstrap, *replace, "--replication-factor=5", codes=(1,))
        self.assertIn("replication factor", error)
        (newer,) = self.call("Metadata", 12, Topics=[{"Name": "orders"}])["Topics"]
        obstacle = self.folder / "bucket" / "topics" / f"orders.{newer['TopicId']}"
        shutil.rmtree(obstacle, ignore_errors=True)
        obstacle.touch()  # no object can be stored below a file
        self.assertIn("The newer topic stays", backup.run(self.bootstrap, *replace, codes=(1,)))
        self.send(KEYS)
        self.assertEqual(self.read("orders"), self.acknowledged[KEYS:])

    def test_a_running_consumer_gets_its_backlog(self) -> None:
        consumer = Consumer(
            self.client
            | {
                "group.id": "billing",
                "heartbeat.interval.ms": 200,
                "topic.metadata.refresh.interval.ms": 200,
            }
        )
        self.addCleanup(consumer.close)
        self.send(KEYS)
        self.call("FindCoordinator", 2, Key="billing")
        starts = [{"PartitionIndex": one, "CommittedOffset": 0} for one in range(PARTITIONS)]
        self.call(
            "OffsetCommit", 8, GroupId="billing", Topics=[{"Name": "orders", "Partitions": starts}]
        )
        consumer.subscribe(["orders"])
        seen: set[bytes | None] = set()

        def await_all(values: list[bytes]) -> None:
            def has_all() -> bool:
                seen.update(one.value() for one in consumer.consume(100, 0.1) if not one.error())
                return seen.issuperset(values)

            wait_until(has_all, lambda: f"{sorted(set(values) - seen)}", SECONDS)

        def await_any() -> None:
            """The consumer starts at the end of a partition for which it has no offset."""

            def has_any() -> bool:
                self.send(KEYS)
                return any(not one.error() for one in consumer.consume(1000, 0.2))

            wait_until(has_any, "a record", SECONDS)

        await_all(self.acknowledged)
        consumer.commit(asynchronous=False)
        done = len(self.acknowledged)
        paused = consumer.assignment()
        consumer.pause(paused)
        self.send(60)
        self.delete_under_the_producer()
        consumer.resume(paused)
        self.send(120)
        await_any()
        consumer.commit(asynchronous=False)  # a position in the newer topic
        backup.run(self.bootstrap, "undo", "orders", "--replace")
        seen.clear()
        await_all(self.acknowledged[done:])
        self.assertFalse(seen.intersection(self.acknowledged[:done]))


class ClusterTest(StandaloneTest):
    size = 3
