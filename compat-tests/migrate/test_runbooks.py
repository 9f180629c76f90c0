# SPDX-License-Identifier: Apache-2.0
"""The pages of docs/cluster/: records, group offsets and ACLs survive each procedure."""

import os
import pathlib
import shlex
import shutil
import tempfile
import unittest
from collections.abc import Sequence
from typing import Any

from confluent_kafka import Consumer, KafkaException, TopicPartition

from harness import nodes
from harness.cluster import START_SECONDS, Cluster
from harness.control import page as control_page
from harness.control import why_not_ready
from harness.nodes import scram_flags
from harness.runbook import Runbook
from harness.workload import Records, create_topic, differences

AUTHORIZER = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
}
SETTINGS = {**AUTHORIZER, "log.retention.ms": -1}
ALICE_READS = {"Principal": "User:alice", "Host": "*", "Operation": 3, "PermissionType": 3}
ORDERS = {"ResourceType": 2, "ResourceName": "orders", "ResourcePatternType": 3}
ANY = 1  # in an ACL filter
COMMITTED = 7
BOOTSTRAPPED = "bootstrapped a quorum from existing metadata"


class RunbookCase(unittest.TestCase):
    def make_cluster(self, kind: str = "combined", kinds: Sequence[str] = ("gneiss",) * 3) -> None:
        """Not started yet."""
        scratch = tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"])
        folder = pathlib.Path(self.enterContext(scratch))
        self.cluster = Cluster(folder, kinds, 3, SETTINGS, AUTHORIZER, None, kind)
        self.addCleanup(self.cluster.end)
        self.passed = False
        self.addCleanup(lambda: self.passed or self.cluster.print_logs())

    def start_under_load(self) -> None:
        for node in self.cluster.everyone():
            node.start()
        self.cluster.wait_until_complete(START_SECONDS)
        self.start_load()

    def start_load(self, copies: int = 3) -> None:
        self.records = Records(self.cluster, "orders", copies)
        self.addCleanup(self.records.stop)
        self.records.wait_for_progress()
        self.cluster.ask("CreateAcls", 3, Creations=[ORDERS | ALICE_READS])
        self.call_group(
            "commit", offsets=[TopicPartition("orders", 0, COMMITTED)], asynchronous=False
        )

    def call_group(self, method: str, **arguments: Any) -> Any:
        settings = {"bootstrap.servers": self.cluster.bootstrap, "group.id": "g", "log_level": 0}
        consumer = Consumer(settings)

        def attempt() -> Any:
            try:
                return getattr(consumer, method)(**arguments)
            except KafkaException:  # the coordinator is loading
                return None

        result = self.cluster.wait_for(attempt, "the group coordinator")
        consumer.close()
        return result

    def assert_operational(self, new_topic: str) -> None:
        """All nodes vote, and all brokers follow the quorum."""
        self.cluster.wait_for(self.cluster.has_active_controller, "a quorum", START_SECONDS)
        self.cluster.wait_until_complete()
        self.assertEqual(self.voters(), sorted(self.cluster.controllers))
        create_topic(self.cluster.bootstrap, new_topic)
        self.cluster.wait_for(
            lambda: all(self.cluster.partitions(new_topic, one) for one in self.cluster.brokers),
            f"all brokers to know {new_topic}",
        )

    def voters(self) -> list[int]:
        return sorted(one["ReplicaId"] for one in self.cluster.describe_quorum()["CurrentVoters"])

    def assert_nothing_lost(self) -> None:
        self.assert_operational("afterwards")
        wrong = self.records.stop() + self.records.check() + differences(self.cluster, ["orders"])
        self.assertEqual(wrong, [])
        (offset,) = self.call_group(
            "committed", partitions=[TopicPartition("orders", 0)], timeout=5
        )
        self.assertEqual(offset.offset, COMMITTED)
        any_acl = {
            **dict.fromkeys(("ResourceTypeFilter", "PatternTypeFilter"), ANY),
            **dict.fromkeys(("Operation", "PermissionType"), ANY),
            **dict.fromkeys(("ResourceNameFilter", "PrincipalFilter", "HostFilter")),
        }
        for broker in self.cluster.brokers:
            (resource,) = self.cluster.ask("DescribeAcls", 3, broker, **any_acl)["Resources"]
            self.assertEqual([acl["Principal"] for acl in resource["Acls"]], ["User:alice"])
        self.passed = True

    def count_bootstraps(self) -> int:
        return sum(node.log.read_text().count(BOOTSTRAPPED) for node in self.cluster.everyone())

    def lose_disks(self, *ids: int) -> None:
        lost = [self.cluster.controllers[one] for one in ids]
        nodes.kill_together(lost)
        for node in lost:
            self.cluster.replace_disk(node)


