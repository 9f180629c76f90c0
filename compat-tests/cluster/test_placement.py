# SPDX-License-Identifier: Apache-2.0
"""Where replicas go: a broker's own defaults, and the log directories of followers."""

from cluster_tool_case import ClusterToolCase
from harness import share

REPLICA_NOT_AVAILABLE = 9


class PlacementTest(ClusterToolCase):
    def move(self, broker: int, path: str) -> list[int]:
        wanted = [{"Path": path, "Topics": [{"Name": "t", "Partitions": [0]}]}]
        return list(share.errors(self.cluster.ask("AlterReplicaLogDirs", 2, broker, Dirs=wanted)))

    def await_directory(self, broker: int, path: str) -> None:
        def places() -> list[str]:
            results = self.cluster.ask("DescribeLogDirs", 4, broker, Topics=None)["Results"]
            return [one["LogDir"] for one in results if one["Topics"]]

        self.cluster.wait_for(lambda: places() == [path], lambda: str(places()))

    def test_an_auto_created_topic_has_the_defaults_of_its_broker(self) -> None:
        own = {"num.partitions": 5, "default.replication.factor": 2}
        node = self.cluster.add("gneiss", own | {"auto.create.topics.enable": "true"})
        self.cluster.start_and_wait(node)
        self.cluster.ask(
            "Metadata", 9, node.id, Topics=[{"Name": "t"}], AllowAutoTopicCreation=True
        )
        self.await_partitions("t", bool)
        partitions = self.cluster.partitions("t", node.id).values()
        self.assertEqual([len(one["ReplicaNodes"]) for one in partitions], [2] * 5)

    def test_a_follower_arrives_in_a_chosen_directory_and_moves_on(self) -> None:
        node = self.cluster.add("gneiss")
        first, second = (str(node.place.folder / name) for name in ("data", "data-2"))
        node.set_flag("data_dir", f"{first},{second}")
        self.cluster.start_and_wait(node)
        self.create("t", "1")
        self.cluster.wait_until_complete()
        self.assertEqual(self.move(node.id, second), [REPLICA_NOT_AVAILABLE])
        self.cluster.reassign("t", [1, node.id])
        self.await_directory(node.id, second)
        self.cluster.wait_for(lambda: not self.move(node.id, first), "the move to begin")
        self.await_directory(node.id, first)
        self.cluster.move_leader("t", [node.id, 1])
        self.assert_intact("t")
