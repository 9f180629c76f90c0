# SPDX-License-Identifier: Apache-2.0
"""An incomplete copy answers as upstream does, or not at all."""

import contextlib
from typing import Any

from confluent_kafka import KafkaError
from confluent_kafka.admin import AclBindingFilter

from brokers import USER, Broker, gneiss_command
from endpoint import EARLIEST, LATEST, Endpoint, send
from harness import records, share
from harness.case import DEADLINE_SECONDS
from harness.cluster import Cluster
from harness.disks import Disk, State
from harness.wire import WireClient
from test_security import DENIED, SecuredCase
from upstream_case import CURSORS, MODE

LIMIT = "upstream.cache.max.bytes"
SHARES = {"share.coordinator.state.topic.num.partitions": 1}
METADATA = 3  # the API key
RETRY = KafkaError.LEADER_NOT_AVAILABLE
LOADING = KafkaError.COORDINATOR_LOAD_IN_PROGRESS
UNAVAILABLE = KafkaError.REPLICA_NOT_AVAILABLE


class ReadCase(SecuredCase):
    def setUp(self) -> None:
        super().setUp()
        self.group = self.unique("group")
        self.create_upstream(2, {"retention.ms": "-1"})

    def fill(self, count: int, size: int = 10) -> None:
        """One batch for each record, whose timestamp is its offset."""
        first = self.upstream.offset(self.topic)
        for at in range(first, first + count):
            batch = records.batch([b"%0*d" % (size, at)], at)
            self.await_equal(lambda b=batch: self.upstream.produce(self.topic, b), (0, at))

    def cache(self, settings: dict[str, Any] | None = None) -> Broker:
        local = self.start("cache", SHARES | (settings or {}))
        self.await_mode(local, "cache")
        return local

    def fetch(self, side: Endpoint | WireClient, offset: int, **fields: Any) -> Any:
        partition = {"FetchOffset": offset, "PartitionMaxBytes": 1 << 20}
        asked = [{"Topic": self.topic, "Partitions": [partition]}]
        return side.call("Fetch", 12, Topics=asked, **fields)["Responses"][0]["Partitions"][0]

    def await_record(self, side: Endpoint, offset: int) -> None:
        data = self.wait_until(lambda: self.fetch(side, offset)["Records"], f"offset {offset}")
        self.assertEqual(int.from_bytes(data[:8]), offset)

    def held(self, side: Endpoint) -> tuple[int, int]:
        return side.offset(self.topic, which=EARLIEST), side.offset(self.topic)

    def listed(self, side: Endpoint, timestamp: int) -> tuple[int, int]:
        asked = [{"Name": self.topic, "Partitions": [{"Timestamp": timestamp}]}]
        found = side.call("ListOffsets", 5, ReplicaId=-1, Topics=asked)["Topics"][0]["Partitions"]
        return found[0]["ErrorCode"], found[0]["Offset"]

    def positions(self, side: Endpoint, names_topic: bool = True) -> int | list[int]:
        """An error code, or the committed offsets."""
        side.call("FindCoordinator", 1, Key=self.group)
        asked = [{"Name": self.topic, "PartitionIndexes": [0, 1]}] if names_topic else None
        found = side.call("OffsetFetch", 5, GroupId=self.group, Topics=asked)
        partitions = [one for topic in found["Topics"] for one in topic["Partitions"]]
        return found["ErrorCode"] or [one["CommittedOffset"] for one in partitions]

    def describe(self, side: Endpoint, topic: str) -> Any:
        asked = [{"Name": topic}]
        return side.call("Metadata", 12, Topics=asked, AllowAutoTopicCreation=False)["Topics"][0]

    def join(self, side: Endpoint, reset: str) -> share.ShareMember:
        call = self.enterContext(side.connect()).call
        call("FindCoordinator", 1, Key=reset)
        share.configure_group(call, reset, {"share.auto.offset.reset": reset})
        member = share.ShareMember(call, reset, "m", self.describe(side, self.topic)["TopicId"])
        self.wait_until(lambda: member.poll_assignment(self.topic), "an assignment")
        return member

    def accept(self, member: share.ShareMember, last: int) -> list[int]:
        """The offsets that are delivered up to this one."""
        delivered: list[int] = []

        def has_last() -> bool:
            for first, end, _ in share.acquired(member.fetch()):
                delivered.extend(range(first, end + 1))
                share.checked(member.acknowledge((first, end, [share.ACCEPT])))
            return last in delivered

        self.wait_until(has_last, f"offset {last}")
        return delivered

    def share_start(self, side: Endpoint, group: str) -> int:
        asked = [{"GroupId": group, "Topics": [{"TopicName": self.topic, "Partitions": [0]}]}]
        (found,) = side.call("DescribeShareGroupOffsets", 0, Groups=asked)["Groups"]
        return found["Topics"][0]["Partitions"][0]["StartOffset"]


