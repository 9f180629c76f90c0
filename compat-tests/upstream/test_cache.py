# SPDX-License-Identifier: Apache-2.0
"""With nothing but upstream's address, the broker is a caching proxy."""

from confluent_kafka import KafkaError, KafkaException

from harness.records import batch
from harness.relay import FETCH
from upstream_case import MODE, UpstreamCase

EARLIEST = -2


class CacheTest(UpstreamCase):
    def test_readers_share_one_fetch_and_go_on_without_upstream(self) -> None:
        self.create_upstream()
        local = self.start(None)
        values = [b"%010000d" % number for number in range(300)]
        local.write(self.topic, values)
        self.assertEqual(self.relay.responses[FETCH], 0)
        expected = self.upstream.read(self.topic)
        self.assertEqual(len(expected), len(values))
        self.relay.response_bytes = 0
        for _ in range(3):
            self.assert_same(local.read(self.topic), expected)
        self.assertLess(self.relay.response_bytes, 1.1 * sum(map(len, values)))
        with self.relay.outage():
            self.assert_same(local.read(self.topic), expected)
            local.stop()
            local.start()
            self.assert_same(local.read(self.topic), expected)
            error, _ = local.produce(self.topic, batch([b"refused"]))
            self.assertEqual(error, KafkaError.NOT_ENOUGH_REPLICAS)
        local.write(self.topic, [b"upstream is back"])
        self.assert_copied(local)

    def test_whole_partitions_outlast_an_outage_after_a_read_of_the_last_record(self) -> None:
        self.create_upstream()
        values = [b"%010000d" % number for number in range(300)]
        self.upstream.write(self.topic, values)
        settings = {"upstream.cache.whole.partitions": "true", "upstream.cache.max.bytes": 100_000}
        local = self.start("cache", settings)
        self.await_mode(local, "cache")

        def fetch(offset: int) -> dict[str, object]:
            wanted = [{"Partition": 0, "FetchOffset": offset, "PartitionMaxBytes": 1}]
            response = local.call("Fetch", 11, Topics=[{"Topic": self.topic, "Partitions": wanted}])
            return dict(response["Responses"][0]["Partitions"][0])

        self.wait_until(lambda: fetch(299)["Records"], "the last record")
        self.assertEqual(local.offset(self.topic, which=EARLIEST), 0)
        self.await_equal(lambda: fetch(999)["ErrorCode"], KafkaError.OFFSET_OUT_OF_RANGE)
        with self.relay.outage():
            self.assert_same(local.read(self.topic), self.upstream.read(self.topic))

    def test_creation_goes_upstream_and_deletion_does_not(self) -> None:
        local = self.start("cache")
        local.create(self.topic, 2)
        local.write(self.topic, [b"a"], partition=1)
        self.assertRaisesRegex(KafkaException, "POLICY_VIOLATION", local.delete, self.topic)
        local.alter(self.topic, MODE, "none")
        local.delete(self.topic)
        self.await_mode(local, "cache")
        self.assertEqual(self.upstream.values(self.topic, 1), [b"a"])

    def test_recreated_topic_replaces_the_cache(self) -> None:
        self.create_upstream()
        local = self.start("cache")
        local.write(self.topic, [b"old"])
        self.assertEqual(local.values(self.topic), [b"old"])
        source = local.config(self.topic, "gneiss.upstream.source")
        with self.relay.outage():
            self.upstream.delete(self.topic)
            self.create_upstream()
            self.upstream.write(self.topic, [b"new", b"newer"])
        self.wait_until(
            lambda: local.config(self.topic, "gneiss.upstream.source") not in (source, None),
            "a new cache",
        )
        self.assertEqual(local.values(self.topic), [b"new", b"newer"])

    def test_each_of_many_partitions_is_copied_once_it_is_read(self) -> None:
        partitions = range(150)  # more than the mirror has shards
        self.create_upstream(len(partitions))
        for partition in partitions:
            self.assertEqual(self.upstream.produce(self.topic, batch([b"x"]), partition), (0, 0))
        local = self.start("cache")
        self.await_mode(local, "cache")

        def copied_after_fetch(read: range) -> list[int]:
            wanted = [{"Partition": partition, "PartitionMaxBytes": 1000} for partition in read]
            local.call("Fetch", 11, Topics=[{"Topic": self.topic, "Partitions": wanted}])
            return [index for index in partitions if local.offset(self.topic, index) == 1]

        self.await_equal(lambda: copied_after_fetch(partitions[::3]), list(partitions[::3]))
        self.await_equal(lambda: copied_after_fetch(partitions), list(partitions))

    def test_read_only(self) -> None:
        self.create_upstream()
        local = self.start("cache", {"upstream.read.only": "true"})
        self.await_mode(local, "cache")
        error, _ = local.produce(self.topic, batch([b"refused"]))
        self.assertEqual(error, KafkaError.POLICY_VIOLATION)
        self.assertEqual(self.upstream.offset(self.topic), 0)
