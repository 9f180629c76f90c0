# SPDX-License-Identifier: Apache-2.0
"""Three replicas and a minimum ISR of two, without a setting."""

from defaults_case import TOPIC, DefaultsCase
from harness import records
from harness.deployment import UnavailableError

NOT_OK = 2
POLICY_VIOLATION = 44


class ReplicationTest(DefaultsCase):
    size = 3

    def status(self) -> tuple[int, str]:
        done = self.deployment.run(
            "cluster", "status", "--bootstrap-server", self.deployment.bootstrap
        )
        return done.returncode, done.stdout

    def test_a_write_needs_two_of_three_replicas(self) -> None:
        self.deploy()
        self.call("Metadata", 9, Topics=[{"Name": "auto"}], AllowAutoTopicCreation=True)
        self.create("created")
        for key_type in (0, 1):
            self.call("FindCoordinator", 2, Key="any", KeyType=key_type)
        for topic in ("auto", "created", "__consumer_offsets", "__transaction_state"):
            self.await_equal(lambda topic=topic: len(self.partition(topic)["IsrNodes"]), 3)  # type: ignore[misc]
            self.assertEqual(self.config(self.nodes[0], topic, "min.insync.replicas"), "2")
        self.write("created", [b"three"])
        leader = self.nodes[self.partition("created")["LeaderId"] - 1]
        first, second = (node for node in self.nodes if node is not leader)
        first.stop()
        data = [{"Name": "created", "PartitionData": [{"Records": records.batch([b"fewer"])}]}]
        fields = {"Acks": -1, "TimeoutMs": 2000, "TopicData": data}
        self.deployment.ask(leader, "Produce", 9, **fields)
        second.kill()
        with self.assertRaises(UnavailableError):
            self.deployment.ask(leader, "Produce", 9, **fields)

    def test_a_topic_gains_the_replica_of_a_broker_that_was_away(self) -> None:
        self.deploy()
        away = self.nodes[2]
        away.stop()
        with self.deployment.without(away):
            self.create("orders")
            self.write("orders", [b"kept"])
        self.deployment.start(away)
        self.await_equal(lambda: len(self.partition("orders")["IsrNodes"]), 3)
        self.assertEqual(self.read("orders"), [b"kept"])

    def test_a_stated_factor_stays_and_takes_writes(self) -> None:
        self.deploy()
        for factor in (1, 2):
            self.create(f"t{factor}", factor=factor)
            self.write(f"t{factor}", [b"value"])
            self.assertEqual(self.config(self.nodes[0], f"t{factor}", "min.insync.replicas"), "1")
        self.await_equal(lambda: self.status()[0], 0)
        self.assertEqual([len(self.partition(one)["ReplicaNodes"]) for one in ("t1", "t2")], [1, 2])

    def test_one_replica_that_nobody_has_chosen_fails_the_status(self) -> None:
        self.deploy()
        self.create("old", factor=1)
        unmarked = {"Name": "gneiss.replication", "ConfigOperation": 1}  # as 0.6.0 left it
        resource = {"ResourceType": TOPIC, "ResourceName": "old", "Configs": [unmarked]}
        self.call("IncrementalAlterConfigs", 1, Resources=[resource])
        self.await_equal(lambda: self.status()[0], NOT_OK)
        self.assertIn("old-0", self.status()[1])
        confirm = ["set-replication", "1", "--topic", "old"]
        done = self.deployment.run(
            "cluster", *confirm, "--bootstrap-server", self.deployment.bootstrap
        )
        self.assertEqual(done.returncode, 0, done.stderr)
        self.await_equal(lambda: self.status()[0], 0)

    def test_a_minimum_that_one_file_raises_later_applies_everywhere(self) -> None:
        self.deploy()
        self.create("orders")
        self.nodes[2].stop()
        self.deployment.start(self.nodes[2], "--set=min.insync.replicas=3")
        for node in self.nodes:
            self.await_equal(
                lambda node=node: self.config(node, "orders", "min.insync.replicas"), "3"
            )  # type: ignore[misc]

    def test_an_internal_topic_gets_no_more_partitions(self) -> None:
        self.deploy()
        self.call("FindCoordinator", 2, Key="any")
        topics = [{"Name": "__consumer_offsets", "Count": 5, "Assignments": None}]
        found = self.call(
            "CreatePartitions", 3, allowed=[POLICY_VIOLATION], TimeoutMs=30_000, Topics=topics
        )
        self.assertEqual(found["Results"][0]["ErrorCode"], POLICY_VIOLATION)
