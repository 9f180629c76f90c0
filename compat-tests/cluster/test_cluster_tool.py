# SPDX-License-Identifier: Apache-2.0
"""`gneiss cluster` with interruptions, dead brokers, other people's changes and ACLs."""

import signal
import subprocess

from cluster_tool_case import NOT_OK, ClusterToolCase
from harness.cluster import links

CRAWL = "--throttle 1000"  # a copy of VALUES would outlast the test
CLUSTER_AUTHORIZATION_FAILED = 31


class ClusterToolTest(ClusterToolCase):
    def start_slow_drain(self, topic: str) -> subprocess.Popen[str]:
        """REQUIRES: the topic is only on broker 3."""
        process = self.spawn(f"cluster drain 3 {CRAWL}")
        self.cluster.wait_for(lambda: len(self.replicas(topic)) == 2, "the move to begin")
        return process

    def test_an_interrupted_drain_cleans_up_and_a_killed_one_is_taken_over(self) -> None:
        self.create("t", "3")
        self.assertIn("t-0: 3 -> 1 (9.", self.tool("cluster drain --id 3 --dry-run"))
        self.assertNotIn("cordoned", self.tool("cluster status"))
        theirs = "leader.replication.throttled.rate=77", "leader.replication.throttled.replicas=0:3"
        self.tool(f"configs --alter --broker 2 --add-config {theirs[0]}")
        self.tool(f"configs --alter --topic t --add-config {theirs[1]}")

        drain = self.start_slow_drain("t")
        drain.terminate()
        self.assertIn("Cancelled: t-0", self.finish(drain, 128 + signal.SIGTERM))
        self.await_throttles(*theirs)
        self.assertEqual(self.replicas("t"), {3})
        self.assertIn("cordoned", self.tool("topics --create --topic u --replication-factor 3", 1))

        self.start_slow_drain("t").kill()
        self.assertIn("leader.replication.throttled.replicas=0:3,00:3", self.throttles())
        self.tool("cluster drain 3")
        self.await_throttles(*theirs)
        self.assertEqual(self.replicas("t"), {1})
        self.assert_intact("t")
        self.tool("cluster uncordon 3")
        self.tool("topics --create --topic u --replication-factor 3")

    def test_a_drain_outlives_its_target_and_its_topic(self) -> None:
        self.create("t", "3")
        drain = self.start_slow_drain("t")
        self.cluster.brokers[1].kill()  # also the tool's bootstrap broker
        self.cluster.wait_for(lambda: self.replicas("t") == {2, 3}, "another target")
        self.assert_intact("t")
        self.tool("topics --delete --topic t")
        self.assertIn("No replica is left on broker 3.", self.finish(drain))
        self.cluster.mend()
        self.tool("cluster status --wait 90")
        self.tool("cluster balance")
        self.await_throttles()

    def test_a_dead_broker_is_replaced_but_its_only_replica_is_protected(self) -> None:
        self.create("two", "3:1")
        self.create("one", "3")
        self.assertIn("one-0", self.tool("cluster ok-to-stop 3", NOT_OK))
        self.tool("cluster ok-to-stop 3 --ignore-unreplicated")
        self.tool("cluster ok-to-stop 1 2")
        self.assertIn("majority", self.tool("cluster ok-to-stop 3001", NOT_OK))
        self.cluster.brokers[3].kill()
        self.assertIn("Would be offline: two-0", self.tool("cluster ok-to-stop 1", NOT_OK))
        self.assertIn("because offline: one-0", self.tool("cluster drain 3", NOT_OK))
        self.assertEqual((self.replicas("one"), self.replicas("two")), ({3}, {1, 2}))
        self.assert_intact("two")
        self.assertIn("No other replica: one-0", self.tool("cluster unregister --id 3", 1))
        self.tool("cluster unregister --id 3 --force")
        self.assertIn("Offline partitions: one-0", self.tool("cluster status", NOT_OK))

    def test_a_reassignment_of_someone_else_is_awaited(self) -> None:
        self.create("t", "1")
        self.cluster.network.cut(links(2, [1]))
        self.cluster.reassign("t", [2])
        out = self.tool("cluster set-replication 3 --topic t --timeout 1", NOT_OK)
        self.assertIn("Waiting for other reassignments", out)
        self.assertEqual(self.replicas("t"), {1, 2})
        self.cluster.network.heal()
        for factor in (3, 1):
            self.tool(f"cluster set-replication {factor} --all-topics")
            self.assertEqual(len(self.replicas("t")), factor)
        self.assert_intact("t")

    def test_mistakes_and_hidden_topics_are_errors(self) -> None:
        self.create("t", "1:2:3")
        for command, text in {
            "drain 3": "Too few brokers",
            "drain 9": "no broker 9",
            "ok-to-stop 9": "no node 9",
            "ok-to-stop x": "not a node id",
            "balance --throttle 0": "must be from 1",
            "balance 3": "unrecognized",
            "set-replication 2": "is required",
            "set-replication 2 --topic t 1": "one replication factor",
        }.items():
            self.assertIn(text, self.tool(f"cluster {command}", 1))
        self.assertNotIn("cordoned", self.tool("cluster status"))
        self.tool("acls --add --allow-principal User:alice --topic t")
        self.cluster.wait_for(lambda: not self.cluster.partitions("t"), "the topic to be hidden")
        for command in ("status", "ok-to-stop 1", "drain 1", "balance"):
            self.assertIn("TOPIC_AUTHORIZATION_FAILED", self.tool(f"cluster {command}", 1))
        self.assertIn("TopicAuthorizationException", self.tool("cluster unregister --id 1", 1))

    def test_unregister_checks_through_controllers(self) -> None:
        for topic, assignment in (("two", "3:1"), ("moved", "3"), ("deleted", "3")):
            self.create(topic, assignment)
        unregister = f"cluster unregister --id 3 --bootstrap-controller {self.cluster.quorum}"
        self.assertIn("No other replica: deleted-0, moved-0\n", self.tool(unregister, 1))
        self.cluster.move_leader("moved", [2])
        self.cluster.brokers[3].stop()
        self.assertIn("No other replica: deleted-0\n", self.tool(unregister, 1))
        self.tool("topics --delete --topic deleted")
        self.assertEqual(self.tool(unregister), "Broker 3 is no longer registered.\n")

    def test_unregister_needs_no_access_to_configs(self) -> None:
        """It then lists topics as it does before Kafka 4.1."""
        self.create("two", "2:1")
        self.create("one", "3")
        everything = "--cluster --topic *"
        self.tool(f"acls --add --allow-principal User:* {everything}")
        self.tool(f"acls --add --deny-principal User:* --operation DescribeConfigs {everything}")
        self.cluster.brokers[2].stop()
        self.assertIn("AUTHORIZATION_FAILED", self.tool("cluster status --wait 60", 1))
        self.tool("cluster unregister --id 2")
        self.assertIn("No other replica: one-0", self.tool("cluster unregister --id 3", 1))
        self.tool("acls --add --deny-principal User:* --topic on --resource-pattern-type prefixed")
        self.cluster.wait_for(lambda: not self.cluster.partitions("one"), "the topic to be hidden")
        self.assertIn("ACLs may hide a topic", self.tool("cluster unregister --id 3", 1))

    def test_unregister_with_hidden_topics(self) -> None:
        self.create("two", "2:1")
        self.create("one", "3")
        empty = self.cluster.add("gneiss")
        self.cluster.start_and_wait(empty)
        for broker in (empty, self.cluster.brokers[2], self.cluster.brokers[3]):
            broker.stop()
        self.tool("acls --add --allow-principal User:alice --topic *")
        self.cluster.wait_for(lambda: not self.cluster.partitions("one"), "the topic to be hidden")
        self.tool(f"cluster unregister --id {empty.id}")
        self.tool("cluster unregister --id 2")
        self.assertIn("stays registered", self.tool("cluster unregister --id 3", 1))

        def error() -> int:
            return int(self.cluster.ask("DescribeCluster", 1, 1, EndpointType=100)["ErrorCode"])

        self.tool("acls --add --allow-principal User:* --operation ClusterAction --cluster")
        self.cluster.wait_for(lambda: error() == CLUSTER_AUTHORIZATION_FAILED, "a denial")

    def test_unregister_through_controllers_needs_only_alter(self) -> None:
        self.create("one", "3")
        for broker in self.cluster.brokers.values():
            broker.stop()
        quorum = f"--bootstrap-controller {self.cluster.quorum}"
        self.tool(f"acls --add --allow-principal User:* --operation Alter --cluster {quorum}")
        self.tool(f"cluster unregister --id 2 {quorum}")
        self.assertIn("stays registered", self.tool(f"cluster unregister --id 3 {quorum}", 1))

    def test_ok_to_stop_sees_a_failure_while_it_waits_for_a_hung_broker(self) -> None:
        self.create("t", "1:2")
        self.cluster.brokers[3].sleep()
        check = self.spawn("cluster ok-to-stop 1")
        self.cluster.wait_for(lambda: len(self.cluster.metadata(1)["Brokers"]) == 2, "fencing")
        self.cluster.brokers[2].kill()
        self.cluster.brokers[3].kill()  # ends the wait
        self.assertIn("Would be offline: t-0", self.finish(check, NOT_OK))
