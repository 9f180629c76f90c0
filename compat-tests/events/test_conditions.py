# SPDX-License-Identifier: Apache-2.0
"""Conditional append and a key's history, with raw requests."""

from concurrent.futures import ThreadPoolExecutor

from events_case import (
    EAGERLY_COMPACTED,
    POLICY_VIOLATION,
    EventsCase,
    await_equal,
    offsets,
    wait_for,
)
from harness import records
from harness.event_topics import (
    CONDITIONAL,
    EXPECTED,
    FAR,
    INVALID_RECORD,
    KEY_ORDER,
    delay_to,
    history,
    record,
)
from harness.raw_producer import list_offset, produce
from harness.records import NewRecord


class ConditionsTest(EventsCase):
    def test_earlier_records_of_the_batch_count(self) -> None:
        topic = self.create(CONDITIONAL)
        new = [record("b"), record("a", expected=-1)]
        refusal = self.assert_refused(INVALID_RECORD, topic, *new, record("a", expected=-1))
        error = {"BatchIndex": 2, "BatchIndexErrorMessage": "conflict expected=-1 actual=1"}
        self.assertEqual(refusal["RecordErrors"], [error])
        self.brokers.send(topic, *new, record("a", expected=1), record("b", expected=0))

    def test_unconditional_records_count_and_need_no_idempotence(self) -> None:
        topic = self.create(CONDITIONAL)
        produce(self.brokers.call, topic, records.batch_of([record("a")]))
        self.assert_refused(INVALID_RECORD, topic, record("a", expected=-1))

    def test_a_tombstone_matches_its_offset_and_minus_one(self) -> None:
        topic = self.create(CONDITIONAL)
        self.brokers.send(topic, record("a"), record("a", None), record("b", None))
        self.assert_refused(INVALID_RECORD, topic, record("a", expected=0))
        self.brokers.send(topic, record("a", expected=-1), record("b", expected=2))
        self.assertEqual(self.brokers.history(topic, "a"), [0, 1, 3])

    def test_an_open_transaction_conflicts_with_all_others(self) -> None:
        topic = self.create(CONDITIONAL)
        self.brokers.send(topic, record("a"))
        first, second = self.begin(topic), self.begin(topic)
        first.send(topic, record("a", expected=0), record("a", expected=0))
        self.assert_refused(INVALID_RECORD, topic, record("a", expected=2), by=first)
        for expected in (-1, 0, 2):
            self.assert_refused(INVALID_RECORD, topic, record("a", expected=expected))
            self.assert_refused(INVALID_RECORD, topic, record("a", expected=expected), by=second)
        first.end(commits=False)
        offset = second.send(topic, record("a", expected=0))
        second.end(commits=True)
        self.assertEqual(self.brokers.newest(topic, "a"), offset)
        self.assertEqual(self.brokers.history(topic, "a"), [0, offset])

    def test_a_commit_does_not_hide_a_newer_record(self) -> None:
        topic = self.create(CONDITIONAL)
        transaction = self.begin(topic)
        transaction.send(topic, record("a", expected=-1))
        self.brokers.send(topic, record("a"))
        self.assert_refused(INVALID_RECORD, topic, record("a", expected=-1), by=transaction)
        transaction.end(commits=True)
        self.assertEqual(self.brokers.newest(topic, "a"), 1)

    def test_history_has_pages_in_both_directions_and_needs_no_scan(self) -> None:
        topic, read = self.create(CONDITIONAL), self.brokers.read
        expected = []
        for _ in range(4):
            offset = self.brokers.send(topic, record("a"), record("b"), record("a"))
            expected += [offset, offset + 2]
            self.brokers.send(topic, *200 * [record("other")])
        for query, wanted in {
            "limit=3": expected,
            "limit=3&direction=backward": expected[::-1],
            f"offset={expected[3]}": expected[3:],
        }.items():
            self.assertEqual(offsets(history(read, topic, "a", query)), wanted, query)
        self.assertEqual(self.brokers.history(topic, "absent"), [])
        page = read(f"/topics/{topic}/records?key=a&key_index=true&isolation=read_committed")
        self.assertTrue(page["key_index"])
        self.assertLess(page["scanned"], 200)

    def test_key_that_is_being_rewritten_always_has_a_history(self) -> None:
        topic = self.create(CONDITIONAL | {"cleanup.policy": "compact"})
        self.brokers.send(topic, record("a"))
        with ThreadPoolExecutor(1) as pool:
            writes = [pool.submit(self.brokers.send, topic, record("a")) for _ in range(200)]
            while not writes[-1].done():
                self.assertTrue(history(self.brokers.read, topic, "a", "direction=backward"))
        self.assertEqual(writes[-1].result(), len(writes))

    def test_a_misspelt_header_is_refused_and_counted(self) -> None:
        topic = self.create(CONDITIONAL)
        for name in ("gneiss.expected_offset", "Gneiss-Expected-Offset", f"{EXPECTED} "):
            new = NewRecord(b"a", b"", [(name, b"-1")])
            self.assertIn(EXPECTED, str(self.assert_refused(POLICY_VIOLATION, topic, new)))
        leader, name = self.brokers.first, "gneiss_topic_misuse_refused_batches_total"
        self.assertEqual(self.brokers.metric(leader, name, f'"{topic}"'), [3])

    def test_a_header_without_effect_is_refused_or_without_strict_headers_counted(self) -> None:
        unknown = NewRecord(b"a", b"", [("gneiss.expect.offset", b"-1")])
        for configs, new in (
            (CONDITIONAL, unknown),
            (CONDITIONAL, record("a", at=FAR)),
            (delay_to("jobs"), record("a", None, at=FAR)),
        ):
            topic = self.create(configs | {"gneiss.strict.headers": "false"})
            name = "gneiss_topic_ineffective_header_batches_total"
            self.brokers.send(topic, new)
            self.assertEqual(self.brokers.metric(self.brokers.first, name, f'"{topic}"'), [1])
            strict = self.create(configs)
            self.assert_refused(POLICY_VIOLATION, strict, new)
            self.brokers.send(strict, record("a", None, expected=-1))

    def test_an_auto_created_topic_refuses_the_headers(self) -> None:
        brokers, topic = self.start({"auto.create.topics.enable": "true"}), "automatic"

        def exists() -> bool:
            asked = {"Topics": [{"Name": topic}], "AllowAutoTopicCreation": True}
            return not brokers.final_call("Metadata", 4, **asked)["Topics"][0]["ErrorCode"]

        wait_for(exists, topic)
        self.assertEqual(brokers.configs(topic).keys() & {"gneiss.auto.created"}, set())
        usual = NewRecord(b"a", b"", [("group", b""), ("gneiss.delay.source", b"t-0@1")])
        misspelt = NewRecord(b"a", b"", [("Gneiss-Expected-Offset", b"-1")])
        for new in (record("a", expected=-1), record("a", at=FAR), misspelt):
            self.assert_refused(POLICY_VIOLATION, topic, usual, new)
        self.assertEqual(brokers.send(topic, usual), 0)
        self.assertEqual(brokers.alter(topic, "gneiss.strict.headers", "false"), set())
        self.assertEqual(brokers.send(topic, record("a", expected=-1)), 1)

    def test_misuse_is_a_policy_violation(self) -> None:
        texts = (b"", b"x", b"-2", b"1.0", b" 1", b"0x1", 20 * b"9", bytes(8), None)
        wrong = [NewRecord(b"a", None, [(EXPECTED, text)]) for text in texts]
        wrong += [NewRecord(b"a", None, 2 * [(EXPECTED, b"-1")]), record(None, at=FAR)]
        plain = records.batch_of([record("a", expected=-1, at=FAR)])
        for configs in (CONDITIONAL, CONDITIONAL | EAGERLY_COMPACTED, delay_to("jobs")):
            topic = self.create(configs)
            for one in wrong:
                with self.subTest(configs=configs, record=one):
                    self.assert_refused(POLICY_VIOLATION, topic, record("innocent", at=FAR), one)
            refusal = self.assert_batch_refused(POLICY_VIOLATION, topic, plain)
            self.assertIn("idempoten", str(refusal))

    def test_a_key_has_to_be_in_the_partition_of_java(self) -> None:
        for configs in (CONDITIONAL, delay_to("jobs")):
            topic = self.create(configs, *3 * [self.brokers.nodes])
            refusal = self.assert_refused(POLICY_VIOLATION, topic, record("a", at=FAR))  # in 1
            self.assertIn("murmur2", str(refusal))

    def test_other_topics_ignore_the_headers(self) -> None:
        for configs in ({}, KEY_ORDER, {"gneiss.key.index": "true"}):
            topic = self.create(configs)
            self.brokers.send(topic, record("a", expected=7, at=FAR), record(None, "", "x", "y"))
            self.assertEqual([one["header_count"] for one in self.brokers.records(topic)], [2, 2])
        lenient = self.create(CONDITIONAL | {"gneiss.strict.headers": "false"})
        self.brokers.send(lenient, record("a", at="soon"))

    def test_a_topic_of_the_same_name_starts_without_keys(self) -> None:
        topic = self.create(CONDITIONAL)
        produce(self.brokers.call, topic, records.batch_of([record("a")]))
        self.delete_topics(self.brokers)
        self.create(CONDITIONAL, name=topic)
        self.brokers.send(topic, record("b"), record("a", expected=-1))
        self.assertEqual(self.brokers.history(topic, "a"), [1])

    def test_rule_1_a_retry_does_not_conflict_with_itself(self) -> None:
        topic = self.create(CONDITIONAL)
        self.brokers.send(topic, record("a", expected=-1))
        retry = self.brokers.producer.last_batch
        self.brokers.send(topic, record("a", expected=0))
        self.assertEqual(produce(self.brokers.final_call, topic, retry)["BaseOffset"], 0)
        self.assertEqual(self.brokers.end(topic), 2)

    def test_meets_delete_records_and_retention(self) -> None:
        topic, brokers = self.create(CONDITIONAL), self.brokers
        brokers.send(topic, record("a"), record("b"), record("b"))
        deleted = [{"Name": topic, "Partitions": [{"Offset": 2}]}]
        brokers.call("DeleteRecords", 2, Topics=deleted, TimeoutMs=5000)
        self.assertEqual([brokers.history(topic, key) for key in "ab"], [[], [2]])
        self.assert_refused(INVALID_RECORD, topic, record("a", expected=0))
        brokers.send(topic, record("a", expected=-1), record("b", expected=2))
        self.assertFalse(brokers.alter(topic, "retention.ms", "1"))
        await_equal(lambda: list_offset(brokers.call, topic, -2), 5)
        self.assertEqual(brokers.history(topic, "b"), [])
        brokers.send(topic, record("b", expected=-1))

    def test_meets_compaction(self) -> None:
        topic = self.create({"gneiss.conditional.append": "true", **EAGERLY_COMPACTED})
        self.brokers.send(topic, record("a"), record("a"), record("b"), record("b", None))
        self.brokers.compact_until(topic, 3)
        self.assertEqual([self.brokers.history(topic, key) for key in "ab"], [[1], []])
        self.assert_refused(INVALID_RECORD, topic, record("b", expected=2))
        self.brokers.send(topic, record("a", expected=1), record("b", expected=-1))


class ConditionsClusterTest(ConditionsTest):
    size = 3
