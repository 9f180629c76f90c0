# SPDX-License-Identifier: Apache-2.0
"""A broker that is told that it has 256 MB, by `ulimit -m`, which needs no cgroup."""

import os
import pathlib
import re
from typing import Any

from harness import crowds, records, share
from harness.crowds import MEGABYTE
from harness.waiting import wait_until
from overload_case import SECONDS, OverloadCase

LIMIT = 256 * MEGABYTE
PARTITIONS = 20
MESSAGE_TOO_LARGE = 10


class MemoryTest(OverloadCase):
    def setUp(self) -> None:
        super().setUp()
        settings = ["log.retention.check.interval.ms=500", "log.cleaner.backoff.ms=100"]
        self.start(*settings, before=["prlimit", f"--rss={LIMIT}"])

    def test_a_thousand_slow_consumers_of_tiny_batches(self) -> None:
        self.create("t", PARTITIONS)
        self.fill("t", PARTITIONS, records.batch([bytes(100)]), 6000)
        self.consume(read_rate=30_000)

    def test_a_thousand_consumers_of_large_batches_in_compressed_files(self) -> None:
        compression = {
            "gneiss_storage_compression": "zstd",
            "gneiss_storage_compression_lag_ms": "0",
        }
        self.create("t", PARTITIONS, **compression)
        self.fill("t", PARTITIONS, records.batch([os.urandom(500) * 1000]), 4)
        self.broker.stop()  # which leaves all records in SSTs
        self.broker.start()
        wait_until(self.is_compressed, "compressed files", SECONDS, retry_on=(FileNotFoundError,))
        self.consume(read_rate=2_000_000)
        self.assertGreater(self.metric("gneiss_queue_started_total", queue="response_memory"), 0)

    def test_the_log_cleaner_processes_the_largest_batch_that_is_accepted(self) -> None:
        self.create(
            "t", 1, cleanup_policy="compact", segment_ms="100", min_cleanable_dirty_ratio="0"
        )

        def produce(count: int) -> set[int]:
            new = [records.NewRecord(b"%d" % i, bytes(MEGABYTE)) for i in range(count)]
            fields = crowds.produce_fields("t", records.batch_of(new, compressed=True))
            return share.errors(self.client.call("Produce", crowds.PRODUCE_VERSION, **fields))

        def records_in_first_batch() -> int:
            self.assertFalse(produce(1))
            fetched: Any = self.call(
                "Fetch", crowds.FETCH_VERSION, **crowds.fetch_fields({"t": [0]})
            )
            return int.from_bytes(fetched["Responses"][0]["Partitions"][0]["Records"][57:61], "big")

        largest = LIMIT // 8 // MEGABYTE - 1
        self.assertEqual(produce(largest + 1), {MESSAGE_TOO_LARGE})
        self.assertFalse(produce(largest))
        wait_until(lambda: records_in_first_batch() == largest - 1, "compaction", SECONDS, 0.3)

    def is_compressed(self) -> bool:
        return sum(path.stat().st_size for path in self.folder.rglob("*.sst")) < MEGABYTE

    def consume(self, read_rate: int) -> None:
        fields = crowds.fetch_fields({"t": range(PARTITIONS)})
        crowd = self.crowd(
            self.broker.port, crowds.frame("Fetch", crowds.FETCH_VERSION, fields), 1000
        )
        status = pathlib.Path(f"/proc/{self.broker.pid}/status")

        def all_get_records() -> bool:
            kilobytes = re.findall(r"RssAnon:\s+(\d+)", status.read_text(encoding="ascii"))
            self.assertLess(int(kilobytes[0]) * 1024, LIMIT * 3 / 4)
            self.assertEqual(crowd.disconnected, 0)
            return all(one.largest_response > 100 * PARTITIONS for one in crowd.members)

        self.assertTrue(crowd.run(all_get_records, SECONDS, read_rate))
        crowd.close()
        wait_until(lambda: self.metric("gneiss_response_memory_bytes") == 0, "free memory", SECONDS)
