# SPDX-License-Identifier: Apache-2.0
"""A mirror has upstream's batches at upstream's offsets, and keeps them through a promotion."""

from confluent_kafka import KafkaError, Producer
from confluent_kafka.admin import NewPartitions

from endpoint import EARLIEST, send
from harness.case import DEADLINE_SECONDS
from harness.records import batch
from harness.relay import FETCH, PRODUCE
from upstream_case import MODE, UpstreamCase


class MirrorCase(UpstreamCase):
    def start_mirror(self) -> None:
        self.local = self.start("mirror")
        self.await_mode(self.local, "mirror")

    def open_transaction(self, value: bytes) -> Producer:
        producer = self.upstream.producer({"transactional.id": self.unique("id")})
        producer.init_transactions(DEADLINE_SECONDS)
        producer.begin_transaction()
        send(producer, self.topic, [value])
        return producer


class MirrorTest(MirrorCase):
    def test_kills_outages_and_lost_responses(self) -> None:
        self.create_upstream(3)
        self.start_mirror()
        writers = [
            self.start_writer(self.upstream, "direct", 3, "zstd"),
            self.start_writer(self.local, "through", 3, "gzip"),
        ]
        self.relay.delay_seconds = 0.002
        for api_key in (FETCH, PRODUCE):
            self.relay.lose_every = {api_key: 7}
            self.await_progress(*[lambda: self.relay.lost] * 3)
            self.local.kill()
            self.local.start()
            self.relay.lose_every = {}
            self.await_progress(writers[1].acknowledged_count)
            with self.relay.outage():
                self.await_progress(writers[0].acknowledged_count)
        self.stop_writers(writers)
        for partition in range(3):
            self.assert_copied(self.local, partition)
        self.assert_written(self.local, writers)

    def test_restored_data_directory_catches_up(self) -> None:
        self.create_upstream()
        self.start_mirror()
        writer = self.start_writer(self.local, "through")
        for step in (self.local.back_up, self.local.restore):
            self.await_progress(writer.acknowledged_count, lambda: self.local.offset(self.topic))
            step()
        self.stop_writers([writer])
        self.assert_copied(self.local)
        self.assert_written(self.local, [writer])

    def test_transactions(self) -> None:
        self.create_upstream()
        self.start_mirror()
        first, aborted, last = map(self.open_transaction, (b"first", b"aborted", b"last"))
        first.commit_transaction(DEADLINE_SECONDS)
        aborted.abort_transaction(DEADLINE_SECONDS)
        self.await_equal(lambda: self.local.offset(self.topic), 5)
        self.local.kill()
        self.local.start()
        self.await_equal(lambda: self.local.offset(self.topic), 5)
        self.assertEqual(self.local.values(self.topic), [b"first"])
        last.commit_transaction(DEADLINE_SECONDS)
        self.await_equal(lambda: self.local.values(self.topic), [b"first", b"last"])
        self.assert_copied(self.local)

    def test_compacted_topic_with_gaps(self) -> None:
        eager = {"segment.ms": "100", "min.cleanable.dirty.ratio": "0"}
        self.create_upstream(1, {"cleanup.policy": "compact", **eager})
        for key, value in (("a", b"1"), ("b", b"old"), ("c", b"old"), ("b", b"2"), ("c", None)):
            self.upstream.write(self.topic, [value] * 2, key=key)

        def is_compacted() -> bool:
            self.upstream.write(self.topic, [b"rolls the segment"], key=self.unique("key"))
            return list(self.upstream.read(self.topic))[:3] == [1, 7, 9]

        self.wait_until(is_compacted, "upstream to compact")
        self.start_mirror()
        for value in (b"before a restart", b"after it"):
            self.upstream.write(self.topic, [value], key=value)
            end = self.upstream.offset(self.topic)
            self.await_equal(lambda: self.local.offset(self.topic), end)
            self.local.stop()
            self.local.start()
        self.assert_same(self.local.read(self.topic), self.upstream.read(self.topic))
        self.assertEqual(self.local.config(self.topic, "cleanup.policy"), "compact")

    def test_partitions_configs_and_group_positions_follow(self) -> None:
        self.create_upstream()
        self.start_mirror()
        grown = self.upstream.admin.create_partitions([NewPartitions(self.topic, 2)])
        grown[self.topic].result(DEADLINE_SECONDS)
        self.await_equal(lambda: self.upstream.offset(self.topic, 1), 0)
        for partition in range(2):
            self.upstream.write(self.topic, [b"a", b"b", b"c"], partition=partition)
            self.assert_copied(self.local, partition)
        self.upstream.alter(self.topic, "retention.ms", "123456789")
        self.await_equal(lambda: self.local.config(self.topic, "retention.ms"), "123456789")
        group = self.unique("group")
        self.upstream.commit(group, self.topic, 2)
        self.wait_until(lambda: group in str(self.local.call("ListGroups", 4)), "the copied group")
        with self.relay.outage():
            self.await_equal(lambda: self.local.committed(group, self.topic), 2)
        self.local.commit(group, self.topic, 1)
        self.assertEqual(self.local.committed(group, self.topic), 1)
        self.assertEqual(self.upstream.committed(group, self.topic), 2)

    def test_log_start_follows_and_a_gap_is_counted(self) -> None:
        self.create_upstream()
        self.start_mirror()
        self.local.write(self.topic, [b"0", b"1"])
        self.upstream.delete_records(self.topic, 1)
        self.await_equal(lambda: self.local.offset(self.topic, which=EARLIEST), 1)
        with self.relay.outage():
            self.upstream.produce(self.topic, batch([b"2", b"3"]))
            self.upstream.produce(self.topic, batch([b"4", b"5"]))
            self.upstream.delete_records(self.topic, 5)  # within a batch
        self.await_equal(lambda: self.local.offset(self.topic), 6)
        self.await_equal(lambda: self.local.offset(self.topic, which=EARLIEST), 5)
        self.assert_same(self.local.read(self.topic), self.upstream.read(self.topic))
        self.assertEqual(self.local.metric("dropped_records_total"), 3)

    def test_keeps_what_upstream_has_lost(self) -> None:
        self.create_upstream()
        self.start_mirror()
        self.local.write(self.topic, [b"the last copy"])
        with self.relay.outage():
            self.upstream.delete(self.topic)
            self.create_upstream()
            self.upstream.write(self.topic, [b"other"] * 5)
            self.upstream.delete_records(self.topic, 3)
        for _ in range(2):
            self.await_equal(lambda: self.local.metric("stopped_partitions"), 1)
            self.assertNotEqual(self.local.metric("lag_records"), 0)
            self.assertEqual(self.local.values(self.topic), [b"the last copy"])
            error, _ = self.local.produce(self.topic, batch([b"refused"]))
            self.assertEqual(error, KafkaError.NOT_ENOUGH_REPLICAS)
            self.local.stop()
            self.local.start()
        self.assertEqual(self.upstream.offset(self.topic), 5)


