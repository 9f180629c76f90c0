# SPDX-License-Identifier: Apache-2.0
"""Groups of the classic protocol."""

from harness import wire
from members import (
    ClassicMember,
    assignment,
    commit,
    describe,
    fetch,
    leave,
    protocols,
    subscription,
    until_state,
)

SHORT_MS = 3000  # but long enough for the next request on a busy machine
KEEPS_OFFSETS = {"Topics": [{"Name": "orders", "Partitions": [{"PartitionIndex": 0}]}]}


def every_version(talk):
    """A group's life, told in each version of each request."""
    for version in wire.versions("JoinGroup"):
        group = f"version-{version}"
        member = ClassicMember(talk, f"v{version}", group, version=version)
        member.join()
        member.sync(parts=[(member, assignment([0, 1]))])
        member.beat()
        member.commit(5, version=max(2, min(version, 9)))
        fetch(talk, f"v{version} fetch", group, max(1, version), {"orders": [0, 1]})
        describe(talk, f"v{version} describe", group, min(version, 6))
        if version < 3:
            talk.call(
                f"v{version} leaves", "LeaveGroup", version, GroupId=group, MemberId=member.id
            )
        else:
            leave(talk, f"v{version} leaves", group, (member.id, None), version=min(version, 5))
        describe(talk, f"v{version} describe the empty group", group, min(version, 6))
        talk.call(f"v{version} delete", "DeleteGroups", min(version, 2), GroupsNames=[group])
        describe(talk, f"v{version} describe the deleted group", group, min(version, 6))


def refused_joins(talk):
    member = ClassicMember(talk, "m1", "refused")
    member.join("without a group", GroupId="")
    member.join("with a short session", SessionTimeoutMs=1)
    member.join("with a long session", SessionTimeoutMs=100_000_000)
    member.join("without protocols", Protocols=[])
    member.join("without a protocol type", ProtocolType="")
    member.join("as a stranger", MemberId="stranger")
    member.join("as a static stranger", MemberId="stranger", GroupInstanceId="i1")
    member.join("with an empty instance id", GroupInstanceId="")
    describe(talk, "describe the group that nobody could join", "refused")
    member.join()
    member.sync()
    other = ClassicMember(talk, "m2", "refused")
    other.join("with another protocol", Protocols=protocols("other"))
    other.join("with another type", ProtocolType="connect")
    other.join("without protocols", Protocols=[])
    other.join("as a stranger", MemberId="stranger")
    other.join("as a static stranger", MemberId="stranger", GroupInstanceId="i1")
    member.join("again with another protocol", Protocols=protocols("other"))
    describe(talk, "describe", "refused")


def a_generation(talk):
    """Two members, each call of which is right, early, late or wrong."""
    first, second = (ClassicMember(talk, name, "generation") for name in ("m1", "m2"))
    first.join()
    describe(talk, "describe before the assignment", "generation")
    first.beat("beats before the assignment")
    first.commit(1, "commits before the assignment")
    first.sync(parts=[(first, b"all"), (second, b"nobody")])
    second.take_id()
    describe(talk, "describe with an id that nobody uses", "generation")
    pending = second.begin_join("joins")
    until_state(talk, "generation", "PreparingRebalance")
    first.beat("beats while the others join")
    first.sync("syncs while the others join")
    first.commit(2, "commits while the others join")
    describe(talk, "describe while the others join", "generation")
    first.join("joins again", Reason="it was told to")
    second.joined(pending.end())
    second.beat("beats without an assignment")
    waiting = second.begin_sync("syncs first")
    first.sync("syncs with an old generation", GenerationId=1)
    first.sync("syncs another type", ProtocolType="connect")
    first.sync("syncs another protocol", ProtocolName="other")
    first.sync("syncs no type", ProtocolType=None)
    first.sync("syncs no protocol", ProtocolName=None)
    first.sync("syncs as a leader", [(first, b"half"), (second, b"rest")])
    waiting.end()
    second.sync("syncs again")
    first.sync("syncs another assignment", [(first, b"other")])
    describe(talk, "describe", "generation")
    for member in (first, second):
        member.beat()
        member.beat("beats with an old generation", GenerationId=member.generation - 1)
        member.beat("beats with a new generation", GenerationId=member.generation + 1)
        member.beat("beats without a generation", GenerationId=-1)
        member.beat("beats as a stranger", MemberId="stranger")
        member.beat("beats as nobody", MemberId="")
        member.beat("beats as if it were static", GroupInstanceId="i1")
        member.beat("beats in an unknown group", GroupId="absent")
        member.beat("beats without a group", GroupId="")
    first.sync("syncs in an unknown group", GroupId="absent")
    first.sync("syncs without a group", GroupId="")
    first.sync("syncs as a stranger", MemberId="stranger")
    second.join("joins unchanged")
    second.leave()
    until_state(talk, "generation", "PreparingRebalance")
    first.beat("beats when the other has left")
    first.join("joins alone")
    first.sync("syncs alone", [(first, b"all")])
    first.leave()
    describe(talk, "describe the empty group", "generation")
    first.join("joins with its former id")


