# SPDX-License-Identifier: Apache-2.0
"""Raw requests that add state to each kind of coordinator, on one broker or on three."""

from collections.abc import Callable
from typing import Any

from harness import share
from harness.case import CompatCase
from harness.cluster_case import ClusterCase
from standalone_case import TOPIC

PARTITIONS = 10
NOT_LEADER, NOT_COORDINATOR = 6, 16
LOADING = (14, 15, 16)
INVALID_COMMIT_OFFSET_SIZE, POLICY_VIOLATION, GROUP_MAX_SIZE_REACHED = 28, 44, 81


def long_name(number: int) -> str:
    return str(number).ljust(30_000, "x")


class CoordinatorCase(CompatCase):
    call: share.Call

    def create_internal_topics(self) -> None:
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


class CoordinatorClusterCase(CoordinatorCase, ClusterCase):
    def call(self, api: str, version: int, **fields: Any) -> Any:
        """The response of the node that is in charge, or else of the last."""
        for node in self.cluster.brokers.values():
            if node.running:
                response = self.cluster.ask(api, version, node.id, **fields)
                if not share.errors(response) & {NOT_LEADER, NOT_COORDINATOR}:
                    break
        return response
