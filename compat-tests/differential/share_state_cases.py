# SPDX-License-Identifier: Apache-2.0
"""The state of share partitions: the admin APIs for offsets, and the share coordinator's APIs."""

import functools
import random
from typing import Any

from share_talk import ShareConversation
from transaction_talk import of_one

SEEDS = range(6)
STEPS = 60
STATE_APIS = {  # with their latest versions
    "InitializeShareGroupState": 0,
    "WriteShareGroupState": 1,
    "ReadShareGroupState": 0,
    "ReadShareGroupStateSummary": 1,
    "DeleteShareGroupState": 0,
}


def offsets(talk: ShareConversation) -> None:
    talk.prepare()
    name = talk.name
    a = talk.joined("a")
    talk.produce(10)
    moved = [{"TopicName": name, "Partitions": [{"StartOffset": 4}]}]
    changes = [
        ("AlterShareGroupOffsets", 0, {"GroupId": name, "Topics": moved}),
        ("DeleteShareGroupOffsets", 0, {"GroupId": name, "Topics": [{"TopicName": name}]}),
        ("DeleteGroups", 2, {"GroupsNames": [name]}),
    ]
    for api, version, fields in changes:
        talk.request(api, version, **fields)
    a.acknowledge(partitions=[], ShareSessionEpoch=-1)
    a.heartbeat(MemberEpoch=-1)
    for api, version, fields in [*changes, *reversed(changes)]:
        talk.request(api, version, **fields)
        for topic in (None, name, "missing"):
            topics = [{"TopicName": topic, "Partitions": [0]}] if topic else None
            talk.request(
                "DescribeShareGroupOffsets", 1, Groups=[{"GroupId": name, "Topics": topics}]
            )


def _alter(talk: ShareConversation, *partitions: tuple[str, dict[int, int]]) -> None:
    """Each topic comes with its start offsets by partition."""
    topics = [
        {
            "TopicName": topic,
            "Partitions": [{"PartitionIndex": at, "StartOffset": to} for at, to in starts.items()],
        }
        for topic, starts in partitions
    ]
    talk.request("AlterShareGroupOffsets", 0, GroupId=talk.name, Topics=topics)


def _describe_offsets(talk: ShareConversation, topics: Any = None) -> None:
    talk.request("DescribeShareGroupOffsets", 1, Groups=[{"GroupId": talk.name, "Topics": topics}])


def offsets_of_some_partitions(talk: ShareConversation) -> None:
    talk.prepare({"share.auto.offset.reset": "latest"}, partitions=2)
    talk.produce(5)
    for start in (-1, 3, 0):
        _alter(talk, (talk.name, {1: start}))
        talk.request("ShareGroupDescribe", 1, GroupIds=[talk.name])
        _state(talk, "ReadShareGroupStateSummary", 1, Partition=1)
        _describe_offsets(talk)
    a = talk.member("a")
    with talk.unrecorded():
        talk.wait_for(lambda: sorted(a.poll_assignment(talk.name)) == [0, 1], "both partitions")
    _describe_offsets(talk)


def offsets_of_unknown_partitions(talk: ShareConversation) -> None:
    talk.prepare()
    _alter(talk, ("missing", {0: 1}), (talk.name, {7: 1, 0: 0}))
    names = ("missing", talk.name, "spare")
    _describe_offsets(talk, [{"TopicName": name, "Partitions": [0]} for name in names])
    _describe_offsets(talk, [])
    topics = [{"TopicName": name} for name in names]
    talk.request("DeleteShareGroupOffsets", 0, GroupId=talk.name, Topics=topics)
    for api in ("AlterShareGroupOffsets", "DeleteShareGroupOffsets"):
        talk.request(api, 0, GroupId="", Topics=topics)
        talk.request(api, 0, GroupId=talk.name, Topics=[])
    talk.request("DescribeShareGroupOffsets", 1, Groups=[{"GroupId": "", "Topics": None}])
    talk.request("ShareGroupDescribe", 1, GroupIds=[""])


