# SPDX-License-Identifier: Apache-2.0
"""A request does not wait for one fsync after the other."""

import re

from defaults_case import DefaultsCase
from harness.control import page


class GroupsTest(DefaultsCase):
    def fsyncs(self) -> float:
        metrics = page(self.nodes[0], "/metrics")
        counts = re.findall(r"^gneiss_store_commit_syncs_total\S* (.*)", metrics, re.MULTILINE)
        return sum(map(float, counts))

    def test_many_groups_are_deleted_with_two_fsyncs_at_most(self) -> None:
        self.deploy()
        self.create("orders")
        groups = [f"group-{number}" for number in range(50)]
        self.call("FindCoordinator", 2, Key=groups[0])
        topics = [{"Name": "orders", "Partitions": [{"CommittedOffset": 1}]}]
        for group in groups:
            self.call("OffsetCommit", 8, GroupId=group, Topics=topics)
        before = self.fsyncs()
        self.call("DeleteGroups", 2, GroupsNames=groups)
        self.assertIn(self.fsyncs() - before, (1, 2))
        self.assertEqual(self.call("ListGroups", 3)["Groups"], [])