class CachedRangeTest(ReadCase):
    def test_starts_at_its_reader_and_gets_older_records_from_upstream(self) -> None:
        self.fill(40, 100_000)
        local = self.cache({LIMIT: 1_000_000})
        self.await_record(local, 38)
        self.await_equal(lambda: self.held(local), (38, 40))
        self.assertLess(self.relay.response_bytes, 1_000_000)
        self.assertEqual(self.fetch(local, 38)["LogStartOffset"], 0)
        self.assertEqual(self.listed(local, 7), (0, 7))
        self.assert_same(local.read(self.topic), self.upstream.read(self.topic))
        self.assertEqual(self.accept(self.join(local, "earliest"), 39), list(range(40)))
        self.assertEqual(self.held(local), (38, 40))
        self.upstream.delete_records(self.topic, 3)
        for offset in (2, 41):
            self.await_equal(
                lambda at=offset: self.fetch(local, at)["ErrorCode"], KafkaError.OFFSET_OUT_OF_RANGE
            )
        with self.relay.outage():
            local.stop()
            local.start()
            self.await_equal(lambda: self.listed(local, LATEST), (0, 40))
            self.await_record(local, 39)
            self.assertEqual(self.listed(local, 39), (0, 39))
            self.assertEqual({self.listed(local, at)[0] for at in (EARLIEST, 7)}, {RETRY})
            self.assertEqual(self.fetch(local, 7)["ErrorCode"], UNAVAILABLE)

    def test_older_records_are_cached_if_all_fit(self) -> None:
        self.fill(10)
        local = self.cache({LIMIT: 1_000_000})
        self.await_record(local, 8)
        self.await_equal(lambda: self.held(local), (8, 10))
        self.await_record(local, 3)
        self.await_equal(lambda: self.held(local), (0, 10))
        self.assertEqual(local.log_lines("set aside"), [])

    def test_default_cache_starts_at_the_requested_offset(self) -> None:
        self.fill(10)
        local = self.cache()
        self.await_record(local, 8)
        self.await_equal(lambda: self.held(local)[1], 10)
        self.assertEqual(self.held(local), (8, 10))

    def test_older_records_are_not_skipped_without_an_upstream(self) -> None:
        self.fill(20, 100_000)
        local = self.cache({LIMIT: 1_000_000})
        self.await_record(local, 18)
        self.await_equal(lambda: self.held(local), (18, 20))
        member = self.join(local, "earliest")
        self.wait_until(lambda: share.acquired(member.fetch()), "records")
        local.stop()
        local.settings = dict(SHARES)
        local.start()
        self.await_record(local, 18)
        self.assertEqual(self.fetch(local, 3)["ErrorCode"], UNAVAILABLE)
        for timestamp in (EARLIEST, 3):
            self.assertEqual(self.listed(local, timestamp), (KafkaError.LEADER_NOT_AVAILABLE, -1))
        self.assertEqual(self.listed(local, 19), (0, 19))
        self.assertTrue(local.log_lines("this broker has no upstream"))
        member = self.join(local, "earliest")
        for _ in range(3):
            self.assertFalse(share.acquired(member.fetch()))
        local.alter(self.topic, MODE, "none")
        self.wait_until(lambda: share.acquired(member.fetch()), "the local records")

    def test_only_a_complete_cache_has_an_end_without_an_upstream(self) -> None:
        self.fill(30, 100_000)
        self.upstream.delete_records(self.topic, 2)
        paused, complete = self.cache({LIMIT: 1_000_000}), self.cache()
        self.await_record(paused, 2)
        self.wait_until(lambda: self.checkpoint(paused).endswith(" 1 0"), "a checkpoint")
        self.assertEqual(len(complete.read(self.topic)), 28)
        self.wait_until(lambda: self.checkpoint(complete).endswith(" 2 0 0"), "a checkpoint")
        for local in (paused, complete):
            local.stop()
            local.settings = dict(SHARES)
            local.start()
            local.committed(CURSORS, self.topic)
        self.assertEqual(len(complete.read(self.topic)), 28)
        self.assertEqual(self.accept(self.join(complete, "earliest"), 29)[0], 2)
        self.assertEqual(self.listed(paused, -1), (KafkaError.LEADER_NOT_AVAILABLE, -1))
        self.assertEqual(self.fetch(paused, self.held(paused)[1])["ErrorCode"], UNAVAILABLE)

    def checkpoint(self, local: Broker) -> str:
        """It ends with upstream's log start, whether the cache is behind, and a 0."""
        local.committed(CURSORS, self.topic)
        asked = [{"Name": self.topic, "PartitionIndexes": [0]}]
        (topic,) = local.call("OffsetFetch", 5, GroupId=CURSORS, Topics=asked)["Topics"]
        return str(topic["Partitions"][0]["Metadata"])

    def test_cache_without_a_checkpoint_is_partial(self) -> None:
        self.fill(10)
        self.upstream.delete_records(self.topic, 1)
        local = self.cache({LIMIT: 1_000_000})
        self.await_record(local, 8)
        self.await_equal(lambda: self.held(local), (8, 10))
        self.wait_until(lambda: local.committed(CURSORS, self.topic) > 0, "a checkpoint")
        with self.relay.outage():
            local.stop()
            local.start()
            self.await_equal(lambda: self.listed(local, 9), (0, 9))
            asked = [{"Name": self.topic, "Partitions": [{"PartitionIndex": 0}]}]
            self.await_equal(
                lambda: share.errors(local.call("OffsetDelete", 0, GroupId=CURSORS, Topics=asked)),
                set(),
            )
            local.stop()
            local.start()
            self.await_equal(lambda: self.listed(local, LATEST), (0, 10))
            self.assertEqual(self.listed(local, EARLIEST)[0], RETRY)

    def test_large_miss_is_served_beside_a_hit(self) -> None:
        self.fill(20, 100_000)
        self.upstream.produce(self.topic, records.batch([b"hit"]), 1)
        local = self.cache({LIMIT: 1_000_000})
        self.await_record(local, 18)
        self.await_equal(lambda: self.held(local), (18, 20))
        local.read(self.topic, 1)
        both = [{"Partition": p, "PartitionMaxBytes": 1000} for p in (0, 1)]

        def has_records() -> list[bool]:
            found = local.call("Fetch", 12, Topics=[{"Topic": self.topic, "Partitions": both}])
            return [bool(one["Records"]) for one in found["Responses"][0]["Partitions"]]

        self.await_equal(has_records, [True, True])

    def test_paused_cache_asks_upstream_and_reports_no_truncation(self) -> None:
        self.fill(30, 100_000)
        local = self.cache({LIMIT: 1_000_000})
        self.await_record(local, 0)
        self.wait_until(lambda: local.committed(CURSORS, self.topic) > 0, "a checkpoint")
        self.upstream.delete_records(self.topic, 2)
        for _ in range(8):  # several refreshes
            self.await_progress(lambda: self.relay.responses[METADATA])
        self.assertFalse(self.fetch(local, 0)["Records"])
        with self.relay.outage():
            local.stop()
            local.start()
            self.await_record(local, 5)
            asked = [{"Topic": self.topic, "Partitions": [{"LeaderEpoch": 0}]}]
            found = local.call("OffsetForLeaderEpoch", 3, ReplicaId=-1, Topics=asked)
            self.assertGreaterEqual(found["Topics"][0]["Partitions"][0]["EndOffset"], 30)

    def test_transactions_larger_than_the_limit(self) -> None:
        producer = self.upstream.producer({"transactional.id": self.group, "batch.size": 100_000})
        producer.init_transactions(DEADLINE_SECONDS)
        for end in [producer.abort_transaction, producer.commit_transaction] * 2:
            producer.begin_transaction()
            send(producer, self.topic, [bytes(50_000)] * 30)
            end(DEADLINE_SECONDS)
        self.await_equal(lambda: len(self.upstream.read(self.topic)), 60)
        local = self.cache({LIMIT: 1_000_000})
        for _ in range(2):
            self.assert_same(local.read(self.topic), self.upstream.read(self.topic))
        self.wait_until(lambda: len(range(*self.held(local))) <= 22, "an eviction")

    def test_full_disk_is_given_back_and_reads_go_on(self) -> None:
        self.fill(5)
        local = self.cache()
        local.stop()
        disk = Disk(local.folder)
        local.command[:0] = ["env", *map("=".join, disk.environment.items())]
        local.start()
        self.assertEqual(len(local.read(self.topic)), 5)
        with disk.being(State.FULL_UNTIL_FREED):
            self.await_equal(lambda: self.held(local), (5, 5))
            self.fill(5)
            self.assertEqual(len(local.read(self.topic)), 10)
        self.wait_until(lambda: self.fetch(local, 5) and self.held(local)[1] == 10, "the copy")


