# SPDX-License-Identifier: Apache-2.0
"""What does not reach upstream says so, in its error message or once in the log."""

from confluent_kafka import KafkaException

from brokers import AUTHORIZATION, HOST
from endpoint import TOPIC, Endpoint, send
from harness.case import DEADLINE_SECONDS
from harness.ports import reserve_port
from harness.wire import versions
from upstream_case import UpstreamCase

LOCAL_APIS = (
    "JoinGroup", "ConsumerGroupHeartbeat", "ListGroups", "DescribeGroups", "DeleteGroups",
    "AlterClientQuotas", "AlterUserScramCredentials", "CreateAcls", "ListTransactions",
    "SaslHandshake",
)  # fmt: skip


class LocalRequestsTest(UpstreamCase):
    def setUp(self) -> None:
        super().setUp()
        self.create_upstream()
        self.local = self.start("cache")
        self.local.write(self.topic, [b"kept"])
        self.assertEqual(self.local.log_lines("--proxy"), [])

    def assert_warned(self, text: str) -> None:
        (line,) = self.wait_until(lambda: self.local.log_lines(text), text)
        self.assertIn("--proxy", line)

    def test_groups_and_cluster_settings(self) -> None:
        for offset in range(2):
            self.local.commit(self.unique("group"), self.topic, offset)
            for api in LOCAL_APIS:
                self.local.call(api, versions(api)[-1])
        for api in (*LOCAL_APIS, "OffsetCommit"):
            self.assert_warned(f": {api} is local")
        anything = {"ResourceTypeFilter": 1, "Operation": 1, "PermissionType": 1}
        self.assertIn("--proxy", self.local.call("DescribeAcls", 2, **anything)["ErrorMessage"])

    def test_changes_of_a_topic_leave_upstreams_alone(self) -> None:
        retention = self.upstream.config(self.topic, "retention.ms")
        for _ in range(2):
            self.await_mode(self.local, "cache")
            self.local.alter(self.topic, "retention.ms", "1")
            with self.assertRaisesRegex(KafkaException, "POLICY_VIOLATION"):
                self.local.delete_records(self.topic, 1)
            with self.assertRaisesRegex(KafkaException, "POLICY_VIOLATION"):
                self.local.delete(self.topic)
            with self.assertRaisesRegex(KafkaException, "--proxy"):
                self.local.create(self.topic)
        for api in ("AlterConfigs", "DescribeConfigs", "DeleteRecords", "DeleteTopics"):
            self.assert_warned(f"upstream: {api}")
        self.assertEqual(self.upstream.values(self.topic), [b"kept"])
        self.assertEqual(self.upstream.config(self.topic, "retention.ms"), retention)
        self.assertEqual(self.local.metric("errors_total"), 0)

    def test_removal_of_all_configs(self) -> None:
        asked = [{"ResourceType": TOPIC, "ResourceName": self.topic, "Configs": []}]
        self.local.call("AlterConfigs", 2, Resources=asked)
        self.assert_warned("upstream: AlterConfigs")

    def test_credentials_that_are_unknown_here(self) -> None:
        self.local.stop()
        self.local.settings |= AUTHORIZATION
        port = self.local.ports["SASL_PLAINTEXT"] = reserve_port(HOST)
        self.local.start()
        with Endpoint(f"{HOST}:{port}").connect() as client:
            client.call("SaslHandshake", 1, Mechanism="PLAIN")
            client.call("SaslAuthenticate", 1, AuthBytes=b"\0central\0password")
        self.assert_warned("credentials for upstream")

    def test_transactions_and_streams(self) -> None:
        producer = self.local.producer({"transactional.id": self.unique("id")})
        producer.init_transactions(DEADLINE_SECONDS)
        producer.begin_transaction()
        with self.assertRaisesRegex(AssertionError, "INVALID_RECORD"):
            send(producer, self.topic, [b"refused"])
        self.assert_warned("is not fenced")
        self.assert_warned("transactions are refused")
        for suffix, text in (("-changelog", "counts records twice"), ("-repartition", "purge")):
            self.create_upstream(topic=self.topic + suffix)
            self.local.write(self.topic + suffix, [b"state"])
            self.assert_warned(text)
