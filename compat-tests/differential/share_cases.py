# SPDX-License-Identifier: Apache-2.0
"""Share groups: membership, sessions, acquisition and acknowledgements."""

import functools
import random
import time

import share_state_cases
from harness import records, share
from harness.share import ACCEPT, GAP, RECORD_LIMIT, REJECT, RELEASE, RENEW
from harness.wire import WireClient
from producers import Producer
from share_talk import WAIT_MS, ShareConversation
from transaction_talk import of_one

SEEDS = range(6)
STEPS = 60
NO_FETCH = {"MaxWaitMs": 0, "MinBytes": 0, "MaxBytes": 0, "MaxRecords": 0}


def invalid_heartbeats(talk: ShareConversation) -> None:
    talk.prepare()
    for fields in (
        {"GroupId": ""},
        {"MemberId": ""},
        {"RackId": ""},
        {"MemberEpoch": -2},
        {"MemberEpoch": -1},
        {"MemberEpoch": 1},
        {"SubscribedTopicNames": None},
        {"SubscribedTopicNames": []},
    ):
        talk.member("a").heartbeat(**{"SubscribedTopicNames": [talk.name], **fields})
    talk.request("ShareGroupDescribe", 1, GroupIds=[talk.name])


def membership(talk: ShareConversation) -> None:
    talk.prepare()
    a, b = talk.joined("a"), talk.joined("b")
    a.heartbeat()
    a.heartbeat(MemberEpoch=a.member_epoch - 1)
    a.heartbeat(MemberEpoch=a.member_epoch + 1)
    a.heartbeat(MemberId="unknown")
    b.heartbeat(SubscribedTopicNames=["missing"], RackId="r")
    for member in (b, b, a):
        talk.request(
            "ShareGroupDescribe", 1, GroupIds=[talk.name], IncludeAuthorizedOperations=True
        )
        member.heartbeat(MemberEpoch=-1)
    listed = talk.ask("ListGroups", 5, TypesFilter=["share"])["Groups"]
    talk.note("listed", [one for one in listed if one["GroupId"] == talk.name])


def apis_of_other_group_types(talk: ShareConversation) -> None:
    talk.prepare()
    talk.joined("a")
    topics = [{"Name": talk.name, "Partitions": [{"CommittedOffset": 1}]}]
    talk.request("OffsetCommit", 9, GroupId=talk.name, Topics=topics)
    talk.request("OffsetFetch", 9, Groups=[{"GroupId": talk.name, "Topics": None}])
    talk.request("OffsetDelete", 0, GroupId=talk.name, Topics=[{**topics[0], "Partitions": [{}]}])
    talk.request("DescribeGroups", 6, Groups=[talk.name])
    talk.request("ConsumerGroupDescribe", 1, GroupIds=[talk.name])
    talk.request("StreamsGroupDescribe", 0, GroupIds=[talk.name])
    talk.request("OffsetCommit", 9, GroupId="classic", Topics=topics)
    talk.member("b").heartbeat(GroupId="classic", SubscribedTopicNames=[talk.name])
    talk.request("ShareGroupDescribe", 1, GroupIds=["classic"])
    for named in (None, [{"TopicName": talk.name, "Partitions": [0]}]):
        talk.request(
            "DescribeShareGroupOffsets", 1, Groups=[{"GroupId": "classic", "Topics": named}]
        )
    for api in ("AlterShareGroupOffsets", "DeleteShareGroupOffsets"):
        talk.request(api, 0, GroupId="classic", Topics=[{"TopicName": talk.name}])


def sessions(talk: ShareConversation) -> None:
    talk.prepare()
    a = talk.joined("a")
    talk.produce(4)
    talk.drain(a, 4)
    for send in (a.fetch, a.acknowledge):
        send(GroupId=None)
        for member_id in (None, "", 37 * "m", "unknown"):
            send(MemberId=member_id)
        send(ShareSessionEpoch=a.session_epoch + 1)
        send(ShareSessionEpoch=a.session_epoch - 1)
        send((0, 0, [ACCEPT]), ShareSessionEpoch=0)
    a.fetch(ShareSessionEpoch=0)
    a.fetch((0, 0, [ACCEPT]))
    a.fetch(partitions=[], ForgottenTopicsData=[{"TopicId": talk.topic_id, "Partitions": [0]}])
    a.acknowledge((1, 1, [ACCEPT]))
    a.fetch(partitions=[7])
    a.acknowledge(partitions=[], ShareSessionEpoch=-1)
    a.acknowledge(partitions=[], ShareSessionEpoch=-1)


