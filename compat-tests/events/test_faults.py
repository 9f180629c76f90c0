# SPDX-License-Identifier: Apache-2.0
"""One fault at a chosen moment. The suite events-oracle has random ones."""

import contextlib
import functools
import os
import re
import shutil
import subprocess
from collections.abc import Iterator
from unittest import mock

from events_case import (
    EAGERLY_COMPACTED,
    NONE,
    EventsCase,
    await_equal,
    due_times,
    now_ms,
    offsets,
    values,
    wait_for,
)
from harness.cluster import links
from harness.disks import State
from harness.event_topics import CONDITIONAL, FAR, INVALID_RECORD, PAST, delay_to, record
from harness.nodes import Node
from harness.raw_producer import RawProducer, list_offset, produce
from harness.records import batch_of
from harness.seeds import random_bytes

KAFKA_STORAGE_ERROR = 56
DEBUGGING_REPLICA = -2  # gets the log end offset
UNINDEXED_OFFSETS_MAX = 32_768
CHANCE_MS = 300  # for the broker to do what it must not; a longer time would only find more


class StandaloneTest(EventsCase):
    def setUp(self) -> None:
        self.node = self.start().first

    def cut_power(self) -> None:
        with self.brokers.down(self.node):
            self.brokers.disks[self.node].lose_power(mock.Mock(choice=min, randint=min))

    def test_meets_a_power_cut_no_acknowledged_offset_is_reused(self) -> None:
        topic, (timers, _) = self.create(CONDITIONAL), self.create_timers()
        self.brokers.send(timers, record("a", "a", at=FAR), record("b", "b", at=FAR))
        self.brokers.send(timers, record("a", None))
        self.cut_power()
        await_equal(lambda: self.brokers.pending(timers), ["b"])
        self.brokers.send(topic, record("a", expected=-1))
        self.cut_power()
        self.assertEqual(self.brokers.newest(topic, "a"), 0)

    def test_a_restart_rebuilds_no_index(self) -> None:
        brokers, topics = self.brokers, [self.create(delay_to("jobs")) for _ in range(30)]
        for topic in topics:
            brokers.send(topic, record("a", "far", at=FAR))
        ldb = [f"{os.environ['COMPAT_BUILD_DIR']}/bin/gneiss-ldb", f"--db={brokers.data}/key-index"]

        def entries() -> list[bytes]:
            """Those of a rebuilt partition would have another build id."""
            await_equal(lambda: all(map(brokers.pending, topics)), True)
            with brokers.down(self.node, kills=False):
                return subprocess.check_output([*ldb, "scan", "--hex"]).splitlines()

        before = entries()
        self.assertGreater(len(before), len(topics))
        self.assertEqual(entries(), before)

    def test_a_write_gets_an_error_if_the_disk_is_too_full_for_a_rebuild(self) -> None:
        brokers, topic = self.brokers, self.create(CONDITIONAL)
        brokers.send(topic, record("a"))
        new = record("a", expected=0)
        with brokers.disks[self.node].being(State.LOW):
            with brokers.down(self.node):
                shutil.rmtree(brokers.data / "key-index")
            await_equal(lambda: brokers.metric(self.node, "gneiss_low_on_space"), [1])
            batch = brokers.producer.batch(topic, new)
            self.assert_batch_refused(
                KAFKA_STORAGE_ERROR, topic, batch, allowed=[KAFKA_STORAGE_ERROR]
            )
        self.assertEqual(brokers.send(topic, new), 1)

    def test_a_bulk_load_meets_a_full_disk_and_a_power_cut(self) -> None:
        brokers, topic = self.brokers, self.create(CONDITIONAL)
        index, keys, rounds = brokers.data / "key-index", 20_000, 60
        batch = batch_of([record(str(key), b"") for key in range(keys)], compressed=True)
        for _ in range(rounds):
            produce(brokers.call, topic, batch)

        def fill_disk() -> None:
            with brokers.disks[self.node].being(State.FULL):
                brokers.request(self.node, f"/topics/{topic}/history?key=7")

        for fault in (fill_disk, self.cut_power):
            with brokers.down(self.node):
                shutil.rmtree(index)
            wait_for(lambda: any(index.glob("bulk-*")) or any(index.glob("*.sst")), "the load")
            fault()
            page = brokers.read(f"/topics/{topic}/history?key=7")
            self.assertEqual(offsets(page["records"]), list(range(7, rounds * keys, keys)))
            self.assertEqual(brokers.newest(topic, "7"), page["expected_offset"])

    def test_a_write_gets_an_error_if_damage_stops_the_rebuild(self) -> None:
        brokers, topic = self.start({"gneiss.log.scan.bytes.per.second": "0"}), "damaged"
        self.create(CONDITIONAL, name=topic)
        payloads = [random_bytes(900_000) for _ in range(8)]  # so many go into segments
        for payload in payloads:
            brokers.send(topic, record("y", payload))
        brokers.tool("flush", f"--data_dir={brokers.data}")
        with brokers.down(brokers.first, kills=False):
            shutil.rmtree(brokers.data / "key-index")
            part = payloads[-2][:100]
            (table,) = (one for one in brokers.data.rglob("*.sst") if part in one.read_bytes())
            table.write_bytes(table.read_bytes().replace(part, bytes(len(part))))
        batch = brokers.producer.batch(topic, record("y", expected=-1))
        self.assert_batch_refused(KAFKA_STORAGE_ERROR, topic, batch, allowed=[KAFKA_STORAGE_ERROR])

    def test_rule_3_a_lost_record_does_not_block_its_key(self) -> None:
        brokers, topic = self.brokers, self.create(CONDITIONAL)
        brokers.send(topic, record("a"))
        older = brokers.folder / "older"
        brokers.tool("snapshot", f"--data_dir={brokers.data}", f"--to={older}")
        produce(brokers.call, topic, brokers.producer.batch(topic, record("a"), record("b")))
        self.assertEqual(brokers.history(topic, "a"), [0, 1])
        with brokers.down(self.node, kills=False):  # the index is ahead of the log
            shutil.move(brokers.data / "key-index", older)
            shutil.rmtree(brokers.data)
            older.rename(brokers.data)
        brokers.send(topic, *3 * [record("c")])
        offset = brokers.send(topic, record("a", expected=0), record("b", expected=-1))
        self.assertEqual(brokers.history(topic, "a"), [0, offset])

    def test_rule_4_an_index_that_the_cleaner_has_passed_is_rebuilt(self) -> None:
        brokers, (timers, target) = self.brokers, self.create_timers(EAGERLY_COMPACTED)
        index, older = brokers.data / "key-index", brokers.folder / "older"
        brokers.send(timers, record("a", "cancelled", at=FAR))
        brokers.send(timers, record("b", "kept", at=FAR))
        await_equal(lambda: brokers.pending(timers), ["cancelled", "kept"])
        with brokers.down(self.node, kills=False):
            shutil.copytree(index, older)
        brokers.compact_until(timers, brokers.send(timers, record("a", None)))
        with brokers.down(self.node):
            shutil.rmtree(index)
            older.rename(index)
        self.assertEqual(brokers.pending(timers), ["kept"])
        self.assertEqual(brokers.newest(timers, "a"), -1)
        self.assertEqual(brokers.delivered_by_now(timers, target), [])

    def test_rule_6_the_target_is_fsynced_before_the_tombstone(self) -> None:
        # Some of its partitions are in other stores, which the tombstones do not fsync.
        target = self.create(NONE, *8 * [[self.node]])
        timers, jobs = self.create(delay_to(target)), [f"job-{n}" for n in range(40)]
        self.brokers.send(timers, *(record(job, job, at=PAST) for job in jobs))
        await_equal(lambda: values(self.brokers.records(timers)).count(None), len(jobs))
        self.brokers.send(timers, record("synced", None))
        self.cut_power()
        self.brokers.await_ready()
        self.assertCountEqual(self.brokers.delivered(target), jobs)

    def test_meets_a_clock_that_jumps_ahead_as_after_a_suspend(self) -> None:
        (timers, target), at = self.create_timers(), now_ms() + CHANCE_MS
        self.brokers.send(timers, record("a", "missed", at=at), record("b", at=FAR))
        self.node.sleep()
        wait_for(lambda: now_ms() > at, "the time")
        self.node.wake()
        await_equal(lambda: self.brokers.delivered(target), ["missed"])