class UnknownStateTest(ReadCase):
    def test_cold_cache_during_an_outage(self) -> None:
        self.fill(10)
        self.upstream.commit(self.group, self.topic, 4)
        local = self.cache()
        local.commit("loads the coordinator", self.topic, 0)
        missing = f"{self.topic}.missing"
        with self.relay.outage():
            self.assertEqual({self.listed(local, at)[0] for at in (EARLIEST, LATEST, 5)}, {RETRY})
            self.assertEqual(self.fetch(local, 0)["ErrorCode"], UNAVAILABLE)
            self.assertEqual([self.positions(local), self.positions(local, False)], [LOADING] * 2)
            self.assertEqual(self.describe(local, missing)["ErrorCode"], RETRY)
        self.await_equal(lambda: self.positions(local), [4, -1])
        self.await_equal(
            lambda: self.describe(local, missing)["ErrorCode"], KafkaError.UNKNOWN_TOPIC_OR_PART
        )
        local.commit(self.group, self.topic, 6)
        with self.relay.outage():
            self.assertEqual(self.positions(local), [6, -1])

    def test_empty_partitions_and_local_groups_after_a_restart_in_an_outage(self) -> None:
        for mode in ("cache", "mirror"):
            local = self.start(mode)
            self.await_mode(local, mode)
            local.commit(self.group, self.topic, 0)
            for index in (0, 1):
                local.read(self.topic, index)
                self.await_equal(lambda at=local, p=index: at.committed(CURSORS, self.topic, p), 0)
            with self.relay.outage():
                local.stop()
                local.start()
                self.await_equal(lambda at=local: self.listed(at, LATEST), (0, 0))
                self.await_equal(lambda at=local: self.positions(at, False), [0])
                self.await_equal(lambda at=local: self.positions(at), [0, -1])

    def test_mirror_waits_for_the_offsets_of_a_slow_upstream(self) -> None:
        self.fill(10)
        self.upstream.commit(self.group, self.topic, 2)
        local = self.start("mirror", {"upstream.refresh.ms": 600_000})
        self.wait_until(lambda: self.group in str(local.call("ListGroups", 0)), "copied offsets")
        self.upstream.commit(self.group, self.topic, 9)
        self.await_equal(lambda: self.positions(local), [9, -1])
        self.relay.delay_seconds = 1.1
        self.assertIn(self.positions(local), ([9, -1], LOADING))

    def test_cold_cache_is_neither_truncated_nor_cloned_empty(self) -> None:
        self.fill(10)
        local = self.cache()
        asked = [{"Topic": self.topic, "Partitions": [{"LeaderEpoch": 0}]}]
        found = local.call("OffsetForLeaderEpoch", 3, ReplicaId=-1, Topics=asked)
        self.assertEqual(found["Topics"][0]["Partitions"][0]["EndOffset"], 10)
        configs = [{"Name": "gneiss.clone.source", "Value": self.topic}]
        clone = {"Name": "clone", "NumPartitions": -1, "ReplicationFactor": -1, "Configs": configs}
        self.await_equal(lambda: share.errors(local.call("CreateTopics", 7, Topics=[clone])), set())
        self.assertEqual(local.offset("clone"), 10)

    def test_share_groups_start_at_upstreams_offsets(self) -> None:
        self.fill(10)
        self.upstream.write(self.topic, [b"recent"])
        for reset, start in {"latest": 11, "by_duration:PT1H": 10}.items():
            local = self.cache()
            member = self.join(local, reset)
            self.await_equal(
                lambda m=member, at=local, g=reset: m.fetch() and self.share_start(at, g), start
            )

    def test_denials_reach_consumers(self) -> None:
        self.fill(3)
        self.grant(self.upstream, "READ", "DESCRIBE")
        local = self.cache(self.link())
        self.assertEqual(len(local.read(self.topic)), 3)
        self.await_equal(lambda: self.positions(local), KafkaError.GROUP_AUTHORIZATION_FAILED)
        local.commit(self.group, self.topic, 2)
        self.assertEqual([self.positions(local), self.positions(local, False)], [[2, -1], [2]])
        self.assertEqual(len(local.log_lines("cannot read the offsets of group")), 1)
        self.assertEqual(self.describe(local, f"{self.topic}.hidden")["ErrorCode"], DENIED)
        read = AclBindingFilter(
            "TOPIC", self.topic, "LITERAL", f"User:{USER}", "*", "READ", "ALLOW"
        )
        self.upstream.admin.delete_acls([read])[read].result(DEADLINE_SECONDS)
        self.fill(1)  # ends the long poll
        self.await_equal(lambda: self.fetch(local, 0)["ErrorCode"], DENIED)
        name = "gneiss-upstream-" + self.upstream.call("Metadata", 12, Topics=[])["ClusterId"]
        with contextlib.closing(WireClient(local.bootstrap, name)) as link:
            self.assertEqual(self.fetch(link, 0)["ErrorCode"], DENIED)
        member = self.join(local, "earliest")
        self.await_equal(lambda: share.errors(member.fetch()), {DENIED})


