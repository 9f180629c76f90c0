# SPDX-License-Identifier: Apache-2.0
"""Tiered storage in a cluster, whose bucket is a directory."""

import contextlib
import os
import pathlib
import re
import shlex
import tempfile
from collections.abc import Callable, Iterable, Iterator
from typing import Any, ClassVar

import test_trouble
from harness.broker_process import BrokerProcess
from harness.cluster import Cluster
from harness.cluster_case import ClusterCase
from harness.control import page
from harness.nodes import Node
from harness.seeds import random_bytes
from harness.stored import read_partitions
from harness.workload import create_topic, differences
from trouble import Trouble

LOCAL_START, ANY_REPLICA, UNCLEAN, NOT_LEADER = -4, -2, 1, 6
TIERED = {"remote.storage.enable": "true", "local.retention.bytes": "0"}
DISABLED = {"remote.storage.enable": "false", "remote.log.delete.on.disable": "true"}


class TieredClusterCase(ClusterCase):
    broker_kind = "gneiss"
    bucket: pathlib.Path
    settings: dict[str, object]
    more_settings: ClassVar[dict[str, object]] = {}

    @classmethod
    def setUpClass(cls) -> None:
        scratch = tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"])
        folder = pathlib.Path(cls.enterClassContext(scratch))
        cls.bucket = folder / "bucket"
        cls.bucket.mkdir()
        cls.settings = {
            "remote.log.storage.system.enable": "true",
            "remote.log.manager.task.interval.ms": 300,
            "remote.fetch.max.wait.ms": 4000,
            "log.retention.check.interval.ms": 500,
            "gneiss.remote.url": f"file://{cls.bucket}",
            "gneiss.remote.upload.interval.ms": 1000,
            "gneiss.remote.delete.delay.ms": 0,
            "gneiss.remote.backup": "true",
            **cls.more_settings,
        }
        cluster = Cluster(folder, [cls.broker_kind] * 3, 3, cls.settings, controller_kind="gneiss")
        cls.cluster = cls.enterClassContext(cluster)

    @contextlib.contextmanager
    def outage(self) -> Iterator[None]:
        away = self.bucket.rename(self.bucket.with_name("away"))
        try:
            yield
        finally:
            away.rename(self.bucket)

    def metric(self, node: Node, name: str) -> float:
        return sum(
            map(float, re.findall(rf"\ngneiss_remote_{name}\S* (\S+)", page(node, "/metrics")))
        )

    def await_no_orphans(self) -> None:
        def is_clean() -> bool:
            brokers = self.cluster.brokers.values()
            files = [name for _, _, names in os.walk(self.bucket / "topics") for name in names]
            named = sum(self.metric(one, "objects") for one in brokers)
            failing = sum(self.metric(one, "failing_partitions") for one in brokers)
            return len(files) - files.count("manifest") == named and not failing

        self.cluster.wait_for(is_clean, "the manifests to name all objects")

    def restore(self, *flags: str) -> BrokerProcess:
        command = [*shlex.split(os.environ["COMPAT_BROKER"]), *flags]
        command += [f"--set={name}={value}" for name, value in self.settings.items()]
        folder = tempfile.mkdtemp(dir=self.cluster.folder)
        broker = BrokerProcess(command, f"{folder}/data", f"{folder}/log")
        broker.start()
        self.addCleanup(lambda: self.assertEqual(broker.stop(), 0, broker.log_tail()))
        return broker


class TieredTopicCase(TieredClusterCase):
    def setUp(self) -> None:
        super().setUp()
        self.topic = self.unique("tiered")
        self.first, self.second, self.third = self.cluster.brokers.values()
        self.sent: list[bytes] = []

    def place(self, *nodes: Node) -> None:
        create_topic(
            self.bootstrap, self.topic, 1, len(nodes), TIERED | {"min.insync.replicas": "1"}
        )
        self.cluster.move_leader(self.topic, [one.id for one in nodes])

    def look_up(self, node: Node, replica_id: int = ANY_REPLICA) -> Any:
        topics = [{"Name": self.topic, "Partitions": [{"Timestamp": LOCAL_START}]}]
        response = self.cluster.ask("ListOffsets", 11, node.id, ReplicaId=replica_id, Topics=topics)
        return response["Topics"][0]["Partitions"][0]

    def elect_uncleanly(self, broker: Node) -> None:
        """A replaced disk is not elected until its broker has reported its log end."""
        wanted = [{"Topic": self.topic, "Partitions": [0]}]

        def is_elected() -> bool:
            self.cluster.ask("ElectLeaders", 2, ElectionType=UNCLEAN, TopicPartitions=wanted)
            return bool(self.cluster.partitions(self.topic)[0]["LeaderId"] == broker.id)

        self.cluster.wait_for(is_elected, "the unclean election")

    def write(self, *dropped_on: Node) -> None:
        """Waits until these brokers have the records only in the bucket."""
        values = [random_bytes(1000) for _ in range(20)]
        self.write_to(self.topic, *values)
        self.sent += values
        self.cluster.wait_for(
            lambda: all(self.look_up(one)["Offset"] == len(self.sent) for one in dropped_on),
            "local retention",
        )

    def alter(self, configs: dict[str, str]) -> None:
        changes = [{"Name": name, "Value": value} for name, value in configs.items()]
        resource = {"ResourceType": 2, "ResourceName": self.topic, "Configs": changes}
        response = self.cluster.ask("IncrementalAlterConfigs", 1, Resources=[resource])
        self.assertEqual(response["Responses"][0]["ErrorCode"], 0)

    def assert_has_all(self, bootstrap: str = "") -> None:
        stored = read_partitions(bootstrap or self.bootstrap, self.topic, 1)[0]
        self.assertTrue(list(stored) == list(enumerate(self.sent)), [at for at, _ in stored])


