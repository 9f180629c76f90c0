# SPDX-License-Identifier: Apache-2.0
"""The workload of the damage matrix, and what clients have to see of it."""

import functools
import http
import itertools
from collections.abc import Callable

from harness import event_topics, records, share
from harness.deployment import SECONDS, UnavailableError
from harness.event_topics import Get
from harness.raw_producer import RawProducer, list_offset, produce
from harness.share import Call
from harness.waiting import wait_until

COMPACTED = {
    "cleanup.policy": "compact",
    "segment.ms": "100",
    "delete.retention.ms": "100",
    "min.cleanable.dirty.ratio": "0.0",
}
# Their default would also fsync the records of the other topics.
UNSYNCED = {"flush.messages": str(2**63 - 1)}
TOPICS = {
    "events": {},
    "quiet": {},
    "table": COMPACTED | {"gneiss.key.index": "true"},
}
EVENT_TOPICS = {
    "ledger": event_topics.CONDITIONAL | UNSYNCED,
    "timers": event_topics.delay_to("due") | COMPACTED | UNSYNCED,
}
COMPACTED_TOPICS = ("table", "timers")
BUSY_BYTES = 70_000  # give a partition segments
KEYS = 6

Record = tuple[int, bytes | None, bytes | None]  # offset, key, value


def read(call: Call, topic: str, committed: bool) -> list[Record]:
    """From the log start offset, as a consumer does. Each batch has one record at most."""
    found: list[Record] = []
    position = list_offset(call, topic, -2)
    while True:
        wanted = [{"FetchOffset": position, "PartitionMaxBytes": 1 << 20}]
        topics = [{"Topic": topic, "Partitions": wanted}]
        data = share.partitions_of(call("Fetch", 12, IsolationLevel=committed, Topics=topics))[0]
        aborted = [(a["FirstOffset"], a["ProducerId"]) for a in data["AbortedTransactions"] or []]
        for batch in records.batches(data["Records"] or b""):
            assert batch.next_offset > position, f"{topic} serves {batch.base_offset} at {position}"
            position = batch.next_offset
            own = [one for one in aborted if one[0] < position and one[1] == batch.producer_id]
            if batch.is_control and batch.records and batch.records[0][0] == bytes(4):
                aborted = [one for one in aborted if one not in own]
            elif not batch.is_control and not own:
                found += [(batch.base_offset, *record) for record in batch.records]
        if position >= data["LastStableOffset" if committed else "HighWatermark"]:
            return found
        assert data["Records"], f"a consumer of {topic} hangs at {position}: {data}"


def unstable_keys(call: Call, topic: str) -> set[bytes | None]:
    """Those with a record in or behind an open transaction."""
    topics = [{"Name": topic, "Partitions": [{"Timestamp": -1}]}]
    response = call("ListOffsets", 7, ReplicaId=-1, IsolationLevel=1, Topics=topics)
    stable = response["Topics"][0]["Partitions"][0]["Offset"]
    return {key for offset, key, _ in read(call, topic, committed=False) if offset >= stable}


def live_keys(log: list[Record]) -> list[Record]:
    return sorted(one for one in {record[1]: record for record in log}.values() if one[2])