class DiscardTest(ReadCase):
    """Upstream is a Gneiss of the test's own, which restarts quickly."""

    def start_upstream(self, name: str, values: list[bytes]) -> Broker:
        (self.folder / name).mkdir()
        upstream = Broker(self.folder / name, gneiss_command(), {})
        upstream.start()
        self.addCleanup(upstream.kill)
        upstream.create(self.topic, 2)
        upstream.write(self.topic, values)
        return upstream

    def test_groups_move_back_to_where_upstream_was_truncated(self) -> None:
        upstream = self.start_upstream("first", [])
        for number in range(20):
            if number == 7:
                upstream.back_up()
            upstream.produce(self.topic, records.batch([b"old"]))
        local = self.cache({"upstream.bootstrap.servers": upstream.bootstrap})
        member = self.join(local, "earliest")
        self.accept(member, 19)
        member.heartbeat(MemberEpoch=-1)
        self.await_equal(lambda: self.held(local), (0, 20))
        for group, offset in {"behind": 5, "beyond": 15}.items():
            local.commit(group, self.topic, offset)
        local.stop()
        upstream.restore()
        upstream.write(self.topic, [b"new"] * 30)
        local.start()
        self.await_equal(lambda: local.committed("beyond", self.topic), 7)
        self.await_equal(lambda: self.share_start(local, "earliest"), 7)
        self.await_equal(lambda: local.values(self.topic), upstream.values(self.topic))
        self.assertEqual(local.committed("behind", self.topic), 5)

    def test_groups_of_all_coordinators_move_back(self) -> None:
        upstream = self.start_upstream("first", [b"kept"])
        upstream.back_up()
        upstream.write(self.topic, [b"lost"])
        link = {"upstream.bootstrap.servers": upstream.bootstrap}
        cluster = self.enterContext(
            Cluster(self.folder, ["gneiss"] * 3, 1, link, controller_kind="gneiss")
        )
        local = Endpoint(cluster.bootstrap)
        leader = Endpoint(cluster.brokers[cluster.leader(self.topic)].place.address)
        self.await_equal(lambda: self.fetch(leader, 0) and self.held(leader), (0, 2))
        cluster.wait_until_complete()
        for group in "abcdef":
            local.commit(group, self.topic, 2)
        upstream.restore()
        self.await_equal(lambda: {local.committed(group, self.topic) for group in "abcdef"}, {1})

    def test_offsets_survive_a_truncation_and_another_cluster(self) -> None:
        first = self.start_upstream("first", [b"a", b"b"])
        first.back_up()
        local = self.cache({"upstream.bootstrap.servers": first.bootstrap})
        self.accept(self.join(local, "earliest"), 1)
        local.commit(self.group, self.topic, 1)
        first.write(self.topic, [b"lost"])
        self.await_equal(lambda: self.held(local), (0, 3))
        first.restore()
        self.await_equal(lambda: self.fetch(local, 0) and self.held(local), (0, 2))
        second = self.start_upstream("second", [b"x", b"y", b"z"])
        local.stop()
        local.settings["upstream.bootstrap.servers"] = second.bootstrap
        local.start()
        self.await_equal(lambda: self.fetch(local, 0) and self.held(local), (0, 3))
        self.assertEqual(local.values(self.topic), [b"x", b"y", b"z"])
        self.assertEqual(local.committed(self.group, self.topic), 1)
        self.await_equal(lambda: self.share_start(local, "earliest"), 2)

    def test_cache_of_another_cluster_answers_nothing(self) -> None:
        self.fill(3)
        local = self.cache()
        self.assertEqual(len(local.read(self.topic)), 3)
        other = self.start_upstream("other", [])
        other.delete(self.topic)
        local.stop()
        local.settings["upstream.bootstrap.servers"] = other.bootstrap
        local.start()
        local.commit("loads the coordinator", self.topic, 0)
        self.await_equal(lambda: self.fetch(local, 0)["ErrorCode"], UNAVAILABLE)
        self.assertEqual((self.listed(local, LATEST)[0], self.positions(local)), (RETRY, LOADING))

    def test_replicas_only_move_forward(self) -> None:
        upstream = self.start_upstream("upstream", [b"a"])
        upstream.back_up()
        producer = upstream.producer({"transactional.id": self.group})
        producer.init_transactions(DEADLINE_SECONDS)
        producer.begin_transaction()
        send(producer, self.topic, [b"lost while open"] * 2)
        settings = {"upstream.bootstrap.servers": upstream.bootstrap, LIMIT: "1000000"}
        cluster = self.enterContext(
            Cluster(
                self.folder,
                ["gneiss"] * 3,
                3,
                settings,
                cluster_id=None,
                controller_kind="combined",
            )
        )
        local = Endpoint(cluster.bootstrap)
        nodes = {id_: Endpoint(node.place.address) for id_, node in cluster.brokers.items()}
        for node in nodes.values():
            self.await_mode(node, "cache")
        leader = cluster.leader(self.topic, 0)
        self.await_record(nodes[leader], 1)
        self.await_equal(lambda: set(map(self.held, nodes.values())), {(1, 3)})
        local.commit(self.group, self.topic, 1)
        upstream.restore()
        self.await_equal(lambda: set(map(self.held, nodes.values())), {(4, 4)})
        self.assertEqual(local.values(self.topic), [b"a"])
        cluster.brokers[leader].kill()
        del nodes[leader]
        local = next(iter(nodes.values()))  # its clients do not know the dead node
        upstream.write(self.topic, [b"b", b"c", b"d", b"e", b"f"])
        self.await_equal(lambda: {self.held(node)[1] for node in nodes.values()}, {6})
        self.assertEqual(local.values(self.topic), [b"a", b"b", b"c", b"d", b"e", b"f"])
        self.assertEqual(local.committed(self.group, self.topic), 1)