def invalid_state_requests(talk: ShareConversation) -> None:
    talk.prepare()
    for api, version in STATE_APIS.items():
        for group, topics in (
            ("", [{"TopicId": talk.topic_id, "Partitions": [{}]}]),
            (talk.name, []),
            (talk.name, [{"TopicId": talk.topic_id, "Partitions": []}]),
            (talk.name, [{"Partitions": [{}]}]),
        ):
            talk.request(api, version, GroupId=group, Topics=topics)
        for partition in (-1, 7):
            _state(talk, api, version, Partition=partition)


def state_epochs(talk: ShareConversation) -> None:
    talk.prepare()
    initialize, write, read, summary, _ = STATE_APIS
    for api, fields in (
        (initialize, {"StateEpoch": -1}),
        (initialize, {"StateEpoch": 2, "StartOffset": -1}),
        (initialize, {"StateEpoch": -1, "StartOffset": 1}),
        (initialize, {"StateEpoch": 2, "StartOffset": 5}),
        (read, {"LeaderEpoch": -1}),
        (read, {"LeaderEpoch": 3}),
        (write, {"StateEpoch": -1, "LeaderEpoch": 3, "StartOffset": 6}),
        (write, {"StateEpoch": 2, "LeaderEpoch": -1, "StartOffset": 7}),
        *(
            (
                write,
                {
                    "StateEpoch": 2,
                    "LeaderEpoch": 3,
                    "StartOffset": start,
                    "DeliveryCompleteCount": count,
                },
            )
            for start, count in (
                (10, 4),
                (10, 2),
                (10, 5),
                (8, 7),
                (8, 1),
                (-1, 9),
                (-1, 3),
                (11, 1),
            )
        ),
        (initialize, {"StateEpoch": 2, "StartOffset": 5}),
        (initialize, {"StateEpoch": 3, "StartOffset": 5}),
        (read, {"LeaderEpoch": 1}),
    ):
        _state(talk, api, STATE_APIS[api], **fields)
        _state(talk, summary, 1)


def _state(talk: ShareConversation, api: str, version: int, **partition: object) -> None:
    topics = [{"TopicId": talk.topic_id, "Partitions": [partition]}]
    talk.request(api, version, GroupId=talk.name, Topics=topics)


def _random_state(seed: int, talk: ShareConversation) -> None:
    """The share coordinator's APIs, with overlapping batches and stale epochs."""
    rng = random.Random(seed)
    talk.prepare()
    for step in range(STEPS):
        state_epoch, leader_epoch = (step // 15 + rng.choice([0, 1, 1, 1]) for _ in range(2))
        if step % 20 == 1:
            _state(talk, "InitializeShareGroupState", 0, StateEpoch=state_epoch, StartOffset=step)
        if step == 38:
            _state(talk, "DeleteShareGroupState", 0)
        first = step + rng.randrange(20)
        batch = {
            "FirstOffset": first,
            "LastOffset": first + rng.randrange(10),
            "DeliveryState": rng.choice([0, 2, 3, 4]),
            "DeliveryCount": rng.randint(1, 3),
        }
        _state(
            talk,
            "WriteShareGroupState",
            1,
            StateEpoch=state_epoch,
            LeaderEpoch=leader_epoch,
            StartOffset=rng.choice([-1, step // 2, step]),
            DeliveryCompleteCount=rng.randrange(5),
            StateBatches=[batch],
        )
        _state(talk, "ReadShareGroupState", 0, LeaderEpoch=leader_epoch)
        _state(talk, "ReadShareGroupStateSummary", rng.randrange(2))


CASES = {
    **of_one(
        offsets,
        offsets_of_some_partitions,
        offsets_of_unknown_partitions,
        invalid_state_requests,
        state_epochs,
    ),
    **{f"state, seed {seed}": functools.partial(_random_state, seed) for seed in SEEDS},
}
