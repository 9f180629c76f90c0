# SPDX-License-Identifier: Apache-2.0
"""Delayed delivery, with raw requests."""

import functools

from events_case import (
    NONE,
    POLICY_VIOLATION,
    SOURCE,
    EventsCase,
    await_equal,
    due_times,
    header,
    now_ms,
    values,
    wait_for,
)
from harness.deployment import SECONDS
from harness.event_topics import DELIVER_AT, FAR, INVALID_RECORD, PAST, delay_to, record
from harness.records import NewRecord
from harness.seeds import random_bytes
from harness.waiting import wait_until

DELIVER_KEY = "gneiss.deliver.key"


class TimersTest(EventsCase):
    def stalls(self, timers: str) -> set[str]:
        """The reasons that both the console and the metrics have."""
        problems = self.brokers.read(f"/topics/{timers}/timers")["problems"]
        self.assertTrue(all(one["detail"] for one in problems), problems)
        metric = functools.partial(
            self.brokers.metric, self.brokers.first, "gneiss_delay_stalled_partitions"
        )
        reasons = {one["reason"] for one in problems}
        return {one for one in reasons if metric(f'topic="{timers}",reason="{one}"') == [1]}

    def test_the_delivered_record_and_its_tombstone(self) -> None:
        brokers = self.brokers
        target = self.create(NONE, *3 * [brokers.nodes[::-1]])
        timers, began = self.create(delay_to(target) | {"gneiss.strict.headers": "false"}), now_ms()
        timer = record("id", "job", expected=-1, at=PAST)
        more = [(DELIVER_KEY, b"a"), ("trace", b"7"), (SOURCE, b"forged"), ("gneiss.other", b"")]
        brokers.send(timers, timer._replace(headers=[*timer.headers, *more]))
        await_equal(lambda: values(brokers.records(timers)), ["job", None])
        found = brokers.records(target)[0]
        self.assertEqual((found["key"]["data"], found["partition"]), ("a", 1))
        self.assertCountEqual([one["key"] for one in found["headers"]], ["trace", SOURCE])
        self.assertEqual((header(found, "trace"), header(found, SOURCE)), ("7", f"{timers}-0@0"))
        self.assertGreaterEqual(found["timestamp"], began)
        brokers.send(timers, record("id", expected=-1, at=FAR))

    def test_delivery_is_by_time_and_then_offset(self) -> None:
        timers, target = self.create_timers()
        times = {"d": 2, "b": 1, "c": 1, "a": 0}
        self.brokers.send(timers, *(record(key, key, at=PAST + ms) for key, ms in times.items()))
        self.assertEqual(self.brokers.delivered_by_now(timers, target), list("abcd"))
        self.assertEqual(self.brokers.records(target)[0]["key"]["data"], "a")
        self.brokers.send(timers, record("e", "e", at=PAST - 1))  # before all that were delivered
        await_equal(lambda: self.brokers.delivered(target)[-1], "e")

    def test_a_timer_that_was_cancelled_or_postponed_is_not_delivered(self) -> None:
        for at in due_times():
            timers, target = self.create_timers()
            self.brokers.send(timers, *(record(key, key, at=at) for key in "abc"))
            self.brokers.send(timers, record("a", None), record("b", "later", at=FAR))
            if now_ms() < at:
                break
        self.assertEqual(self.brokers.delivered_by_now(timers, target, at), ["c"])
        self.assertGreaterEqual(self.brokers.records(target)[0]["timestamp"], at)
        await_equal(lambda: self.brokers.pending(timers), ["later"])

    def test_a_condition_prevents_replacement(self) -> None:
        timers, _ = self.create_timers()
        self.brokers.send(timers, record("a", expected=-1, at=FAR))
        self.assert_refused(INVALID_RECORD, timers, record("a", expected=-1, at=PAST))

    def test_only_committed_records_schedule_or_cancel(self) -> None:
        timers, target = self.create_timers()
        self.brokers.send(timers, record("a", "kept", at=FAR))
        for commits, delivered, pending in ((False, [], ["kept"]), (True, ["new"], [])):
            transaction = self.begin(timers)
            transaction.send(timers, record("a", None), record("b", "new", at=PAST))
            transaction.end(commits)
            self.assertEqual(self.brokers.delivered_by_now(timers, target), delivered)
            await_equal(lambda: self.brokers.pending(timers), pending)

    def test_meets_a_long_transaction_later_timers_wait(self) -> None:
        timers, target = self.create_timers()
        other = self.create(delay_to(target))
        transaction = self.begin(timers)
        transaction.send(timers, record("a", "open", at=PAST))
        self.brokers.send(timers, record("b", "later", at=PAST))
        self.assertEqual(self.brokers.delivered_by_now(other, target), [])
        await_equal(lambda: self.stalls(timers), {"open_transaction"})
        transaction.end(commits=False)
        self.assertEqual(self.brokers.delivered_by_now(timers, target), ["later"])

    def test_misuse_is_a_policy_violation(self) -> None:
        timers, _ = self.create_timers()
        times = (None, "", FAR // 1000, FAR * 10, -FAR // 10, f"+{FAR // 10}", 13 * "x")
        wrong = [record("a", at=at) for at in times]
        at = (DELIVER_AT, b"%d" % FAR)
        for headers in ([at, at], [(DELIVER_AT, None)], [at, *2 * [(DELIVER_KEY, b"k")]]):
            wrong.append(NewRecord(b"a", b"job", headers))
        for one in wrong:
            with self.subTest(one):
                refusal = self.assert_refused(POLICY_VIOLATION, timers, one)
                self.assertIn("gneiss.deliver.", str(refusal))

    def test_a_missing_target_is_awaited_as_the_console_and_the_metrics_show(self) -> None:
        brokers, target = self.brokers, self.unique("missing")
        timers = self.create(delay_to(target))
        brokers.send(timers, record("a", "far", at=FAR), record("b", "due", at=PAST))

        def metric(name: str) -> float:
            return max(sum(brokers.metric(one, name, f'topic="{timers}"')) for one in brokers.nodes)

        await_equal(lambda: metric("gneiss_delay_pending_records"), 2)
        wait_for(lambda: metric("gneiss_delay_overdue_seconds") > 0, "an overdue timer")
        page = brokers.read(f"/topics/{timers}/timers?partition=0&limit=1")
        self.assertEqual((page["target"], page["pending"]), (target, 2))
        self.assertEqual(
            [(one["offset"], one["deliver_at"]) for one in page["timers"]], [(1, PAST)]
        )
        self.assertNotIn(target, brokers.topics())
        await_equal(lambda: self.stalls(timers), {"target_missing"})
        self.create(name=target)
        await_equal(lambda: brokers.delivered(target), ["due"])
        await_equal(lambda: metric("gneiss_delay_pending_records"), 1)
        await_equal(lambda: metric("gneiss_delay_overdue_seconds"), 0)

    def test_a_record_that_the_target_refuses_stays_pending_and_blocks_no_other(self) -> None:
        target = self.create({"max.message.bytes": "800"}, self.brokers.nodes[::-1])
        timers, large = self.create(delay_to(target)), random_bytes(1000).hex()
        jobs = ["a", "b", large, "c", "d"]
        self.brokers.send(timers, *(record(job[:9], job, at=PAST) for job in jobs))
        await_equal(lambda: sorted(self.brokers.delivered(target)), list("abcd"))
        await_equal(lambda: self.brokers.pending(timers), [large])
        await_equal(lambda: self.stalls(timers), {"target_refuses"})
        self.brokers.send(timers, record(large[:9], None))
        await_equal(lambda: self.brokers.pending(timers), [])
        await_equal(lambda: self.stalls(timers), set())

    def test_a_timer_that_fits_only_compressed_is_delivered(self) -> None:
        timers, target = self.create_timers()
        self.brokers.producer.send(timers, record("a", 2_000_000 * "x", at=PAST), compressed=True)
        await_equal(lambda: self.brokers.end(target), 1)

    def test_a_consumer_can_set_the_next_timer_of_a_delivered_one(self) -> None:
        timers, target = self.create_timers()
        for count in range(1, 21):
            self.brokers.send(timers, record("a", expected=-1, at=PAST))
            wait_until(lambda n=count: self.brokers.end(target) >= n, "the delivery", SECONDS, 0)


class TimersClusterTest(TimersTest):
    size = 3

    def test_timers_for_an_offline_partition_hold_no_others_back(self) -> None:
        brokers = self.brokers
        absent = next(one for one in brokers.controller_first()[1:] if one is not brokers.first)
        target = self.create(NONE, [brokers.first], [absent], [brokers.first])
        timers = self.create(delay_to(target), [one for one in brokers.nodes if one is not absent])
        stuck = (record(f"id-{n}", "stuck", at=PAST) for n in range(1500))
        with brokers.down(absent, kills=False):
            keyed = [one._replace(headers=[*one.headers, (DELIVER_KEY, b"a")]) for one in stuck]
            brokers.producer.send(timers, *keyed, compressed=True)
            await_equal(lambda: self.stalls(timers), {"target_unavailable"})
            brokers.send(timers, record("b", at=now_ms() + 100))
            await_equal(lambda: brokers.read(f"/topics/{timers}/timers")["pending"], len(keyed))
        await_equal(lambda: brokers.pending(timers), [])
