# SPDX-License-Identifier: Apache-2.0
"""Offsets, and what can be asked about groups and done to them."""

from harness import wire
from members import (
    ClassicMember,
    Consumer,
    commit,
    describe,
    describe_consumer,
    fetch,
    protocols,
    until_state,
)

UNKNOWN_ID = "AAAAAAAAAAAAAAAAAAAAEQ"


def every_version(talk):
    """An offset goes in by each version and comes out by each."""
    for version in wire.versions("OffsetCommit"):
        commit(
            talk,
            f"commit by version {version}",
            "versions",
            100 + version,
            version,
            partitions=[0, 1, 9],
        )
        commit(
            talk,
            f"commit to an unknown topic by version {version}",
            "versions",
            1,
            version,
            topic="absent",
        )
        for reader in wire.versions("OffsetFetch"):
            fetch(
                talk,
                f"fetch by version {reader} after {version}",
                "versions",
                reader,
                {"orders": [0, 2, 9], "absent": [0]},
            )
    for version in wire.versions("OffsetFetch"):
        if version >= 2:
            fetch(talk, f"fetch all by version {version}", "versions", version)
        fetch(talk, f"fetch nothing by version {version}", "versions", version, {})
        fetch(
            talk,
            f"fetch from an unknown group by version {version}",
            "absent",
            version,
            {"orders": [0]},
        )


def simple_groups(talk):
    """Consumers that assign themselves."""
    commit(talk, "commit", "simple", 5)
    commit(talk, "commit a negative offset", "simple", -5, partitions=[1])
    commit(talk, "commit as a member", "simple", 6, MemberId="stranger")
    commit(talk, "commit with a generation", "simple", 7, GenerationIdOrMemberEpoch=1)
    commit(
        talk,
        "commit as a member with a generation",
        "simple",
        8,
        MemberId="stranger",
        GenerationIdOrMemberEpoch=1,
    )
    commit(talk, "commit as a static member", "simple", 9, GroupInstanceId="i1")
    for version in (8, 9, 10):
        commit(
            talk,
            f"commit with a generation to an unknown group by version {version}",
            "absent",
            1,
            version,
            MemberId="stranger",
            GenerationIdOrMemberEpoch=1,
        )
    describe(talk, "describe", "simple")
    describe_consumer(talk, "describe as a consumer group", "simple")
    fetch(talk, "fetch all", "simple")
    fetch(talk, "fetch all that is stable", "simple", MemberId="stranger", MemberEpoch=5)


def odd_commits(talk):
    partitions = [
        {
            "PartitionIndex": 0,
            "CommittedOffset": 1,
            "CommittedLeaderEpoch": 7,
            "CommittedMetadata": "as told",
        },
        {"PartitionIndex": 1, "CommittedOffset": 2, "CommittedMetadata": "x" * 4096},
        {"PartitionIndex": 2, "CommittedOffset": 3, "CommittedMetadata": "x" * 4097},
        {"PartitionIndex": 3, "CommittedOffset": 4, "CommittedMetadata": None},
        {"PartitionIndex": -1, "CommittedOffset": 5},
        {"PartitionIndex": 0, "CommittedOffset": 6},
    ]
    talk.call(
        "all kinds at once",
        "OffsetCommit",
        9,
        GroupId="odd",
        Topics=[
            {"Name": "orders", "Partitions": partitions},
            {"Name": "spare", "Partitions": []},
            {"Name": "absent", "Partitions": partitions[:1]},
            {"Name": "", "Partitions": []},
            {"Name": "bad name!", "Partitions": partitions[:1]},
        ],
    )
    fetch(talk, "fetch all", "odd")
    talk.call("no topics", "OffsetCommit", 9, GroupId="odd", Topics=[])
    for name, id_ in (("an unknown id", UNKNOWN_ID), ("no id", wire.ZERO_UUID)):
        talk.call(
            f"{name} in a commit",
            "OffsetCommit",
            10,
            GroupId="odd",
            Topics=[{"TopicId": id_, "Partitions": partitions[:1]}],
        )
        talk.call(
            f"{name} in a fetch",
            "OffsetFetch",
            10,
            Groups=[{"GroupId": "odd", "Topics": [{"TopicId": id_, "PartitionIndexes": [0, 1]}]}],
        )
    commit(talk, "commit that lasts a millisecond", "odd", 9, 4, RetentionTimeMs=1)
    commit(
        talk, "commit that lasts for ever", "odd", 10, 4, partitions=[1], RetentionTimeMs=2**63 - 1
    )
    commit(talk, "commit that lasts no time", "odd", 11, 4, partitions=[2], RetentionTimeMs=-2)


