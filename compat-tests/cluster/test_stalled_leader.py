# SPDX-License-Identifier: Apache-2.0
"""A leader's disk stalls past the failover, and recovers while its producers still wait."""

import contextlib
import unittest

from confluent_kafka import KafkaException

from harness.cluster import broker_kinds
from harness.cluster_case import ClusterCase
from harness.disks import State
from harness.stored import check_partition, read_partitions
from harness.workload import WRITER_PAUSE_SECONDS, create_topic, differences
from harness.writers import Writer

SETTINGS = {
    "broker.session.timeout.ms": 9000,  # the default: a busy machine must not fence a broker
    "gneiss.log.dir.stall.timeout.ms": 4000,
}
# Far more than the stalled requests have, so that the new high watermark passes their offsets.
LATER_RECORDS = 200


class StalledLeaderTest(ClusterCase):
    @classmethod
    def setUpClass(cls) -> None:
        if "java" in broker_kinds():
            raise unittest.SkipTest("a Java broker does not detect a hung disk")
        cls.start_own_cluster(SETTINGS, 3, "combined")

    def start_writer(self, name: str, topic: str, records: int) -> Writer:
        """Returns when so many are acknowledged."""
        bootstrap = self.cluster.brokers[1].place.relay
        writer = Writer(name, bootstrap, topic, 1, True, "none", WRITER_PAUSE_SECONDS)
        writer.start()
        self.run_beside(writer)
        self.cluster.wait_for(lambda: writer.acknowledged_count() >= records, f"writes of {name}")
        return writer

    def test_every_acknowledged_record_is_in_the_log(self) -> None:
        node, topic = self.cluster.brokers[3], self.unique("orders")
        disk = self.cluster.fit_disk(node)
        create_topic(self.bootstrap, topic, 1)
        self.cluster.move_leader(topic, [3, 1, 2])
        writers = [self.start_writer("waiting", topic, 10)]
        with disk.being(State.HUNG):
            self.await_partitions(topic, lambda partitions: partitions[0]["LeaderId"] in (1, 2))
            writers.append(self.start_writer("later", topic, LATER_RECORDS))
        for writer in writers:
            with contextlib.suppress(KafkaException):  # a loss is fatal; the check describes it
                self.assertEqual((writer.stop(), writer.failed), (0, 0))
        wrong = differences(self.cluster, [topic])
        wrong += check_partition(0, read_partitions(self.bootstrap, topic, 1)[0], writers)
        self.assert_nothing_wrong(wrong)
        self.assertEqual([writer.fatal for writer in writers], [None, None])
        self.assertNotIn("truncating committed records", node.log.read_text(errors="replace"))
