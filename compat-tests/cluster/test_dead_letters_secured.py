# SPDX-License-Identifier: Apache-2.0
"""Internal dead letters on three brokers, which have only the permissions that the manual names."""

import os
import pathlib
import shlex
import subprocess
import unittest
from typing import Any

import test_secured
from harness import records, share
from harness.cluster import CLUSTER_ID, SETTLE_SECONDS

READ, WRITE, CREATE, DESCRIBE = 3, 4, 5, 8
TOPIC = 2
LETTERS = "__dead_letters.jobs"
USERS = ' user_alice="secret" user_bob="secret";'


def topic_acl(user: str, name: str, operation: int) -> dict[str, Any]:
    fields = {"ResourceType": TOPIC, "ResourceName": name, "Operation": operation}
    return test_secured.CLUSTER_ACTION | fields | {"Principal": f"User:{user}"}


class SecuredDeadLetterTest(test_secured.SecuredCase):
    """Alice owns the topic. Bob may use whatever has no ACL."""

    def start(self, controller: str, third: str) -> None:
        jaas = test_secured.JAAS.format("broker").removesuffix(";") + USERS
        settings = {
            "listener.name.plaintext.plain.sasl.jaas.config": jaas,
            "allow.everyone.if.no.acl.found": "true",
            "share.coordinator.state.topic.num.partitions": "1",
        }
        self.start_controller(controller, settings)
        self.cluster.add(third)
        self.allow(test_secured.CLUSTER_ACTION | {"Operation": CREATE})
        self.allow(*(topic_acl("alice", "jobs", one) for one in (READ, WRITE)))
        self.allow(topic_acl("broker", "jobs", DESCRIBE))
        for broker in self.cluster.brokers.values():
            broker.start(f"--cluster_id={CLUSTER_ID}")
        self.clients = {node: self.connect(one) for node, one in self.cluster.brokers.items()}
        for client in self.clients.values():
            self.await_brokers(client, 3)

    def allow(self, *acls: dict[str, Any]) -> None:
        share.checked(self.connect(self.controller).call("CreateAcls", 3, Creations=acls))

    def at_coordinator(self, api: str, version: int, **fields: Any) -> Any:
        found = self.clients[1].call("FindCoordinator", 3, Key="workers")
        return self.clients.get(found["NodeId"], self.clients[1]).call(api, version, **fields)

    def topic(self, name: str) -> Any:
        return self.clients[1].call("Metadata", 12, Topics=[{"Name": name}])["Topics"][0]

    def reject_on(self, leaders: list[int]) -> None:
        """A job of a partition on each of these brokers."""
        assignments = [{"PartitionIndex": i, "BrokerIds": [one]} for i, one in enumerate(leaders)]
        topic = {"Name": "jobs", "NumPartitions": -1, "ReplicationFactor": -1}
        created = self.clients[1].call(
            "CreateTopics", 7, Topics=[topic | {"Assignments": assignments}], TimeoutMs=60_000
        )
        topic_id = share.checked(created)["Topics"][0]["TopicId"]
        member = share.ShareMember(self.at_coordinator, "workers", "m", topic_id)
        self.cluster.wait_for(lambda: member.poll_assignment("jobs"), "an assignment")
        for index, leader in enumerate(leaders):
            self.reject(self.clients[leader].call, topic_id, index)

    def reject(self, call: share.Call, topic_id: str, index: int) -> None:
        worker = share.ShareMember(call, "workers", "m", topic_id)
        job = records.batch([b"secret"])
        self.cluster.wait_for(
            lambda: not share.errors(share.produce(call, "jobs", job, index)), "the leader"
        )
        self.cluster.wait_for(lambda: share.acquired(worker.fetch(partitions=[index])), "the job")
        share.checked(worker.acknowledge((0, 0, [share.REJECT]), partitions=[index]))

    def await_no_lag(self, partitions: int) -> None:
        self.cluster.wait_for(
            lambda: share.lags(self.at_coordinator, "workers") == partitions * [0], "no lag"
        )

    def run_as(self, user: str, tool: str, *arguments: str) -> subprocess.CompletedProcess[str]:
        path = pathlib.Path(self.cluster.folder, f"{user}.properties")
        jaas = test_secured.JAAS.format(user)
        path.write_text(
            f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config={jaas}\n"
        )
        command = [shlex.split(os.environ["COMPAT_BROKER"])[0], tool, f"--command-config={path}"]
        command += [f"--bootstrap-server={self.cluster.bootstrap}", *arguments]
        return subprocess.run(
            command, capture_output=True, text=True, timeout=SETTLE_SECONDS, check=False
        )

    def check_only_alice_reads(self, count: int) -> None:
        listed = self.run_as("alice", "dead-letters", "--list")
        self.assertEqual(
            (listed.returncode, listed.stdout.count("secret")), (0, count), listed.stderr
        )
        for command in (
            ["dead-letters", "--list", "--source-topic=jobs"],
            ["console-consumer", f"--topic={LETTERS}", "--from-beginning", "--max-messages=1"],
        ):
            refused = self.run_as("bob", *command)
            self.assertEqual(refused.returncode, 1)
            self.assertRegex(refused.stderr, "(?i)authoriz")

    def check_cluster(self, controller: str) -> None:
        self.start(controller, "gneiss")
        self.reject_on([1, 2, 3])
        self.await_no_lag(3)
        letters = self.topic(LETTERS)
        self.assertTrue(letters["IsInternal"])
        self.assertEqual([len(one["ReplicaNodes"]) for one in letters["Partitions"]], [3])
        self.check_only_alice_reads(3)
        sent = self.run_as("alice", "dead-letters", "--execute", "--source-topic=jobs")
        self.assertEqual(sent.returncode, 0, sent.stderr)
        self.check_only_alice_reads(0)
        ends = self.run_as("alice", "get-offsets", "--topic=jobs").stdout.split()
        self.assertEqual(ends, [f"jobs:{index}:2" for index in range(3)])

    def test_with_our_controller(self) -> None:
        self.check_cluster("gneiss")

    def test_with_kafkas_controller(self) -> None:
        self.check_cluster("java")

    @unittest.skipUnless(os.environ.get("COMPAT_OTHER_BROKER"), "COMPAT_OTHER_BROKER is not set")
    def test_no_copy_goes_to_a_broker_that_would_show_it(self) -> None:
        self.start("gneiss", "other")
        self.reject_on([1])
        first = self.cluster.brokers[1]
        self.cluster.wait_for(lambda: "upgrade that broker" in first.log_tail(), "the refusal")
        self.assertEqual(share.lags(self.at_coordinator, "workers"), [1])
        self.allow(topic_acl("alice", LETTERS, READ), topic_acl("broker", LETTERS, WRITE))
        self.await_no_lag(1)
        self.check_only_alice_reads(1)
