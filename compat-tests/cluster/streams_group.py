# SPDX-License-Identifier: Apache-2.0
"""A streams group of raw requests: four stateful tasks, each with one standby replica."""

import contextlib
from collections.abc import Callable, Sequence
from typing import Any

from confluent_kafka import KafkaError

from harness.cluster import SETTLE_SECONDS, Cluster
from harness.retries import COORDINATOR_ERRORS
from harness.share import errors
from harness.wire import WireClient

GROUP_CONFIG = 32
NO_TASKS: dict[str, Any] = {"ActiveTasks": [], "StandbyTasks": [], "WarmupTasks": []}
RETRIABLE = COORDINATOR_ERRORS | {KafkaError.REQUEST_TIMED_OUT}


class StreamsGroup:
    """Each member is a process of its own. The source topic has the group's name. Threads: one."""

    def __init__(self, cluster: Cluster, prefix: str) -> None:
        # The suffixes have the same Java hash code, so both groups are in one partition.
        name, self._neighbour = f"{prefix}Aa", f"{prefix}BB"
        self._cluster, self._name = cluster, name
        self._members: dict[str, dict[str, Any]] = {}  # the epoch and the tasks
        standby = {"Name": "streams.num.standby.replicas", "Value": "1"}
        resource = {"ResourceType": GROUP_CONFIG, "ResourceName": name, "Configs": [standby]}
        self._call("IncrementalAlterConfigs", 1, Resources=[resource])
        topic = {"Name": name, "NumPartitions": 4, "ReplicationFactor": 3}
        self._call("CreateTopics", 7, KafkaError.TOPIC_ALREADY_EXISTS, Topics=[topic])

    def move(self, replicas: Sequence[int]) -> None:
        """The first of these brokers becomes the coordinator."""
        self._cluster.move_leader("__consumer_offsets", replicas)
        # Kafka's coordinator misses a high watermark that rises as it finishes loading, and
        # describes an older state until the next write.
        topic = {"Name": self._name, "Partitions": [{"PartitionIndex": 0}]}
        self._call("OffsetCommit", 8, GroupId=self._neighbour, Topics=[topic])

    def join(self, member: str) -> None:
        subtopology = {
            "SubtopologyId": "0",
            "SourceTopics": [self._name],
            "StateChangelogTopics": [{"Name": f"{self._name}-changelog"}],
        }
        self._members[member] = {"MemberEpoch": 0, **NO_TASKS}
        self.heartbeat(
            member,
            Topology={"Subtopologies": [subtopology]},
            RebalanceTimeoutMs=600_000,
            ProcessId=member,
            UserEndpoint={"Host": member, "Port": 8080},
            ClientTags=[{"Key": "zone", "Value": member}],
        )

    def heartbeat(self, member: str, **fields: Any) -> None:
        state = self._members[member]
        fields |= {"GroupId": self._name, "MemberId": member, **state}
        response = self._call("StreamsGroupHeartbeat", 1, **fields)
        state |= {name: response[name] for name in state if response[name] is not None}

    def leave(self, member: str) -> None:
        del self._members[member]
        fields = {"GroupId": self._name, "MemberId": member, "MemberEpoch": -1}
        self._call("StreamsGroupHeartbeat", 1, KafkaError.UNKNOWN_MEMBER_ID, **fields)

    def tasks(self, member: str, role: str) -> list[int]:
        return sorted(index for ids in self._members[member][role] for index in ids["Partitions"])

    def begin_revocation(self, member: str) -> None:
        """Returns when the member has been told to revoke tasks; its next heartbeat does so."""
        before = self.tasks(member, "ActiveTasks")
        self._heartbeat_until([member], lambda: self.tasks(member, "ActiveTasks") != before)

    def settle(self) -> None:
        self._heartbeat_until([*self._members], lambda: self.describe()["GroupState"] == "Stable")

    def describe(self) -> Any:
        """Without derived partition counts, which Kafka lacks until the first heartbeat."""
        (group,) = self._call("StreamsGroupDescribe", 1, GroupIds=[self._name])["Groups"]
        group["Members"].sort(key=lambda member: member["MemberId"])
        del group["Topology"]["Subtopologies"][0]["StateChangelogTopics"][0]["Partitions"]
        return group

    def exists(self) -> bool:
        not_found = KafkaError.GROUP_ID_NOT_FOUND
        return not errors(self._call("StreamsGroupDescribe", 1, not_found, GroupIds=[self._name]))

    def delete(self) -> None:
        self._call("DeleteGroups", 2, KafkaError.GROUP_ID_NOT_FOUND, GroupsNames=[self._name])

    def _heartbeat_until(self, members: Sequence[str], condition: Callable[[], bool]) -> None:
        def step() -> bool:
            for member in members:
                self.heartbeat(member)
            return condition()

        self._cluster.wait_for(step, lambda: f"the rebalance of {self.describe()}")

    def _call(self, api: str, version: int, accepted: int = 0, /, **fields: Any) -> Any:
        """Asks the coordinator. `accepted`: an error, such as that of a repeated request."""

        def attempt() -> Any:
            found = self._cluster.ask("FindCoordinator", 3, Key=self._name)
            if found["ErrorCode"]:
                return None
            # A long timeout, because Kafka does not repeat the tasks of a lost response.
            address = self._cluster.brokers[found["NodeId"]].place.address
            with contextlib.closing(WireClient(address, "test", SETTLE_SECONDS)) as client:
                response = client.call(api, version, **fields)
            codes = set(errors(response)) - {accepted}
            if codes - RETRIABLE:
                raise AssertionError(f"{api} failed: {response}")
            return None if codes else response

        return self._cluster.wait_for(attempt, f"a response to {api}")
