# SPDX-License-Identifier: Apache-2.0
"""A Java broker joins, and leads what the others follow, and the other way round."""

from harness.cluster_case import ClusterCase
from harness.excuses import Excuses
from harness.nodes import Node
from harness.workload import INTERNAL, Groups, Records, Transactions, differences
from streams_group import StreamsGroup


class MixedTest(ClusterCase):
    java: Node

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.java = cls.cluster.add("java")  # it stays for the tests that follow

    def test_topics_and_their_coordinators_move_there_and_back_under_load(self) -> None:
        first, second, third, *_ = self.cluster.brokers
        excuses = Excuses()
        records = self.run_beside(Records(self.cluster, self.unique("moved")))
        groups = self.run_beside(Groups(self.cluster, records, excuses))
        transactions = self.run_beside(
            Transactions(self.cluster, self.unique("moved-whole"), excuses)
        )
        topics = [records.topic, transactions.topic, *INTERNAL]
        wrong: list[str] = []

        def wait_for_all() -> None:
            for load in (records, groups, transactions):
                load.wait_for_progress()

        wait_for_all()
        for replicas in ([self.java.id, first, second], [third, first, second]):
            committed = groups.committer.acknowledged()
            with excuses.fault():
                for topic in topics:
                    self.cluster.move_leader(topic, replicas)
                wait_for_all()
            wrong += groups.committer.lost(committed)
        wrong += records.stop() + transactions.stop()
        wrong += groups.check() + records.check() + transactions.check() + excuses.check()
        self.assert_nothing_wrong(wrong + differences(self.cluster, topics[:2]))

    def test_streams_group_moves_there_and_back_during_rebalances(self) -> None:
        first, second, *_ = self.cluster.brokers
        java, ours = [self.java.id, first, second], [first, self.java.id, second]
        group = StreamsGroup(self.cluster, self.unique("application"))
        group.move(ours)
        group.join("a")
        group.settle()
        for old, new, replicas in (("a", "b", java), ("b", "c", ours), ("c", "d", java)):
            group.join(new)
            group.begin_revocation(old)
            before = group.describe()
            group.move(replicas)
            self.assertEqual(group.describe(), before)
            group.heartbeat(new)
            self.assertEqual(group.tasks(new, "ActiveTasks"), [], "they are not revoked yet")
            group.settle()
            # Each kind hashes topics in its own way, which raises the epoch but moves no task.
            self.assertEqual(
                [member["Assignment"] for member in group.describe()["Members"]],
                [member["TargetAssignment"] for member in before["Members"]],
            )
            self.assertEqual(len(group.tasks(new, "ActiveTasks")), 2)
            self.assertEqual(group.tasks(new, "ActiveTasks"), group.tasks(old, "StandbyTasks"))
            group.leave(old)
            group.settle()
        group.leave("d")
        group.move(ours)
        group.delete()
        group.move(java)
        self.assertFalse(group.exists())
        group.join("e")
        group.settle()
        before = group.describe()
        group.move(ours)
        self.assertEqual(group.describe(), before)  # with a topology that Kafka has written

    def test_leadership_goes_back_and_forth_between_the_kinds(self) -> None:
        java = self.java
        first, second, *_ = self.cluster.brokers
        records = self.run_beside(Records(self.cluster, self.unique("mixed")))
        orders = [(java.id, first, second), (first, java.id, second)]
        for leader, *others in [*orders, *orders]:
            self.cluster.move_leader(records.topic, [leader, *others])
            records.wait_for_progress()
        for leader, *others in orders:
            self.cluster.move_leader(records.topic, [leader, *others])
            records.wait_for_progress()
            self.cluster.brokers[leader].kill()
            seconds = records.wait_for_progress()
            self.say(f"leader {leader} of {leader, *others} killed, went on in {seconds:.1f} s")
            self.cluster.brokers[leader].start()
            self.cluster.wait_until_complete()
        wrong = records.stop()
        wrong += records.check()
        self.assert_nothing_wrong(wrong + differences(self.cluster, [records.topic]))