class Model:
    """`call` retries until some broker responds without an error."""

    def __init__(self, call: Call, has_event_topics: bool) -> None:
        self._call = call
        self._event_topics = EVENT_TOPICS if has_event_topics else {}
        self._topics = TOPICS | self._event_topics
        self._written: dict[str, list[Record]] = {topic: [] for topic in self._topics}
        self._hidden: set[tuple[str, Record]] = set()  # aborted, or in an open transaction
        self._starts = dict.fromkeys(self._topics, 0)
        self._ends = dict.fromkeys(self._topics, 0)
        self._retries: dict[str, tuple[bytes, int]] = {}
        self._rounds = 0
        for name, configs in self._topics.items():
            share.create_topic(call, name, 1, configs)
        if has_event_topics:
            share.create_topic(call, "due", 1)
        for key_type in (0, 1):  # creates the coordinators' topics
            call("FindCoordinator", 3, Key="any", KeyType=key_type)
        self._plain, self._short, self._long = (
            RawProducer(call, name) for name in (None, "short", "long")
        )
        self._prober = RawProducer(call)
        self._pending: dict[RawProducer, list[tuple[str, Record]]] = {
            self._short: [],
            self._long: [],
        }
        self._consume_shared()
        for number in range(KEYS):
            self._send(self._plain, "table", b"k0-%d" % number, 300)

    def write_round(self) -> None:
        """Deletes the keys of the round before, and leaves a transaction open."""
        self.commit_open_transaction()
        self._rounds += 1
        self.write_large_record()
        for number in range(KEYS):
            self._short.begin(*self._topics)
            for topic in self._topics:
                self._send(self._short, topic, b"t%d" % number, 9000 if topic == "events" else 300)
                self._send(self._plain, topic, b"k%d-%d" % (self._rounds, number), 300)
            for topic in ("table", *self._event_topics):
                self._send(self._plain, topic, b"k%d-%d" % (self._rounds - 1, number), None)
            self._end(self._short, commits=number % 2 == 1)
        offsets = [{"Name": "events", "Partitions": [{"CommittedOffset": self._rounds}]}]
        self._call("OffsetCommit", 8, GroupId=f"group-{self._rounds}", Topics=offsets)
        if self._rounds == 1:
            self._starts["quiet"] = 4
            deleted = [{"Name": "quiet", "Partitions": [{"Offset": 4}]}]
            self._call("DeleteRecords", 2, Topics=deleted, TimeoutMs=5000)
            wait_until(self._have_tombstones_expired, "log compaction", SECONDS, 0.1)
        self._long.begin(*self._topics)
        for topic in self._topics:
            self._send(self._long, topic, b"open", 300)
            # A timer that is replaced beyond the last stable offset counts, but is not listed.
            key = b"last-%d" % self._rounds if topic == "timers" else b"last"
            self._send(self._plain, topic, key, 300)

    def write_large_record(self) -> None:
        self._send(self._plain, "events", b"large", BUSY_BYTES)

    def commit_open_transaction(self) -> None:
        if self._pending[self._long]:
            self._end(self._long, commits=True)

    def checks(self, get: Get) -> dict[str, Callable[[Call], None]]:
        """Each raises UnavailableError, or AssertionError for a wrong result."""
        return {
            **{topic: functools.partial(self._check_topic, topic) for topic in self._topics},
            "keys": lambda _: self._check_keys(get),
            "index": functools.partial(self._check_index, get),
            "offsets": self._check_offsets,
            "transactions": self._check_transactions,
            "share": self._check_share_group,
        }

    def check_after_loss(self, call: Call, intact: Callable[[str, int], bool]) -> None:
        """Nothing is extra, and committed records are there if `intact(topic, offset)`."""
        for topic, written in self._written.items():
            seen = read(call, topic, committed=True)
            extra = [one[:2] for one in seen if one not in written or (topic, one) in self._hidden]
            assert not extra, f"{topic} serves {extra}"
            assert seen == sorted(set(seen)), f"{topic} has duplicates, or is out of order"
            expected = self._expected(topic, committed=True)
            missing = set(live_keys(expected) if topic in COMPACTED_TOPICS else expected)
            missing -= set(read(call, topic, committed=False))
            unreported = sorted(one[0] for one in missing if intact(topic, one[0]))
            assert not unreported, f"{topic} lacks the offsets {unreported}"

    def check_index_after_loss(self, get: Get, call: Call) -> None:
        """Whatever the logs have lost, the index has lost too."""
        if not self._event_topics:
            return

        def logs(committed: bool) -> dict[str, list[Record]]:
            return {topic: read(call, topic, committed) for topic in EVENT_TOPICS}

        stable = logs(committed=True)
        try:
            self._compare_reads(get, call, stable)
        except AssertionError as error:
            if logs(committed=True) != stable:
                raise UnavailableError("a transaction has ended meanwhile") from error
            raise
        self._compare_conditions(call, logs(committed=False), self._plain_keys())

    def check_delivery(self) -> None:
        """The last check. REQUIRES: no transaction is open."""
        if not self._event_topics:
            return
        offset, key, _ = live_keys(self._expected("timers", committed=True))[0]
        self._plain.send(
            "timers", event_topics.record(key, b"moved", expected=offset, at=event_topics.PAST)
        )
        seen = wait_until(lambda: read(self._call, "due", committed=True), "a delivery", SECONDS)
        assert {one[1:] for one in seen} == {(key, b"moved")}, f"{seen} were delivered"

    def check_retention_and_compaction(self) -> None:
        """Ends the model. REQUIRES: no transaction is open."""
        configs = [{"Name": "retention.ms", "Value": "1"}]
        for topic in ("events", "quiet"):
            resource = {"ResourceType": 2, "ResourceName": topic, "Configs": configs}
            self._call("IncrementalAlterConfigs", 1, Resources=[resource])

        def have_expired() -> bool:
            starts = {one: list_offset(self._call, one, -2) for one in ("events", "quiet")}
            return all(start == self._ends[topic] for topic, start in starts.items())

        wait_until(have_expired, "retention", SECONDS, 0.1)
        wait_until(self._have_tombstones_expired, "log compaction", SECONDS, 0.1)

    def log_ends(self) -> dict[str, int]:
        return dict(self._ends)

    def _expected(self, topic: str, committed: bool) -> list[Record]:
        log = [one for one in self._written[topic] if one[0] >= self._starts[topic]]
        if not committed:
            return log
        open_from = [one[0] for name, one in self._pending[self._long] if name == topic]
        end = min([self._ends[topic], *open_from])
        return [one for one in log if one[0] < end and (topic, one) not in self._hidden]

    def _check_topic(self, topic: str, call: Call) -> None:
        end = list_offset(call, topic, -1)
        assert end == self._ends[topic], f"{topic} ends at {end}, not at {self._ends[topic]}"
        for committed in (True,) if topic in COMPACTED_TOPICS else (True, False):
            seen, expected = read(call, topic, committed), self._expected(topic, committed)
            extra = [one[:2] for one in seen if one not in expected]
            if topic in COMPACTED_TOPICS:
                seen, expected = live_keys(seen), live_keys(expected)
            differing = sorted(one[:2] for one in set(seen) ^ set(expected))
            assert seen == expected and not extra, f"{topic} {committed=}: {extra=} {differing=}"
        batch, offset = self._retries[topic]
        assert produce(call, topic, batch)["BaseOffset"] == offset, f"{topic} stores a retry twice"

    def _check_keys(self, get: Get) -> None:
        live = {key: offset for offset, key, _ in live_keys(self._expected("table", True))}
        for key in ("t0", "t1", "k1-0", f"k{self._rounds}-0"):
            offset = get(f"/topics/table/keys/{key}", [http.HTTPStatus.NOT_FOUND]).get("offset", -1)
            assert offset == live.get(key.encode(), -1), f"the key {key} is found at {offset}"

    def _plain_keys(self) -> list[str]:
        """No transaction writes them."""
        return ["absent", "last", "k1-0", f"k{self._rounds - 1}-5", f"k{self._rounds}-0"]

    def _check_index(self, get: Get, call: Call) -> None:
        if not self._event_topics:
            return
        self._compare_reads(get, call, {one: self._expected(one, True) for one in EVENT_TOPICS})
        seen = [one["offset"] for one in get("/topics/ledger/history?key=last")["records"]]
        written = [one[0] for one in self._written["ledger"] if one[1] == b"last"]
        assert seen == written, f"behind a transaction, a history is {seen}, not {written}"
        counted = {
            topic: [one for one in self._written[topic] if (topic, one) not in self._hidden]
            for topic in EVENT_TOPICS
        }
        self._compare_conditions(call, counted, ["t0", "t1", *self._plain_keys()])

    def _compare_reads(self, get: Get, call: Call, logs: dict[str, list[Record]]) -> None:
        unstable = unstable_keys(call, "ledger")  # the console's route refuses these
        for key in ("t0", "t1", "open", *self._plain_keys()):
            if key.encode() in unstable:
                continue
            seen = [one["offset"] for one in event_topics.history(get, "ledger", key)]
            expected = [one[0] for one in logs["ledger"] if one[1] == key.encode()]
            assert seen == expected, f"the history of {key} is {seen}, not {expected}"
        page = get("/topics/timers/timers?limit=100")
        timers = [
            (one["offset"], one["key"]["data"].encode(), one["value"]["data"].encode())
            for one in page["timers"]
        ]
        live = live_keys(logs["timers"])
        extra = [one[:2] for one in timers if one not in live]
        assert not extra, f"the timers {extra} are pending"
        if (timers, page["pending"]) != (live, len(live)):  # the list lags like the index
            found = f"{len(timers)} are listed and {page['pending']} count"
            raise UnavailableError(f"of {len(live)} timers, {found}")

    def _compare_conditions(
        self, call: Call, logs: dict[str, list[Record]], keys: list[str]
    ) -> None:
        for topic, key in itertools.product(logs, keys):
            own = [one for one in logs[topic] if one[1] == key.encode()]
            offset, _, value = own[-1] if own else (-1, None, None)
            actual = event_topics.newest_offset(call, self._prober, topic, key)
            right = [offset] if value else [offset, -1]
            assert actual in right, f"a condition finds {key} of {topic} at {actual}, not {right}"

    def _check_offsets(self, call: Call) -> None:
        for number in range(1, self._rounds + 1):
            topics = call("OffsetFetch", 7, GroupId=f"group-{number}", Topics=None)["Topics"]
            offsets = [one["CommittedOffset"] for topic in topics for one in topic["Partitions"]]
            assert offsets == [number], f"group-{number} has the offsets {offsets}"

    def _check_transactions(self, call: Call) -> None:
        listed = call("ListTransactions", 0)["TransactionStates"]
        seen = {one["ProducerId"]: one["TransactionState"] == "Ongoing" for one in listed}
        if not seen:  # it lists only what it has loaded
            call("DescribeTransactions", 0, TransactionalIds=["long"])
            raise UnavailableError("the coordinator has just loaded")
        assert seen == {self._short.id: False, self._long.id: bool(self._pending[self._long])}, (
            listed
        )

    def _check_share_group(self, call: Call) -> None:
        groups = [{"GroupId": "workers", "Topics": None}]
        topics = call("DescribeShareGroupOffsets", 1, Groups=groups)["Groups"][0]["Topics"]
        seen = [(one["StartOffset"], one["Lag"]) for topic in topics for one in topic["Partitions"]]
        assert seen == [(4, 5)], f"the share group's start offset and lag are {seen}"

    def _consume_shared(self) -> None:
        topic_id = share.create_topic(self._call, "jobs", 1)
        produce(self._call, "jobs", records.batch([b"job"] * 10))
        share.configure_group(self._call, "workers", {"share.auto.offset.reset": "earliest"})
        member = share.ShareMember(self._call, "workers", "A" * 21 + "Q", topic_id)
        wait_until(lambda: member.poll_assignment("jobs"), "an assignment", SECONDS)
        wait_until(lambda: share.acquired(member.fetch(ShareSessionEpoch=0)), "jobs", SECONDS)
        member.acknowledge((0, 3, [share.ACCEPT]), (7, 7, [share.ACCEPT]), ShareSessionEpoch=-1)
        member.heartbeat(MemberEpoch=-1)

    def _have_tombstones_expired(self) -> bool:
        self._send(self._plain, "table", b"filler", 10)
        return all(value for _, _, value in read(self._call, "table", committed=False))

    def _end(self, producer: RawProducer, commits: bool) -> None:
        producer.end(commits)
        self._ends = {topic: list_offset(self._call, topic, -1) for topic in self._topics}
        if commits:
            self._hidden -= set(self._pending[producer])
        self._pending[producer] = []

    def _send(self, producer: RawProducer, topic: str, key: bytes, size: int | None) -> None:
        """Without a size, a tombstone."""
        text = f"{topic} {producer.id} {len(self._written[topic])}"
        value = None if size is None else text.ljust(size).encode()
        at = event_topics.FAR if topic == "timers" and value else None
        offset = producer.send(topic, event_topics.record(key, value, at=at))
        self._written[topic].append((offset, key, value))
        self._ends[topic] = offset + 1
        if producer.transactional_id:
            self._pending[producer].append((topic, (offset, key, value)))
            self._hidden.add(self._pending[producer][-1])
        else:
            self._retries[topic] = producer.last_batch, offset
