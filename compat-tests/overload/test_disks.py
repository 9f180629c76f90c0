# SPDX-License-Identifier: Apache-2.0
"""Node 1 has two log directories. The topic "bad" is in the one that hangs, "good" in the other."""

import contextlib
import os
import socket
from typing import Any

from harness import crowds, records
from harness.control import page
from harness.deployment import Deployment
from harness.disks import Disk, State
from harness.waiting import wait_until
from overload_case import SECONDS, OverloadCase, metric_of

LARGE = records.batch([os.urandom(900_000)])
NEVER = 3_600_000
TOPIC_RESOURCE = 2


class DisksTest(OverloadCase):
    def deploy(
        self,
        replicas: list[int],
        partitions: int = 1,
        stall_timeout_ms: int = NEVER,
        bad_has_metadata: bool = False,
    ) -> None:
        """Each first partition has batches in an SST that has not been read yet."""
        settings = {
            "gneiss.log.dir.stall.timeout.ms": str(stall_timeout_ms),
            "replica.lag.time.max.ms": str(NEVER),
            "gneiss.log.scan.bytes.per.second": "0",
            "queued.max.request.bytes": str(16 << 20),
            "socket.request.max.bytes": str(16 << 20),
        }
        stack = self.enterContext(contextlib.ExitStack())
        self.nodes = Deployment(stack, self.folder, len(replicas), settings)
        self.node = self.nodes.nodes[0]
        self.log_dirs = [self.node.place.folder / "data", self.folder / "second"]
        names = ("bad", "good") if bad_has_metadata else ("good", "bad")
        self.dirs = dict(zip(names, self.log_dirs, strict=True))
        self.disk = Disk(self.folder)
        self.node.environment = self.disk.environment | {
            "COMPAT_DISK_DIRECTORY": str(self.dirs["bad"])
        }
        self.restart()
        for topic, count in ("good", 1), ("bad", partitions):
            assignments = [{"PartitionIndex": i, "BrokerIds": replicas} for i in range(count)]
            wanted = {"NumPartitions": -1, "ReplicationFactor": -1, "Assignments": assignments}
            self.nodes.call("CreateTopics", 5, Topics=[{"Name": topic, **wanted}])
            fields = crowds.produce_fields(topic, records.batch([b"first"]), range(count))
            self.nodes.call("Produce", crowds.PRODUCE_VERSION, **fields)
            crowds.move_topic(self.client, topic, count, str(self.dirs[topic]))
            for _ in range(2):  # for a segment, which the stop turns into an SST
                self.nodes.call(
                    "Produce", crowds.PRODUCE_VERSION, **crowds.produce_fields(topic, LARGE)
                )
        self.restart()

        def is_settled() -> bool:
            self.client.call("ElectLeaders", 2, TopicPartitions=None)
            states = self.states("good") + self.states("bad")
            return all(
                (one["LeaderId"], len(one["IsrNodes"])) == (replicas[0], len(replicas))
                for one in states
            )

        wait_until(is_settled, "the preferred leaders", SECONDS, 0.2)

    def restart(self) -> None:
        self.nodes.await_ready()
        self.node.stop()
        self.nodes.start(self.node, "--data_dir=" + ",".join(map(str, self.log_dirs)))
        self.nodes.await_ready()
        self.client = self.connect(self.node.place.port)

    def states(self, topic: str) -> Any:
        return self.nodes.call("Metadata", 12, Topics=[{"Name": topic}])["Topics"][0]["Partitions"]

    def metric(self, name: str, **labels: object) -> float:
        return metric_of(page(self.node, "/metrics"), name, **labels)

    def alter(self, topic: str, name: str, value: int) -> None:
        configs = [{"Name": name, "Value": str(value)}]
        change = {"ResourceType": TOPIC_RESOURCE, "ResourceName": topic, "Configs": configs}
        self.call("IncrementalAlterConfigs", 1, Resources=[change])

    def readable(self) -> set[str]:
        fields = crowds.fetch_fields({"bad": [0], "good": [0]}, 2)
        topics = self.call("Fetch", crowds.FETCH_VERSION, **fields)["Responses"]
        return {one["Topic"] for one in topics if one["Partitions"][0]["Records"]}

    def read_hung_disk(self) -> None:
        request = crowds.frame("Fetch", crowds.FETCH_VERSION, crowds.fetch_fields({"bad": [0]}, 2))
        crowd = self.crowd(self.node.place.port, request, 300)
        self.assertTrue(crowd.run(self.disk.has_stalled, SECONDS))

    def test_hung_reads_leave_a_consumer_its_other_partitions(self) -> None:
        self.deploy([1])
        with self.disk.being(State.READS_HUNG):
            self.read_hung_disk()
            self.assertEqual(self.readable(), {"good"})
            zipped = records.batch_of(
                [records.NewRecord(None, os.urandom(99_000))], compressed=True
            )
            self.fill("good", 1, zipped, 1)
            for name in "gneiss_queue_length", "gneiss_queue_disk_stall_seconds":
                self.assertGreater(self.metric(name, queue="read", owner=self.dirs["bad"]), 0)
        wait_until(lambda: "bad" in self.readable(), "the recovered disk's records", SECONDS)

    def test_hung_reads_fail_over_only_their_partitions(self) -> None:
        self.deploy([1, 2, 3], stall_timeout_ms=5000)
        with self.disk.being(State.READS_HUNG):
            self.read_hung_disk()
            wait_until(lambda: self.states("bad")[0]["LeaderId"] != 1, "a failover", SECONDS)
            self.assertEqual(self.metric("gneiss_hung_log_dirs"), 1)
            self.nodes.call(
                "CreateTopics",
                5,
                Topics=[{"Name": "new", "NumPartitions": 4, "ReplicationFactor": 3}],
            )

            def placed() -> dict[str, int]:
                dirs = self.call(
                    "DescribeLogDirs", 2, Topics=[{"Topic": "new", "Partitions": range(4)}]
                )["Results"]
                return {
                    one["LogDir"]: len(topic["Partitions"])
                    for one in dirs
                    for topic in one["Topics"]
                }

            wait_until(lambda: placed() == {str(self.dirs["good"]): 4}, "placement", SECONDS, 0.2)
            self.fill("good", 1, LARGE, 1)
        wait_until(lambda: 1 in self.states("bad")[0]["IsrNodes"], "its return", SECONDS)

    def test_hung_writes_leave_request_memory_to_the_other_directory(self) -> None:
        self.deploy([1])
        both = crowds.produce_fields("good", records.batch([b"small"]))
        both["TopicData"] += crowds.produce_fields("bad", LARGE)["TopicData"]
        request = crowds.frame("Produce", crowds.PRODUCE_VERSION, both)
        with self.disk.being(State.HUNG):
            crowd = self.crowd(self.node.place.port, request, 40, in_flight=5)
            self.assertTrue(
                crowd.run(lambda: self.metric("gneiss_request_memory_bytes") > 15 << 20, SECONDS)
            )
            self.fill("good", 1, LARGE, 50)
            self.assertLess(self.metric("gneiss_request_memory_bytes"), 3 * (16 << 20))
        self.fill("bad", 1, records.batch([b"after the queued ones"]), 1)

    def test_new_topics_and_retention_go_on_in_the_other_directory(self) -> None:
        self.deploy([1])
        with self.disk.being(State.HUNG):
            self.alter("bad", "segment.bytes", 1 << 20)  # which changes RocksDB's options
            fields = crowds.produce_fields("bad", records.batch([bytes(9000)]))
            self.connect(self.node.place.port).send("Produce", crowds.PRODUCE_VERSION, fields)
            stall = "gneiss_queue_disk_stall_seconds"
            wait_until(lambda: self.metric(stall, queue="write") > 5, "the stall", SECONDS, 0.3)
            self.create("new", 1100)  # for a further store
            fields = crowds.produce_fields("new", records.batch([b"x"]), range(10))
            self.nodes.call("Produce", crowds.PRODUCE_VERSION, **fields)
            self.alter("good", "retention.bytes", 0)
            earliest = [{"Name": "good", "Partitions": [{"Timestamp": -2}]}]

            def log_start() -> Any:
                listed = self.call("ListOffsets", 2, ReplicaId=-1, Topics=earliest)
                return listed["Topics"][0]["Partitions"][0]["Offset"]

            wait_until(log_start, "retention", SECONDS, 0.2)

    def test_metrics_are_served_while_reads_hang(self) -> None:
        self.deploy([1])
        self.nodes.call("FindCoordinator", 2, Key="lagging")
        offsets = [{"Name": "bad", "Partitions": [{"CommittedOffset": 2}]}]
        self.nodes.call("OffsetCommit", 5, GroupId="lagging", Topics=offsets)
        with self.disk.being(State.READS_HUNG):
            for _ in range(10):
                self.assertEqual(self.metric("gneiss_metrics_incomplete"), 1)
        wait_until(lambda: self.metric("gneiss_metrics_incomplete") == 0, "all metrics", SECONDS)

    def test_a_follower_replicates_to_its_other_directory(self) -> None:
        partitions = 90  # their batches are more than a fetcher may hold
        self.deploy([2, 1, 3], partitions)
        self.client = self.connect(self.nodes.nodes[1].place.port)
        with self.disk.being(State.HUNG):
            for index in range(partitions):
                fields = crowds.produce_fields("bad", LARGE, [index]) | {"Acks": 1}
                self.call("Produce", crowds.PRODUCE_VERSION, **fields)
                self.fill("good", 1, records.batch([b"replicated"]), 1)
            self.assertIn(1, self.states("good")[0]["IsrNodes"])
        self.fill("bad", partitions, records.batch([b"replicated"]), 1)

    def test_a_follower_reads_cold_producers_on_a_thread_of_their_directory(self) -> None:
        self.deploy([2, 1, 3])
        self.client = self.connect(self.nodes.nodes[1].place.port)
        for sequence, producers in (0, range(2000)), (1, range(0, 2000, 100)):
            self.assertEqual(self.metric("gneiss_queue_started_total", queue="producer_read"), 0)
            for producer in producers:
                batch = records.batch([b"x"], producer_id=producer, epoch=0, sequence=sequence)
                self.fill("bad", 1, batch, 1)
        self.assertGreater(self.metric("gneiss_queue_started_total", queue="producer_read"), 0)
        self.assertIn(1, self.states("bad")[0]["IsrNodes"])

    def test_an_empty_partition_fails_over_while_the_metadata_directory_hangs(self) -> None:
        self.deploy([1, 2, 3], stall_timeout_ms=5000, bad_has_metadata=True)
        assignments = [{"PartitionIndex": 0, "BrokerIds": [1, 2, 3]}]
        wanted = {"NumPartitions": -1, "ReplicationFactor": -1, "Assignments": assignments}
        self.nodes.call("CreateTopics", 5, Topics=[{"Name": "empty", **wanted}])
        crowds.move_topic(self.client, "empty", 1, str(self.dirs["good"]))
        fields = crowds.produce_fields("empty", records.batch([b"first"]))
        with self.disk.being(State.HUNG):
            self.connect(self.node.place.port).send("Produce", crowds.PRODUCE_VERSION, fields)
            self.fill("good", 1, LARGE, 1)
            self.client = self.connect(self.nodes.nodes[1].place.port)

            def leader() -> Any:
                topics = self.call("Metadata", 12, Topics=[{"Name": "empty"}])["Topics"]
                return topics[0]["Partitions"][0]["LeaderId"]

            wait_until(lambda: leader() != 1, "a failover", SECONDS, 0.2)


