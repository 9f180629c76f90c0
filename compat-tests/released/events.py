# SPDX-License-Identifier: Apache-2.0
"""events.py ARCHIVE: has COMPAT_BROKER store conditional, delay and ordered topics.

The broker restarts halfway, so `killed` has a stored key index and records beyond it. Timers do not
depend on the day of the test: they are due in centuries, or overdue for a target that is missing.
"""

import pathlib
import sys
from typing import Any

from features import WORKERS, FeaturesCase, http_json, store_both
from harness import share
from harness.event_topics import CONDITIONAL, KEY_ORDER, delay_to, history, record
from harness.raw_producer import RawProducer, list_offset, produce

EVENT_FLAGS = [
    "--http_address=127.0.0.1:0",
    "--set=log.retention.ms=-1",
    "--set=offsets.topic.num.partitions=1",
    "--set=transaction.state.log.num.partitions=1",
    "--set=share.coordinator.state.topic.num.partitions=1",
]
TOPICS = {
    "accounts": CONDITIONAL,
    "inbox": {},
    "reminders": delay_to("inbox"),
    "overdue": delay_to("missing"),
    "jobs": KEY_ORDER,
}
PAST, FAR = 1_700_000_000_000, 9_000_000_000_000
COORDINATOR_NOT_READY = {14, 15, 16}
TRANSACTION_KEY = 1


class EventsCase(FeaturesCase):
    def start_events(self, data: pathlib.Path, *flags: str) -> None:
        self.broker, self.near = self.start_broker(data, *EVENT_FLAGS, *flags)

    def request(self, api: str, version: int, **fields: Any) -> Any:
        """Waits for a coordinator that is loading."""

        def attempt() -> Any:
            response = self.near(api, version, **fields)
            return None if share.errors(response) & COORDINATOR_NOT_READY else response

        return self.wait_until(attempt, api)

    def get(self, path: str) -> Any:
        return self.wait_until(lambda: http_json(self.broker.http_port, path), path)

    def await_timers(self, topic: str, times: list[int]) -> None:
        def pending() -> list[int]:
            return [one["deliver_at"] for one in self.get(f"/topics/{topic}/timers")["timers"]]

        self.wait_until(lambda: pending() == times, f"the timers {times} in {topic}")

    def write_events(self, data: pathlib.Path, *flags: str) -> None:
        """Leaves the broker running."""
        self.start_events(data, *flags)
        for topic, configs in TOPICS.items():
            share.create_topic(self.near, topic, 1, configs)
        producer = RawProducer(self.request)
        producer.send("accounts", *(record(key, expected=-1) for key in ("a", "b", "deleted")))
        producer.send("reminders", *(record(key, at=FAR) for key in ("kept", "moved", "cancelled")))
        producer.send("overdue", record("x", "second", at=PAST + 1))
        producer.send("overdue", record("cancelled", at=FAR))
        self.await_timers("reminders", [FAR] * 3)
        self.assertEqual(self.broker.stop(), 0)

        self.start_events(data, *flags)
        producer.send("accounts", record("a", expected=0), record("deleted", None, expected=2))
        self.request("FindCoordinator", 3, Key="teller", KeyType=TRANSACTION_KEY)
        teller = RawProducer(self.request, "teller")
        for key, expected, commits in (("committed", -1, True), ("a", 3, False)):
            teller.begin("accounts")
            teller.send("accounts", record(key, expected=expected))
            teller.end(commits)

        producer.send("overdue", record("y", "first", at=PAST), record("cancelled", None))
        producer.send("reminders", record("moved", at=FAR + 1), record("cancelled", None))
        due = producer.send("reminders", record("due", "old", at=PAST))
        self.wait_until(lambda: list_offset(self.near, "reminders") == due + 2, "the tombstone")

        self.request("FindCoordinator", 3, Key=WORKERS)
        share.configure_group(self.near, WORKERS, {"share.auto.offset.reset": "earliest"})
        producer.send("jobs", *map(record, "aabba"))
        member, acquired = self.acquire_jobs("first")
        self.assertEqual(acquired, {0: 1, 2: 1})
        share.checked(member.acknowledge((0, 0, [share.ACCEPT]), (2, 2, [share.RELEASE])))

    def store_events(self, folder: pathlib.Path, name: str) -> None:
        self.write_events(folder / name)
        (self.broker.stop if name == "clean" else self.broker.kill)()

    def check_events(self) -> None:
        producer = RawProducer(self.request)
        self.check_conditions(producer)
        self.check_timers(producer)
        self.check_key_order()

    def check_conditions(self, producer: RawProducer) -> None:
        self.assertEqual([one["offset"] for one in history(self.get, "accounts", "a")], [0, 3])
        for key, newest in {"a": 3, "b": 1, "committed": 5, "deleted": -1, "new": -1}.items():
            stale = producer.batch("accounts", record(key, expected=0))
            errors = produce(self.near, "accounts", stale, TimeoutMs=30_000)["RecordErrors"]
            self.assertEqual(
                [one["BatchIndexErrorMessage"] for one in errors],
                [f"conflict expected=0 actual={newest}"],
            )
            producer.send("accounts", record(key, expected=newest))

    def check_timers(self, producer: RawProducer) -> None:
        share.create_topic(self.near, "missing", 1)
        self.await_values(self.near, "missing", [b"first", b"second"])
        self.await_timers("overdue", [])
        self.await_timers("reminders", [FAR, FAR + 1])
        producer.send("reminders", record("kept", "new", expected=0, at=PAST + 1))
        self.await_values(self.near, "inbox", [b"old", b"new"])
        self.await_timers("reminders", [FAR + 1])

    def check_key_order(self) -> None:
        member, acquired = self.acquire_jobs("second")
        self.assertEqual(acquired, {1: 1, 2: 2})
        for finished, unblocked in ((1, 4), (2, 3)):
            share.checked(member.acknowledge((finished, finished, [share.ACCEPT])))
            acquired = self.wait_until(lambda: share.delivery_counts(member.fetch()), "records")
            self.assertEqual(acquired, {unblocked: 1})


if __name__ == "__main__":
    case = EventsCase()
    store_both(case, case.store_events, *sys.argv[1:])