class TieredReplicasTest(TieredTopicCase):
    def test_a_new_replica_copies_only_the_local_tail_and_can_lead(self) -> None:
        self.place(self.first, self.second)
        self.write(self.first, self.second)
        self.alter({"local.retention.bytes": "-2", "remote.log.copy.disable": "true"})
        self.write()
        self.cluster.move_leader(self.topic, [self.third.id, self.second.id])
        self.assertEqual(self.look_up(self.third)["Offset"], 20)
        self.assert_has_all()
        self.assert_nothing_wrong(differences(self.cluster, [self.topic]))

    def test_a_clean_election_needs_no_bucket(self) -> None:
        self.place(self.first, self.second, self.third)
        self.write(self.first)
        with self.outage():
            self.first.kill()
            self.write()
        self.write(self.second, self.third)
        self.assert_has_all()

    def elect_a_stale_replica(self) -> None:
        self.first.stop()
        self.cluster.start_and_wait(self.second)
        self.elect_uncleanly(self.second)
        waiting = f'waiting_partitions{{topic="{self.topic}"}}'
        self.cluster.wait_for(lambda: self.metric(self.second, waiting), "it to wait")
        self.assertEqual(self.look_up(self.second, -1)["ErrorCode"], NOT_LEADER)

    def test_an_unclean_leader_waits_for_the_bucket_and_adopts_it(self) -> None:
        self.place(self.first, self.second)
        self.write()
        self.second.stop()
        self.write(self.first)
        with self.outage():
            self.elect_a_stale_replica()
        self.write()
        self.first.start()
        self.assert_has_all()
        self.assert_nothing_wrong(differences(self.cluster, [self.topic]))

    def test_disabling_ends_that_wait_and_the_objects_are_purged_later(self) -> None:
        self.place(self.first, self.second)
        self.second.stop()
        self.write(self.first)
        with self.outage():
            self.elect_a_stale_replica()
            self.alter(DISABLED)
            self.sent.clear()
            self.write()
        self.alter(TIERED)
        self.write(self.second)
        self.first.start()
        self.assert_has_all()
        self.assert_nothing_wrong(differences(self.cluster, [self.topic]))
        self.await_no_orphans()

    def test_a_topic_that_is_deleted_in_an_outage_is_purged_by_another_broker(self) -> None:
        self.place(self.first, self.second)
        self.write(self.first)
        with self.outage():
            self.cluster.ask("DeleteTopics", 3, TopicNames=[self.topic], TimeoutMs=30_000)
            self.first.kill()
        self.await_log(self.second, f"purged prefix=topics/{self.topic}.")

    def test_a_broker_without_tiered_storage_does_not_join(self) -> None:
        self.place(self.first, self.second)
        plain = self.cluster.add("gneiss", {"remote.log.storage.system.enable": "false"})
        self.addCleanup(self.cluster.remove, plain)
        plain.start()
        self.await_log(plain, "is tiered")


class TieredDisksTest(TieredTopicCase):
    def test_the_only_replica_is_wiped_and_then_all_disks_are_lost(self) -> None:
        self.place(self.first)
        self.write(self.first)
        self.first.kill()
        self.cluster.replace_disk(self.first)
        self.cluster.start_and_wait(self.first)
        self.elect_uncleanly(self.first)
        self.write(self.first)
        self.assert_has_all()
        for node in self.cluster.everyone():
            node.kill()
        self.assert_has_all(self.restore("--restore").bootstrap)


class TieredTroubleTest(TieredClusterCase, test_trouble.TroubleTest):
    configs = TIERED

    def run_round(self, trouble: Trouble, faults: Iterable[Callable[[], str]]) -> None:
        super().run_round(trouble, faults)
        self.await_no_orphans()
