# SPDX-License-Identifier: Apache-2.0
"""Authentication with upstream, ACLs on both sides, and where credentials are kept."""

import contextlib
from collections.abc import Mapping
from typing import Any

from confluent_kafka import KafkaError
from confluent_kafka.admin import (
    AclBinding,
    AclBindingFilter,
    ScramCredentialInfo,
    ScramMechanism,
    UserScramCredentialUpsertion,
)

from brokers import AUTHORIZATION, HOST, PASSWORD, PLAIN_MODULE, SCRAM_MODULE, USER, Broker
from endpoint import TOPIC, Endpoint
from harness import certificates
from harness.case import DEADLINE_SECONDS
from harness.ports import reserve_port
from harness.records import batch
from harness.wire import WireClient
from upstream_case import CURSORS, MODE, UpstreamCase

BROKER = 4  # a type of resource
TO_COPY = ("READ", "DESCRIBE_CONFIGS")
TO_FORWARD = ("READ", "WRITE")
DENIED = KafkaError.TOPIC_AUTHORIZATION_FAILED


class AuthenticatedEndpoint(Endpoint):
    """Its raw requests are USER's."""

    def connect(self) -> contextlib.closing[WireClient]:
        client = WireClient(self.bootstrap, "test")
        client.call("SaslHandshake", 1, Mechanism="PLAIN")
        response = client.call("SaslAuthenticate", 1, AuthBytes=f"\0{USER}\0{PASSWORD}".encode())
        assert response["ErrorCode"] == 0, response
        return contextlib.closing(client)


class SecuredCase(UpstreamCase):
    def link(
        self, protocol: str = "SASL_PLAINTEXT", mechanism: str = "PLAIN", password: str = PASSWORD
    ) -> dict[str, object]:
        """The settings of a broker that is USER upstream."""
        client = {
            "bootstrap.servers": self.upstream.addresses[protocol],
            "security.protocol": protocol,
        }
        if "SSL" in protocol:
            client["ssl.truststore.type"] = "PEM"
            client["ssl.truststore.location"] = str(self.upstream.authority.certificate)
        if "SASL" in protocol:
            module = PLAIN_MODULE if mechanism == "PLAIN" else SCRAM_MODULE
            client["sasl.mechanism"] = mechanism
            client["sasl.jaas.config"] = f'{module} username="{USER}" password="{password}";'
        return {f"upstream.{name}": value for name, value in client.items()}

    def grant(self, side: Endpoint, *operations: str, kind: str = "TOPIC", name: str = "") -> None:
        """Kafka responds before an ACL is in force."""
        for operation in operations:
            acl = (kind, name or self.topic, "LITERAL", f"User:{USER}", "*", operation, "ALLOW")
            (created,) = side.admin.create_acls([AclBinding(*acl)]).values()
            created.result(DEADLINE_SECONDS)
            asked = AclBindingFilter(*acl)
            self.wait_until(lambda a=asked: side.admin.describe_acls(a).result(), "the ACL")

    def await_advice(self, local: Broker, text: str) -> None:
        lines = self.wait_until(lambda: local.log_lines(text), f"a log line with {text!r}")
        self.assertEqual(len(lines), 1, lines)


