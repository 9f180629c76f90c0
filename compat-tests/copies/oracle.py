# SPDX-License-Identifier: Apache-2.0
"""Compares a copy with the model, as its row in docs/copies.md describes it."""

import dataclasses
import re
from collections.abc import Sequence

from harness import committed, event_topics, records
from harness.deployment import SECONDS, Deployment, UnavailableError
from harness.event_topics import PAST, record
from harness.page import DOCS
from harness.raw_producer import RawProducer, list_offset, produce
from harness.waiting import wait_until
from model import (
    COMPACTED_TOPICS,
    GROUP,
    SHARE_GROUP,
    SHARE_START,
    TOPICS,
    Model,
    Record,
    await_compression,
)

TOPIC_RESOURCE, GROUP_ID_NOT_FOUND = 2, 69


@dataclasses.dataclass(frozen=True)
class Row:
    """Each cell up to its first comma."""

    offsets: str
    open_transaction: str
    producers: str
    configs: str
    groups: str
    share_groups: str
    tiered: str


def documented_rows() -> dict[str, Row]:
    table = (DOCS / "copies.md").read_text(encoding="utf-8").split("\n\n")[2]
    table = re.sub(r"\]\(.*?\)|[`[]", "", table)
    cells = [line.strip("| ").split(" | ") for line in table.splitlines()[2:]]
    return {way: Row(*(one.split(",")[0] for one in row)) for way, *row in cells}


@dataclasses.dataclass
class Copy:
    brokers: Deployment
    written: int  # how many of the writer's records it must have
    names: dict[str, str] = dataclasses.field(default_factory=lambda: {t: t for t in TOPICS})
    starts: dict[str, int] = dataclasses.field(default_factory=dict)  # if not the model's


def live_keys(log: Sequence[Record]) -> list[Record]:
    newest = {one.key: one for one in log}
    return [one for one in log if newest[one.key] is one and one.value]


