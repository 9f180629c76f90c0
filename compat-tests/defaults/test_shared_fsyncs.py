# SPDX-License-Identifier: Apache-2.0
"""A request does not wait for one fsync after the other."""

import concurrent.futures
import contextlib
import functools
import re

from defaults_case import DefaultsCase
from harness import records
from harness.control import page
from harness.disks import State
from harness.raw_producer import list_offset, produce
from harness.wire import WireClient

ANY_REPLICA = -2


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


class ReplicasTest(DefaultsCase):
    size = 3

    def test_followers_fsync_while_the_leader_does(self) -> None:
        self.deploy(has_faulty_disks=True)
        for topic, first in (("quiet", b"small"), ("busy", bytes(100_000))):
            self.create(topic)
            self.write(topic, [first])
            leader = self.nodes[self.partition(topic)["LeaderId"] - 1]
            client = WireClient(leader.place.address, "producer")
            with contextlib.closing(client), concurrent.futures.ThreadPoolExecutor() as threads:
                with self.deployment.disks[leader].being(State.FSYNCS_HUNG):
                    batch = records.batch([b"second"])
                    sent = threads.submit(produce, client.call, topic, batch, TimeoutMs=60_000)
                    for node in set(self.nodes) - {leader}:
                        ask = functools.partial(self.deployment.ask, node)
                        end = functools.partial(list_offset, ask, topic, replica=ANY_REPLICA)
                        self.await_equal(end, 2)
                    ask = functools.partial(self.deployment.ask, leader)
                    self.assertEqual(list_offset(ask, topic), 1)
                    self.assertFalse(sent.done())
                self.assertEqual(sent.result()["ErrorCode"], 0)
            self.assertEqual(self.read(topic), [first, b"second"])