class AuthenticationTest(SecuredCase):
    def assert_link_works(self, settings: Mapping[str, object]) -> Broker:
        """Over every kind of connection, with no more than the documented permissions."""
        forwarded, group = self.unique("forwarded"), self.unique("group")
        self.create_upstream(configs={"retention.ms": "123456789"})
        self.grant(self.upstream, *TO_COPY, "WRITE")
        self.grant(self.upstream, *TO_FORWARD, "CREATE", name=forwarded)
        self.grant(self.upstream, "DESCRIBE", kind="GROUP", name=group)
        self.upstream.write(self.topic, [b"direct" * 100_000])
        self.upstream.commit(group, self.topic, 1)
        named = {"upstream.forward.topics": forwarded, "upstream.groups": group}
        local = self.start("mirror", {**settings, **named})
        local.create(forwarded)
        local.write(forwarded, [b"forwarded" * 100_000])
        self.assert_forwarded(local, topic=forwarded)
        self.assert_copied(local)
        self.assertEqual(local.produce(self.topic, batch([b"passed through"])), (0, 1))
        self.assert_copied(local)
        self.assertEqual(local.config(self.topic, "retention.ms"), "123456789")
        local.alter(self.topic, MODE, "promote")
        self.await_mode(local, "none")
        self.assertEqual(local.committed(group, self.topic), 1)
        self.assertEqual(local.metric("connected"), 1)
        return local

    def assert_refused(self, settings: Mapping[str, object], advice: str) -> Broker:
        local = self.start("forward", settings)
        local.create(self.topic, 8)
        for partition in range(8):
            self.assertEqual(local.produce(self.topic, batch([b"kept"]), partition), (0, 0))
        self.await_equal(lambda: local.metric("lag_records", topic=self.topic), 8)
        self.await_advice(local, advice)
        self.assertEqual(local.metric("connected"), 0)
        return local

    def add_scram_user(self, mechanism: ScramMechanism) -> None:
        credential = ScramCredentialInfo(mechanism, 4096)
        user = UserScramCredentialUpsertion(USER, credential, PASSWORD.encode())
        self.upstream.admin.alter_user_scram_credentials([user])[USER].result(DEADLINE_SECONDS)

    def test_client_certificate(self) -> None:
        store = certificates.as_pkcs12(self.upstream.authority.issue(USER, f"/CN={USER}"))
        key = {
            "upstream.ssl.keystore.type": "PKCS12",
            "upstream.ssl.keystore.location": store,
            "upstream.ssl.keystore.password": certificates.PASSWORD,
        }
        self.assert_link_works(self.link("SSL") | key)

    def test_scram_sha_256(self) -> None:
        self.add_scram_user(ScramMechanism.SCRAM_SHA_256)
        self.assert_link_works(self.link("SASL_PLAINTEXT", "SCRAM-SHA-256"))

    def test_scram_sha_512_over_tls(self) -> None:
        self.add_scram_user(ScramMechanism.SCRAM_SHA_512)
        self.assert_link_works(self.link("SASL_SSL", "SCRAM-SHA-512"))

    def test_plain_over_tls_leaves_no_password_in_configs_log_or_data(self) -> None:
        local = self.assert_link_works(self.link("SASL_SSL"))
        asked = [{"ResourceType": BROKER, "ResourceName": "1", "ConfigurationKeys": None}]
        shown = str(local.call("DescribeConfigs", 4, Resources=asked, IncludeSynonyms=True))
        self.assertIn("log.dirs", shown)
        self.assertNotIn(PASSWORD, shown)
        local.stop()
        for path in local.folder.rglob("*"):
            self.assertFalse(path.is_file() and PASSWORD.encode() in path.read_bytes(), path)

    def test_records_wait_until_the_password_is_corrected(self) -> None:
        self.grant(self.upstream, *TO_FORWARD, "CREATE")
        local = self.assert_refused(self.link(password="mistyped"), "check the user name and pass")
        self.assertEqual(local.log_lines("mistyped"), [])
        local.stop()
        local.settings |= self.link()
        local.start()
        self.assert_forwarded(local)

    def test_untrusted_certificate(self) -> None:
        other = certificates.Authority(self.folder, "other").certificate
        settings = self.link("SASL_SSL") | {"upstream.ssl.truststore.location": other}
        self.assert_refused(settings, "upstream.ssl.")

    def test_missing_client_certificate(self) -> None:
        self.assert_refused(self.link("SSL"), "upstream.ssl.")

    def test_plaintext_to_a_sasl_listener(self) -> None:
        settings = {"upstream.bootstrap.servers": self.upstream.addresses["SASL_PLAINTEXT"]}
        self.assert_refused(settings, "upstream.security.protocol")


