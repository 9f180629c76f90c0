# SPDX-License-Identifier: Apache-2.0
"""Backups go on during a rolling upgrade from COMPAT_OTHER_BROKER."""

import os
import unittest

import test_tiered
from harness import backup
from harness.stored import read_partitions
from harness.workload import create_topic

TOPICS = {"plain": {}, "tiered": test_tiered.TIERED}


@unittest.skipUnless(os.environ.get("COMPAT_OTHER_BROKER"), "COMPAT_OTHER_BROKER is not set")
class BackupUpgradeTest(test_tiered.TieredClusterCase):
    broker_kind = "other"

    def restored(self) -> list[list[bytes]]:
        broker = self.restore("--restore", "--set=gneiss.remote.read.only=true")
        found = [read_partitions(broker.bootstrap, topic, 1)[0] for topic in TOPICS]
        broker.stop()
        return [[value for _, value in records] for records in found]

    def test_each_leader_continues_the_backup_of_the_other_version(self) -> None:
        for topic, configs in TOPICS.items():
            create_topic(self.bootstrap, topic, 1, 3, configs)
        self.cluster.wait_for(
            lambda: (
                (self.bucket / "catalog").exists()
                and b"tiered" in (self.bucket / "catalog").read_bytes()
            ),
            "the catalog",
        )
        sent: list[bytes] = []
        for upgraded in self.cluster.brokers.values():
            for leader in self.cluster.brokers:
                sent.append(b"%d" % len(sent))
                for topic in TOPICS:
                    self.cluster.move_leader(topic, sorted(self.cluster.brokers, key=leader.__ne__))
                    self.write_to(topic, sent[-1])
                self.cluster.wait_for(lambda: self.restored() == [sent, sent], "the uploads")
            upgraded.stop()
            upgraded.set_program("gneiss")
            upgraded.start()
            self.cluster.wait_until_complete()
        backup.run(self.bootstrap, "verify", "--read-data")
        self.assertEqual(self.restored(), [sent, sent])
