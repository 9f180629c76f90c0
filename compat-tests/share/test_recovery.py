# SPDX-License-Identifier: Apache-2.0
"""Exactly which records are delivered after kill -9, by raw requests."""

from harness import share
from harness.share import ACCEPT, REJECT, RELEASE, checked
from standalone_case import GROUP, LETTERS, RawMemberCase, beyond_kafka
from work_queue import DEAD_LETTER_TOPIC, dead_letters


class RecoveryTest(RawMemberCase):
    def test_only_held_and_released_records_come_again(self) -> None:
        checked(self.hold(5).acknowledge((1, 3, [ACCEPT, RELEASE, REJECT])))
        self.crash()
        self.assertEqual(self.receive(self.join(), 3), {0: 1, 2: 2, 4: 1})

    def test_start_offset_inside_a_batch_gives_each_record_one_holder(self) -> None:
        member = self.hold(6)
        for offset in range(3):
            checked(member.acknowledge((offset, offset, [ACCEPT])))
        self.crash()
        self.assertEqual(self.receive(self.join(), 3), {3: 1, 4: 1, 5: 1})
        self.assertEqual(share.acquired(checked(self.join().fetch())), [])

    def test_state_survives_more_updates_than_one_snapshot_covers(self) -> None:
        member = self.hold(1200)
        for offset in range(1, 1200, 2):
            checked(member.acknowledge((offset, offset, [ACCEPT])))
        self.crash()
        self.assertEqual(sorted(self.receive(self.join(), 600)), list(range(0, 1200, 2)))

    @beyond_kafka
    def test_latest_keeps_records_that_were_never_acknowledged(self) -> None:
        self.produce(2)
        member = self.join()
        self.assertEqual(share.acquired(checked(member.fetch())), [])
        self.wait_until(lambda: share.lags(self.call, GROUP) == [0], "a stored start offset")
        self.produce(2)
        self.assertEqual(self.receive(member, 2), {2: 1, 3: 1})
        self.crash()
        self.assertEqual(self.receive(self.join(), 2), {2: 1, 3: 1})

    @beyond_kafka
    def test_dead_letter_waits_for_its_topic(self) -> None:
        share.configure_group(self.call, GROUP, {"errors.deadletterqueue.topic.name": LETTERS})
        checked(self.hold(2).acknowledge((0, 0, [REJECT])))
        self.crash()
        self.assertEqual(self.receive(self.join(), 1), {1: 1})
        share.create_topic(self.call, LETTERS, 1, DEAD_LETTER_TOPIC)
        letters = self.wait_until(lambda: dead_letters(self.bootstrap, LETTERS), "a dead letter")
        self.assertEqual(letters, {(0, 0): 1})
