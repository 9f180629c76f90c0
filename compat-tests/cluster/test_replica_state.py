# SPDX-License-Identifier: Apache-2.0
"""A replica that is new, was away or has lost a disk responds as its leader did once it leads."""

import contextlib
import os
import pathlib
import shlex
import shutil
import subprocess
import tempfile
import time
import unittest
from collections.abc import Callable, Mapping, Sequence
from typing import Any
from unittest import mock

from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient, NewTopic

from harness import records
from harness.cluster import Cluster, broker_kinds
from harness.cluster_case import ClusterCase
from harness.control import page
from harness.nodes import Node
from harness.replicas import DEBUGGING_CONSUMER
from harness.wire import WireClient
from harness.workload import differences

COMPACTED = {
    "cleanup.policy": "compact",
    "segment.ms": "50",
    "min.cleanable.dirty.ratio": "0",
    "delete.retention.ms": "1",
}
NOT_LEADER_YET = (3, 6)  # UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER
READ_COMMITTED = 1


def batch(key: bytes, value: bytes, producer: int = -1, sequence: int = -1) -> bytes:
    now = int(time.time() * 1000)
    return records.batch([value], now, producer, min(producer, 0), sequence, key=key)


def produce_request(topic: str, data: bytes, partition: int = 0) -> dict[str, Any]:
    topics = [{"Name": topic, "PartitionData": [{"Index": partition, "Records": data}]}]
    return {"Acks": -1, "TimeoutMs": 30_000, "TopicData": topics}


