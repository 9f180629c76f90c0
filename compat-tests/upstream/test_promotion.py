# SPDX-License-Identifier: Apache-2.0
"""What a promoted topic keeps: the order of writes, groups and configs."""

import itertools
from collections.abc import Callable
from typing import Any

from confluent_kafka.admin import AclBindingFilter

from brokers import USER
from endpoint import LATEST, TOPIC, Endpoint, send
from harness import replicas, share
from harness.case import DEADLINE_SECONDS
from harness.cluster import Cluster
from harness.nodes import new_uuid
from harness.records import batch
from test_security import TO_COPY, SecuredCase
from test_writes import errors, pipelined_response, request
from upstream_case import MODE

PARTITIONS = 3
DELETE = 1  # an operation on a config


class PromotionTest(SecuredCase):
    def promote(self, local: Endpoint) -> None:
        self.await_mode(local, "mirror")
        local.alter(self.topic, MODE, "promote")
        self.await_mode(local, "none")

    def set_share_start(self, side: Endpoint, group: str, offset: int) -> None:
        topics = [{"TopicName": self.topic, "Partitions": [{"StartOffset": offset}]}]

        def is_set() -> bool:
            side.call("FindCoordinator", 3, Key=group)
            response = side.call("AlterShareGroupOffsets", 0, GroupId=group, Topics=topics)
            return not share.errors(response)

        self.wait_until(is_set, "the start offset")

    def share_start(self, call: Callable[..., Any], group: str) -> int:
        response = call("DescribeShareGroupOffsets", 0, Groups=[{"GroupId": group, "Topics": None}])
        topics = response["Groups"][0]["Topics"]
        return topics[0]["Partitions"][0]["StartOffset"] if topics else -1

    def promote_under_load(self, local: Endpoint, acks: int, first: int = 0) -> None:
        """By a producer without idempotence. Partition 0 has `first` records already."""
        self.relay.delay_seconds = 0.03  # so that writes queue up
        producer = local.producer({"enable.idempotence": False, "acks": acks, "linger.ms": 20})
        producer.list_topics(self.topic, DEADLINE_SECONDS)
        numbers = itertools.count()

        def write_until(is_done: Callable[[], bool]) -> None:
            def write() -> bool:
                for number in itertools.islice(numbers, 20):
                    for partition in range(PARTITIONS):
                        producer.produce(self.topic, b"%d" % number, partition=partition)
                    producer.poll(0.005)
                return is_done()

            self.wait_until(write, "progress under load")

        write_until(lambda: self.upstream.offset(self.topic) > 50)
        local.alter(self.topic, MODE, "promote")
        write_until(lambda: local.config(self.topic, MODE) == "none")
        self.assertEqual(producer.flush(DEADLINE_SECONDS), 0)
        sent = [b"%d" % number for number in range(next(numbers))]
        for partition in range(PARTITIONS):
            skipped = 0 if partition else first
            self.await_equal(lambda p=partition, n=skipped: local.values(self.topic, p)[n:], sent)

    def test_writes_without_acknowledgement_are_kept_in_order(self) -> None:
        self.create_upstream(PARTITIONS)
        local = self.start("mirror")
        self.await_mode(local, "mirror")
        self.promote_under_load(local, acks=0)

    def test_a_busy_topic_is_not_held_while_others_copy_their_groups(self) -> None:
        topics = [self.topic + suffix for suffix in "abc"]
        for topic in topics:
            self.create_upstream(topic=topic)
        local = self.start("mirror")
        self.relay.delay_seconds = 0.03
        writers = [self.start_writer(local, topic, topic=topic) for topic in topics]
        self.wait_until(lambda: min(map(local.offset, topics)) > 0, "writes")
        for topic in topics:
            local.alter(topic, MODE, "promote")
        self.await_equal(lambda: len(local.log_lines("mirror promoted")), len(topics))
        self.stop_writers(writers)
        steps = [line for line in local.log_lines("promot") if "mode=" not in line]
        self.assertEqual(["mirror promoted" in line for line in steps], [False, True] * 3)

    def test_a_held_write_outlasts_its_timeout_and_is_not_overtaken(self) -> None:
        self.create_upstream()
        blocker = self.upstream.producer({"transactional.id": self.unique("id")})
        blocker.init_transactions(DEADLINE_SECONDS)
        blocker.begin_transaction()
        send(blocker, self.topic, [b"keeps the promotion waiting"])
        local = self.start("mirror")
        local.write(self.topic, [b"0"])
        local.alter(self.topic, MODE, "promote")
        asked = [{"Name": self.topic, "Partitions": [{"Timestamp": LATEST}]}]
        hold = {"ReplicaId": replicas.DEBUGGING_CONSUMER, "IsolationLevel": 1, "TimeoutMs": 3000}

        def is_held() -> bool:  # as a promoting broker asks
            (topic,) = local.call("ListOffsets", 10, Topics=asked, **hold)["Topics"]
            return topic["Partitions"][0]["Offset"] >= 0

        self.wait_until(is_held, "the hold")
        with local.connect() as client:
            for value in (b"1", b"2"):
                client.send("Produce", 9, request(self.topic, [batch([value])], 2000))
            self.assertEqual([errors(pipelined_response(client)) for _ in range(2)], [{0}] * 2)
        blocker.abort_transaction(DEADLINE_SECONDS)
        self.await_equal(lambda: local.values(self.topic), [b"0", b"1", b"2"])

    def test_a_share_group_that_joins_before_its_first_copy_skips_nothing(self) -> None:
        self.create_upstream()
        self.upstream.write(self.topic, [b"value"] * 10)
        first, group = self.unique("first"), self.unique("group")
        self.set_share_start(self.upstream, first, 1)
        local = self.start("mirror", {"upstream.refresh.ms": 600_000})
        self.await_equal(lambda: self.share_start(local.call, first), 1)
        self.set_share_start(self.upstream, group, 5)
        (topic,) = local.call("Metadata", 12, Topics=[{"Name": self.topic}])["Topics"]
        with local.connect() as client:
            member = share.ShareMember(client.call, group, new_uuid(), topic["TopicId"])
            self.wait_until(lambda: member.poll_assignment(self.topic), "an assignment")
            self.wait_until(
                lambda: member.fetch() and self.share_start(local.call, group) >= 0, "a start"
            )
        self.assertEqual(self.share_start(local.call, group), 5)

    def test_after_a_restart_share_groups_follow_a_rewind_or_warn(self) -> None:
        self.create_upstream()
        self.upstream.write(self.topic, [b"value"] * 10)
        early, late = self.unique("early"), self.unique("late")
        for group in (early, late):
            self.set_share_start(self.upstream, group, 5)
        local = self.start("mirror")
        self.await_equal(lambda: {self.share_start(local.call, g) for g in (early, late)}, {5})
        local.stop()
        self.set_share_start(self.upstream, early, 2)
        local.start()
        self.await_advice(local, f"{early} is ahead")
        self.set_share_start(self.upstream, early, 6)  # shows that the first round is over
        self.await_equal(lambda: self.share_start(local.call, early), 6)
        self.set_share_start(self.upstream, late, 2)
        self.await_equal(lambda: self.share_start(local.call, late), 2)

    def test_a_cluster_keeps_the_order_of_writes_and_the_share_groups(self) -> None:
        self.create_upstream(PARTITIONS)
        self.upstream.write(self.topic, [b"old"] * 5)
        groups = [self.topic + suffix for suffix in "abc"]  # with different coordinators
        for group in groups:
            self.set_share_start(self.upstream, group, 3)
        link = {
            "upstream.bootstrap.servers": self.relay.address,
            "upstream.mirror.topics": self.topic,
        }
        cluster = self.enterContext(
            Cluster(
                self.folder, ["gneiss"] * 3, 3, link, cluster_id=None, controller_kind="combined"
            )
        )
        nodes = [Endpoint(node.place.address) for node in cluster.brokers.values()]
        for node in nodes:
            self.await_mode(node, "mirror")
        self.promote_under_load(Endpoint(cluster.bootstrap), acks=-1, first=5)
        for group in groups:
            self.assertEqual(max(self.share_start(node.call, group) for node in nodes), 3)

    def test_share_groups_follow_upstream_but_keep_local_progress(self) -> None:
        self.create_upstream()
        self.upstream.write(self.topic, [b"value"] * 10)
        waiting, moved = self.unique("waiting"), self.unique("moved")
        for group in (waiting, moved):
            self.set_share_start(self.upstream, group, 5)
        self.upstream.commit(self.unique("group"), self.topic, 1)
        local = self.start("mirror")
        self.await_equal(lambda: self.share_start(local.call, moved), 5)
        self.set_share_start(local, moved, 8)
        self.set_share_start(self.upstream, waiting, 4)
        self.promote(local)
        self.assertEqual([self.share_start(local.call, one) for one in (waiting, moved)], [4, 8])
        self.assertTrue(local.log_lines("groups=1 share_groups=2"))
        self.assertEqual(local.log_lines("may be missing"), [])

    def test_a_share_group_without_lag_gets_nothing_again(self) -> None:
        self.create_upstream()
        self.upstream.write(self.topic, [b"value"] * 10)
        group = self.unique("group")
        self.set_share_start(self.upstream, group, 0)
        (topic,) = self.upstream.call("Metadata", 12, Topics=[{"Name": self.topic}])["Topics"]
        with self.upstream.connect() as client:
            member = share.ShareMember(client.call, group, new_uuid(), topic["TopicId"])
            self.wait_until(lambda: member.poll_assignment(self.topic), "an assignment")
            self.wait_until(lambda: 9 in share.delivery_counts(member.fetch()), "the records")
            share.checked(member.acknowledge((0, 9, [share.ACCEPT])))
        local = self.start("mirror")
        self.promote(local)
        self.assertEqual(self.share_start(local.call, group), 10)

    def hide_groups_again(self) -> None:
        """Later tests share the upstream."""
        acl = AclBindingFilter("GROUP", "*", "LITERAL", f"User:{USER}", "*", "DESCRIBE", "ALLOW")
        self.upstream.admin.delete_acls([acl])[acl].result(DEADLINE_SECONDS)

    def test_it_waits_while_upstream_may_hide_groups(self) -> None:
        self.create_upstream()
        self.upstream.write(self.topic, [b"value"] * 3)
        group = self.unique("group")
        self.upstream.commit(group, self.topic, 2)
        self.grant(self.upstream, *TO_COPY)
        local = self.start("mirror", self.link())
        self.await_mode(local, "mirror")
        local.alter(self.topic, MODE, "promote")
        self.await_advice(local, "upstream may hide groups")
        self.grant(self.upstream, "DESCRIBE", kind="GROUP", name="*")
        self.addCleanup(self.hide_groups_again)
        self.await_mode(local, "none")
        self.assertEqual(local.committed(group, self.topic), 2)

    def test_it_only_warns_if_the_groups_are_named(self) -> None:
        self.create_upstream()
        self.grant(self.upstream, *TO_COPY)
        local = self.start("mirror", {**self.link(), "upstream.groups": "billing"})
        self.promote(local)
        self.await_advice(local, f"groups of topic {self.topic} may be missing")

    def test_configs_follow_upstream(self) -> None:
        kept = {"flush.messages": "1", "max.compaction.lag.ms": "86400000", "segment.ms": "3600000"}
        foreign = "leader.replication.throttled.replicas"
        self.create_upstream(configs=kept | {"compression.type": "zstd", foreign: "*"})
        local = self.start("mirror")
        self.await_equal(lambda: local.config(self.topic, "compression.type"), "zstd")
        local.alter(self.topic, "flush.ms", "5")
        local.alter(self.topic, "flush.messages", "7")
        self.upstream.alter(self.topic, "segment.ms", "7200000")
        kept |= {"flush.messages": "7", "segment.ms": "7200000"}
        removal = [{"Name": "compression.type", "ConfigOperation": DELETE, "Value": None}]
        asked = [{"ResourceType": TOPIC, "ResourceName": self.topic, "Configs": removal}]
        self.upstream.call("IncrementalAlterConfigs", 1, Resources=asked)
        self.await_equal(lambda: local.config(self.topic, "compression.type"), "producer")
        self.promote(local)
        for name, value in (kept | {"flush.ms": "5", foreign: ""}).items():
            self.assertEqual(local.config(self.topic, name), value)
        self.await_advice(local, f"do not apply here: {foreign}")
        self.await_advice(local, "delete them here: flush.messages")
