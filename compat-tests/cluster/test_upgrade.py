# SPDX-License-Identifier: Apache-2.0
"""Upgrades of three nodes from COMPAT_OTHER_BROKER, and back."""

import contextlib
import os
import unittest

from cluster_tool_case import NOT_OK, ClusterToolCase
from harness.cluster_case import ClusterCase
from harness.excuses import Excuses
from harness.wire import WireClient
from harness.workload import Groups, Records, Transactions, differences

MARK_WRONG = 4  # in protocol/replica_checks.h


@unittest.skipUnless(os.environ.get("COMPAT_OTHER_BROKER"), "COMPAT_OTHER_BROKER is not set")
class RollingUpgradeTest(ClusterCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.start_own_cluster({}, 3, "combined", ["other"] * 3)

    def test_nothing_is_lost_on_the_way_up_or_back(self) -> None:
        excuses = Excuses()
        records = self.run_beside(Records(self.cluster, self.unique("records")))
        groups = self.run_beside(Groups(self.cluster, records, excuses))
        transactions = self.run_beside(Transactions(self.cluster, self.unique("ledger"), excuses))

        def wait_for_progress() -> None:
            records.wait_for_progress()
            groups.wait_for_progress()
            transactions.wait_for_progress()

        wait_for_progress()
        for kind in ("gneiss", "other"):
            for node in self.cluster.everyone():
                others = [one for one in self.cluster.brokers if one != node.id]
                with excuses.fault():
                    node.stop()
                    records.wait_for_progress()
                    node.set_program(kind)
                    node.start()
                    self.cluster.wait_until_complete()
                    self.cluster.move_leader(records.topic, [node.id, *others])
                    wait_for_progress()
                self.say(f"node {node.id} runs {os.readlink(f'/proc/{node.pid}/exe')}")
        wrong = records.stop() + transactions.stop()
        wrong += records.check() + transactions.check() + groups.check() + excuses.check()
        topics = [records.topic, transactions.topic]
        self.assert_nothing_wrong(wrong + differences(self.cluster, topics))


@unittest.skipUnless(os.environ.get("COMPAT_OTHER_BROKER"), "COMPAT_OTHER_BROKER is not set")
class StoredMarksTest(ClusterToolCase):
    def test_the_other_build_serves_a_marked_replica_and_keeps_the_mark(self) -> None:
        self.create("t", "1:2:3")
        node = self.cluster.brokers[1]
        with contextlib.closing(WireClient(node.place.address, "test")) as tool:
            tool.call("ApiVersions", 3, ClientSoftwareName="gneiss", ClientSoftwareVersion="1")
            response = tool.call("CheckReplica", 0, Topic="t", Check=MARK_WRONG)
        self.assertEqual(response["ErrorCode"], 0)
        for kind in ("other", "gneiss"):
            node.stop()
            node.set_program(kind)
            self.cluster.start_and_wait(node)
            self.cluster.wait_until_complete()
            self.cluster.move_leader("t", [1, 2, 3])
            self.assert_intact("t")
        self.assertIn("Wrong replicas on broker 1", self.tool("cluster status", NOT_OK))