def several_groups(talk):
    """Cases run at once, so no other may store or read offsets of the group with the empty id."""
    for version in wire.versions("OffsetFetch"):
        fetch(talk, f"fetch from no group by version {version}", "", version, {"orders": [0]})
    commit(talk, "commit to no group", "", 1)
    for group in ("one", "two"):
        commit(talk, f"commit to {group}", group, 5)
    asked = [
        {"GroupId": group, "Topics": topics}
        for group, topics in (
            ("one", None),
            ("two", [{"Name": "orders", "PartitionIndexes": [0, 1]}]),
            ("one", []),
            ("absent", None),
            ("", None),
        )
    ]
    for version in (8, 9):
        for stable in (False, True):
            talk.call(
                f"fetch by version {version}, stable: {stable}",
                "OffsetFetch",
                version,
                Groups=asked,
                RequireStable=stable,
            )
    talk.call("fetch from none", "OffsetFetch", 9, Groups=[])
    for version in wire.versions("DescribeGroups"):
        talk.call(
            f"describe by version {version}",
            "DescribeGroups",
            version,
            Groups=["one", "absent", "", "one"],
            IncludeAuthorizedOperations=version % 2 == 1,
        )
    talk.call("describe none", "DescribeGroups", 6, Groups=[])
    for version in wire.versions("ConsumerGroupDescribe"):
        talk.call(
            f"describe consumer groups by version {version}",
            "ConsumerGroupDescribe",
            version,
            GroupIds=["one", "absent", "", "one"],
        )
    talk.call("describe no consumer groups", "ConsumerGroupDescribe", 1, GroupIds=[])
    for version in wire.versions("DeleteGroups"):
        talk.call(
            f"delete by version {version}",
            "DeleteGroups",
            version,
            GroupsNames=["one", "absent", "", "one"],
        )
        commit(talk, f"commit to the group deleted by version {version}", "one", version)
    talk.call("delete none", "DeleteGroups", 2, GroupsNames=[])


def deletion(talk):
    member = ClassicMember(talk, "m1", "deletion")
    member.join()
    member.sync()
    for partition in range(3):
        member.commit(5, f"commits {partition}", partitions=[partition])
    member.commit(5, "commits another topic", topic="spare")
    asked = [
        {"Name": "orders", "Partitions": [{"PartitionIndex": at} for at in (0, 9, -1)]},
        {"Name": "spare", "Partitions": [{"PartitionIndex": at} for at in (0, 1)]},
        {"Name": "absent", "Partitions": [{"PartitionIndex": 0}]},
        {"Name": "nowhere", "Partitions": []},
    ]
    for group in ("deletion", "absent", ""):
        talk.call(f"delete offsets of '{group}'", "OffsetDelete", 0, GroupId=group, Topics=asked)
    fetch(talk, "fetch what is left", "deletion")
    talk.call("delete the group with a member", "DeleteGroups", 2, GroupsNames=["deletion"])
    member.leave()
    talk.call(
        "delete offsets of the empty group", "OffsetDelete", 0, GroupId="deletion", Topics=asked
    )
    talk.call("delete no offsets", "OffsetDelete", 0, GroupId="deletion", Topics=[])
    talk.call(
        "delete no offsets of a topic",
        "OffsetDelete",
        0,
        GroupId="deletion",
        Topics=[{"Name": "orders", "Partitions": []}],
    )
    fetch(talk, "fetch what is left of the empty group", "deletion")
    talk.call("delete the group", "DeleteGroups", 2, GroupsNames=["deletion"])
    fetch(talk, "fetch from the deleted group", "deletion")
    member.beat("beats in the deleted group")