class MaintenanceTest(RunbookCase):
    def test_a_disk_is_replaced_nodes_come_and_go_and_all_nodes_restart(self) -> None:
        self.make_cluster()
        self.start_under_load()
        Runbook(self.cluster, "replace-node.md").follow("Steps")
        self.assertEqual(self.voters(), [1, 2, 3])
        self.records.wait_for_progress()

        page = Runbook(self.cluster, "change-voters.md")
        fourth = self.cluster.add_controller()
        page.follow("Add a voter")
        self.assertEqual(self.voters(), [1, 2, 3, 4])
        page.follow("Remove a voter")
        self.cluster.remove(fourth)
        shutil.rmtree(fourth.place.folder)
        self.grow_and_shrink()  # with a new node 4, which must not inherit the cordon

        Runbook(self.cluster, "rolling-upgrade.md").follow("Steps")
        self.records.wait_for_progress()
        self.assert_nothing_lost()

    def grow_and_shrink(self) -> None:
        page = Runbook(self.cluster, "resize.md")
        added = [self.cluster.add_controller() for _ in range(2)]
        for heading, ids in (("Grow", [1, 2, 3, 4, 5]), ("Shrink", [1, 2, 3])):
            page.follow(heading)
            self.assertEqual(self.voters(), ids)
            for topic in ("orders", "__consumer_offsets"):
                replicas = [one["ReplicaNodes"] for one in self.cluster.partitions(topic).values()]
                self.assertEqual(set().union(*replicas), set(ids))
                self.assertEqual(set(map(len, replicas)), {3})
            self.records.wait_for_progress()
        for node in added:
            self.cluster.remove(node)


class RotationTest(RunbookCase):
    def test_the_nodes_change_to_a_new_user(self) -> None:
        self.make_cluster()
        both = "--set=super.users=User:ANONYMOUS;User:node-a;User:node-b"
        for node in self.cluster.everyone():
            node.start(*scram_flags("node-a", "old"), both)
        self.cluster.wait_until_complete(START_SECONDS)
        self.start_load()
        page = Runbook(self.cluster, "rotate-credentials.md")
        page.follow("A SCRAM password", slice(1))
        for node in self.cluster.everyone():
            node.stop()
            node.start(*scram_flags("node-b", "NEW-PASSWORD"), both)
            self.cluster.wait_until_complete()
        page.follow("A SCRAM password", slice(-1, None))
        self.records.wait_for_progress()
        self.assert_nothing_lost()

    def assert_operational(self, new_topic: str) -> None:
        """The test has no login for the controller listeners."""
        self.cluster.wait_until_complete()
        create_topic(self.cluster.bootstrap, new_topic)


class GrowTest(RunbookCase):
    def test_a_standalone_broker_grows_and_the_flag_stays(self) -> None:
        self.make_cluster()
        first = self.cluster.brokers[1]
        flags = [
            f"--data_dir={first.place.folder / 'data'}",
            f"--listeners=PLAINTEXT://{first.place.address}",
            f"--set=advertised.listeners=PLAINTEXT://{first.place.relay}",
            *(f"--set={name}={value}" for name, value in AUTHORIZER.items()),
        ]
        standalone = nodes.Node(first.place, [*shlex.split(os.environ["COMPAT_BROKER"]), *flags])
        self.addCleanup(standalone.kill)
        self.cluster.brokers[1] = standalone
        self.cluster.start_and_wait(standalone)
        self.start_load(copies=1)
        standalone.stop()
        self.cluster.brokers[1] = first
        self.grow()
        self.records.wait_for_progress()

        self.lose_disks(1)
        first.start("--found")
        self.cluster.wait_until_complete()
        first.stop()
        first.start("--found")
        self.assert_nothing_lost()
        self.assertEqual(self.count_bootstraps(), 1)

    def grow(self) -> None:
        page = Runbook(self.cluster, "grow-standalone.md")
        page.follow("Bootstrap the cluster")
        page.follow("Replicate the topics")
        topics = self.cluster.metadata()["Topics"]
        sizes = {len(one["IsrNodes"]) for topic in topics for one in topic["Partitions"]}
        self.assertEqual(sizes, {3})


