# SPDX-License-Identifier: Apache-2.0
"""Order by key in share groups, with raw requests."""

from events_case import EventsCase, wait_for
from harness import share
from harness.event_topics import record
from harness.share import REJECT, RELEASE


class KeyOrderTest(EventsCase):
    def test_a_record_waits_until_the_earlier_ones_of_its_key_are_finished(self) -> None:
        queue = self.create_queue("aaaa--", {"share.delivery.count.limit": "2"})
        first, second = self.join(queue), self.join(queue)
        self.assert_acquires(first, 0, 4, 5)
        self.assert_acquires(second)
        self.acknowledge(first, 0)
        self.assertEqual(self.assert_acquires(second, 1), {1: 1})
        self.acknowledge(second, 1, REJECT)
        for count, member in enumerate((first, second), 1):
            self.assertEqual(self.assert_acquires(member, 2), {2: count})
            self.acknowledge(member, 2, RELEASE)
        self.assertEqual(self.assert_acquires(first, 3), {3: 1})

    def test_a_stuck_key_does_not_stop_the_window(self) -> None:
        queue = self.create_queue("aa")
        member = self.join(queue)
        self.assert_acquires(member, 0)
        for _ in range(5):
            first = self.brokers.send(queue, *(record(f"key-{n}") for n in range(500)))
            self.assert_acquires(member, *range(first, first + 500))
            share.checked(member.acknowledge((first, first + 499, [share.ACCEPT])))

    def test_aborted_records_block_nothing(self) -> None:
        queue = self.create_queue("a", {"share.isolation.level": "read_committed"})
        transaction = self.begin(queue)
        transaction.send(queue, record("a"), record("b"))
        transaction.end(commits=False)
        offset = self.brokers.send(queue, record("a"), record("b"))
        member = self.join(queue)
        marker = offset - 1  # clients acknowledge it as a gap
        self.assert_acquires(member, 0, marker, offset + 1)
        self.acknowledge(member, 0)
        self.assert_acquires(member, offset)

    def test_the_console_shows_which_record_blocks_a_key(self) -> None:
        queue = self.create_queue("abcaab")
        member = self.join(queue, "holder")
        self.assert_acquires(member, 0, 1, 2)
        self.acknowledge(member, 1, RELEASE)
        path = f"/topics/{queue}/blocked?group={queue}"
        found = [
            (one["value"]["data"], one["waiting"], one["delivery_count"], one["member"])
            for one in self.brokers.read(path)["blocked"]
        ]
        self.assertEqual(found, [("a0", 2, 1, "holder"), ("b1", 1, 1, None)])
        self.assertEqual(len(self.brokers.read(f"{path}&partition=0&limit=1")["blocked"]), 1)

    def test_a_fetch_does_not_wait_for_its_own_acknowledgement(self) -> None:
        member = self.join(self.create_queue("aa"))
        self.assert_acquires(member, 0)
        self.assertFalse(share.acquired(share.checked(member.fetch(MaxWaitMs=600_000))))

    def test_meets_delete_records_which_unblocks_successors(self) -> None:
        queue = self.create_queue("aaaa")
        member = self.join(queue)
        self.assert_acquires(member, 0)
        self.acknowledge(member, 0, RELEASE)
        deleted = [{"Name": queue, "Partitions": [{"Offset": 2}]}]
        self.brokers.call("DeleteRecords", 2, Topics=deleted, TimeoutMs=5000)
        self.assert_acquires(member, 2)


class KeyOrderClusterTest(KeyOrderTest):
    size = 3


class RestartTest(EventsCase):
    def test_rule_9_a_successor_waits_until_the_end_of_its_predecessor_is_stored(self) -> None:
        self.start()
        group = {"share.delivery.count.limit": "2", "share.record.lock.duration.ms": "1000"}
        queue = self.create_queue("aa", group)
        member = self.join(queue)
        wait_for(lambda: share.acquired(member.fetch()), "the first delivery")
        member.acknowledge((0, 0, [RELEASE]))  # or its lock has expired already
        wait_for(lambda: 1 in share.delivery_counts(member.fetch(MaxWaitMs=2000)), "the successor")
        self.brokers.crash()
        self.assert_acquires(self.join(queue), 1)

    def test_rule_10_unfinished_records_block_again_after_a_load(self) -> None:
        self.start()
        queue = self.create_queue("abcabcabc")
        member = self.join(queue)
        self.assert_acquires(member, 0, 1, 2)
        self.acknowledge(member, 1)
        self.assert_acquires(member, 4)
        self.acknowledge(member, 4)
        self.acknowledge(member, 2, RELEASE)
        self.brokers.crash()
        self.assert_acquires(self.join(queue), 0, 2, 7)
