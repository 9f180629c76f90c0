# SPDX-License-Identifier: Apache-2.0
"""What a user with few ACLs can do, and what the log and the metrics say about it."""

import concurrent.futures

from harness.wire import WireClient
from security_case import AUTHORIZER, SecurityCase

TOPIC, USER = 2, 7
ALL, READ, WRITE, CREATE, DESCRIBE, CREATE_TOKENS = 2, 3, 4, 5, 8, 13
DENY, ALLOW = 2, 3
DENIED = 29


def create(client: WireClient, name: str, source: str = "", **fields: bool) -> int:
    configs = [{"Name": "gneiss.clone.source", "Value": source}] if source else []
    topic = {"Name": name, "NumPartitions": 1, "ReplicationFactor": 1, "Configs": configs}
    return client.call("CreateTopics", 7, Topics=[topic], **fields)["Topics"][0]["ErrorCode"]


def delete(client: WireClient, *names: str) -> set[int]:
    response = client.call("DeleteTopics", 5, TopicNames=names, TimeoutMs=10_000)
    return {one["ErrorCode"] for one in response["Responses"]}


def topics(client: WireClient) -> set[str]:
    return {topic["Name"] for topic in client.call("Metadata", 12, Topics=None)["Topics"]}


class AuthorizationTest(SecurityCase):
    def setUp(self) -> None:
        super().setUp()
        self.start(AUTHORIZER | {"delegation.token.secret.key": "key"})
        self.admin, self.eve = self.authenticate("admin"), self.authenticate("eve")
        self.assertEqual(create(self.admin, "payroll"), 0)

    def acl(self, permission: int, operation: int, name: str, kind: int = TOPIC) -> None:
        acl = {"ResourceType": kind, "ResourceName": name, "Principal": "User:eve", "Host": "*"}
        acl |= {"Operation": operation, "PermissionType": permission}
        response = self.admin.call("CreateAcls", 3, Creations=[acl])
        self.assertEqual(response["Results"][0]["ErrorCode"], 0)

    def test_a_clone_requires_read_on_its_source(self) -> None:
        self.acl(ALLOW, ALL, "copy")
        for source in ("payroll", "missing"):
            self.assertEqual(create(self.eve, "copy", source, ValidateOnly=True), DENIED)
            self.assertEqual(create(self.eve, "copy", source), DENIED)
        self.acl(ALLOW, READ, "payroll")
        self.assertEqual(create(self.eve, "copy", "payroll"), 0)

    def test_a_clone_requires_write_on_the_new_topic(self) -> None:
        self.acl(ALLOW, READ, "payroll")
        self.acl(ALLOW, CREATE, "copy")
        self.assertEqual(create(self.eve, "copy", "payroll"), DENIED)
        self.acl(ALLOW, WRITE, "copy")
        self.assertEqual(create(self.eve, "copy", "payroll"), 0)

    def test_describe_deletes_no_topic_that_is_being_created(self) -> None:
        self.acl(ALLOW, DESCRIBE, "*")
        names = [f"new-{i}" for i in range(30)]
        self.assertEqual(delete(self.eve, *names), {3})
        with concurrent.futures.ThreadPoolExecutor() as pool:
            created = pool.submit(lambda: {create(self.admin, name) for name in names})
            while not created.done():
                delete(self.eve, *names)
        self.assertEqual(topics(self.admin), {"payroll", *names})

    def test_deletion_by_name_requires_describe(self) -> None:
        self.acl(ALLOW, ALL, "payroll")
        self.acl(DENY, DESCRIBE, "payroll")
        self.assertEqual(delete(self.eve, "payroll"), {DENIED})

    def test_a_long_deletion_does_not_reveal_which_topics_exist(self) -> None:
        padding = [f"t{i}" for i in range(10_000)]
        for name in ("payroll", "missing"):
            self.assertEqual(delete(self.eve, name, *padding), {DENIED})
        self.assertLess(self.log().count("authorization denied"), 200)

    def test_a_denied_find_coordinator_creates_no_topic(self) -> None:
        for key_type in (0, 1):
            self.eve.call("FindCoordinator", 3, Key="a", KeyType=key_type)
            self.eve.call("FindCoordinator", 4, CoordinatorKeys=["a"], KeyType=key_type)
        self.assertEqual(topics(self.admin), {"payroll"})

    def test_a_parked_fetch_gets_no_records_after_read_is_revoked(self) -> None:
        self.acl(ALLOW, READ, "payroll")
        topic = {"Topic": "payroll", "Partitions": [{"PartitionMaxBytes": 1000}]}
        self.eve.send("Fetch", 11, {"MaxWaitMs": 60_000, "MinBytes": 1, "Topics": [topic]})
        self.wait_until(lambda: "gneiss_parked_fetches 1\n" in self.metrics())
        self.acl(DENY, READ, "payroll")
        login = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"
        config = self.write("client", login + "sasl.username=admin\nsasl.password=admin-secret\n")
        target = ("--bootstrap-server", self.broker.bootstrap, "--topic", "payroll")
        self.gneiss("console-producer", *target, "--command-config", config)
        partition = self.eve.receive("Fetch", 11)["Responses"][0]["Partitions"][0]
        self.assertEqual(partition["ErrorCode"], DENIED)

    def test_a_token_requires_permission_on_the_user_that_it_authenticates(self) -> None:
        self.acl(ALLOW, CREATE_TOKENS, "*", USER)
        self.acl(DENY, CREATE_TOKENS, "User:admin", USER)
        for name, code in (("bob", 0), ("admin", 65)):
            owner = {"OwnerPrincipalType": "Group", "OwnerPrincipalName": name}
            self.assertEqual(self.eve.call("CreateDelegationToken", 3, **owner)["ErrorCode"], code)

    def test_a_denied_produce_is_logged_and_counted_but_no_filtered_listing(self) -> None:
        self.assertEqual(topics(self.eve), set())
        self.eve.call("ListGroups", 4)
        self.eve.call("Produce", 9, Acks=1, TopicData=[{"Name": "payroll", "PartitionData": [{}]}])
        self.assertRegex(
            self.log(),
            "(?m)^I.*authorization denied principal=User:eve host=127.0.0.1 "
            "operation=WRITE resource_type=TOPIC resource=payroll",
        )
        self.assertEqual(self.log().count("authorization denied"), 1)
        self.assertIn('authorization_denials_total{resource_type="TOPIC"} 1\n', self.metrics())

    def test_changes_of_acls_and_credentials_are_logged_with_their_author(self) -> None:
        self.acl(ALLOW, READ, "payroll")
        every = dict.fromkeys(("ResourceTypeFilter", "Operation", "PermissionType"), 1)
        every |= dict.fromkeys(("ResourceNameFilter", "PrincipalFilter", "HostFilter"))
        self.admin.call("DeleteAcls", 3, Filters=[every])
        bob = {"Name": "bob", "Mechanism": 1}
        password = {"Iterations": 4096, "Salt": b"salt", "SaltedPassword": b"x" * 32}
        self.admin.call("AlterUserScramCredentials", 0, Upsertions=[bob | password])
        self.admin.call("AlterUserScramCredentials", 0, Deletions=[bob])
        self.admin.call("CreateDelegationToken", 2)
        self.alter(self.admin, "listener.name.ssl.ssl.key.password", "hush")
        for event in (
            "ACL created principal=User:eve .*operation=READ .*resource=payroll",
            "ACL deleted principal=User:eve .*operation=READ .*resource=payroll",
            "SCRAM credential set user=bob mechanism=SCRAM-SHA-256",
            "SCRAM credential deleted user=bob mechanism=SCRAM-SHA-256",
            "delegation token created .*owner=User:admin",
            "broker configs altered broker=1 names=listener.name.ssl.ssl.key.password",
        ):
            self.assertRegex(self.log(), f"{event} by=User:admin from=127.0.0.1")
        self.assertNotIn("hush", self.log())
