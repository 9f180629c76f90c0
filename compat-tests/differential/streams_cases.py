# SPDX-License-Identifier: Apache-2.0
"""Streams groups: topologies, internal topics, reconciliation, offsets and migration."""

import functools
import random
from typing import Any

import groups_run
from members import commit
from transaction_talk import TransactionConversation, of_one

SETTINGS = {
    "offsets.topic.num.partitions": "1",
    "group.consumer.assignment.interval.ms": "0",
    "group.streams.initial.rebalance.delay.ms": "0",
    "group.streams.assignment.interval.ms": "0",
    "group.streams.assignor.offload.enable": "false",
}
SEEDS = range(6)
STEPS = 50
NO_TASKS: dict[str, Any] = {"ActiveTasks": [], "StandbyTasks": [], "WarmupTasks": []}


class StreamsConversation(TransactionConversation):
    """Codes are compared, not their texts; and how many tasks a member has, not which."""

    def describe(self, version: int = 1) -> None:
        self.call(self.numbered("describe"), "StreamsGroupDescribe", version, GroupIds=[self.title])

    def _normal(self, api: str, name: str, value: Any) -> Any:
        if name in {"ErrorMessage", "StatusDetail"}:
            return "<not compared>"
        if name in {*NO_TASKS, "ActivePartitions", "StandbyPartitions"} and value is not None:
            return sum(len(one["Partitions"]) for one in value)
        return super()._normal(api, name, value)


class StreamsProgram(groups_run.GroupsProgram):
    conversation = StreamsConversation


def subtopology(*sources: str, **fields: Any) -> dict[str, Any]:
    return {"SubtopologyId": "0", "SourceTopics": sources, **fields}


class Member:
    """A stream thread in a process of its own. The group has the name of the case."""

    def __init__(self, talk: StreamsConversation, name: str, *subtopologies: Any) -> None:
        self.epoch = 0
        self.tasks = NO_TASKS
        self._talk, self._name = talk, name
        self._topology = {"Subtopologies": subtopologies or [subtopology("dozen")]}

    def join(self, **fields: Any) -> None:
        joining = {"MemberEpoch": 0, "RebalanceTimeoutMs": 60_000, "ProcessId": self._name}
        self.heartbeat(**{**joining, **NO_TASKS, "Topology": self._topology, **fields})

    def heartbeat(self, version: int = 1, **fields: Any) -> None:
        step = self._talk.numbered(f"{self._name} heartbeat")
        self._adopt(self._talk.call(step, "StreamsGroupHeartbeat", version, **self._ids() | fields))

    def report(self) -> None:
        self.heartbeat(**self.tasks)

    def wait_for_tasks(self) -> None:
        api = "StreamsGroupHeartbeat"
        self._adopt(self._talk.until(api, 1, lambda one: one["ActiveTasks"], **self._ids()))

    def commit(self, epoch_delta: int = 0, version: int = 9) -> None:
        """For all its active tasks, so that the result does not depend on which they are."""
        owned = [index for one in self.tasks["ActiveTasks"] for index in one["Partitions"]]
        topic = {"Name": "dozen", "Partitions": [{"PartitionIndex": one} for one in owned]}
        response = self._talk.ask(
            "OffsetCommit",
            version,
            GroupId=self._talk.title,
            MemberId=self._name,
            GenerationIdOrMemberEpoch=self.epoch + epoch_delta,
            Topics=[topic],
        )
        codes = {one["ErrorCode"] for found in response["Topics"] for one in found["Partitions"]}
        step = self._talk.numbered(f"{self._name} commits")
        self._talk.record(step, "OffsetCommit", {"codes": sorted(codes)})

    def _ids(self) -> dict[str, Any]:
        return {
            "GroupId": self._talk.title,
            "MemberId": self._name,
            "MemberEpoch": self.epoch,
            "EndpointInformationEpoch": -1,  # always asks for the endpoints
        }

    def _adopt(self, response: Any) -> None:
        if not response["ErrorCode"]:
            self.epoch = response["MemberEpoch"]
            if response["ActiveTasks"] is not None:
                self.tasks = {role: response[role] for role in NO_TASKS}