class UpstreamAclTest(SecuredCase):
    def test_each_missing_permission_stops_one_topic_until_it_is_granted(self) -> None:
        """In one test, because a stopped partition is retried only every 10 seconds."""
        unwritable, missing, allowed = (self.unique("forwarded") for _ in range(3))
        for topic in (self.topic, unwritable, allowed):
            self.create_upstream(topic=topic)
        self.upstream.write(self.topic, [b"unreadable"])
        self.grant(self.upstream, "DESCRIBE", "DESCRIBE_CONFIGS")
        self.grant(self.upstream, "READ", name=unwritable)
        self.grant(self.upstream, *TO_FORWARD, name=missing)
        self.grant(self.upstream, *TO_FORWARD, name=allowed)
        local = self.start("mirror", self.link() | {"upstream.forward.topics": ".*forwarded.*"})
        for topic in (unwritable, missing, allowed):
            local.create(topic)
            local.write(topic, [b"one", b"two"])
        self.assert_forwarded(local, topic=allowed)
        self.await_equal(lambda: local.metric("stopped_partitions"), 3)
        for topic, needed in {self.topic: "Read", unwritable: "Write", missing: "Create"}.items():
            self.assertEqual(local.metric("stopped_partitions", topic=topic), 1)
            (line,) = local.log_lines(f"stopped partition={topic}")
            self.assertIn(needed, line)
            self.grant(self.upstream, needed.upper(), name=topic)
        self.assert_forwarded(local, topic=unwritable)
        self.assert_forwarded(local, topic=missing)
        self.assert_copied(local)
        self.await_equal(lambda: local.metric("stopped_partitions"), 0)
        self.assertEqual(local.metric("dropped_records_total"), 0)

    def test_mirror_with_read_alone_refuses_writes_and_keeps_its_records(self) -> None:
        self.create_upstream()
        self.upstream.write(self.topic, [b"direct"])
        self.grant(self.upstream, "READ")
        local = self.start("mirror", {**self.link(), "upstream.groups": self.unique("group")})
        self.assert_copied(local)
        for _ in range(3):
            self.assertEqual(local.produce(self.topic, batch([b"denied"])), (DENIED, -1))
        self.await_advice(local, "grant Write")
        self.await_advice(local, "DescribeConfigs")
        self.assertGreaterEqual(local.metric("errors_total"), 3)
        local.alter(self.topic, MODE, "promote")
        self.await_mode(local, "none")
        self.assertEqual(local.config(self.topic, "retention.ms"), "-1")
        self.assertEqual(local.values(self.topic), [b"direct"])

    def test_denied_creation_of_a_cache_is_logged_and_counted(self) -> None:
        local = self.start("cache", self.link())
        asked = [{"Name": self.topic, "NumPartitions": 1, "ReplicationFactor": 1}]
        (result,) = local.call("CreateTopics", 7, Topics=asked)["Topics"]
        self.assertEqual(result["ErrorCode"], DENIED)
        self.await_advice(local, "allow the upstream user Create")
        self.assertGreaterEqual(local.metric("errors_total"), 1)


