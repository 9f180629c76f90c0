# SPDX-License-Identifier: Apache-2.0
"""Upgrades of three nodes from COMPAT_OTHER_BROKER."""

import os
import unittest

from harness.cluster_case import ClusterCase
from harness.excuses import Excuses
from harness.workload import Groups, Records, Transactions, differences


@unittest.skipUnless(os.environ.get("COMPAT_OTHER_BROKER"), "COMPAT_OTHER_BROKER is not set")
class RollingUpgradeTest(ClusterCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.start_own_cluster({}, 3, "combined", ["other"] * 3)

    def test_nothing_is_lost_on_the_way_up(self) -> None:
        excuses = Excuses()
        records = self.run_beside(Records(self.cluster, self.unique("records")))
        groups = self.run_beside(Groups(self.cluster, records, excuses))
        transactions = self.run_beside(Transactions(self.cluster, self.unique("ledger"), excuses))

        def wait_for_progress() -> None:
            records.wait_for_progress()
            groups.wait_for_progress()
            transactions.wait_for_progress()

        wait_for_progress()
        for node in self.cluster.everyone():
            others = [one for one in self.cluster.brokers if one != node.id]
            with excuses.fault():
                node.stop()
                records.wait_for_progress()
                node.set_program("gneiss")
                node.start()
                self.cluster.wait_until_complete()
                self.cluster.move_leader(records.topic, [node.id, *others])
                wait_for_progress()
            self.say(f"node {node.id} runs {os.readlink(f'/proc/{node.pid}/exe')}")
        wrong = records.stop() + transactions.stop()
        wrong += records.check() + transactions.check() + groups.check() + excuses.check()
        topics = [records.topic, transactions.topic]
        self.assert_nothing_wrong(wrong + differences(self.cluster, topics))
