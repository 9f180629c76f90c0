# SPDX-License-Identifier: Apache-2.0
"""The routes for topics, groups and the cluster."""

import contextlib
import struct
from typing import Any

from confluent_kafka import Producer

from harness.console_case import LOGIN, WRITABLE, ConsoleCase
from harness.records import BEGAN_MS, batch
from harness.share import errors
from harness.wire import WireClient

HOUR_MS = 3_600_000
SETTINGS = WRITABLE | {
    "group.initial.rebalance.delay.ms": 0,
    "group.streams.initial.rebalance.delay.ms": 0,
    # Members send only one heartbeat.
    **{
        f"group.{kind}.{name}.timeout.ms": 600_000
        for kind in ("consumer", "share", "streams")
        for name in ("session", "max.session")
    },
    "transaction.state.log.num.partitions": 1,
    "share.coordinator.state.topic.num.partitions": 1,
}


class OverviewTest(ConsoleCase):
    def call(self, api: str, version: int, **fields: Any) -> Any:
        """Repeats the request until the coordinator or leader is ready."""
        responses = []

        def succeeds() -> bool:
            with contextlib.closing(WireClient(self.bootstrap, "app")) as client:
                responses.append(client.call(api, version, **fields))
            return not errors(responses[-1])

        self.wait_until(succeeds, api)
        return responses[-1]

    def fill(self) -> None:
        """Five records that are two hours old, then five that are one hour old, on broker 1."""
        self.tool("topics --create --topic orders --replica-assignment 1")
        for hours in (2, 1):
            records = {"Records": batch([b"v"] * 5, BEGAN_MS - hours * HOUR_MS)}
            data = [{"Name": "orders", "PartitionData": [records]}]
            self.call("Produce", 9, Acks=-1, TimeoutMs=30_000, TopicData=data)
        self.call("FindCoordinator", 3, Key="g")

    def commit(self, offset: int, group: str = "g") -> None:
        topics = [{"Name": "orders", "Partitions": [{"CommittedOffset": offset}]}]
        self.call("OffsetCommit", 9, GroupId=group, Topics=topics)

    def join(self, member: str = "m", topic: str = "orders", group: str = "g") -> None:
        response = self.call(
            "ConsumerGroupHeartbeat",
            1,
            GroupId=group,
            MemberId=member,
            RebalanceTimeoutMs=300_000,
            SubscribedTopicNames=[topic],
            TopicPartitions=[],
        )
        self.epoch = response["MemberEpoch"]

    def problems(self, group: str = "g", stalled_after: int = 0) -> dict[str, str]:
        described = self.api(f"/groups/{group}?stalled_after={stalled_after}")
        return {one["reason"]: one["message"] for one in described["problems"]}

    def test_topics(self) -> None:
        self.start(SETTINGS)
        self.fill()
        self.api("/topics", {"name": "Wide", "partitions": 600, "configs": {"retention.ms": 5000}})
        self.wait_for_topic("Wide")
        listed = self.api("/topics?skip=1")
        (orders,) = listed["topics"]
        self.assertEqual(
            (listed["total"], orders["records"], orders["size_bytes"]),
            (2, 10, 2 * len(batch([b"v"] * 5))),
        )
        self.assertEqual(self.api("/topics?q=wI")["total"], 1)
        wide = self.api("/topics/Wide?skip=598")
        self.assertEqual(wide["records"], 0)
        self.assertEqual([one["partition"] for one in wide["partitions"]], [598, 599])
        self.assertIn({"name": "retention.ms", "value": "5000", "source": "topic"}, wide["configs"])
        for path, body, status in (
            ("/topics/none", None, 404),
            ("/topics?limit=501", None, 400),
            ("/topics", {"name": "orders"}, 409),
            ("/topics", {"name": "a b"}, 400),
            ("/topics", {"name": "__share_group_state"}, 400),
            ("/topics", {"name": "a", "partition": 1}, 400),
            ("/topics", {"name": "a", "configs": {"retention.ms": "long"}}, 400),
        ):
            self.assertEqual(self.request(path, body).status, status, (path, body))

    def test_consumer_group(self) -> None:
        self.start(SETTINGS)
        self.fill()
        self.commit(6)
        (group,) = self.api("/groups")["groups"]
        self.assertEqual((group["lag"], group["lag_seconds"] // 3600), (4, 1))
        self.assertEqual(list(self.problems()), ["no_members"])
        self.join()
        self.assertEqual(self.problems(stalled_after=1800), {})
        self.assertIn("app on 127.0.0.1", self.problems()["not_committing"])
        self.assertEqual(self.request("/groups/g/offsets", {"to": "latest"}).status, 409)
        self.join("second")
        self.assertIn("rebalancing", self.problems())
        self.join(group="a/b", topic="misspelled")
        self.assertEqual(list(self.problems("a%2Fb")), ["no_assignment", "missing_topic"])
        self.assertIn("misspelled", self.problems("a%2Fb")["missing_topic"])
        self.assertEqual(self.api("/groups/a%2Fb")["members"][0]["subscription"], ["misspelled"])

    def check_events(self) -> None:
        self.join(group="e")
        self.call("ConsumerGroupHeartbeat", 1, GroupId="e", MemberId="m", MemberEpoch=-1)
        self.assertRegex(
            self.problems("e")["no_members"],
            r"app on 127.0.0.1 left \d+ s ago. Nothing was committed",
        )
        topics = [{"Name": "orders", "Partitions": [{"CommittedOffset": 1}]}]
        with contextlib.closing(WireClient(self.bootstrap, "app")) as client:
            client.call(
                "OffsetCommit",
                9,
                GroupId="e",
                MemberId="m",
                GenerationIdOrMemberEpoch=2,
                Topics=topics,
            )
        self.join(group="e")
        self.assertEqual(list(self.problems("e")), ["repeated_rebalances"])
        self.assertIn("commit_rejected", [one["kind"] for one in self.api("/groups/e")["events"]])

    def test_consumer_with_assign_is_healthy_while_its_offsets_advance(self) -> None:
        self.start(SETTINGS)
        self.fill()
        self.commit(1)
        self.commit(2)
        self.assertEqual(self.problems(stalled_after=1800), {})
        self.assertEqual(list(self.problems()), ["no_members"])
        self.assertIsNotNone(self.api("/groups/g")["memberless_commit_seconds"])

    def test_a_partition_without_an_offset_is_not_caught_up(self) -> None:
        self.start(SETTINGS)
        self.fill()
        self.tool("topics --alter --topic orders --partitions 2")
        self.api("/topics/orders/records", {"value": "poison", "partition": 1})
        self.commit(10)
        self.assertEqual(self.api("/groups/g")["health"], "caught_up")
        self.join()
        group = self.api("/groups/g?stalled_after=1800")
        self.assertEqual((group["health"], group["lag"]), ("behind", 1))
        topics = [{"Name": "orders", "Partitions": [{"CommittedOffset": 11}]}]
        self.call(
            "OffsetCommit",
            9,
            GroupId="g",
            MemberId="m",
            GenerationIdOrMemberEpoch=self.epoch,
            Topics=topics,
        )
        self.call("ConsumerGroupHeartbeat", 1, GroupId="g", MemberId="m", MemberEpoch=-1)
        problems = {one["reason"]: one for one in self.api("/groups/g")["problems"]}
        self.assertEqual(
            problems["no_members"]["partitions"], [{"topic": "orders", "partition": 1}]
        )

    def test_classic_group(self) -> None:
        self.start(SETTINGS)
        self.fill()
        topics = struct.pack(">hih6s", 0, 1, 6, b"orders")
        protocols = [{"Name": "range", "Metadata": topics + struct.pack(">i", -1)}]
        member = self.call(
            "JoinGroup",
            3,
            GroupId="g",
            SessionTimeoutMs=300_000,
            RebalanceTimeoutMs=300_000,
            ProtocolType="consumer",
            Protocols=protocols,
        )["MemberId"]
        self.assertIn("leader's assignment", self.problems()["rebalancing"])
        assigned = {"MemberId": member, "Assignment": topics + struct.pack(">5i", 3, 0, 7, -7, -1)}
        self.call(
            "SyncGroup", 3, GroupId="g", GenerationId=1, MemberId=member, Assignments=[assigned]
        )
        (described,) = self.api("/groups/g")["members"]
        self.assertEqual(described["assignment"], [{"topic": "orders", "partitions": [0]}])
        self.assertEqual(list(self.problems()), ["no_offset"])

    def test_streams_group(self) -> None:
        self.start(SETTINGS)
        self.fill()
        self.commit(3, "orders")
        for topic, reason in (("orders", "not_committing"), ("missing", "not_ready")):
            topology = {"Subtopologies": [{"SubtopologyId": "0", "SourceTopics": [topic]}]}
            self.call(
                "StreamsGroupHeartbeat",
                1,
                GroupId=topic,
                MemberId="m",
                RebalanceTimeoutMs=300_000,
                ProcessId="p",
                Topology=topology,
                ActiveTasks=[],
                StandbyTasks=[],
                WarmupTasks=[],
            )
            self.assertEqual(
                list(self.problems(topic)), [reason] + ["missing_topic"] * (reason == "not_ready")
            )
        group = self.api("/groups/orders")
        self.assertEqual((group["type"], group["members"][0]["lag"]), ("streams", 7))

    def test_share_group(self) -> None:
        self.start(SETTINGS)
        self.fill()
        topics = [{"TopicName": "orders", "Partitions": [{"StartOffset": 1}]}]
        self.call("AlterShareGroupOffsets", 0, GroupId="g", Topics=topics)
        self.api("/groups/g/offsets", {"to": "offset", "offset": 4})
        group = self.api("/groups/g")
        self.assertEqual(
            (group["type"], group["lag"], group["lag_seconds"] // 3600), ("share", 6, 2)
        )
        self.assertEqual(list(self.problems()), ["no_members"])
        self.call(
            "ShareGroupHeartbeat", 1, GroupId="g", MemberId="m", SubscribedTopicNames=["orders"]
        )
        self.assertEqual(list(self.problems()), ["not_committing"])

    def check_transactions(self) -> None:
        """An open transaction blocks the group; an aborted one and its marker do not."""
        self.call("FindCoordinator", 3, Key="pay", KeyType=1)
        producer = Producer({"bootstrap.servers": self.bootstrap, "transactional.id": "pay"})
        producer.list_topics("orders")
        producer.init_transactions()

        def begin() -> None:
            producer.begin_transaction()
            producer.produce("orders", b"v")
            producer.flush()

        begin()
        producer.abort_transaction()
        self.commit(10)
        self.join()
        self.wait_until(lambda: self.api("/groups/g")["lag"] == 2, "the marker")
        # A slow broker runs out of time to read the batches behind both diagnoses.
        self.wait_until(lambda: not self.problems(), "no problems")
        begin()
        self.wait_until(
            lambda: "transaction of pay" in self.problems().get("open_transaction", ""),
            "the open transaction",
        )

    def test_transactions(self) -> None:
        self.start(SETTINGS)
        self.fill()
        self.check_transactions()

    def test_reset(self) -> None:
        self.start(SETTINGS)
        self.fill()
        self.commit(6)
        for body, status, offset in (
            ({"to": "earliest", "dry_run": True}, 200, 6),
            ({"to": "earliest", "dry_run": "true"}, 400, 6),
            ({"to": "earliest", "topic": "orders", "partitions": [0, 1]}, 400, 6),
            ({"to": "offset"}, 400, 6),
            ({"offsets": [{"topic": "orders", "partition": 0, "offset": 11}]}, 400, 6),
            ({"to": "offset", "offset": 99}, 200, 10),
            ({"to": "timestamp", "timestamp": BEGAN_MS - HOUR_MS}, 200, 5),
            ({"to": "timestamp", "timestamp": BEGAN_MS}, 200, 10),
            ({"to": "earliest", "topic": "orders", "partitions": [0]}, 200, 0),
            ({"to": "latest"}, 200, 10),
        ):
            self.assertEqual(self.request("/groups/g/offsets", body).status, status, body)
            self.assertEqual(self.api("/groups/g")["partitions"][0]["committed_offset"], offset)

    def test_describe_alone_reveals_no_age_size_or_config(self) -> None:
        self.start({**SETTINGS, **LOGIN})
        self.fill()
        self.commit(6)
        self.tool("acls --add --allow-principal User:eve --operation Describe --group g")
        self.assertEqual(self.api("/groups/g", user="eve")["topics"], [])
        self.tool("acls --add --allow-principal User:eve --operation Describe --topic orders")
        group = self.api("/groups/g", user="eve")
        self.assertEqual((group["lag"], group["lag_seconds"]), (4, None))
        topic = self.api("/topics/orders", user="eve")
        for field in ("size_bytes", "configs", "cleanup_policy", "bytes_in_per_second"):
            self.assertIsNone(topic[field], field)
        cluster = self.api("/cluster", user="eve")
        self.assertEqual((cluster["quorum"], cluster["health"]), (None, "unknown"))
        self.assertEqual(self.api("/cluster", user="admin")["health"], "healthy")
        self.tool("acls --add --allow-principal User:eve --operation Read --topic orders")
        preview = {"to": "latest", "dry_run": True}
        self.assertEqual(self.request("/groups/g/offsets", preview, "eve").status, 403)

    def test_denied_fetches_are_named_to_who_may_describe_acls(self) -> None:
        open_by_default = {"super.users": "User:admin", "allow.everyone.if.no.acl.found": "true"}
        self.start({**SETTINGS, **LOGIN, **open_by_default})
        self.fill()
        self.tool("acls --add --allow-principal User:* --operation Describe --topic orders")
        self.tool("acls --add --allow-principal User:ANONYMOUS --operation All --cluster")
        self.join()
        for user, reason in (("admin", "fetch_denied"), ("eve", "no_offset")):
            problems = self.api("/groups/g?stalled_after=0", user=user)["problems"]
            self.assertEqual([one["reason"] for one in problems], [reason])

    def test_cluster(self) -> None:
        first, second = self.start_cluster(SETTINGS)
        self.bootstrap = first.bootstrap
        for name, replicas in (
            ("__consumer_offsets", "1"),
            ("__transaction_state", "1"),
            ("spread", "1:2"),
            ("lone", "2"),
        ):
            self.tool(f"topics --create --topic {name} --replica-assignment {replicas}")
        self.fill()
        self.commit(6)
        self.wait_for_topic("orders")
        self.wait_until(lambda: self.api("/groups/g")["lag"] == 4, "the lag on broker 2")
        self.api("/groups/g/offsets", {"to": "earliest"})
        group = self.api("/groups/g")
        self.assertEqual((group["lag"], group["lag_seconds"] // 3600), (10, 2))
        quorum = self.wait_until(lambda: self.api("/cluster")["quorum"], "the quorum")
        self.assertEqual(quorum["leader"], 9)
        self.check_events()
        self.check_transactions()
        second.stop()
        self.broker = first
        self.wait_until(lambda: self.api("/cluster")["brokers"][1]["fenced"], "the fencing")
        unhealthy = self.api("/cluster")["unhealthy_partitions"]
        self.assertEqual(
            [(one["topic"], one["leader"]) for one in unhealthy], [("lone", None), ("spread", 1)]
        )
        self.assertIsNone(self.api("/topics/lone")["records"])
        self.wait_until(
            lambda: any(one["bytes_in_per_second"] for one in self.api("/history")["samples"]),
            "the rate",
        )