class ReplicaStateTest(ClusterCase):
    """On a cluster of its own. Broker 1 is always Gneiss."""

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        scratch = tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"])
        folder = pathlib.Path(cls.enterClassContext(scratch))
        if broker_kinds()[0] != "gneiss":
            raise unittest.SkipTest("broker 1 has to be Gneiss")
        cluster = Cluster(folder, broker_kinds(), 1, {"log.cleaner.backoff.ms": 50})
        cls.cluster = cls.enterClassContext(cluster)

    def create(
        self, replicas: Sequence[int], configs: Mapping[str, str], partitions: int = 1
    ) -> str:
        topic = self.unique(f"topic-{time.monotonic_ns()}")
        assignment = [list(replicas)] * partitions
        config = {"min.insync.replicas": "1", **configs}
        wanted = NewTopic(topic, partitions, replica_assignment=assignment, config=config)
        admin = AdminClient({"bootstrap.servers": self.bootstrap})
        admin.create_topics([wanted])[topic].result(60)
        self.cluster.wait_for(lambda: self.cluster.partitions(topic), f"{topic} to be known")
        return topic

    def of_leader(self, ask: Callable[[], Any]) -> Any:
        """The response for a partition, once the broker knows that it leads."""

        def answered() -> Any:
            response = ask()
            return response["ErrorCode"] not in NOT_LEADER_YET and response

        response = self.cluster.wait_for(answered, "the broker to lead")
        self.assertEqual(response["ErrorCode"], 0)
        return response

    def append(self, topic: str, data: bytes, partition: int = 0) -> int:
        def ask() -> Any:
            leader = self.cluster.leader(topic, partition)
            told = self.cluster.ask("Produce", 9, leader, **produce_request(topic, data, partition))
            return told["Responses"][0]["PartitionResponses"][0]

        return int(self.of_leader(ask)["BaseOffset"])

    def fetch(self, topic: str, broker: int, offset: int = 0, **fields: int) -> Any:
        wanted = {"Partition": 0, "FetchOffset": offset, "PartitionMaxBytes": 1 << 20}
        request: dict[str, Any] = {"Topics": [{"Topic": topic, "Partitions": [wanted]}], **fields}

        def ask() -> Any:
            told = self.cluster.ask("Fetch", 11, broker, MaxBytes=1 << 20, **request)
            return told["Responses"][0]["Partitions"][0]

        return self.of_leader(ask)

    def values(self, topic: str, broker: int) -> list[bytes | None]:
        data = self.fetch(topic, broker, ReplicaId=DEBUGGING_CONSUMER)["Records"] or b""
        return [value for one in records.batches(data) for _, value in one.records]

    def compact(self, topic: str, brokers: Sequence[int]) -> None:
        """Returns when these brokers have compacted all that was written before."""
        self.append(topic, batch(b"probe", b"superseded"))

        def is_compacted() -> bool:
            self.append(topic, batch(b"probe", b"newest"))
            return all(b"superseded" not in self.values(topic, broker) for broker in brokers)

        self.cluster.wait_for(is_compacted, f"{topic} to be compacted")

    def test_new_replica_knows_a_producer_whose_last_record_was_compacted_away(self) -> None:
        topic = self.create([1], COMPACTED)
        self.append(topic, batch(b"a", b"0", 4711, 0))
        last = batch(b"b", b"1", 4711, 1)
        self.append(topic, last)
        self.append(topic, batch(b"b", b"newer"))
        self.compact(topic, [1])
        self.cluster.move_leader(topic, [2, 1])
        self.assertEqual(self.append(topic, last), 1)
        self.append(topic, batch(b"c", b"2", 4711, 2))

    def test_new_replicas_of_a_compacted_log_report_no_truncation(self) -> None:
        topic = self.create([1, 2], COMPACTED)
        self.append(topic, batch(b"a", b"kept"))
        for _ in range(8):
            self.append(topic, batch(b"b", b"old"))
        self.append(topic, batch(b"probe", b"old"))
        self.cluster.move_leader(topic, [2, 1])
        self.cluster.move_leader(topic, [1])
        self.assertEqual(self.append(topic, batch(b"b", b"new")), 10)
        self.compact(topic, [1])
        wanted = [{"Topic": topic, "Partitions": [{"Partition": 0, "LeaderEpoch": 0}]}]

        def ask() -> Any:
            leader = self.cluster.leader(topic)
            told = self.cluster.ask("OffsetForLeaderEpoch", 4, leader, ReplicaId=-1, Topics=wanted)
            return told["Topics"][0]["Partitions"][0]

        for broker in (3, 2):  # the second one fetches from the first
            self.cluster.move_leader(topic, [broker])
            self.assertEqual(self.of_leader(ask)["EndOffset"], 10)

    def test_replica_that_was_away_does_not_miss_an_abort_marker(self) -> None:
        topic = self.create([1, 3, 2], COMPACTED)
        settings = {"bootstrap.servers": self.bootstrap, "transactional.id": topic, "log_level": 0}
        producer = Producer(settings)
        producer.init_transactions(60)
        producer.begin_transaction()
        producer.produce(topic, b"aborted", b"a")
        self.assertEqual(producer.flush(60), 0)
        self.cluster.brokers[2].stop()
        producer.abort_transaction(60)
        producer.begin_transaction()
        producer.produce(topic, b"committed", b"b")
        producer.commit_transaction(60)
        for _ in range(4):  # for the data, the marker's delete horizon, and the marker
            self.compact(topic, [1, 3])
        self.cluster.brokers[1].stop()  # so it fetches from a former follower
        self.cluster.mend()
        self.cluster.wait_until_complete()
        self.cluster.move_leader(topic, [2, 1, 3])
        told = self.fetch(topic, 2, ReplicaId=-1, IsolationLevel=READ_COMMITTED)
        aborted = [one["FirstOffset"] for one in told["AbortedTransactions"] or []]
        self.assertTrue(b"aborted" not in told["Records"] or aborted == [0], aborted)

    def test_new_replica_does_not_learn_producer_ids_from_before_a_join(self) -> None:
        init: dict[str, Any] = {"TransactionalId": None, "TransactionTimeoutMs": 1000}
        self.cluster.wait_for(
            lambda: self.cluster.ask("InitProducerId", 1, **init)["ErrorCode"] == 0,
            "the cluster to have allocated producer id 0",
        )
        program = os.environ["COMPAT_BROKER"]
        with mock.patch.dict(os.environ, COMPAT_BROKER=f"{program} --join"):
            joining = self.cluster.add("gneiss")
        place, topic = joining.place, self.unique("joined")
        flags = [f"--data_dir={place.folder / 'data'}", f"--listeners=PLAINTEXT://{place.address}"]
        alone = Node(place, [*shlex.split(program), *flags])
        self.addCleanup(alone.kill)
        alone.start()
        self.cluster.wait_for(lambda: "ready listeners" in alone.log_tail(), "a standalone broker")
        with contextlib.closing(WireClient(place.address, "test", 30)) as client:
            wanted: Any = [{"Name": topic, "NumPartitions": 1, "ReplicationFactor": 1}]
            client.call("CreateTopics", 5, Topics=wanted)
            self.assertEqual(client.call("InitProducerId", 1, **init)["ProducerId"], 0)
            client.call("Produce", 9, **produce_request(topic, batch(b"a", b"alone", 0, 0)))
        alone.stop()
        joining.start()
        self.cluster.wait_for(lambda: joining.log.read_text().count("ready lis") == 2, "the join")
        self.cluster.move_leader(topic, [2, joining.id])
        self.assertEqual(self.append(topic, batch(b"a", b"cluster", 0, 0)), 1)
        self.assertEqual(self.values(topic, 2), [b"alone", b"cluster"])

    def test_replicas_come_back_on_either_replaced_disk(self) -> None:
        broker = self.cluster.brokers[1]
        disks = [broker.place.folder / "data", broker.place.folder / "data-2"]
        broker.stop()
        broker.set_flag("data_dir", f"{disks[0]},{disks[1]}")
        self.setUp()
        for disk in reversed(disks):
            self.replace_disk(broker, disk)

    def replace_disk(self, broker: Node, disk: pathlib.Path) -> None:
        count = 24  # enough to reach both disks, whatever they hold
        shared, sole = self.create([1, 2, 3], {}, count), self.create([1], {}, 4)
        for topic, partitions in ((sole, 4), (shared, count)):
            for partition in range(partitions):
                self.append(topic, batch(b"a", b"1"), partition)
        lost = {
            topic["Name"]: {one["PartitionIndex"] for one in topic["Partitions"]}
            for log_dir in self.cluster.ask("DescribeLogDirs", 4, 1, Topics=None)["Results"]
            if log_dir["LogDir"] == str(disk)
            for topic in log_dir["Topics"]
        }
        self.assertTrue(lost[shared] and lost[sole])
        broker.stop()
        shutil.rmtree(disk)
        broker.start()
        self.cluster.wait_for(
            lambda: all(
                1 in one["IsrNodes"] for one in self.cluster.partitions(shared, 1).values()
            ),
            lambda: f"broker 1 to be in the ISR:\n{broker.log_tail()}",
        )
        # The only replica does not come up empty: the disk may just not be mounted.
        for partition, told in self.cluster.partitions(sole).items():
            if partition in lost[sole]:
                self.assertEqual(told["LeaderId"], -1)
            else:
                self.assertEqual(self.append(sole, batch(b"a", b"2"), partition), 1)
        self.cluster.ask("DeleteTopics", 5, TopicNames=[sole], TimeoutMs=30_000)
        self.assert_nothing_wrong(differences(self.cluster, [shared]))
        self.cluster.wait_for(lambda: "offline" not in page(broker, "/readyz"), "no offline store")

    def test_snapshot_replaces_a_broker_that_is_gone(self) -> None:
        broker = self.cluster.brokers[1]
        sole, shared = self.create([1], {}), self.create([1, 2, 3], {})
        for topic in (sole, shared):
            self.append(topic, batch(b"a", b"before"))
        data, snapshot = broker.place.folder / "data", broker.place.folder / "snapshot"
        program = shlex.split(os.environ["COMPAT_BROKER"])[0]
        command = [program, "snapshot", f"--data_dir={data}", f"--to={snapshot}"]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
        self.append(shared, batch(b"a", b"after"))
        broker.kill()
        for disk in broker.place.folder.glob("data*"):
            shutil.rmtree(disk)
        snapshot.rename(data)
        broker.set_flag("data_dir", data)
        self.setUp()
        self.assertEqual(self.append(sole, batch(b"a", b"restored")), 1)
        self.assertEqual(self.values(shared, 1), [b"before", b"after"])