class PromotionTest(MirrorCase):
    def test_under_load(self) -> None:
        self.create_upstream(3)
        direct = self.start_writer(self.upstream, "direct", 3)
        self.start_mirror()
        self.relay.delay_seconds = 0.002
        moved = [self.start_writer(self.local, codec, 3, codec) for codec in ("none", "lz4")]
        self.await_progress(*(writer.acknowledged_count for writer in (direct, *moved)))
        group = self.unique("group")
        with self.relay.outage():  # the mirror is behind when the promotion begins
            self.await_progress(direct.acknowledged_count)
            self.stop_writers([direct])
            self.upstream.commit(group, self.topic, 3)
            before = self.upstream.batches(self.topic)
            self.local.alter(self.topic, MODE, "promote")
        self.await_mode(self.local, "none")
        self.relay.down()
        moved.append(self.start_writer(self.local, "new", 3))
        self.await_progress(*(writer.acknowledged_count for writer in moved))
        self.local.kill()
        self.local.start()
        self.stop_writers(moved)
        self.assert_written(self.local, [direct, *moved])
        after = self.local.batches(self.topic)
        self.assert_same({offset: after.get(offset) for offset in before}, before)
        self.assertEqual(self.local.committed(group, self.topic), 3)

    def test_forced_without_upstream_loses_no_acknowledged_write(self) -> None:
        self.create_upstream(3)
        self.start_mirror()
        writer = self.start_writer(self.local, "through", 3)
        self.await_progress(writer.acknowledged_count)
        self.relay.outage_after_loss = True
        self.relay.lose_every = {FETCH: 10}
        self.wait_until(lambda: self.relay.lost, "the outage")
        self.local.alter(self.topic, MODE, "none")
        self.stop_writers([writer])
        self.assert_written(self.local, [writer])

    def test_forced_aborts_open_transactions(self) -> None:
        self.create_upstream()
        self.start_mirror()
        self.addCleanup(self.open_transaction(b"open").abort_transaction, DEADLINE_SECONDS)
        self.assert_copied(self.local)
        self.relay.down()
        self.local.alter(self.topic, MODE, "none")
        self.local.write(self.topic, [b"local"])
        self.assertEqual(self.local.values(self.topic), [b"local"])
