# SPDX-License-Identifier: Apache-2.0
"""Partition leader, share coordinator and group coordinator change brokers under load."""

import os
import pathlib
import tempfile
from typing import Any

from harness import java_programs, share
from harness.cluster import Cluster, broker_kinds
from harness.cluster_case import ClusterCase
from work_queue import SETTINGS, WorkQueue

REPLICATED = {
    "share.coordinator.state.topic.replication.factor": 3,
    "share.coordinator.state.topic.min.isr": 2,
}


class RolesTest(ClusterCase):
    def setUp(self) -> None:
        """Each test starts its own cluster."""

    def start(self, kinds: list[str], clients: list[str]) -> None:
        scratch = tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"])
        folder = pathlib.Path(self.enterClassContext(scratch))
        # The controller checks a group's configs against its own bounds.
        self.cluster = self.enterContext(Cluster(folder, kinds, 1, SETTINGS | REPLICATED, SETTINGS))
        self.queue = WorkQueue("jobs", self.cluster.bootstrap, self.cluster.ask, folder)
        self.run_beside(self.queue).start(clients)

    def coordinator(self, key_type: int, key: str) -> int:
        def find() -> int:
            found = self.cluster.ask("FindCoordinator", 6, KeyType=key_type, CoordinatorKeys=[key])
            return 0 if share.errors(found) else found["Coordinators"][0]["NodeId"]

        return self.cluster.wait_for(find, f"the coordinator of {key}")

    def ask_group(self, api: str, version: int, **fields: Any) -> Any:
        node = self.coordinator(share.GROUP_KEY, self.queue.name)
        return self.cluster.ask(api, version, node, **fields)

    def test_each_role_fails_over(self) -> None:
        self.start(broker_kinds(), ["java:batch_optimized", "librdkafka", "franz-go"])
        queue = self.queue
        for find_broker in (
            lambda: self.cluster.leader(queue.name),
            lambda: self.coordinator(share.SHARE_KEY, f"{queue.name}:{queue.topic_id}:0"),
            lambda: self.coordinator(share.GROUP_KEY, queue.name),
        ):
            broker = self.cluster.brokers[find_broker()]
            queue.wait_for_progress()
            broker.kill()
            queue.wait_for_progress()
            broker.start()
            self.cluster.wait_until_complete()
        queue.drain_and_check(self.ask_group)

    def test_each_role_moves_to_a_java_broker_and_back(self) -> None:
        if not java_programs.is_installed():
            self.skipTest("needs Java")
        self.start([*broker_kinds()[:2], "java"], ["java:batch_optimized", "librdkafka"])
        ours, java = [1, 2, 3], [3, 1, 2]
        topics = [self.queue.name, share.STATE_TOPIC, "__consumer_offsets"]
        # One role at a time, so each kind calls the other and loads what the other has written.
        for replicas in (ours, java, ours):
            for topic in topics:
                partitions = self.cluster.partitions(self.queue.name).values()
                if any(one["LeaderId"] == java[0] for one in partitions):
                    self.queue.drain()  # Kafka drops a dead letter that it fails to write
                self.cluster.move_leader(topic, replicas)
                self.queue.wait_for_progress()
        self.queue.drain_and_check(self.ask_group)