class LocalAclTest(SecuredCase):
    """The link is a super user upstream, so only the local ACLs restrict USER."""

    def start_secured(self, mode: str) -> tuple[Broker, Endpoint]:
        local = self.start(mode, AUTHORIZATION)
        local.stop()
        local.ports["SASL_PLAINTEXT"] = reserve_port(HOST)
        local.start()
        return local, AuthenticatedEndpoint(f"{HOST}:{local.ports['SASL_PLAINTEXT']}")

    def test_lent_credentials_are_logged_unless_acls_guard_them(self) -> None:
        local, _ = self.start_secured("cache")
        local.settings |= self.link()
        for warnings, allows_all in enumerate(("false", "true")):
            local.stop()
            local.settings["allow.everyone.if.no.acl.found"] = allows_all
            local.start()
            self.assertEqual(len(local.log_lines("every authenticated user")), warnings)

    def fetch(self, user: Endpoint) -> Any:
        asked = [{"Topic": self.topic, "Partitions": [{"PartitionMaxBytes": 1 << 20}]}]
        return user.call("Fetch", 12, Topics=asked)["Responses"][0]["Partitions"][0]

    def test_cache_needs_read_and_write(self) -> None:
        self.create_upstream()
        self.upstream.write(self.topic, [b"direct"])
        local, user = self.start_secured("cache")
        self.await_mode(local, "cache")
        self.assertEqual(user.call("Metadata", 12, Topics=None)["Topics"], [])
        asked = [{"Name": self.topic, "Partitions": [{"Timestamp": -1}]}]
        (listed,) = user.call("ListOffsets", 5, ReplicaId=-1, Topics=asked)["Topics"]
        self.assertEqual(listed["Partitions"][0]["ErrorCode"], DENIED)
        self.assertEqual(self.fetch(user)["ErrorCode"], DENIED)
        self.grant(local, "READ")
        self.wait_until(lambda: b"direct" in (self.fetch(user)["Records"] or b""), "the record")
        self.assertEqual(user.produce(self.topic, batch([b"denied"])), (DENIED, -1))
        self.grant(local, "WRITE")
        self.assertEqual(user.produce(self.topic, batch([b"allowed"])), (0, 1))

    def test_upstreams_group_offsets_need_describe_on_group_and_topic(self) -> None:
        group = self.unique("group")
        self.create_upstream()
        self.upstream.commit(group, self.topic, 7)
        local, user = self.start_secured("cache")
        self.await_mode(local, "cache")
        self.await_equal(lambda: local.committed(group, self.topic), 7)

        def offsets() -> list[int]:
            return [
                partition["CommittedOffset"]
                for asked in (None, [{"Name": self.topic, "PartitionIndexes": [0]}])
                for topic in user.call("OffsetFetch", 7, GroupId=group, Topics=asked)["Topics"]
                for partition in topic["Partitions"]
            ]

        self.assertNotIn(7, offsets())
        self.grant(local, "DESCRIBE", kind="GROUP", name=group)
        self.assertNotIn(7, offsets())
        self.grant(local, "DESCRIBE")
        self.assertEqual(offsets(), [7, 7])

    def test_creation_upstream_needs_create(self) -> None:
        local, user = self.start_secured("cache")
        asked = [{"Name": self.topic, "NumPartitions": 1, "ReplicationFactor": 1}]
        for operation, expected in (("WRITE", DENIED), ("CREATE", 0)):
            self.grant(local, operation)
            (result,) = user.call("CreateTopics", 7, Topics=asked)["Topics"]
            self.assertEqual(result["ErrorCode"], expected)
        self.await_equal(lambda: self.upstream.offset(self.topic), 0)

    def test_mode_and_cursor_need_alter_on_the_cluster(self) -> None:
        local, user = self.start_secured("forward")
        local.create(self.topic)
        local.write(self.topic, [b"one"])
        self.await_forwarded(local)
        self.grant(local, "ALL")
        self.grant(local, "ALL", kind="GROUP", name=CURSORS)

        def errors() -> tuple[int, int]:
            offsets = [{"Name": self.topic, "Partitions": [{"CommittedOffset": 1}]}]
            (commit,) = user.call("OffsetCommit", 8, GroupId=CURSORS, Topics=offsets)["Topics"]
            configs = [{"Name": MODE, "Value": "none"}]
            asked = [{"ResourceType": TOPIC, "ResourceName": self.topic, "Configs": configs}]
            (change,) = user.call("IncrementalAlterConfigs", 1, Resources=asked)["Responses"]
            return commit["Partitions"][0]["ErrorCode"], change["ErrorCode"]

        denied = KafkaError.GROUP_AUTHORIZATION_FAILED, KafkaError.CLUSTER_AUTHORIZATION_FAILED
        self.assertEqual(errors(), denied)
        self.assertEqual(local.config(self.topic, MODE), "forward")
        self.grant(local, "ALTER", kind="BROKER", name="kafka-cluster")
        self.assertEqual(errors(), (0, 0))

    def test_even_a_super_user_cannot_change_the_link(self) -> None:
        local = self.start("cache")
        for name, value in self.link("SASL_SSL").items():
            for broker in ("", "1"):
                configs = [{"Name": name, "Value": value}]
                asked = [{"ResourceType": BROKER, "ResourceName": broker, "Configs": configs}]
                (result,) = local.call("IncrementalAlterConfigs", 1, Resources=asked)["Responses"]
                self.assertEqual(result["ErrorCode"], KafkaError.INVALID_REQUEST, name)
