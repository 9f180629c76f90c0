# SPDX-License-Identifier: Apache-2.0
"""The coordinators' memory limit: new entries are refused, and existing ones keep working."""

from collections.abc import Callable
from typing import Any

from harness import share
from standalone_case import TOPIC, StandaloneCase, beyond_kafka

PARTITIONS = 10
LOADING = (14, 15, 16)
INVALID_COMMIT_OFFSET_SIZE, POLICY_VIOLATION, GROUP_MAX_SIZE_REACHED = 28, 44, 81


def long_name(number: int) -> str:
    return str(number).ljust(30_000, "x")


@beyond_kafka
class StateLimitTest(StandaloneCase):
    launcher = ("prlimit", f"--rss={128 << 20}")
    settings = StandaloneCase.settings | {
        f"group.{kind}.{limit}session.timeout.ms": 600_000  # an expired member may be replaced
        for kind in ("consumer", "share", "streams")
        for limit in ("", "max.")
    }

    def setUp(self) -> None:
        super().setUp()
        share.create_topic(self.call, TOPIC, PARTITIONS)
        for key_type in (0, 1):
            self.error("FindCoordinator", 1, Key="old", KeyType=key_type)

    def error(self, api: str, version: int, **fields: Any) -> int:
        """That of the response or of its last partition, once the coordinator is loaded."""
        codes: list[int] = []

        def is_final() -> bool:
            response = self.call(api, version, **fields)
            topics = response.get("Topics") or response.get("Responses")
            codes.append((topics[0]["Partitions"][-1] if topics else response)["ErrorCode"])
            return codes[-1] not in LOADING

        self.wait_until(is_final, "the coordinator")
        return codes[-1]

    def commit(self, group: str, partition: int = 0, metadata: str = "") -> int:
        offset = {"PartitionIndex": partition, "CommittedMetadata": metadata}
        topics = [{"Name": TOPIC, "Partitions": [offset]}]
        return self.error("OffsetCommit", 8, GroupId=group, Topics=topics)

    def init(self, name: str) -> int:
        return self.error("InitProducerId", 2, TransactionalId=name, TransactionTimeoutMs=1000)

    def join_classic(self, group: str, member: str = "m") -> int:
        return self.error(
            "JoinGroup",
            5,
            GroupId=group,
            GroupInstanceId=member,
            SessionTimeoutMs=600_000,
            RebalanceTimeoutMs=600_000,
            ProtocolType="test",
            Protocols=[{"Name": "range"}],
        )

    def join_consumer(self, group: str, member: str = "m") -> int:
        return self.error(
            "ConsumerGroupHeartbeat",
            1,
            GroupId=group,
            MemberId=member,
            RebalanceTimeoutMs=600_000,
            SubscribedTopicNames=[TOPIC],
            TopicPartitions=[],
        )

    def join_share(self, group: str, member: str = "m") -> int:
        return self.error(
            "ShareGroupHeartbeat", 1, GroupId=group, MemberId=member, SubscribedTopicNames=[TOPIC]
        )

    def join_streams(self, group: str, member: str = "m") -> int:
        topology = {"Subtopologies": [{"SubtopologyId": "0", "SourceTopics": [TOPIC]}]}
        return self.error(
            "StreamsGroupHeartbeat",
            0,
            GroupId=group,
            MemberId=member,
            RebalanceTimeoutMs=600_000,
            ProcessId="p",
            Topology=topology,
            ActiveTasks=[],
            StandbyTasks=[],
            WarmupTasks=[],
        )

    def alter_share(self, group: str, partitions: int = PARTITIONS) -> int:
        offsets = [{"PartitionIndex": index} for index in range(partitions)]
        topics = [{"TopicName": TOPIC, "Partitions": offsets}]
        return self.error("AlterShareGroupOffsets", 0, GroupId=group, Topics=topics)

    def fill(self, add: Callable[[str], int], refusal: int) -> int:
        """Returns how many were accepted."""
        for number in range(600):
            if error := add(long_name(number)):
                self.assertEqual(error, refusal)
                return number
        self.fail("nothing was refused")

    def test_groups_and_members(self) -> None:
        joins = (self.join_classic, self.join_consumer, self.join_share, self.join_streams)
        for join in joins:
            self.assertEqual(join(join.__name__), 0)
        self.assertEqual(self.commit("old"), 0)
        self.assertGreater(self.fill(self.commit, INVALID_COMMIT_OFFSET_SIZE), 400)
        for join in joins:
            self.assertEqual(join("new"), GROUP_MAX_SIZE_REACHED)
        self.assertEqual(self.commit("old", 1), 0)
        members = self.fill(lambda name: self.join_consumer("old", name), GROUP_MAX_SIZE_REACHED)
        self.assertGreater(members, 20)
        self.assertEqual(self.commit(long_name(0), 1), INVALID_COMMIT_OFFSET_SIZE)
        self.assertEqual(self.commit(long_name(0), 0, "x" * 1000), INVALID_COMMIT_OFFSET_SIZE)
        self.assertEqual(self.commit(long_name(0), 0, "short"), 0)
        for join in joins:
            self.assertEqual(join(join.__name__, "new"), GROUP_MAX_SIZE_REACHED)
        self.assertEqual(self.join_classic("join_classic"), 0)
        self.assertEqual(self.join_consumer("join_consumer"), 0)
        self.call(
            "ConsumerGroupHeartbeat", 1, GroupId="join_consumer", MemberId="m", MemberEpoch=-1
        )
        self.assertEqual(self.join_consumer("join_consumer", "restarted"), 0)
        self.assertEqual(self.init("another kind"), 0)
        self.assertEqual((self.folder / "broker.log").read_text().count("memory limit reached"), 1)

        self.crash()
        self.assertEqual(self.error("ListGroups", 4, StatesFilter=["Dead"]), 0)
        self.assertEqual(self.commit("new"), INVALID_COMMIT_OFFSET_SIZE)
        self.assertEqual(self.commit(long_name(0)), 0)
        self.call("DeleteGroups", 2, GroupsNames=[long_name(number) for number in range(100)])
        self.assertEqual(self.commit("new"), 0)

    def test_transactional_ids(self) -> None:
        self.assertGreater(self.fill(self.init, POLICY_VIOLATION), 400)
        self.crash()
        self.assertEqual(self.error("ListTransactions", 0, StateFilters=["Ongoing"]), 0)
        self.assertEqual(self.init("new"), POLICY_VIOLATION)
        self.assertEqual(self.init(long_name(0)), 0)
        self.assertEqual(self.commit("another kind"), 0)

    def test_share_partitions(self) -> None:
        groups = self.fill(lambda name: self.alter_share(name, 1), GROUP_MAX_SIZE_REACHED)
        self.assertLess(self.fill(self.alter_share, POLICY_VIOLATION), groups)
        self.crash()
        self.assertEqual(self.alter_share(long_name(0)), 0)