def lists(talk):
    """Of groups in every state, filtered in every way."""
    commit(talk, "commit", "list-simple", 1)
    joining = ClassicMember(talk, "joining", "list-assigning")
    joining.join()
    stable = ClassicMember(talk, "stable", "list-stable")
    stable.join()
    stable.sync()
    ClassicMember(
        talk, "connect", "list-connect", ProtocolType="connect", Protocols=protocols("x")
    ).join()
    ClassicMember(talk, "nobody", "list-id-only").take_id()
    consumer = Consumer(talk, "consumer", "list-consumer")
    consumer.join()
    gone = Consumer(talk, "gone", "list-left")
    gone.join()
    gone.leave()
    for version in wire.versions("ListGroups"):
        _list(talk, f"version {version}", version)
    for states in (
        ["Stable"],
        ["stable", "EMPTY"],
        ["PreparingRebalance", "CompletingRebalance"],
        ["Reconciling"],
        ["Assigning"],
        ["Dead"],
        ["NoSuchState"],
        [""],
        ["Unknown"],
    ):
        _list(talk, f"states {states}", 5, StatesFilter=states)
    for types in (
        ["classic"],
        ["Consumer"],
        ["classic", "consumer"],
        ["share"],
        ["streams"],
        ["unknown"],
        ["no such type"],
        [""],
    ):
        _list(talk, f"types {types}", 5, TypesFilter=types)
    _list(talk, "stable classic ones", 5, StatesFilter=["Stable"], TypesFilter=["classic"])


def _list(talk, step, version, **filters):
    """The groups of this case alone: others come and go meanwhile."""
    answer = talk.until("ListGroups", version, lambda _: True, **filters)
    answer["Groups"] = [one for one in answer["Groups"] if one["GroupId"].startswith("list-")]
    talk.record(f"list {step}", "ListGroups", answer)


def a_topic_made_anew(talk):
    """A topic that has the name of a deleted one has none of its offsets."""
    talk.create_topic("passing")
    old = talk.topic_ids["passing"]
    consumer = Consumer(talk, "m1", "live")
    consumer.join(SubscribedTopicNames=["passing"])
    for group, by in (("left-by-name", 9), ("left-by-id", 10)):
        commit(talk, f"commit to {group}", group, 5, by, topic="passing")
    consumer.commit(6, topic="passing")
    talk.delete_topic("passing")
    for group in ("left-by-name", "left-by-id", "live"):
        talk.until(
            "OffsetFetch",
            9,
            lambda answer: not answer["Groups"][0]["Topics"],
            Groups=[{"GroupId": group, "Topics": None}],
        )
        fetch(talk, f"fetch from {group} by name", group, topics={"passing": [0]})
        fetch(talk, f"fetch from {group} by the old id", group, 10, {"passing": [0]})
        fetch(talk, f"fetch all from {group}", group, 10)
    consumer.commit(7, "commits to the deleted topic", topic="passing")
    consumer.commit(7, "commits to the deleted id", version=10, topic="passing")
    talk.create_topic("passing")
    for group in ("left-by-name", "left-by-id", "live"):
        fetch(talk, f"fetch from {group} of the new topic", group, 10, {"passing": [0]})
    talk.call(
        "commit to the old id",
        "OffsetCommit",
        10,
        GroupId="left-by-id",
        Topics=[{"TopicId": old, "Partitions": [{"PartitionIndex": 0, "CommittedOffset": 8}]}],
    )
    talk.call(
        "fetch by the old id",
        "OffsetFetch",
        10,
        Groups=[{"GroupId": "left-by-id", "Topics": [{"TopicId": old, "PartitionIndexes": [0]}]}],
    )
    describe(talk, "describe the group that had only its offsets", "left-by-name")


def expiry(talk):
    """Clients of versions 2 to 4 say how long an offset lasts."""
    commit(talk, "commit for a short time", "expiry", 1, 4, RetentionTimeMs=1)
    commit(talk, "commit for a long time", "expiry", 2, 4, partitions=[1], RetentionTimeMs=10**9)
    commit(
        talk,
        "commit to a group of which nothing else is left",
        "expiry-all",
        1,
        4,
        RetentionTimeMs=1,
    )
    reader = ClassicMember(talk, "reader", "expiry-read", "i1")
    reader.join()
    reader.sync()
    reader.commit(1, version=4, RetentionTimeMs=1)
    reader.commit(1, "commits what it does not read", version=4, topic="spare", RetentionTimeMs=1)
    for group, left in (("expiry", 1), ("expiry-all", 0), ("expiry-read", 1)):
        talk.until(
            "OffsetFetch",
            9,
            lambda answer, left=left: _count(answer) == left,
            Groups=[{"GroupId": group, "Topics": None}],
        )
        fetch(talk, f"fetch what is left of {group}", group)
    until_state(talk, "expiry-all", "Dead")
    describe(talk, "describe the group that is gone", "expiry-all")


def _count(answer):
    return sum(len(topic["Partitions"]) for topic in answer["Groups"][0]["Topics"])


CASES = [
    every_version,
    simple_groups,
    odd_commits,
    several_groups,
    deletion,
    lists,
    a_topic_made_anew,
]