def a_changed_member(talk):
    """What members say that are in a stable group already."""
    leader, follower = (ClassicMember(talk, name, "changed") for name in ("m1", "m2"))
    leader.join(Protocols=protocols("range", "sticky"))
    leader.sync()
    follower.take_id()
    pending = follower.begin_join("joins", Protocols=protocols("sticky", "range"))
    until_state(talk, "changed", "PreparingRebalance")
    leader.join("joins again", Protocols=protocols("range", "sticky"))
    follower.joined(pending.end())
    leader.sync("syncs both", [(leader, b"1"), (follower, b"2")])
    follower.sync()
    pending = follower.begin_join(
        "reads something else", Protocols=protocols("sticky", metadata=subscription(["other"]))
    )
    until_state(talk, "changed", "PreparingRebalance")
    leader.join("joins for the other", Protocols=protocols("range", "sticky"))
    follower.joined(pending.end())
    pending = follower.begin_join(
        "joins before the assignment",
        Protocols=protocols("sticky", metadata=subscription(["other"])),
    )
    follower.joined(pending.end())
    leader.sync("syncs both again", [(leader, b"3"), (follower, b"4")])
    follower.sync("syncs again")
    pending = leader.begin_join("leads and joins unchanged", Protocols=protocols("range", "sticky"))
    until_state(talk, "changed", "PreparingRebalance")
    follower.join("joins for the leader", Protocols=protocols("sticky"))
    leader.joined(pending.end())
    describe(talk, "describe", "changed")


def static_members(talk):
    first = ClassicMember(talk, "m1", "static", "i1")
    first.join()
    first.sync(parts=[(first, assignment([0, 1, 2, 3]))])
    again = ClassicMember(talk, "m1 restarted", "static", "i1")
    again.join()
    again.sync()
    describe(talk, "describe", "static")
    first.beat("beats with the id before")
    first.sync("syncs with the id before")
    first.commit(3, "commits with the id before")
    first.begin_join("joins with the id before").end()
    first.leave("leaves with the id before")
    again.beat("beats without its instance", GroupInstanceId=None)
    again.beat("beats with an unknown instance", GroupInstanceId="i9")
    again.commit(4)
    old = ClassicMember(talk, "m1 in an old version", "static", "i1", version=8)
    old.join()
    old.sync()
    changed = ClassicMember(talk, "m1 changed", "static", "i1")
    changed.join(Protocols=protocols("range", metadata=subscription(["other"])))
    changed.sync("syncs", [(changed, b"other")])
    describe(talk, "describe the changed member", "static")
    leave(talk, "remove with a wrong id", "static", ("stranger", "i1"))
    leave(talk, "remove an unknown instance", "static", ("", "i9"))
    leave(talk, "remove by instance", "static", ("", "i1"))
    describe(talk, "describe the empty group", "static")


def a_static_pair(talk):
    """A static member that comes back while the group has another one."""
    first, second = (ClassicMember(talk, name, "pair", name) for name in ("i1", "i2"))
    first.join()
    first.sync()
    pending = second.begin_join("joins")
    until_state(talk, "pair", "PreparingRebalance")
    first.join("joins again")
    second.joined(pending.end())
    waiting = second.begin_sync("syncs")
    first.sync("syncs both", [(first, b"1"), (second, b"2")])
    waiting.end()
    for name, version in (("i2 back", 9), ("i1 back", 9), ("i1 back in an old version", 8)):
        back = ClassicMember(talk, name, "pair", name[:2], version=version)
        back.join()
        back.sync()
        back.beat()
    describe(talk, "describe", "pair")
    leave(talk, "remove both", "pair", ("", "i1"), ("", "i2"), ("", "i2"))
    describe(talk, "describe the empty group", "pair")


