# SPDX-License-Identifier: Apache-2.0
"""Failover that does not wait for the end of a broker's session.

It has a cluster of its own, whose session is longer than any wait of the tests.
"""

import unittest

from harness.cluster import SETTLE_SECONDS, broker_kinds
from test_failover import FailoverCase

SESSION_MS = 10 * SETTLE_SECONDS * 1000


class FastFailoverTest(FailoverCase):
    @classmethod
    def setUpClass(cls) -> None:
        if "java" in broker_kinds():
            raise unittest.SkipTest("a Java broker waits for the session of its last run")
        cls.start_own_cluster({"broker.session.timeout.ms": SESSION_MS})

    def test_neither_a_restart_nor_a_controlled_shutdown_holds_producers_up(self) -> None:
        self.restart_leader_then_all()
        # It stays away: the controller takes no registration before the end of that session.
        self.stop_leader()
        self.assert_nothing_wrong(self.records.stop() + self.records.check())