def end_of_session_releases(talk: ShareConversation) -> None:
    talk.prepare()
    connection = WireClient(talk.address, "tester")
    a, b, c = talk.joined("a"), talk.joined("b", connection), talk.joined("c")
    talk.produce(6)
    talk.drain(a, 6)
    a.acknowledge((1, 2, [ACCEPT]), ShareSessionEpoch=-1)
    talk.drain(b, 4)
    connection.close()
    talk.drain(c, 4)


def acquire_modes(talk: ShareConversation) -> None:
    talk.prepare()
    a, b = talk.joined("a"), talk.joined("b")
    talk.produce(*10 * [10])
    a.fetch(MaxRecords=15, MaxWaitMs=WAIT_MS)
    a.fetch(MaxRecords=30, BatchSize=15, MaxWaitMs=WAIT_MS)
    a.fetch(MaxRecords=4, ShareAcquireMode=RECORD_LIMIT, MaxWaitMs=WAIT_MS)
    b.fetch(MaxRecords=16, ShareAcquireMode=RECORD_LIMIT, MaxWaitMs=WAIT_MS)
    a.fetch(MaxRecords=0)
    a.fetch(MaxBytes=1, MaxWaitMs=WAIT_MS)
    b.version = 1
    b.fetch(MaxWaitMs=WAIT_MS)


def acknowledgements(talk: ShareConversation) -> None:
    talk.prepare()
    a, b = talk.joined("a"), talk.joined("b")
    for member in (a, b):
        talk.produce(10)
        talk.drain(member, 10)
    for acks in (
        [(3, 2, [ACCEPT])],
        [(4, 5, [ACCEPT]), (0, 1, [ACCEPT])],
        [(0, 1, [])],
        [(0, 2, [ACCEPT, ACCEPT])],
        [(0, 0, [5])],
        [(0, 0, [RENEW])],
        [(20, 21, [ACCEPT])],
        [(0, 1, [ACCEPT]), (10, 10, [ACCEPT])],
        [(10, 10, [ACCEPT]), (20, 21, [ACCEPT])],
        [(19, 21, [ACCEPT])],
        [(0, 3, [ACCEPT, GAP, REJECT, ACCEPT])],
        [(6, 6, [ACCEPT])],
    ):
        a.acknowledge(*acks)
        a.fetch(*acks, MaxWaitMs=0)
    a.acknowledge((4, 5, [RENEW, RELEASE]), IsRenewAck=True)
    a.fetch((4, 4, [RENEW]), IsRenewAck=True)
    a.fetch((4, 4, [RENEW]), IsRenewAck=True, **NO_FETCH)
    talk.drain(b, 1)


def lock_expiry(talk: ShareConversation) -> None:
    talk.prepare({"share.record.lock.duration.ms": "2000"})
    a, b = talk.joined("a"), talk.joined("b")
    talk.produce(3)
    a.fetch(MaxWaitMs=WAIT_MS)
    b.fetch(MaxWaitMs=WAIT_MS)
    a.acknowledge((0, 2, [ACCEPT]))


def window(talk: ShareConversation) -> None:
    talk.prepare({"share.partition.max.record.locks": "100"})
    a = talk.joined("a")
    talk.produce(*6 * [30])
    talk.drain(a, 120)
    a.acknowledge((1, 118, [ACCEPT]), (119, 119, [RELEASE]))
    talk.drain(a, 1)
    a.acknowledge((0, 0, [ACCEPT]))
    talk.drain(a, 60)


def nothing_in_flight(talk: ShareConversation) -> None:
    talk.prepare(partitions=2)
    a = talk.joined("a")
    talk.produce(2)
    talk.drain(a, 2)
    a.acknowledge()
    for first, last in ((0, 1), (0, 1), (2, 2), (5, 6)):
        a.acknowledge((first, last, [ACCEPT]))
    a.acknowledge((0, 0, [ACCEPT]), partitions=[1])  # never fetched
    a.acknowledge((0, 0, [ACCEPT]), partitions=[7])


def unknown_partition_ends_no_wait(talk: ShareConversation) -> None:
    talk.prepare()
    a = talk.joined("a")
    began = time.monotonic()
    a.fetch(partitions=[7], MaxWaitMs=1000)
    talk.note("waited", time.monotonic() - began > 0.9)


def window_with_record_limit(talk: ShareConversation) -> None:
    talk.prepare({"share.partition.max.record.locks": "100"})
    a = talk.joined("a")
    talk.produce(*6 * [30])
    for limit in (85, 10, 40):
        a.fetch(MaxRecords=limit, ShareAcquireMode=RECORD_LIMIT, MaxWaitMs=WAIT_MS)
    talk.drain(a)


def _release_repeatedly(member: share.ShareMember, times: int, **fields: int) -> None:
    for _ in range(times):
        held = share.acquired(member.fetch(MaxWaitMs=WAIT_MS, **fields))
        member.acknowledge(*[(one.first, one.last, [RELEASE]) for one in held])