def leaving(talk):
    member = ClassicMember(talk, "m1", "leaving")
    leave(talk, "leave an unknown group", "leaving", ("m", None), ("", "i"), ("", None))
    leave(talk, "leave no group", "", ("m", None))
    leave(talk, "nobody leaves an unknown group", "leaving")
    member.join()
    member.sync()
    guest = ClassicMember(talk, "m2", "leaving")
    guest.take_id()
    leave(
        talk,
        "strangers leave",
        "leaving",
        ("stranger", None),
        ("", "i1"),
        ("", None),
        (member.id, "i1"),
        ("stranger", "i1"),
    )
    leave(talk, "nobody leaves", "leaving")
    leave(talk, "an id that nobody uses leaves", "leaving", (guest.id, None))
    guest.begin_join("joins with the id that left").end()
    for version in range(3):
        talk.call(
            f"a stranger leaves in version {version}",
            "LeaveGroup",
            version,
            GroupId="leaving",
            MemberId="stranger",
        )
    leave(talk, "leave twice", "leaving", (member.id, None), (member.id, None))
    describe(talk, "describe the empty group", "leaving")
    leave(talk, "leave the empty group", "leaving", (member.id, None))


def time_runs_out(talk):
    """Members that are not heard of, and members that do not do what the group waits for."""
    silent = ClassicMember(talk, "silent", "sessions", SessionTimeoutMs=SHORT_MS)
    silent.join()
    silent.sync()
    until_state(talk, "sessions", "Empty")
    describe(talk, "describe", "sessions")
    silent.beat()
    first = ClassicMember(talk, "m1", "joining", RebalanceTimeoutMs=SHORT_MS)
    second = ClassicMember(talk, "m2", "joining", RebalanceTimeoutMs=SHORT_MS)
    first.join()
    first.sync()
    second.take_id()
    second.joined(second.begin_join("joins alone").end())
    describe(talk, "describe without who did not join again", "joining")
    first.beat("beats too late")
    until_state(talk, "joining", "Empty")  # the other one never syncs
    second.beat("beats without having synced")
    describe(talk, "describe without who did not sync", "joining")


def full_groups(talk):
    """group.max.size is 3."""
    members = [ClassicMember(talk, f"m{at}", "full") for at in range(4)]
    members[0].join()
    members[0].sync()
    for at in (1, 2):
        members[at].take_id()
    pending = [members[at].begin_join("joins") for at in (1, 2)]
    until_state(talk, "full", "PreparingRebalance")
    talk.until(
        "DescribeGroups",
        6,
        lambda answer: len(answer["Groups"][0]["Members"]) == 3,
        Groups=["full"],
    )
    members[0].joined(members[0].begin_join("joins again").end())
    for at in (1, 2):
        members[at].joined(pending[at - 1].end())
    members[3].join("is one too many")
    static = ClassicMember(talk, "static", "full", "i1")
    static.join("is one too many")
    describe(talk, "describe", "full")


def a_group_of_another_kind(talk):
    """Kafka Connect's workers have a protocol of their own."""
    worker = ClassicMember(
        talk,
        "worker",
        "connect",
        ProtocolType="connect",
        Protocols=protocols("sessioned", metadata=b"\x00\x01url"),
    )
    worker.join()
    worker.sync(parts=[(worker, b"tasks")])
    describe(talk, "describe", "connect")
    worker.commit(5)
    fetch(talk, "fetch", "connect")
    talk.call("delete an offset", "OffsetDelete", 0, GroupId="connect", **KEEPS_OFFSETS)
    worker.leave()
    talk.call(
        "delete an offset of the empty group", "OffsetDelete", 0, GroupId="connect", **KEEPS_OFFSETS
    )
    commit(talk, "commit to the empty group", "connect", 6)
    describe(talk, "describe the empty group", "connect")


CASES = [
    every_version,
    refused_joins,
    a_generation,
    a_changed_member,
    static_members,
    a_static_pair,
    leaving,
    time_runs_out,
    full_groups,
    a_group_of_another_kind,
]