class OnlyDiskTest(OverloadCase):
    def setUp(self) -> None:
        super().setUp()
        self.disk = Disk(self.folder)
        variables = [f"{name}={value}" for name, value in self.disk.environment.items()]
        self.start("num.network.threads=1", before=["env", *variables])
        self.create("t", 1)

    def test_only_a_cold_producer_is_read_on_a_thread_of_its_directory(self) -> None:
        def fields(producer: int) -> dict[str, Any]:
            batch = records.batch([b"x"], producer_id=producer, epoch=0, sequence=0)
            return crowds.produce_fields("t", batch)

        for producer in range(2000):
            self.call("Produce", crowds.PRODUCE_VERSION, **fields(producer))
        for producer, reads in (1999, 0), (7, 1):
            retried = self.call("Produce", crowds.PRODUCE_VERSION, **fields(producer))
            self.assertEqual(
                retried["Responses"][0]["PartitionResponses"][0]["BaseOffset"], producer
            )
            self.assertEqual(
                self.metric("gneiss_queue_started_total", queue="producer_read"), reads
            )

    def test_the_connection_of_a_client_that_gave_up_is_closed(self) -> None:
        self.fill("t", 1, LARGE, 1)
        with self.disk.being(State.HUNG):
            self.client.send("Produce", crowds.PRODUCE_VERSION, crowds.produce_fields("t", LARGE))
            self.client.send("Metadata", 12, {})
            self.client.socket.shutdown(socket.SHUT_WR)
            self.client.socket.settimeout(SECONDS)
            self.assertEqual(self.client.socket.recv(1), b"")

    def test_a_write_that_hangs_on_the_event_loop_stops_no_other_connection(self) -> None:
        disk = self.disk
        self.fill("t", 1, LARGE, 20)  # it gets a segment, to which the loop writes itself
        small = records.batch([bytes(1000)])
        fields = crowds.produce_fields("t", small)
        for _ in range(2):
            self.fill("t", 1, small, 10)
            with disk.being(State.HUNG):
                self.client.send("Produce", crowds.PRODUCE_VERSION, fields)
                wait_until(disk.has_stalled, "the write", SECONDS)
                self.assertGreater(self.metric("gneiss_queue_disk_stall_seconds", queue="write"), 0)
                for _ in range(4):
                    self.assertTrue(self.connect(self.broker.port).call("Metadata", 12)["Brokers"])
            response: Any = self.client.receive("Produce", crowds.PRODUCE_VERSION)
            self.assertEqual(response["Responses"][0]["PartitionResponses"][0]["ErrorCode"], 0)
        self.assertEqual(self.broker.stop(), 0)
