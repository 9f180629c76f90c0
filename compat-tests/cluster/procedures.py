# SPDX-License-Identifier: Apache-2.0
"""The runbooks of docs/cluster/, as faults for three combined nodes under load."""

import shutil
from collections.abc import Callable

from harness.cluster import START_SECONDS, Cluster
from harness.nodes import kill_together
from harness.runbook import Runbook


class Procedures:
    """Each kind begins and ends with all replicas in the ISR. Threads: the cluster's."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster

    def kinds(self) -> list[Callable[[], str]]:
        return [
            self.replace_node,
            self.restart_in_turn,
            self.change_voters,
            self.grow_and_shrink,
            self.recover_from_survivor,
            self.recover_from_backup,
        ]

    def replace_node(self) -> str:
        self._begin("replace-node.md").follow("Steps")
        return self._end("node 3 was replaced")

    def restart_in_turn(self) -> str:
        page = self._begin("rolling-upgrade.md")
        page.words["ok-to-stop"] = "ok-to-stop --ignore-unreplicated"  # topics of earlier tests
        page.follow("Steps", slice(1))
        return self._end("all nodes were restarted in turn")

    def change_voters(self) -> str:
        page = self._begin("change-voters.md")
        fourth = self._cluster.add_controller()
        page.follow("Add a voter")
        page.follow("Remove a voter")
        self._cluster.remove(fourth)
        shutil.rmtree(fourth.place.folder)
        return self._end("a voter was added and removed")

    def grow_and_shrink(self) -> str:
        page = self._begin("resize.md")
        added = [self._cluster.add_controller() for _ in range(2)]
        page.follow("Grow")
        page.follow("Shrink")
        for node in added:
            self._cluster.remove(node)
            shutil.rmtree(node.place.folder)
        return self._end("the cluster grew to five nodes and shrank again")

    def recover_from_survivor(self) -> str:
        page = self._begin("lost-majority.md")
        kill_together(self._cluster.everyone())
        for lost in (2, 3):
            self._cluster.replace_disk(self._cluster.brokers[lost])
        return self._recover(page, "a survivor")

    def recover_from_backup(self) -> str:
        page = self._begin("lost-majority.md")
        first, *others = self._cluster.everyone()
        kill_together(others)  # nothing is acknowledged after the backup
        backup = self._cluster.folder / "backup"
        page.run(f"gneiss snapshot --data_dir={first.place.folder / 'data'} --to={backup}")
        first.kill()
        page.follow("From a backup")
        shutil.rmtree(backup)
        return self._recover(page, "a backup")

    def _recover(self, page: Runbook, source: str) -> str:
        page.follow("From a surviving voter")
        self._cluster.wait_until_complete(START_SECONDS)
        page.follow("End the recovery")
        return self._end(f"the cluster was recovered from {source}")

    def _begin(self, name: str) -> Runbook:
        self._cluster.active_controller()
        self._cluster.wait_until_complete(START_SECONDS)
        return Runbook(self._cluster, name)

    def _end(self, what: str) -> str:
        self._cluster.wait_until_complete(START_SECONDS)
        return f"{what}, by the runbook"
