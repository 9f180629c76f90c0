# SPDX-License-Identifier: Apache-2.0
"""Copies of a topic that fits its volume only with storage compression."""

import shutil
import tempfile
from typing import Any

from harness import backup, records, share
from harness.deployment import SECONDS
from harness.raw_producer import produce
from harness.waiting import wait_until
from loop_volume import IMAGE_BYTES
from volume_case import VolumeCase

RECORDS = 500
BATCH = records.batch(
    [b"line %d of a log" % number * 100 for number in range(RECORDS)], records.BEGAN_MS - 3_600_000
)
COUNT = IMAGE_BYTES * 5 // 4 // len(BATCH)
CONFIGS = {
    "gneiss.storage.compression": "zstd",
    "gneiss.storage.compression.lag.ms": "0",
    "segment.bytes": str(8 << 20),
    "min.insync.replicas": "1",
}


class CompressedCopiesTest(VolumeCase):
    def fill(self) -> None:
        configs = [{"Name": key, "Value": value} for key, value in CONFIGS.items()]
        topic = {"Name": "logs", "NumPartitions": -1, "ReplicationFactor": -1, "Configs": configs}
        self.call("CreateTopics", 5, Topics=[topic | {"Assignments": [{"BrokerIds": [1]}]}])
        for _ in range(COUNT):
            produce(self.call, "logs", BATCH)  # which retries while the disk is low

    def assert_has_all(self) -> None:
        for number in range(COUNT):
            partition = {"FetchOffset": number * RECORDS, "PartitionMaxBytes": 1}
            wanted = [{"Topic": "logs", "Partitions": [partition]}]
            fetched = share.partitions_of(self.call("Fetch", 11, Topics=wanted))[0]["Records"]
            self.assertTrue(fetched[16:] == BATCH[16:], f"batch {number} differs")

    def test_a_new_replica(self) -> None:
        self.deploy(3, {})
        self.fill()
        wanted = [{"Name": "logs", "Partitions": [{"Replicas": [2]}]}]
        self.call("AlterPartitionReassignments", 0, Topics=wanted)
        wait_until(
            lambda: not self.call("ListPartitionReassignments", 0, Topics=None)["Topics"],
            "the reassignment",
            SECONDS,
        )
        self.assert_has_all()

    def test_a_move_between_disks(self) -> None:
        def others() -> list[Any]:
            results = self.call("DescribeLogDirs", 4, Topics=None)["Results"]
            return [one["LogDir"] for one in results if not one["Topics"]]

        self.deploy(1, {}, has_two_dirs=True)
        self.fill()
        (target,) = others()
        moved = [{"Name": "logs", "Partitions": [0]}]
        self.call("AlterReplicaLogDirs", 2, Dirs=[{"Path": target, "Topics": moved}])
        wait_until(lambda: others() not in ([], [target]), "the move", SECONDS)
        self.assert_has_all()

    def test_an_undo_and_a_restore(self) -> None:
        bucket = self.enterContext(tempfile.TemporaryDirectory())
        settings = {"remote.log.storage.system.enable": "true", "gneiss.remote.backup": "true"}
        self.deploy(1, settings | {"gneiss.remote.url": f"file://{bucket}"})
        self.fill()
        backup.run(self.deployment.bootstrap, "now")
        self.call("DeleteTopics", 5, TopicNames=["logs"], TimeoutMs=30_000)
        backup.run(self.deployment.bootstrap, "undo", "logs")
        self.assert_has_all()
        backup.run(self.deployment.bootstrap, "now")
        self.nodes[0].stop()
        for path in self.volumes[0].path.iterdir():
            shutil.rmtree(path) if path.is_dir() else path.unlink()
        self.deployment.start(self.nodes[0], "--restore")
        self.assert_has_all()
