# SPDX-License-Identifier: Apache-2.0
"""Groups and transactions outlive the broker that coordinates them."""

from typing import Any

from harness.cluster import Cluster
from harness.cluster_case import ClusterCase
from harness.excuses import Excuses
from harness.wire import WireClient
from harness.workload import INTERNAL, Groups, Records, Transactions, create_topic, differences
from test_absence import has_stores

GROUP, TRANSACTION = 0, 1  # kinds of coordinators
CLIENTS = 20


def coordinator_of(cluster: Cluster, kind: int, key: str) -> int:
    def found() -> int:
        answer = cluster.ask("FindCoordinator", 4, KeyType=kind, CoordinatorKeys=[key])
        (told,) = answer["Coordinators"]
        return 0 if told["ErrorCode"] else int(told["NodeId"])

    return int(cluster.wait_for(found, f"the coordinator of {key}"))


class CoordinatorsTest(ClusterCase):
    def commit(self, group: str, topic: str, offset: int) -> None:
        partition = {"PartitionIndex": 0, "CommittedOffset": offset, "CommittedMetadata": ""}
        topics = [{"Name": topic, "Partitions": [partition]}]

        def committed() -> bool:
            coordinator = coordinator_of(self.cluster, GROUP, group)
            answer = self.cluster.ask("OffsetCommit", 8, coordinator, GroupId=group, Topics=topics)
            return not answer["Topics"][0]["Partitions"][0]["ErrorCode"]

        self.cluster.wait_for(committed, f"offset {offset} to be committed")

    def test_a_coordinator_that_was_asleep_tells_no_old_offsets(self) -> None:
        """Requests wait in its sockets while another one takes its place."""
        topic, group = self.unique("asleep"), self.unique("group")
        create_topic(self.bootstrap, topic, partitions=1)
        self.commit(group, topic, 1)
        sleeper = self.cluster.brokers[coordinator_of(self.cluster, GROUP, group)]
        if not has_stores(sleeper):
            self.skipTest("a Java broker answers what it knew when it fell asleep")
        clients = [WireClient(sleeper.place.address, "test") for _ in range(CLIENTS)]
        sleeper.sleep()
        asked = {"GroupId": group, "Topics": [{"Name": topic, "PartitionIndexes": [0]}]}
        for client in clients:
            client.send("OffsetFetch", 5, asked)
        self.cluster.wait_for(
            lambda: coordinator_of(self.cluster, GROUP, group) != sleeper.id,
            f"a successor of {sleeper.id}",
        )
        self.commit(group, topic, 2)
        sleeper.wake()
        for client in clients:
            answer: Any = client.receive("OffsetFetch", 5)
            client.close()
            partitions = [one for found in answer["Topics"] for one in found["Partitions"]]
            self.assertNotIn(1, [one["CommittedOffset"] for one in partitions])

    def test_groups_and_transactions_outlive_their_coordinators(self) -> None:
        excuses = Excuses()
        records = self.run_beside(Records(self.cluster, self.unique("read")))
        groups = self.run_beside(Groups(self.cluster, records, excuses))
        transactions = self.run_beside(
            Transactions(self.cluster, self.unique("transactions"), excuses)
        )
        groups.wait_for_progress()
        keys = [(GROUP, group) for group in groups.names] + [(TRANSACTION, "writer")]
        wrong: list[str] = []
        for kind, key in keys:
            transactions.wait_for_progress()
            coordinator = coordinator_of(self.cluster, kind, key)
            committed = groups.committer.acknowledged()
            with excuses.fault():
                self.cluster.brokers[coordinator].kill()
                seconds = groups.wait_for_progress()
                wrong += groups.committer.lost(committed)
                transactions.wait_for_progress()
                self.cluster.brokers[coordinator].start()
                self.cluster.wait_until_complete()
            self.say(f"{coordinator}, coordinator of {key}, killed; commits after {seconds:.1f} s")
        wrong += records.stop() + transactions.stop() + groups.check()
        wrong += records.check() + transactions.check()
        wrong += differences(self.cluster, [records.topic, transactions.topic, *INTERNAL])
        self.assert_nothing_wrong(wrong + excuses.check())
