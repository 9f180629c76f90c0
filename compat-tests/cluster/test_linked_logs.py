# SPDX-License-Identifier: Apache-2.0
"""Every replica of a linked topic starts where upstream, or the cursor, allows."""

from confluent_kafka import Producer, TopicPartition
from confluent_kafka.admin import AdminClient

from harness import nodes
from harness.replicas import DEBUGGING_CONSUMER
from harness.stored import read_partitions
from harness.workload import create_topic
from linked_case import LinkedCase

EARLIEST, LATEST = -2, -1


class LinkedLogsTest(LinkedCase):
    @classmethod
    def setUpClass(cls) -> None:
        settings = {
            "upstream.mirror.topics": "mirrored",
            "upstream.forward.topics": "forwarded",
            "default.replication.factor": 3,
            "log.retention.check.interval.ms": 100,
        }
        cls.start_with_upstream(settings)

    def offset(self, topic: str, node: int, which: int) -> int:
        asked = [{"Name": topic, "Partitions": [{"PartitionIndex": 0, "Timestamp": which}]}]
        response = self.cluster.ask(
            "ListOffsets", 2, node, ReplicaId=DEBUGGING_CONSUMER, Topics=asked
        )
        return int(response["Topics"][0]["Partitions"][0]["Offset"])

    def await_range(self, topic: str, start: int, end: int) -> None:
        def ranges() -> set[tuple[int, int]]:
            return {
                (self.offset(topic, node, EARLIEST), self.offset(topic, node, LATEST))
                for node in self.cluster.brokers
            }

        self.cluster.wait_for(lambda: ranges() == {(start, end)}, lambda: f"not {ranges()}")

    def test_unsent_records_outlive_retention_under_every_leader(self) -> None:
        self.upstream.stop()
        for topic in ("forwarded", "local"):
            create_topic(self.bootstrap, topic, 1, configs={"retention.ms": "1"})
        for count, replicas in enumerate(([1, 2, 3], [2, 3, 1], [3, 1, 2]), 1):
            for topic in ("forwarded", "local"):
                self.cluster.move_leader(topic, replicas)
                self.write_to(topic, b"value")
            self.await_range("local", count, count)  # this leader has applied retention
            self.await_range("forwarded", 0, count)
        self.upstream.start()
        self.await_range("forwarded", 3, 3)
        self.cluster.move_leader("forwarded", [1, 2, 3])  # one of the two is not the coordinator
        self.write_to("forwarded", b"value")
        self.await_range("forwarded", 4, 4)
        self.assertEqual(len(read_partitions(self.upstream.bootstrap, "forwarded", 1)[0]), 4)

    def test_followers_restart_at_upstreams_log_start(self) -> None:
        create_topic(self.bootstrap, "mirrored", 1, copies=1)
        self.write_to("mirrored", b"value")
        self.await_range("mirrored", 0, 1)
        nodes.stop_together(self.cluster.brokers.values())
        producer = Producer({"bootstrap.servers": self.upstream.bootstrap})
        for _ in range(9):
            producer.produce("mirrored", b"value")
        self.assertEqual(producer.flush(30), 0)
        admin = AdminClient({"bootstrap.servers": self.upstream.bootstrap})
        for deleted in admin.delete_records([TopicPartition("mirrored", 0, 5)]).values():
            deleted.result()
        self.cluster.mend()
        self.cluster.wait_until_complete()
        self.await_range("mirrored", 5, 10)
