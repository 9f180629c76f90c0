# SPDX-License-Identifier: Apache-2.0
"""The metrics of controllers and of replication follow the state of three combined nodes."""

import re
from collections.abc import Mapping

from harness.cluster_case import ClusterCase
from harness.control import page
from harness.workload import create_topic


class MetricsTest(ClusterCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.start_own_cluster({}, 3, "combined", ["gneiss"] * 3)

    def await_metrics(self, node: int, expected: Mapping[str, int]) -> None:
        def found() -> dict[str, float]:
            text = page(self.cluster.brokers[node], "/metrics")
            series = dict(re.findall(r"^gneiss_(\S+) (\S+)$", text, re.MULTILINE))
            return {name: float(series.get(name, "nan")) for name in expected}

        self.cluster.wait_for(lambda: found() == expected, lambda: f"{expected}, not {found()}")

    def test_before_and_after_the_loss_of_a_node(self) -> None:
        active = self.cluster.active_controller()
        follower, stopped = (one for one in self.cluster.brokers if one != active)
        create_topic(self.bootstrap, "t", 2, 3)
        self.cluster.move_leader("t", [active, follower, stopped])
        self.write_to("t", b"a")
        self.await_metrics(
            active,
            {
                'raft_state{state="leader"}': 1,
                "raft_voters": 3,
                "controller_active": 1,
                "controller_active_brokers": 3,
                "controller_fenced_brokers": 0,
                "controller_topics": 1,
                "controller_partitions": 2,
                "controller_offline_partitions": 0,
                "controller_imbalanced_partitions": 0,
                "controller_metadata_errors_total": 0,
                'replicated_partitions{state="under_replicated"}': 0,
            },
        )
        self.await_metrics(
            follower,
            {'raft_state{state="follower"}': 1, "raft_leader": active, "controller_active": 0},
        )
        self.cluster.brokers[stopped].kill()
        self.await_metrics(
            active,
            {
                "controller_active_brokers": 2,
                "controller_fenced_brokers": 1,
                "controller_unclean_elections_total": 0,
                'replicated_partitions{state="under_replicated"}': 2,
                'replicated_partitions{state="under_min_isr"}': 0,
            },
        )
