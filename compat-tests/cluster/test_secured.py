# SPDX-License-Identifier: Apache-2.0
"""A cluster with SASL and ACLs, whose brokers have ClusterAction and nothing else."""

import os
import pathlib
import tempfile
import unittest
from typing import Any

from harness.cluster import CLUSTER_ID, START_SECONDS, Cluster
from harness.nodes import Node
from harness.wire import WireClient

JAAS = (
    "org.apache.kafka.common.security.plain.PlainLoginModule required "
    'username="{}" password="secret" user_admin="secret" user_broker="secret";'
)
CLUSTER_ACTION = {
    "ResourceType": 4,
    "ResourceName": "kafka-cluster",
    "ResourcePatternType": 3,
    "Principal": "User:broker",
    "Host": "*",
    "Operation": 9,
    "PermissionType": 3,
}


def settings_of(user: str) -> dict[str, str]:
    return {
        "controller.listener.names": "CONTROLLER",
        "listener.security.protocol.map": "CONTROLLER:SASL_PLAINTEXT,PLAINTEXT:SASL_PLAINTEXT",
        "sasl.enabled.mechanisms": "PLAIN",
        "sasl.mechanism.controller.protocol": "PLAIN",
        "sasl.mechanism.inter.broker.protocol": "PLAIN",
        "inter.broker.listener.name": "PLAINTEXT",
        "listener.name.controller.plain.sasl.jaas.config": JAAS.format(user),
        "listener.name.plaintext.plain.sasl.jaas.config": JAAS.format(user),
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": "User:admin",
        "delegation.token.secret.key": "key",
    }


class SecuredCase(unittest.TestCase):
    def start_controller(self, kind: str, broker_settings: dict[str, str]) -> None:
        scratch = self.enterContext(tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"]))
        # The controller accepts a second removal of a token until the first one is committed.
        slow_commits = {**settings_of("admin"), "controller.quorum.append.linger.ms": 300}
        self.cluster = Cluster(
            pathlib.Path(scratch),
            ["gneiss"] * 2,
            1,
            settings_of("broker") | broker_settings,
            slow_commits,
            controller_kind=kind,
        )
        self.addCleanup(self.cluster.end)
        (self.controller,) = self.cluster.controllers.values()
        self.controller.start()
        admin = self.connect(self.controller)
        self.cluster.wait_for(
            lambda: (
                not admin.call("CreateAcls", 3, Creations=[CLUSTER_ACTION])["Results"][0][
                    "ErrorCode"
                ]
            ),
            "the ACL",
        )

    def connect(self, node: Node) -> WireClient:
        def connected() -> WireClient:
            self.assertTrue(node.running, node.log_tail())
            return WireClient(node.place.address, "test")

        client: WireClient = self.cluster.wait_for(connected, f"node {node.id}", START_SECONDS)
        self.addCleanup(client.close)
        client.call("SaslHandshake", 1, Mechanism="PLAIN")
        self.assertEqual(
            client.call("SaslAuthenticate", 2, AuthBytes=b"\0admin\0secret")["ErrorCode"], 0
        )
        return client

    def await_brokers(self, client: WireClient, count: int) -> None:
        self.cluster.wait_for(
            lambda: len(client.call("Metadata", 12, Topics=[])["Brokers"]) == count,
            lambda: f"the brokers: {[node.log_tail() for node in self.cluster.brokers.values()]}",
        )


class AuthorizerTest(SecuredCase):
    def test_a_broker_without_the_authorizer_is_refused(self) -> None:
        self.start_controller("gneiss", {"authorizer.class.name": "", "super.users": ""})
        first, second = self.cluster.brokers.values()
        first.start(f"--cluster_id={CLUSTER_ID}")
        self.assertEqual(first.wait(), 1)
        self.assertRegex(first.log_tail(), "no authorizer.*gneiss.open.listeners=PLAINTEXT ")
        second.start(f"--cluster_id={CLUSTER_ID}", "--set=gneiss.open.listeners=PLAINTEXT")
        self.await_brokers(self.connect(second), 1)

    def test_a_controller_that_has_lost_its_authorizer_stops(self) -> None:
        self.start_controller("gneiss", {})
        self.controller.stop()
        self.controller.start("--set=authorizer.class.name=", "--set=super.users=")
        self.assertEqual(self.controller.wait(), 1)
        self.assertIn("has ACLs", self.controller.log_tail())

    def test_a_controller_ends_the_session_of_a_removed_user(self) -> None:
        self.start_controller("gneiss", {})
        admin = self.connect(self.controller)
        removed = WireClient(self.controller.place.address, "test")
        self.addCleanup(removed.close)
        removed.call("SaslHandshake", 1, Mechanism="PLAIN")
        removed.call("SaslAuthenticate", 2, AuthBytes=b"\0broker\0secret")
        users = JAAS.format("admin").replace(' user_broker="secret"', "")
        config = {"Name": "listener.name.controller.plain.sasl.jaas.config", "Value": users}
        resource = {"ResourceType": 4, "ResourceName": str(self.controller.id), "Configs": [config]}
        admin.call("IncrementalAlterConfigs", 1, Resources=[resource])
        self.assertRaises(EOFError, removed.read, 1)
        admin.call("ApiVersions", 0)


class SecuredTest(SecuredCase):
    def test_brokers_join_and_survive_a_token_that_is_expired_twice(self) -> None:
        self.start_controller("java", {})
        first, second = self.cluster.brokers.values()
        second.start()  # it learns the id from the first
        self.cluster.wait_for(lambda: "cluster id is not known" in second.log_tail(), "its search")
        first.start(f"--cluster_id={CLUSTER_ID}")
        client = self.connect(first)
        self.await_brokers(client, 2)

        racers = [self.connect(broker) for broker in (first, second) * 2]
        codes: list[Any] = []

        def is_expired_twice() -> bool:
            token: Any = client.call(
                "CreateDelegationToken",
                3,
                Renewers=[],
                MaxLifetimeMs=-1,
                OwnerPrincipalType=None,
                OwnerPrincipalName=None,
            )
            self.assertEqual(token["ErrorCode"], 0)
            renewal = {"Hmac": token["Hmac"], "RenewPeriodMs": -1}
            self.cluster.wait_for(
                lambda: not client.call("RenewDelegationToken", 2, **renewal)["ErrorCode"],
                "the token to be in the controller's cache",
            )
            for racer in racers:
                racer.send(
                    "ExpireDelegationToken", 2, {"Hmac": token["Hmac"], "ExpiryTimePeriodMs": -1}
                )
            codes[:] = [racer.receive("ExpireDelegationToken", 2)["ErrorCode"] for racer in racers]
            return codes.count(0) > 1

        self.cluster.wait_for(is_expired_twice, lambda: f"two removals of one token, not {codes}")
        first.kill()
        first.start()
        client = self.connect(first)
        self.await_brokers(client, 2)
        topic = {"Name": "after", "NumPartitions": 1, "ReplicationFactor": 2}
        self.cluster.wait_for(
            lambda: not client.call("CreateTopics", 7, Topics=[topic])["Topics"][0]["ErrorCode"],
            "both brokers to be unfenced",
        )
        self.cluster.wait_for(
            lambda: client.call("Metadata", 12, Topics=None)["Topics"], "the topic"
        )