class Oracle:
    def __init__(self, model: Model, copy: Copy, row: Row) -> None:
        self._model, self._copy, self._row = model, copy, row
        self._call = copy.brokers.call
        model.brokers = copy.brokers

    def check(self) -> None:
        row, names = self._row, self._copy.names
        assert ("tiered" in names) == (row.tiered != "refused"), f"{row.tiered}, and has {names}"
        self._check_records()
        self._check_live_records()
        self._check_group()
        self._check_share_group()
        if row.open_transaction == "stays open":
            self._model.commit_open_transaction()
            self._check_records()
        if row.configs == "yes":
            self._check_configs()
            await_compression(self._copy.brokers, names["packed"])
            self._check_conditions()
            if names["due"] == "due":
                self._check_timers()
        self._check_producers()

    def _read(self, topic: str) -> list[Record]:
        bootstrap = ",".join(node.place.address for node in self._copy.brokers.present)
        found = []
        for one in committed.read_all(bootstrap, self._copy.names[topic], 1):
            if topic in self._model.logs:
                assert one.timestamp()[1] == records.BEGAN_MS, f"{topic} has {one.timestamp()}"
            found.append(Record(one.offset(), one.key(), one.value(), tuple(one.headers() or ())))
        return found

    def _expected(self, topic: str) -> list[Record]:
        log, outcome = self._model.logs[topic], self._row.open_transaction
        assert not log.open or outcome not in ("awaited", "refused"), "the way has not ended it"
        hidden = log.aborted | (log.open if outcome == "aborted" else set())
        is_cut = log.open and outcome in ("stays open", "ends the copy")
        offsets = range(
            self._copy.starts.get(topic, log.start), min(log.open) if is_cut else 1 << 62
        )
        return [one for one in log.records if one.offset in offsets and one.offset not in hidden]

    def _check_records(self) -> None:
        for topic in self._model.logs.keys() & self._copy.names.keys():
            seen, expected = self._read(topic), self._expected(topic)
            if self._row.offsets == "new":
                seen, expected = (
                    [one._replace(offset=0) for one in log] for log in (seen, expected)
                )
            extra = [one[:2] for one in seen if one not in expected]
            assert not extra, f"{topic} also has {extra}"
            if topic in COMPACTED_TOPICS:
                seen, expected = live_keys(seen), live_keys(expected)
            if topic == "tiered" and self._row.tiered == "local part":
                expected = expected[-max(len(seen), 1) :]
            assert seen == expected, (
                f"{topic} has {[one[:2] for one in seen]}, not {[one[:2] for one in expected]}"
            )

    def _check_live_records(self) -> None:
        keys = [int(one.key or b"") for one in self._read("live")]
        assert keys == list(range(len(keys))), f"the writer's records are {keys}"
        assert len(keys) >= self._copy.written, f"it has {len(keys)} of {self._copy.written}"

    def _check_group(self) -> None:
        wanted = [{"Name": self._copy.names["events"], "PartitionIndexes": [0]}]
        self._call("FindCoordinator", 3, Key=GROUP)
        topics = self._call("OffsetFetch", 7, GroupId=GROUP, Topics=wanted)["Topics"]
        offset = topics[0]["Partitions"][0]["CommittedOffset"]
        if self._row.groups == "no":
            assert offset == -1, f"the group is at {offset}"
            return
        rest = [one.value for one in self._read("events") if one.offset >= offset]
        unread = [one for one in self._expected("events") if one.offset >= self._model.group_offset]
        assert rest == [one.value for one in unread], f"the group resumes at {offset}"

    def _check_share_group(self) -> None:
        groups = [{"GroupId": SHARE_GROUP, "Topics": None}]
        described = self._call(
            "DescribeShareGroupOffsets", 1, allowed=[GROUP_ID_NOT_FOUND], Groups=groups
        )
        seen = [
            (one["StartOffset"], one["Lag"])
            for topic in described["Groups"][0]["Topics"]
            for one in topic["Partitions"]
            if topic["TopicName"] == self._copy.names["queue"]
        ]
        lag = len(self._model.logs["queue"].records) - SHARE_START
        expected = {"yes": [(SHARE_START, lag - 1)], "start offset": [(SHARE_START, lag)], "no": []}
        assert seen == expected[self._row.share_groups], f"start offset and lag are {seen}"

    def _check_configs(self) -> None:
        for topic, name in self._copy.names.items():
            asked = {
                "ResourceType": TOPIC_RESOURCE,
                "ResourceName": name,
                "ConfigurationKeys": None,
            }
            found = self._call("DescribeConfigs", 4, Resources=[asked])["Results"][0]["Configs"]
            lacking = TOPICS[topic].items() - {(one["Name"], one["Value"]) for one in found}
            assert topic == "tiered" or not lacking, f"{name} lacks {lacking}"

    def _check_conditions(self) -> None:
        prober, ledger = RawProducer(self._call), self._read("ledger")
        for key in ("k1", "t0", "t1"):
            own = [one.offset for one in ledger if one.key == key.encode()]
            actual = event_topics.newest_offset(self._call, prober, self._copy.names["ledger"], key)
            assert actual == max(own, default=-1), f"a condition finds {key} at {actual}"

    def _check_timers(self) -> None:
        def lost() -> set[bytes | None]:
            return set_before - {one.key for one in self._read("rung")}

        def pending() -> list[bytes]:
            page = brokers.get(brokers.present[0], "/topics/timers/timers?limit=100")
            return sorted(one["key"]["data"].encode() for one in page["timers"])

        brokers = self._copy.brokers
        set_before = {one.key for one in self._read("alarms")}
        set_before |= {b"%d" % number for number in range(self._copy.written)}
        wait_until(lambda: not lost(), lambda: f"the timers {lost()}", SECONDS)
        expected = sorted(one.key or b"" for one in live_keys(self._expected("timers")))
        wait_until(
            lambda: pending() == expected,
            lambda: f"{expected}, not {pending()}",
            SECONDS,
            retry_on=(UnavailableError,),
        )
        RawProducer(self._call).send("timers", record("k1", "moved", at=PAST))
        due = wait_until(lambda: self._read("due"), "a delivery", SECONDS)
        assert {one[1:3] for one in due} == {(b"k1", b"moved")}, f"{due} were delivered"

    def _check_producers(self) -> None:
        topic, old = self._copy.names["events"], self._model.rare
        producers = [RawProducer(self._call) for _ in range(5)]  # none may get an old one's id
        if self._row.producers == "go on":
            offset = produce(self._call, topic, old.last_batch)["BaseOffset"]
            stored = [
                one.offset for one in self._model.logs["events"].records if one.key == b"rare"
            ]
            assert offset == stored[-1], f"a retry of {stored[-1]} is stored at {offset}"
            producers.append(old)
        elif self._row.producers == "start at sequence 0":
            old.reset_sequence(topic)
            producers.append(old)
        end = list_offset(self._call, topic)
        for producer in producers * 3:
            offset = producer.send(topic, record("new"))
            assert offset == end, f"a new record of {producer.id} is taken for the one at {offset}"
            end += 1
        assert sum(one.key == b"new" for one in self._read("events")) == 3 * len(producers)
