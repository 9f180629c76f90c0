# SPDX-License-Identifier: Apache-2.0
"""Kafka's brokers and Kafka's tools with a quorum of three Gneiss controllers.

The brokers have only controller.quorum.bootstrap.servers.
"""

import re
from collections import Counter
from typing import ClassVar

from harness.cluster import CLUSTER_ID
from harness.cluster_case import ClusterCase
from harness.nodes import Node
from harness.tools import table
from harness.workload import Records, differences
from operations import create_with_retries

# A Java broker with a new disk may assign directories before it has read its new epoch from the
# metadata log, and retries until it has. Kafka's controller rejects those requests too.
EARLY_ASSIGNMENT = re.compile(r".*AssignmentsManager.*STALE_BROKER_EPOCH\. Retrying\.")


class JavaTest(ClusterCase):
    errors_seen: ClassVar[Counter[int]] = Counter()  # by broker

    @classmethod
    def setUpClass(cls) -> None:
        short_log = {"metadata.log.max.record.bytes.between.snapshots": 1000}
        cls.start_own_cluster(short_log, 3, "gneiss", kinds=["java", "java", "gneiss"])

    def tearDown(self) -> None:
        java = [broker for broker in self.cluster.brokers.values() if broker.is_java]
        self.assert_nothing_wrong([line for broker in java for line in self.new_errors(broker)])

    def new_errors(self, broker: Node) -> list[str]:
        """Those that a Java broker has logged since the last call."""
        lines = re.findall(r".*\] ERROR .*", broker.log.read_text())[self.errors_seen[broker.id] :]
        self.errors_seen[broker.id] += len(lines)
        return [f"broker {broker.id}: {line}" for line in lines]

    def has_offline_replicas(self, broker: Node) -> bool:
        """A replica is offline while the metadata has it in a directory that is gone."""
        topics = self.cluster.metadata(broker.id)["Topics"]
        return any(one["OfflineReplicas"] for topic in topics for one in topic["Partitions"])

    def at_controller(self, tool: str, *arguments: str, command: tuple[str, ...] = ()) -> str:
        """Through a standby, so the tool has to find the active controller."""
        there = ["--bootstrap-controller", self.standby().place.relay]
        return str(self.run_locally(tool, *command, *there, *arguments))

    def standby(self) -> Node:
        active = self.cluster.active_controller()
        return next(one for one in self.cluster.controllers.values() if one.id != active)

    def finish(self, records: Records) -> None:
        wrong = records.stop() + records.check()
        self.assert_nothing_wrong(wrong + differences(self.cluster, [records.topic]))

    def test_brokers_follow_controller_failovers(self) -> None:
        records = self.run_beside(Records(self.cluster, self.unique("failover")))
        # Only broker 3 gains replicas: a Java broker logs an error for that under any controller.
        for end, replicas in ((Node.kill, [1, 2]), (Node.stop, [2, 1, 3])):
            active = self.cluster.controllers[self.cluster.active_controller()]
            end(active)
            create_with_retries(self.cluster, self.unique(f"after-{end.__name__}"))
            self.cluster.move_leader(records.topic, replicas)
            records.wait_for_progress()
            active.start()
            self.cluster.wait_until_complete()
        self.finish(records)

    def test_an_empty_broker_starts_from_a_snapshot(self) -> None:
        records = self.run_beside(Records(self.cluster, self.unique("snapshot")))
        broker, voter = self.cluster.brokers[2], self.standby()
        for node in (voter, broker):
            node.stop()
            self.cluster.replace_disk(node)
            node.start()
            self.cluster.wait_until_complete()
        self.assertTrue(any(broker.place.folder.glob("data/__cluster_metadata-0/*.checkpoint")))
        self.cluster.wait_for(lambda: not self.has_offline_replicas(broker), "the new directories")
        errors = self.new_errors(broker)
        self.assert_nothing_wrong([line for line in errors if not EARLY_ASSIGNMENT.match(line)])
        self.cluster.move_leader(records.topic, [2, 1, 3])
        records.wait_for_progress()
        self.finish(records)

    def test_a_broker_restarts_from_its_own_snapshot(self) -> None:
        broker = self.cluster.brokers[1]
        log = broker.place.folder / "data" / "__cluster_metadata-0"
        broker.stop()
        broker.start("--override", "metadata.log.max.record.bytes.between.snapshots=1")
        self.cluster.wait_until_complete()
        before = set(log.glob("*.checkpoint"))
        create_with_retries(self.cluster, self.unique("own-snapshot"))
        self.cluster.wait_for(lambda: set(log.glob("*.checkpoint")) - before, "a new snapshot")
        broker.stop()
        broker.start()
        self.cluster.wait_until_complete()

    def test_tools_describe_the_quorum_and_the_features(self) -> None:
        self.bootstrap = self.cluster.brokers[1].place.relay
        active = self.cluster.active_controller()
        roles = dict.fromkeys(self.cluster.controllers, "Follower") | {active: "Leader"}
        roles |= dict.fromkeys(self.cluster.brokers, "Observer")
        for run in (self.run_tool, self.at_controller):
            self.assertRegex(run("metadata-quorum", "describe", "--status"), f"LeaderId: +{active}")
            rows = table(run("metadata-quorum", "describe", "--replication"))
            self.assertEqual({int(row["NodeId"]): row["Status"] for row in rows}, roles)
            self.assertIn(CLUSTER_ID, run("cluster", command=("cluster-id",)))
            for change, level in (("downgrade", 0), ("upgrade", 1)):
                printed = run("features", change, "--feature", f"group.version={level}")
                self.assertIn(f"{change}d to {level}", printed)
            features = run("features", "describe")
            self.assertRegex(features, r"metadata.version.*Level: 4\.")
            self.assertRegex(features, r"kraft.version.*MaxVersion: 1\s.*Level: 1")
        rows = table(self.at_controller("cluster", command=("list-endpoints",)))
        self.assertEqual(
            {int(row["ID"]): int(row["PORT"]) for row in rows},
            {one.id: one.place.relay_port for one in self.cluster.controllers.values()},
        )

    def test_tools_change_configs_at_a_controller(self) -> None:
        topic = self.unique("configured")
        create_with_retries(self.cluster, topic)
        default = ["--entity-type", "brokers", "--entity-default"]
        self.at_controller(
            "configs", *default, "--alter", "--add-config", "log.retention.ms=777000"
        )
        self.assertIn("=777000", self.at_controller("configs", *default, "--describe"))
        self.cluster.wait_for(
            lambda: "=777000" in self.run_tool("configs", "--topic", topic, "--describe", "--all"),
            "the brokers to have the config",
        )
        self.assertIn(
            "No partition reassignments", self.at_controller("reassign-partitions", "--list")
        )

    def test_tools_elect_the_preferred_leader_through_a_java_broker(self) -> None:
        self.bootstrap = self.cluster.brokers[1].place.relay
        topic = self.unique("preferred")
        self.run_tool("topics", "--create", "--topic", topic, "--replica-assignment", "1:2:3")
        self.cluster.reassign(topic, [2, 1, 3])
        partition = ["--topic", topic, "--partition", "0"]
        printed = self.run_tool("leader-election", "--election-type", "preferred", *partition)
        self.assertIn("Successfully completed", printed)
        self.cluster.wait_for(lambda: self.cluster.leader(topic) == 2, "broker 2 to lead")