def invalid_joins(talk: StreamsConversation) -> None:
    for fields in (
        *({name: ""} for name in ("GroupId", "MemberId", "InstanceId", "RackId")),
        *({"MemberEpoch": epoch} for epoch in (-3, -2, 1)),
        {"MemberEpoch": 1, "Topology": None},
        {"Topology": None},
        {"RebalanceTimeoutMs": -1},
        {"StandbyTasks": None},
        {"ActiveTasks": [{"SubtopologyId": "0", "Partitions": [0]}]},
    ):
        Member(talk, "a").join(**fields)
    for invalid in (
        subtopology(),
        subtopology("__consumer_offsets"),
        subtopology("not a name"),
        subtopology(SourceTopicRegex=["o.*"]),
        subtopology("orders", StateChangelogTopics=[{"Name": "log", "Partitions": 2}]),
        subtopology(RepartitionSourceTopics=[{"Name": "unwritten"}]),
    ):
        Member(talk, "a", invalid).join()
    talk.describe()


def invalid_heartbeats(talk: StreamsConversation) -> None:
    a = Member(talk, "a")
    a.join(version=0)
    a.heartbeat(ActiveTasks=[])
    for name, partition in (("9", 0), ("0", 12)):
        owned = [{"SubtopologyId": name, "Partitions": [partition]}]
        a.heartbeat(**NO_TASKS | {"ActiveTasks": owned})
    a.heartbeat(MemberId="unknown")
    Member(talk, "b", subtopology("orders")).join()
    talk.describe(0)


def topic_statuses(talk: StreamsConversation) -> None:
    for group, one in {
        "missing": subtopology("orders", "missing"),
        "copartition": subtopology("orders", "spare", CopartitionGroups=[{"SourceTopics": [0, 1]}]),
        "changelog": subtopology("orders", StateChangelogTopics=[{"Name": "spare"}]),
    }.items():
        Member(talk, "a", one).join(GroupId=group)
        talk.call(group, "StreamsGroupDescribe", 1, GroupIds=[group])


def internal_topics(talk: StreamsConversation) -> None:
    reader = subtopology(
        "spare",
        SubtopologyId="1",
        RepartitionSourceTopics=[{"Name": "app-repartition"}],
        StateChangelogTopics=[{"Name": "app-changelog"}],
        CopartitionGroups=[{"SourceTopics": [0], "RepartitionSourceTopics": [0]}],
    )
    a = Member(talk, "a", subtopology("orders", RepartitionSinkTopics=["app-repartition"]), reader)
    a.join()
    a.wait_for_tasks()
    talk.describe()


def standby_tasks_and_endpoints(talk: StreamsConversation) -> None:
    stateful = subtopology("orders", StateChangelogTopics=[{"Name": talk.new_topic(4)}])
    talk.configure_group(talk.title, "streams.num.standby.replicas", "1")
    a, b = Member(talk, "a", stateful), Member(talk, "b", stateful)
    a.join(UserEndpoint={"Host": "a", "Port": 1})
    b.join(UserEndpoint={"Host": "b", "Port": 2})
    for member, host, port in 2 * [(a, "a", 1), (b, "b", 2)]:
        endpoint = {"Host": host, "Port": port}
        member.heartbeat(**member.tasks, UserEndpoint=endpoint)
        talk.describe()


def static_members(talk: StreamsConversation) -> None:
    a, b = Member(talk, "a"), Member(talk, "b")
    a.join(InstanceId="i")
    b.join(InstanceId="i")
    a.heartbeat(InstanceId="i", MemberEpoch=-2)
    talk.describe()
    b.join(InstanceId="i", ProcessId="a")
    a.heartbeat(InstanceId="i", MemberEpoch=b.epoch)
    b.heartbeat(InstanceId="unknown")


def shutdown(talk: StreamsConversation) -> None:
    a, b = Member(talk, "a"), Member(talk, "b")
    a.join()
    b.join()
    b.heartbeat(MemberEpoch=-1, ShutdownApplication=True)
    a.report()
    a.heartbeat(MemberEpoch=-1)
    a.join()
    b.heartbeat(MemberEpoch=-1, ShutdownApplication=True)  # no longer a member
    a.report()


def stale_topology_and_missing_tags(talk: StreamsConversation) -> None:
    talk.configure_group(talk.title, "streams.rack.aware.assignment.tags", "zone")
    a, b = Member(talk, "a"), Member(talk, "b")
    a.join(Topology={"Epoch": 1, "Subtopologies": [subtopology("dozen")]})
    a.heartbeat(version=0)
    b.join(ClientTags=[{"Key": "zone", "Value": "east"}])
    talk.describe()


