# SPDX-License-Identifier: Apache-2.0
"""Raw share group requests: a member with its share session, and what goes with it."""

from collections.abc import Callable, Iterable, Sequence
from typing import Any, NamedTuple

GAP, ACCEPT, RELEASE, REJECT, RENEW = range(5)
BATCH_OPTIMIZED, RECORD_LIMIT = range(2)
GROUP_KEY, SHARE_KEY = 0, 2  # key types of FindCoordinator
GROUP_RESOURCE = 32
STATE_TOPIC = "__share_group_state"

Call = Callable[..., Any]  # like WireClient.call
Acknowledgement = tuple[int, int, Sequence[int]]  # first offset, last offset, types


class Acquired(NamedTuple):
    first: int
    last: int
    delivery_count: int


class ShareMember:
    """Consumes one topic. Keyword arguments override fields of the request."""

    def __init__(self, call: Call, group: str, member_id: str, topic_id: str) -> None:
        self.member_epoch = 0
        self.session_epoch = 0
        self.version = 2
        self.assigned: list[int] = []
        self._call = call
        self._ids = {"GroupId": group, "MemberId": member_id}
        self._topic_id = topic_id

    def heartbeat(self, **fields: Any) -> Any:
        request = {**self._ids, "MemberEpoch": self.member_epoch, **fields}
        response = self._call("ShareGroupHeartbeat", 1, **request)
        if not response["ErrorCode"]:
            self.member_epoch = max(0, response["MemberEpoch"])
            if response["Assignment"] is not None:
                topics = response["Assignment"]["TopicPartitions"]
                self.assigned = [index for topic in topics for index in topic["Partitions"]]
        return response

    def poll_assignment(self, topic: str) -> list[int]:
        """Joins if need be."""
        self.heartbeat(SubscribedTopicNames=[topic])
        return self.assigned

    def fetch(self, *acks: Acknowledgement, partitions: Iterable[int] = (0,), **fields: Any) -> Any:
        defaults = {"MaxWaitMs": 200, "MinBytes": 1, "MaxRecords": 500, "BatchSize": 500}
        return self._in_session("ShareFetch", acks, partitions, defaults | fields)

    def acknowledge(
        self, *acks: Acknowledgement, partitions: Iterable[int] = (0,), **fields: Any
    ) -> Any:
        return self._in_session("ShareAcknowledge", acks, partitions, fields)

    def _in_session(
        self,
        api: str,
        acks: Iterable[Acknowledgement],
        partitions: Iterable[int],
        fields: dict[str, Any],
    ) -> Any:
        batches = [
            {"FirstOffset": first, "LastOffset": last, "AcknowledgeTypes": types}
            for first, last, types in acks
        ]
        named = [{"PartitionIndex": one, "AcknowledgementBatches": batches} for one in partitions]
        request: dict[str, Any] = {
            **self._ids,
            "ShareSessionEpoch": self.session_epoch,
            "Topics": [{"TopicId": self._topic_id, "Partitions": named}] if named else [],
            **fields,
        }
        response = self._call(api, self.version, **request)
        if not response["ErrorCode"]:
            self.session_epoch = request["ShareSessionEpoch"] + 1
        return response


def partitions_of(response: Any) -> list[Any]:
    return [one for topic in response["Responses"] for one in topic["Partitions"]]


def acquired(response: Any) -> list[Acquired]:
    return [
        Acquired(one["FirstOffset"], one["LastOffset"], one["DeliveryCount"])
        for partition in partitions_of(response)
        for one in partition["AcquiredRecords"]
    ]


def delivery_counts(response: Any) -> dict[int, int]:
    """By offset, for a fetch of one partition."""
    return {at: count for first, last, count in acquired(response) for at in range(first, last + 1)}


def errors(response: Any) -> set[int]:
    """All error codes other than NONE, at any depth."""
    if isinstance(response, list):
        return {code for one in response for code in errors(one)}
    if not isinstance(response, dict):
        return set()
    own = {value for name, value in response.items() if name.endswith("ErrorCode") and value}
    return own | errors(list(response.values()))


def checked(response: Any) -> Any:
    if errors(response):
        raise RuntimeError(f"the request failed: {response}")
    return response


def configure_group(call: Call, group: str, settings: dict[str, str]) -> None:
    configs = [{"Name": name, "Value": value} for name, value in settings.items()]
    resource = {"ResourceType": GROUP_RESOURCE, "ResourceName": group, "Configs": configs}
    checked(call("IncrementalAlterConfigs", 1, Resources=[resource]))


def create_topic(
    call: Call, name: str, partitions: int, settings: dict[str, str] | None = None
) -> str:
    """With the default replication factor. Returns the topic id."""
    configs = [{"Name": key, "Value": value} for key, value in (settings or {}).items()]
    topic = {"Name": name, "NumPartitions": partitions, "ReplicationFactor": -1, "Configs": configs}
    return str(checked(call("CreateTopics", 7, Topics=[topic]))["Topics"][0]["TopicId"])


def produce(call: Call, topic: str, batch: bytes, partition: int = 0) -> Any:
    data = {"Name": topic, "PartitionData": [{"Index": partition, "Records": batch}]}
    return call("Produce", 9, Acks=-1, TimeoutMs=30_000, TopicData=[data])


def lags(call: Call, group: str) -> list[int]:
    """Of each share partition; empty after an error."""
    response = call("DescribeShareGroupOffsets", 1, Groups=[{"GroupId": group, "Topics": None}])
    topics = [] if errors(response) else response["Groups"][0]["Topics"]
    return [one["Lag"] for topic in topics for one in topic["Partitions"]]