class ClusterTest(EventsCase):
    size = 3

    def setUp(self) -> None:
        """Faults spare the active controller, which saves elections."""
        self.steady, self.second, self.third = self.brokers.controller_first()

    @contextlib.contextmanager
    def cut(self, node: Node, *others: Node) -> Iterator[None]:
        self.brokers.network.cut(links(node.id, [one.id for one in others]))
        try:
            yield
        finally:
            self.brokers.network.heal()

    def test_meets_a_failover(self) -> None:
        brokers, replicas = self.brokers, [self.second, self.third, self.steady]
        topic, target = self.create(CONDITIONAL, replicas), self.unique("target")
        timers, queue = self.create(delay_to(target), replicas), self.create_queue("abab")
        offline = self.create(CONDITIONAL, [self.steady], [self.second], [self.steady])
        brokers.move(queue, *replicas)
        member = self.join(queue)
        self.assert_acquires(member, 0, 1)
        self.acknowledge(member, 1)
        brokers.send(timers, record("a", "due", at=PAST), record("b", "far", at=FAR))
        transaction = self.begin(topic)
        transaction.send(topic, record("open", expected=-1))
        brokers.send(topic, record("a", expected=-1))
        with brokers.down(self.second):
            retry = produce(brokers.final_call, topic, brokers.producer.last_batch)
            self.assertEqual(retry["BaseOffset"], 1)
            for key in ("a", "open"):
                self.assert_refused(INVALID_RECORD, topic, record(key, expected=-1))
            self.create(NONE, [self.steady], name=target)
            transaction.end(commits=True)
            self.assertEqual(brokers.history(topic, "open"), [0])
            self.assert_acquires(self.join(queue), 0, 3)
            await_equal(lambda: brokers.delivered(target), ["due"])
            await_equal(lambda: brokers.pending(timers), ["far"])
            # The key's partition has no leader, so its history is unknown, and not empty.
            path = f"/topics/{offline}/records?key=a&key_index=true&isolation=read_committed"
            self.assertEqual(brokers.request(self.steady, path).status, 503)

    def test_meets_a_failover_a_deposed_leader_delivers_no_cancelled_timer(self) -> None:
        brokers, deposed, others = self.brokers, self.third, (self.steady, self.second)
        for at in due_times():
            target = self.create(NONE, [deposed])
            timers = self.create(delay_to(target), [deposed, *others])
            brokers.send(timers, record("a", "cancelled", at=at))
            with self.cut(deposed, *others), brokers.without(deposed):
                brokers.move(timers, *others)
                brokers.send(timers, record("a", None))
                if now_ms() < at:
                    wait_for(lambda at=at: now_ms() > at + CHANCE_MS, "the time")
                    break
        self.assertEqual(brokers.delivered_by_now(timers, target), [])

    def test_rule_3_a_leader_that_returns_has_no_stale_tail(self) -> None:
        brokers, topic = self.brokers, self.create(CONDITIONAL)
        transaction = self.begin(topic)  # keeps all later records in the tail
        transaction.send(topic, record("open"))
        offset = brokers.send(topic, record("a"))
        for replicas in (brokers.nodes[::-1], brokers.nodes):
            brokers.move(topic, *replicas)
            offset = brokers.send(topic, record("a", expected=offset))
        transaction.end(commits=False)
        brokers.send(topic, record("open", expected=-1))

    def test_rule_13_a_new_replica_joins_the_isr_only_with_its_index(self) -> None:
        brokers, old, new = self.brokers, self.steady, self.second
        topic = self.create(CONDITIONAL, [old])
        batch = batch_of([record(str(key), b"") for key in range(20_000)], compressed=True)
        for _ in range(40):
            produce(brokers.call, topic, batch)
        wanted = [{"Name": topic, "Partitions": [{"Replicas": [old.id, new.id]}]}]
        brokers.call("AlterPartitionReassignments", 0, Topics=wanted)
        await_equal(lambda: len(brokers.describe(topic, old)["Partitions"][0]["IsrNodes"]), 2)
        with brokers.down(new):
            ldb = f"{os.environ['COMPAT_BUILD_DIR']}/bin/gneiss-ldb"
            scan = [ldb, f"--db={new.place.folder}/data/key-index", "scan", "--hex", "--to=0x64"]
            checkpoints = subprocess.check_output(scan, text=True)
        ends = [int(end, 16) for end in re.findall(r": 0x..(.{16})", checkpoints)]
        self.assertGreaterEqual(max(ends, default=0), 800_000 - UNINDEXED_OFFSETS_MAX)

    def test_rule_3_meets_an_unclean_election(self) -> None:
        brokers, (ahead, behind) = self.brokers, (self.second, self.third)
        unclean = {"unclean.leader.election.enable": "true", "min.insync.replicas": "1"}
        topic = self.create(CONDITIONAL | unclean, [ahead, behind])
        timers = self.create(delay_to("jobs") | unclean, [ahead, behind])
        brokers.send(topic, record("a"))
        brokers.send(timers, record("a", "revived", at=FAR))
        lost = RawProducer(brokers.final_call)
        with brokers.down(behind, kills=False):
            lost.send(topic, record("a", expected=0), record("b", expected=-1))
            lost.send(timers, record("a", None), record("b", "lost", at=FAR))
            await_equal(lambda: brokers.pending(timers), ["lost"])
            ahead.stop()
        with brokers.down(ahead):
            self.assertEqual(brokers.send(topic, *3 * [record("c")]), 1)
            self.assertEqual(brokers.send(timers, *3 * [record("c", None)]), 1)
        for name in (topic, timers):
            brokers.move(name, ahead, behind)
        self.assertEqual([brokers.newest(topic, key) for key in "abc"], [0, -1, 3])
        self.assertEqual([brokers.history(topic, key) for key in "abc"], [[0], [], [1, 2, 3]])
        self.assertEqual(brokers.pending(timers), ["revived"])
        for name in (topic, timers):  # what was set aside was decided on another state
            where = [f"--topic={name}", f"--data_dir={ahead.place.folder}/data"]
            restore = brokers.run("set-aside", "restore", name, "--append", *where)
            self.assertIn("Restore to a new topic", restore.stderr)
            self.assertEqual((restore.returncode, brokers.end(name)), (1, 4))

    def test_rule_6_rule_7_the_tombstone_awaits_the_replicas_and_spares_a_new_timer(
        self,
    ) -> None:
        brokers, target = self.brokers, self.create(NONE, [self.second, self.third])
        timers = self.create(delay_to(target), [self.steady])
        leader = functools.partial(brokers.ask, self.second)
        with self.cut(self.second, self.third):
            brokers.send(timers, record("a", "a", at=PAST), record("b", "b", at=PAST))
            wait_for(lambda: list_offset(leader, target, replica=DEBUGGING_REPLICA), "the round")
            brokers.send(timers, record("a", "again", expected=0, at=FAR))
            self.assertEqual(values(brokers.records(timers)), ["a", "b", "again"])
        self.assertEqual(brokers.delivered_by_now(timers, target), ["a", "b"])
        await_equal(lambda: brokers.pending(timers), ["again"])

    def test_rule_8_a_full_disk_does_not_repeat_deliveries(self) -> None:
        brokers, target = self.brokers, self.create(NONE, [self.second, self.third])
        timers = self.create(delay_to(target), [self.steady])
        other = self.create(delay_to(target), [self.second])
        leader = functools.partial(brokers.ask, self.second)
        is_low = functools.partial(brokers.metric, self.steady, "gneiss_low_on_space")
        with contextlib.ExitStack() as while_full:
            with self.cut(self.second, self.third):  # holds the round until the disk is full
                brokers.send(timers, record("a", "job", at=PAST))
                wait_for(
                    lambda: list_offset(leader, target, replica=DEBUGGING_REPLICA), "the round"
                )
                while_full.enter_context(brokers.disks[self.steady].being(State.LOW))
                await_equal(is_low, [1])
                sent = list_offset(leader, target, replica=DEBUGGING_REPLICA)
            brokers.delivered_by_now(other, target, now_ms() + CHANCE_MS)
        await_equal(is_low, [0])
        await_equal(lambda: brokers.pending(timers), [])
        self.assertEqual(values(brokers.records(target)).count("job"), sent)
