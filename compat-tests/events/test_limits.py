# SPDX-License-Identifier: Apache-2.0
"""The largest batches, and full tails."""

import contextlib
import shutil

from events_case import MESSAGE_TOO_LARGE, EventsCase
from harness.event_topics import CONDITIONAL, FAR, INVALID_RECORD, KEY_ORDER, delay_to, record
from harness.raw_producer import produce
from harness.records import NewRecord, batch_of
from harness.wire import WireClient

RECORDS_MAX, BYTES_MAX = 65_536, 8 << 20  # of a batch; a partition's tail holds two of these


def distinct(first: int, count: int) -> list[NewRecord]:
    return [NewRecord(b"%d" % key, b"") for key in range(first, first + count)]


class LimitsTest(EventsCase):
    def test_rule_5_a_batch_that_cannot_be_indexed_is_too_large(self) -> None:
        producer = self.brokers.producer
        many = producer.batch("", *(RECORDS_MAX + 1) * [record("a", None)], compressed=True)
        large = producer.batch("", record("a", bytes(BYTES_MAX), at=FAR), compressed=True)
        for configs in (KEY_ORDER, delay_to("jobs"), CONDITIONAL):
            topic = self.create(configs)
            for batch in (many, large):
                self.assert_batch_refused(MESSAGE_TOO_LARGE, topic, batch)
        producer.send(topic, record("a", bytes(BYTES_MAX - 100)), compressed=True)
        self.assertEqual(self.brokers.history(topic, "a"), [0])
        for batch in (many, large):
            self.assertFalse(produce(self.brokers.final_call, self.create(), batch)["ErrorCode"])

    def test_rule_2_a_key_is_not_absent_while_the_index_is_rebuilt(self) -> None:
        brokers = self.start()
        topic = self.create(CONDITIONAL)
        brokers.producer.send(topic, *distinct(0, RECORDS_MAX // 2), compressed=True)
        offset = brokers.send(topic, record("last"))
        with brokers.down(brokers.first):
            shutil.rmtree(brokers.data / "key-index")
        self.assert_refused(INVALID_RECORD, topic, record("last", expected=-1))
        self.assertEqual(brokers.history(topic, "last"), [offset])

    def test_rule_2_meets_a_long_transaction_full_tails_stall_only_their_own_writes(self) -> None:
        brokers = self.start()
        other, *full = (self.create(CONDITIONAL) for _ in range(5))
        transaction = self.begin(*full)
        for first in (0, RECORDS_MAX):
            transaction.send(full[0], *distinct(first, RECORDS_MAX), compressed=True)
            for topic in full[1:]:
                name = transaction.transactional_id
                produce(brokers.call, topic, transaction.last_batch, TransactionalId=name)
        new = record("a", expected=-1)
        client = self.enterContext(contextlib.closing(WireClient(brokers.bootstrap, "test")))
        for sequence, timeout_ms in enumerate((100, 60_000)):  # the second must not overtake
            batch = batch_of([new], producer_id=brokers.producer.id, epoch=0, sequence=sequence)
            data = [{"Name": full[0], "PartitionData": [{"Records": batch}]}]
            client.send("Produce", 9, {"Acks": -1, "TimeoutMs": timeout_ms, "TopicData": data})
        self.assertRaises((EOFError, ConnectionResetError), client.read_frame)
        brokers.send(other, new)
        transaction.end(commits=False)  # markers do not wait
        self.assertEqual(brokers.send(full[0], new, record("0", expected=-1)), 2 * RECORDS_MAX + 1)
