# SPDX-License-Identifier: Apache-2.0
"""Two of our brokers join a controller and a broker of an older Kafka."""

import os
import unittest
from unittest import mock

from harness import java_programs, share
from harness.cluster_case import ClusterCase
from harness.excuses import Excuses
from harness.workload import INTERNAL, PARTITIONS, Records, Transactions, differences
from harness.writers import Committer

JAVA, FIRST, SECOND = 1, 2, 3


class Kafka39Test(ClusterCase):
    """The oldest that docs/cluster.md supports."""

    version, quorum = "3.9.1", "java-static"

    @classmethod
    def setUpClass(cls) -> None:
        if not java_programs.is_installed():
            raise unittest.SkipTest("needs Java")
        variables = {"COMPAT_KAFKA_VERSION": cls.version, "COMPAT_TOOLS": "native"}
        cls.enterClassContext(mock.patch.dict(os.environ, variables))
        super().setUpClass()
        # Nothing is killed, so no session has to expire.
        settings = {"broker.session.timeout.ms": 60_000}
        cls.start_own_cluster(settings, 1, cls.quorum, ["java", "gneiss", "gneiss"])

    def tearDown(self) -> None:
        for node in (FIRST, SECOND):
            log = self.cluster.brokers[node].log.read_text(errors="replace")
            self.assertNotRegex(log, r".*is set, but version \d+ lacks it")

    def test_topics_and_coordinators_move_here_and_back_under_load(self) -> None:
        excuses = Excuses()
        records = self.run_beside(Records(self.cluster, self.unique("records")))
        transactions = self.run_beside(Transactions(self.cluster, self.unique("atomic"), excuses))
        committer = Committer(self.unique("group"), self.bootstrap, records.topic, PARTITIONS)
        committer.start()
        self.run_beside(committer)
        topics = [records.topic, transactions.topic]
        wrong: list[str] = []

        def wait_for_all() -> None:
            before = committer.acknowledged()
            records.wait_for_progress()
            transactions.wait_for_progress()
            self.cluster.wait_for(lambda: committer.acknowledged() != before, "a commit")

        wait_for_all()
        # Leaders and coordinators of different kinds exchange verifications and markers.
        for replicas in ([FIRST, SECOND], [JAVA, FIRST, SECOND]):
            for moved in (topics, INTERNAL):
                committed = committer.acknowledged()
                with excuses.fault():
                    for topic in moved:
                        self.cluster.move_leader(topic, replicas)
                    wait_for_all()
                wrong += committer.lost(committed)
        wrong += records.stop() + transactions.stop()
        wrong += records.check() + transactions.check() + excuses.check()
        self.assert_nothing_wrong(wrong + differences(self.cluster, topics))

    def test_controlled_shutdown_moves_leadership(self) -> None:
        topic = self.unique("restarted")
        self.run_tool("topics", "--create", "--topic", topic, "--replica-assignment", "2:3:1")
        self.write_to(topic, b"before")
        broker = self.cluster.brokers[FIRST]
        broker.stop()
        self.assertNotIn("stopping before the controlled shutdown", broker.log_tail())
        self.assertEqual(self.cluster.leader(topic), SECOND)
        self.write_to(topic, b"meanwhile")
        self.cluster.start_and_wait(broker)
        self.assert_nothing_wrong(differences(self.cluster, [topic]))

    def test_our_tools_work_through_either_kind_of_broker(self) -> None:
        for node in (JAVA, FIRST):
            self.bootstrap = self.cluster.brokers[node].place.relay
            topic = self.unique("tools")
            self.run_tool("topics", "--create", "--topic", topic)
            self.await_partitions(topic, bool)
            for command in (
                f"topics --describe --topic {topic}",
                f"get-offsets --topic {topic}",
                f"configs --alter --topic {topic} --add-config retention.ms=-1",
                f"configs --describe --topic {topic}",
                "configs --alter --client app --add-config producer_byte_rate=1000000",
                f"topics --alter --topic {topic} --partitions 2",
                "leader-election --election-type preferred --all-topic-partitions",
                "reassign-partitions --list",
                "log-dirs --describe",
                "consumer-groups --list --state",
                "transactions list",
                "features describe",
                "metadata-quorum describe --status",
                f"topics --delete --topic {topic}",
            ):
                with self.subTest(command, node=node):
                    self.run_tool(*command.split())

    def test_forwarded_apis_are_offered_only_in_the_versions_of_the_controller(self) -> None:
        (controller,) = self.cluster.controllers
        forwarded = (45, 57)  # AlterPartitionReassignments, UpdateFeatures

        def highest(node: int) -> dict[int, int]:
            apis = share.checked(self.cluster.ask("ApiVersions", 0, node))["ApiKeys"]
            return {one["ApiKey"]: one["MaxVersion"] for one in apis if one["ApiKey"] in forwarded}

        self.cluster.wait_for(lambda: highest(SECOND) == highest(controller), "the same versions")


class Kafka42Test(Kafka39Test):
    """The last without cordons in BrokerHeartbeat."""

    version, quorum = "4.2.1", "java"