def consecutive_revocations(talk: StreamsConversation) -> None:
    a = Member(talk, "a")
    a.join()
    for name in "bc":
        Member(talk, name).join()
        a.report()
    a.report()


def other_group_apis(talk: StreamsConversation) -> None:
    """With a member and without; the last join makes the group a classic one."""
    group = talk.title
    commit(talk, "commit as a classic group", group, 7)
    a = Member(talk, "a")
    a.join()

    def call(api: str, version: int, **fields: Any) -> None:
        talk.call(talk.numbered(api), api, version, **fields)

    for epoch in (a.epoch, -1):
        a.heartbeat(MemberEpoch=epoch)
        call("StreamsGroupDescribe", 1, GroupIds=[group], IncludeTopologyDescription=True)
        call("StreamsGroupTopologyDescriptionUpdate", 0, GroupId=group, MemberId="a")
        call("DescribeGroups", 6, Groups=[group])
        call("ConsumerGroupDescribe", 1, GroupIds=[group])
        call("Heartbeat", 4, GroupId=group, MemberId="a")
        call("LeaveGroup", 5, GroupId=group, Members=[{"MemberId": "a"}])
        source = {"Name": "dozen", "Partitions": [{"PartitionIndex": 0}]}
        call("OffsetDelete", 0, GroupId=group, Topics=[source])
        joining = {"GroupId": group, "RebalanceTimeoutMs": 60_000}
        consumer = {"MemberId": "c", "SubscribedTopicNames": ["dozen"], "TopicPartitions": []}
        call("ConsumerGroupHeartbeat", 1, **joining, **consumer)
        classic = {"ProtocolType": "consumer", "Protocols": [{"Name": "stream"}]}
        call("JoinGroup", 9, **joining, **classic, SessionTimeoutMs=60_000)
    # Kafka responds to that join before its records are committed.
    talk.until("DescribeGroups", 6, lambda one: not one["Groups"][0]["ErrorCode"], Groups=[group])
    talk.describe()
    call("StreamsGroupDescribe", 1, GroupIds=[""])
    call("OffsetFetch", 7, GroupId=group, Topics=None)


def offsets_and_migration(talk: StreamsConversation) -> None:
    group = talk.title
    commit(talk, "commit as a classic group", group, 7)
    a, b = Member(talk, "a"), Member(talk, "b")
    a.join()
    b.join()
    for member in (a, a, b):
        member.report()
        for epoch_delta in (-1, 0, 1):
            member.commit(epoch_delta)
    a.commit(version=8)
    for member in (a, b):
        member.heartbeat(MemberEpoch=-1)
        talk.call(talk.numbered("offsets"), "OffsetFetch", 7, GroupId=group, Topics=None)
        commit(talk, talk.numbered("commit without a member"), group, 8)
        talk.call(talk.numbered("delete"), "DeleteGroups", 2, GroupsNames=[group])
        talk.describe()


def _random_members(seed: int, talk: StreamsConversation) -> None:
    """Two members: with more, which tasks are free would depend on the assignor's choice."""
    rng = random.Random(seed)
    members = [Member(talk, name) for name in "ab"]
    for _ in range(STEPS):
        member = rng.choice(members)
        if member.epoch <= 0:
            member.join()
        else:
            choices = [
                *5 * [member.tasks],
                {},
                {"MemberEpoch": -1},
                {"MemberEpoch": member.epoch + 1},
                {"MemberEpoch": member.epoch - 1},
                {"MemberEpoch": member.epoch - 1, **member.tasks},
                {"RackId": rng.choice("xy")},
            ]
            member.heartbeat(**rng.choice(choices))
            member.commit(rng.choice([0, 1]))
        talk.describe()


CASES = {
    **of_one(
        invalid_joins,
        invalid_heartbeats,
        topic_statuses,
        internal_topics,
        standby_tasks_and_endpoints,
        static_members,
        shutdown,
        stale_topology_and_missing_tags,
        consecutive_revocations,
        other_group_apis,
        offsets_and_migration,
    ),
    **{f"seed {seed}": functools.partial(_random_members, seed) for seed in SEEDS},
}
