# SPDX-License-Identifier: Apache-2.0
"""Forwarded records arrive once and in order, or are counted."""

import random
import unittest

from brokers import IS_KAFKA
from endpoint import EARLIEST, send
from harness.case import DEADLINE_SECONDS
from harness.disks import Disk
from harness.records import BEGAN_MS
from harness.relay import PRODUCE
from upstream_case import CURSORS, UpstreamCase

DAYS_AGO = BEGAN_MS - 3 * 24 * 3600 * 1000


class ForwardTest(UpstreamCase):
    def setUp(self) -> None:
        super().setUp()
        self.local = self.start("forward")

    def create(self, partitions: int = 1, configs: dict[str, str] | None = None) -> None:
        self.local.create(self.topic, partitions, configs)
        self.await_mode(self.local, "forward")

    def assert_counted(self, dropped: int = 0, doubtful: int = 0) -> None:
        self.await_equal(lambda: self.local.metric("dropped_records_total"), dropped)
        self.await_equal(lambda: self.local.metric("doubtful_records_total"), doubtful)

    def test_fields_codecs_and_transactions(self) -> None:
        self.create(2)
        for codec in ("gzip", "none", "snappy", "lz4", "zstd"):
            producer = self.local.producer({"compression.type": codec, "enable.idempotence": False})
            fields = {"key": codec, "headers": [("a", b"1"), ("a", None)], "timestamp": DAYS_AGO}
            send(producer, self.topic, [b"x" * 1000, b"", None], partition=1, **fields)
        self.assert_forwarded(self.local, 1)

        producer = self.local.producer({"transactional.id": self.topic})
        producer.init_transactions(DEADLINE_SECONDS)
        ends = {b"aborted": producer.abort_transaction, b"committed": producer.commit_transaction}
        for value, end in ends.items():
            producer.begin_transaction()
            send(producer, self.topic, [value])
            self.local.write(self.topic, [b"a round passes meanwhile"], partition=1)
            self.await_forwarded(self.local, 1)
            self.assertEqual(self.upstream.offset(self.topic), 0)
            end(DEADLINE_SECONDS)
        self.await_equal(lambda: self.local.committed(CURSORS, self.topic), 4)
        self.assertEqual(self.upstream.values(self.topic), [b"committed"])
        self.assert_counted()

    def test_kills_outages_and_lost_responses(self) -> None:
        self.create(3)
        self.relay.lose_every = {PRODUCE: 3}
        self.relay.delay_seconds = 0.005
        writers = [self.start_writer(self.local, codec, 3, codec) for codec in ("none", "zstd")]
        for _ in range(3):
            self.await_progress(lambda: self.relay.lost)
            self.local.kill()
            self.local.start()
            self.await_progress(lambda: self.upstream.offset(self.topic))
            with self.relay.outage():
                self.await_progress(*(writer.acknowledged_count for writer in writers))
        self.stop_writers(writers)
        for partition in range(3):
            self.assert_forwarded(self.local, partition)
        self.assert_written(self.upstream, writers)
        self.assert_counted()

    def test_power_cuts(self) -> None:
        self.create()
        self.local.stop()
        disk = Disk(self.local.folder)
        self.local.command[:0] = ["env", *map("=".join, disk.environment.items())]
        self.local.start()
        for cut in range(4):
            self.local.write(self.topic, [b"sent %d" % cut])
            end = self.local.offset(self.topic)
            self.await_equal(lambda: self.upstream.offset(self.topic), end)
            self.local.write(self.topic, [b"at risk %d" % cut])
            self.local.kill()
            disk.lose_power(random.Random(cut))
            self.local.start()
        self.assert_forwarded(self.local)

    @unittest.skipUnless(IS_KAFKA, "only Kafka expires producers by the timestamps of records")
    def test_lost_response_for_a_producer_that_upstream_forgets(self) -> None:
        self.create_upstream()
        self.create()
        self.relay.outage_after_loss = True
        self.relay.lose_every = {PRODUCE: 1}
        self.local.write(self.topic, [b"old"], timestamp=DAYS_AGO)
        self.await_equal(lambda: self.relay.lost, 1)
        asked = [{"Name": self.topic, "PartitionIndexes": [0]}]

        def producers() -> object:
            response = self.upstream.call("DescribeProducers", 0, Topics=asked)
            return response["Topics"][0]["Partitions"][0]["ActiveProducers"]

        self.await_equal(producers, [])
        self.assertEqual(self.upstream.values(self.topic), [b"old"])
        self.relay.reset()
        self.local.write(self.topic, [b"new"])
        self.assert_forwarded(self.local)
        self.assert_counted()

    def test_restored_data_directory_loses_no_new_record(self) -> None:
        self.create()
        self.local.write(self.topic, [b"before the backup"])
        self.await_forwarded(self.local)
        self.local.back_up()
        lives = [b"original", b"first restore", b"second restore"]
        for value in lives:
            self.local.write(self.topic, [value])
            self.await_forwarded(self.local)
            self.local.restore()
        self.assertEqual(self.upstream.values(self.topic), [b"before the backup", *lives])

    def test_backlog_is_lag_and_outlives_retention(self) -> None:
        configs = {"retention.ms": "1000"}
        with self.relay.outage():
            self.create(1, configs)
            self.local.create("control", 1, configs)
            for topic in (self.topic, "control"):
                self.local.write(topic, [b"a", b"b"], timestamp=DAYS_AGO)
            self.await_equal(lambda: self.local.offset("control", which=EARLIEST), 2)
            self.await_equal(lambda: self.local.committed(CURSORS, self.topic), 0)
            self.await_equal(lambda: self.local.metric("lag_records", topic=self.topic), 2)
        self.await_forwarded(self.local)
        self.assertEqual(self.upstream.values(self.topic), [b"a", b"b"])
        self.await_equal(lambda: self.local.metric("lag_records"), 0)

    def test_deleted_backlog_is_counted_across_a_restart(self) -> None:
        with self.relay.outage():
            self.create()
            self.local.write(self.topic, [b"a", b"b", b"c"])
            self.await_equal(lambda: self.local.committed(CURSORS, self.topic), 0)
            self.local.delete_records(self.topic, 2)
        self.await_forwarded(self.local)
        self.assertEqual(self.upstream.values(self.topic), [b"c"])
        self.assertEqual(len(self.local.log_lines("dropped")), 1)
        self.local.stop()
        self.local.start()
        self.assert_counted(dropped=2)

    def test_refused_record_stops_its_partition_until_it_is_skipped(self) -> None:
        self.create_upstream(2, {"max.message.bytes": "1000"})
        self.create(2)
        self.local.write(self.topic, [b"a", b"x" * 2000, b"b"])
        self.await_equal(
            lambda: self.local.metric("stopped_partitions", reason="record_too_large"), 1
        )
        self.local.write(self.topic, [b"unaffected"], partition=1)
        self.assert_forwarded(self.local, 1)
        self.assertEqual(len(self.local.log_lines("record_too_large")), 1)
        self.local.commit(CURSORS, self.topic, 2)
        self.local.stop()  # saves the wait for the next retry
        self.local.start()
        self.await_forwarded(self.local)
        self.assertEqual(self.upstream.values(self.topic), [b"a", b"b"])
        self.assert_counted(dropped=1)
