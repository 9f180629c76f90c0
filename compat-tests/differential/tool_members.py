# SPDX-License-Identifier: Apache-2.0
"""Group members by raw requests, for the tools to describe. Each call is one more heartbeat."""

import contextlib
from typing import Any

from harness.share import checked
from harness.wire import WireClient

SUBTOPOLOGY = {
    "SubtopologyId": "0",
    "SourceTopics": ["jobs"],
    "StateChangelogTopics": [{"Name": "app-counts-changelog"}],
}
STREAMS_JOIN = {
    "RebalanceTimeoutMs": 60_000,
    "ProcessId": "process",
    "Topology": {"Subtopologies": [SUBTOPOLOGY]},
    "ActiveTasks": [],
    "StandbyTasks": [],
    "WarmupTasks": [],
}


def _call(bootstrap: str, api: str, version: int, **fields: Any) -> None:
    with contextlib.closing(WireClient(bootstrap, "live")) as client:
        checked(client.call(api, version, **fields))


def _heartbeat(bootstrap: str, api: str, **fields: Any) -> None:
    _call(bootstrap, api, 1, MemberId="member", **fields)


def join_share_group(bootstrap: str) -> None:
    _heartbeat(bootstrap, "ShareGroupHeartbeat", GroupId="busy", SubscribedTopicNames=["jobs"])


def join_streams_group(bootstrap: str) -> None:
    _heartbeat(bootstrap, "StreamsGroupHeartbeat", GroupId="app", **STREAMS_JOIN)


def leave_streams_group(bootstrap: str) -> None:
    _heartbeat(bootstrap, "StreamsGroupHeartbeat", GroupId="app", MemberEpoch=-1)
    # Kafka's tool knows the input topics only by their committed offsets.
    topic = {"Name": "jobs", "Partitions": [{"CommittedOffset": 2}]}
    _call(bootstrap, "OffsetCommit", 9, GroupId="app", Topics=[topic])