class LostMajorityTest(RunbookCase):
    def test_recovery_from_a_survivor_and_then_from_a_backup(self) -> None:
        self.make_cluster()
        self.start_under_load()
        page = Runbook(self.cluster, "lost-majority.md")
        self.lose_disks(2, 3)
        self.cluster.brokers[1].kill()
        page.follow("From a surviving voter")
        self.assert_operational("recovered")
        first = self.cluster.brokers[1]
        self.assertIn("gneiss.recovery", control_page(first, "/readyz"))
        page.follow("End the recovery")
        self.cluster.wait_for(
            lambda: "gneiss.recovery" not in control_page(first, "/readyz"), "the recovery to end"
        )
        self.records.wait_for_progress()
        self.assertEqual(self.records.stop(), [])

        data = self.cluster.brokers[1].place.folder / "data"
        page.run(f"gneiss snapshot --data_dir={data} --to={self.cluster.folder / 'backup'}")
        self.assertEqual(list(self.cluster.folder.glob("backup/quorum*")), [])
        self.lose_disks(1, 2, 3)
        self.cluster.mend()  # the new machines form an empty cluster
        self.cluster.wait_until_complete()
        page.follow("From a backup")
        page.follow("From a surviving voter")
        self.assert_nothing_lost()
        self.assertTrue(self.cluster.partitions("recovered"), "created just before the backup")
        self.assertEqual(self.count_bootstraps(), 2)

    def test_a_survivor_runs_standalone_and_grows_again(self) -> None:
        self.make_cluster()
        self.start_under_load()
        self.assertEqual(self.records.stop(), [])
        first = self.cluster.brokers[1]
        self.lose_disks(2, 3)
        first.kill()
        Runbook(self.cluster, "lost-majority.md").follow("Without spare machines")
        self.cluster.wait_for(lambda: not why_not_ready(first), "the standalone broker")
        create_topic(first.place.relay, "default-factor", copies=-1)
        self.assertEqual(self.records.check(), [])
        Runbook(self.cluster, "grow-standalone.md").follow("Bootstrap the cluster")
        self.assert_nothing_lost()


class KafkaControllersTest(RunbookCase):
    def test_from_kafka_to_gneiss_and_back(self) -> None:
        self.make_cluster("java", ["gneiss", "gneiss"])
        self.cluster.add("java", {"controller.quorum.voters": self.cluster.voters})
        self.start_under_load()
        page = Runbook(self.cluster, "kafka-controllers.md")
        page.follow("From Kafka to Gneiss", slice(1))
        for node in self.cluster.controllers.values():
            (node.place.folder / "data").rename(node.place.folder / "kafka")
        self.cluster.replace_controllers("gneiss")
        self.records.wait_for_progress()
        page.follow("From Kafka to Gneiss", slice(1, None))
        self.assert_operational("under-gneiss")
        self.cluster.move_leader("orders", [3, 2, 1])
        self.records.wait_for_progress()

        page.follow("From Gneiss to Kafka", slice(-1))
        for node in self.cluster.controllers.values():
            shutil.rmtree(node.place.folder / "data")
        self.cluster.replace_controllers("java-static")
        page.follow("From Gneiss to Kafka", slice(-1, None))
        self.assert_operational("under-kafka")
        self.cluster.move_leader("orders", [1, 2, 3])
        self.records.wait_for_progress()
        self.assert_nothing_lost()


if __name__ == "__main__":
    unittest.main()
