# SPDX-License-Identifier: Apache-2.0
"""Another program takes all space. XFS then refuses new files too."""

import time

from harness.raw_producer import RawProducer
from harness.records import NewRecord
from volume_case import VolumeCase

ROUNDS = 3
FULL_SECONDS = 5  # for a flush, and several attempts to resume


class FullDiskTest(VolumeCase):
    def test_reads_go_on_and_writes_resume(self) -> None:
        """A deleted topic leaves a range tombstone, and log compaction then needs a new WAL."""
        self.deploy(1, {})
        self.create_topic("kept", flush_messages="1")
        producer = RawProducer(self.call)
        values = [b"first"]
        producer.send("kept", NewRecord(None, values[-1]))
        for number in range(ROUNDS):
            deleted, compacted = f"deleted-{number}", f"compacted-{number}"
            self.create_topic(deleted)
            producer.send(deleted, NewRecord(None, b"value"))
            self.call("DeleteTopics", 4, TopicNames=[deleted], TimeoutMs=30_000)
            self.create_topic(compacted, cleanup_policy="compact", segment_ms="1000")
            producer.send(compacted, NewRecord(b"key", b"old"), NewRecord(b"key", b"new"))
            end = time.monotonic() + FULL_SECONDS
            while time.monotonic() < end:
                self.volumes[0].fill()  # also what the broker frees
                self.assertEqual(self.read_committed("kept"), values)
            self.volumes[0].filler.unlink()
            values.append(b"%d" % number)
            producer.send("kept", NewRecord(None, values[-1]))
        self.cut_power()
        self.assertEqual(self.read_committed("kept"), values)