def poison_batch(talk: ShareConversation) -> None:
    talk.prepare()
    a = talk.joined("a")
    talk.produce(16)
    _release_repeatedly(a, 16)


def poison_rest_of_batch(talk: ShareConversation) -> None:
    talk.prepare()
    a = talk.joined("a")
    talk.produce(16)
    talk.drain(a, 16)
    a.acknowledge((0, 5, [ACCEPT]), (6, 15, [RELEASE]))
    _release_repeatedly(a, 8)


def poison_with_record_limit(talk: ShareConversation) -> None:
    talk.prepare()
    a = talk.joined("a")
    talk.produce(16)
    _release_repeatedly(a, 7, MaxRecords=6, ShareAcquireMode=RECORD_LIMIT)


def read_committed(talk: ShareConversation) -> None:
    talk.prepare({"share.isolation.level": "read_committed"})
    a = talk.joined("a")
    producer = Producer(talk, "p", talk.name).begin()
    for is_committed in (False, True):
        producer.write(talk.name, "x", "y")
        talk.drain(a)
        producer.end(is_committed)
        talk.drain(a, 3 if is_committed else 1)  # with the marker


def deleted_records(talk: ShareConversation) -> None:
    talk.prepare()
    a = talk.joined("a")
    talk.produce(5, 5, 5)
    a.fetch(MaxRecords=5, MaxWaitMs=WAIT_MS)
    topics = [{"Name": talk.name, "Partitions": [{"Offset": 10}]}]
    talk.request("DeleteRecords", 2, Topics=topics, TimeoutMs=30_000)
    talk.drain(a, 5)
    a.acknowledge((0, 4, [ACCEPT]))


def dead_letters(talk: ShareConversation) -> None:
    share.create_topic(talk.ask, "dlq.all", 1, {"errors.deadletterqueue.group.enable": "true"})
    talk.prepare(
        {
            "errors.deadletterqueue.topic.name": "dlq.all",
            "errors.deadletterqueue.copy.record.enable": "true",
            "share.delivery.count.limit": "2",
        }
    )
    a = talk.joined("a")
    talk.produce(3)
    talk.drain(a, 3)
    for offset, types in enumerate(([REJECT, RELEASE, GAP], [RELEASE])):
        a.acknowledge((offset, offset + len(types) - 1, types))
        asked = {"FetchOffset": offset, "PartitionMaxBytes": 1 << 20}
        topics = [{"Topic": "dlq.all", "Partitions": [asked]}]
        response = talk.ask("Fetch", 12, MaxWaitMs=WAIT_MS, MinBytes=1, Topics=topics)
        letter = share.partitions_of(response)[0]["Records"][records.HEADER.size :]
        # Without the headers that follow Kafka's, and so without its length and their count.
        fields, _, headers = letter[2:].partition(b"$__dlq.errors.topic")
        talk.note("letter", fields[:-1] + headers.partition(b"*__dlq.errors.topic.id")[0])
        talk.drain(a, 1 - offset)


def _random_workers(seed: int, talk: ShareConversation) -> None:
    """Members acknowledge what they hold, and sometimes what they do not."""
    rng = random.Random(seed)
    talk.prepare({"share.delivery.count.limit": str(rng.randint(2, 5))})
    held: dict[share.ShareMember, set[int]] = {talk.joined(name): set() for name in "abc"}
    end_offset = 0
    for _ in range(STEPS):
        member = rng.choice(list(held))
        if not held[member] or rng.random() < 0.15:
            count = rng.randint(1, 8)
            talk.produce(count)
            end_offset += count
            held[member] |= talk.acquire_up_to(member, end_offset - 1).keys()
            continue
        first = rng.choice(sorted(held[member]))
        last = first + rng.choice([0, 0, 1, 2, 4])
        kinds = [ACCEPT, RELEASE, RELEASE, RELEASE, REJECT, GAP]
        types = rng.choices(kinds, k=rng.choice([1, last - first + 1]))
        if not share.errors(member.acknowledge((first, last, types))):
            held[member] -= set(range(first, last + 1))


CASES = {
    **of_one(
        invalid_heartbeats,
        membership,
        apis_of_other_group_types,
        sessions,
        end_of_session_releases,
        acquire_modes,
        acknowledgements,
        lock_expiry,
        window,
        nothing_in_flight,
        unknown_partition_ends_no_wait,
        window_with_record_limit,
        poison_batch,
        poison_rest_of_batch,
        poison_with_record_limit,
        read_committed,
        deleted_records,
        dead_letters,
    ),
    **{f"workers, seed {seed}": functools.partial(_random_workers, seed) for seed in SEEDS},
    **share_state_cases.CASES,
}
