# SPDX-License-Identifier: Apache-2.0
"""kafka-reassign-partitions and kafka-leader-election on several brokers. Gneiss's tools and
Kafka's have to print the same."""

import collections
import json
import os

from harness import tools
from harness.cluster_case import ClusterCase
from harness.seeds import random_bytes


class NativeToolsTest(ClusterCase):
    code_of_a_missed_target = 1

    @classmethod
    def new_runner(cls) -> tools.NativeRunner | tools.ToolRunner:
        return tools.NativeRunner(os.environ["COMPAT_BUILD_DIR"] + "/bin/gneiss-tools")

    @classmethod
    def setUpClass(cls) -> None:
        cls.start_own_cluster({})
        cls.tools = cls.new_runner()
        cls.addClassCleanup(cls.tools.close)

    def tool(self, command: str, expect: int = 0) -> str:
        name, *arguments = command.split()
        if "--bootstrap-controller" not in arguments:
            arguments += ["--bootstrap-server", self.bootstrap]
        code, out, err = self.tools.run(name, arguments, b"")
        self.assertEqual(code, expect, out + err)
        return out

    def await_output(self, command: str, text: str) -> None:
        self.wait_until(lambda: text in self.tool(command), f"{text!r} from {command}")

    def topic_on(self, assignment: str) -> str:
        topic = self.unique("moved")
        self.tool(
            f"topics --create --topic {topic} --replica-assignment {assignment} "
            "--config min.insync.replicas=1"
        )
        self.wait_until(
            lambda: all(self.cluster.partitions(topic, one) for one in self.cluster.brokers), topic
        )
        return topic

    def file_with(self, **content: object) -> str:
        file = self.cluster.folder / self.unique("json")
        file.write_text(json.dumps(content))
        return str(file)

    def reassignment(self, topic: str, *replicas: int) -> str:
        file = self.file_with(partitions=[{"topic": topic, "partition": 0, "replicas": replicas}])
        return f"reassign-partitions --reassignment-json-file {file} "

    def test_a_generated_plan_empties_a_broker(self) -> None:
        topic = self.topic_on("1:2,1:3,1:2,1:3")
        file = self.file_with(topics=[{"topic": topic}])
        generate = f"reassign-partitions --generate --topics-to-move-json-file {file} --broker-list"
        self.assertIn("factor of 2 cannot be reached", self.tool(f"{generate} 3", expect=1))
        proposed = json.loads(self.tool(f"{generate} 2,3").splitlines()[-1])
        placed = collections.Counter(tuple(one["replicas"]) for one in proposed["partitions"])
        self.assertEqual(placed, {(2, 3): 2, (3, 2): 2})
        move = f"reassign-partitions --reassignment-json-file {self.file_with(**proposed)} "
        self.tool(move + "--execute")
        self.await_output(
            move + "--verify",
            "".join(f"Reassignment of partition {topic}-{n} is completed.\n" for n in range(4))
            + "\nClearing broker-level throttles on brokers 1,2,3\n",
        )

    def test_a_throttled_move_is_listed_changed_and_cancelled(self) -> None:
        topic = self.topic_on("1")
        self.write_to(topic, *(random_bytes(500_000) for _ in range(20)))
        move = self.reassignment(topic, 2)
        self.assertIn("limit was set to 1000 B/s\n", self.tool(move + "--execute --throttle 1000"))
        self.await_partitions(topic, lambda found: found[0]["ReplicaNodes"] == [2, 1])
        controllers = f" --bootstrap-controller {self.cluster.quorum}"
        for where in ("", controllers):
            self.assertEqual(
                self.tool("reassign-partitions --list" + where),
                "Current partition reassignments:\n"
                f"{topic}-0: replicas: 2,1. adding: 2. removing: 1.\n",
            )
        self.assertTrue(self.tool(move + "--verify").endswith(" is still in progress.\n\n"))
        self.assertIn("Use --additional", self.tool(move + "--execute", expect=1))
        self.tool(move + "--execute --additional --throttle 2000")
        self.await_output(
            "configs --describe --broker 2", "follower.replication.throttled.rate=2000"
        )
        self.assertEqual(
            self.tool(move + "--cancel --preserve-throttles" + controllers),
            f"Successfully cancelled partition reassignment for: {topic}-0\n"
            "None of the specified partition moves are active.",
        )
        configs = f"configs --describe --topic {topic}"
        self.await_output(configs, "leader.replication.throttled.replicas=0:1 ")
        self.await_output(configs, "follower.replication.throttled.replicas=0:2 ")
        self.await_output("reassign-partitions --list", "No partition reassignments found.")
        self.await_partitions(topic, lambda found: found[0]["ReplicaNodes"] == [1])
        verified = self.tool(move + "--verify", expect=self.code_of_a_missed_target)
        self.assertIn("but replica set is 1 rather than 2.", verified)
        self.wait_until(lambda: "throttled" not in self.tool(configs), "no throttle")

    def test_the_replication_factor_can_be_protected(self) -> None:
        topic = self.topic_on("1")
        move = self.reassignment(topic, 1, 2)
        out = self.tool(move + "--execute --disallow-replication-factor-change", expect=1)
        self.assertIn(f"Error reassigning partition(s):\n{topic}-0: ", out)

    def test_a_preferred_leader_is_elected_once_it_is_back(self) -> None:
        topic = self.topic_on("3:2")
        elect = f"leader-election --election-type preferred --topic {topic} --partition 0"
        self.cluster.brokers[3].stop()
        self.assertIn(
            f"Error completing leader election (PREFERRED) for partition: {topic}-0: "
            "org.apache.kafka.common.errors.PreferredLeaderNotAvailableException: ",
            self.tool(elect, expect=1),
        )
        self.setUp()
        self.assertEqual(
            self.tool(elect),
            f"Successfully completed leader election (PREFERRED) for partitions {topic}-0\n",
        )
        self.wait_until(lambda: self.cluster.leader(topic) == 3, "the preferred leader")

    def test_an_unclean_election_takes_a_replica_that_is_out_of_sync(self) -> None:
        topic = self.topic_on("3:2")
        self.cluster.brokers[2].stop()
        self.cluster.brokers[3].stop()
        self.cluster.start_and_wait(self.cluster.brokers[2])
        self.assertEqual(
            self.tool(f"leader-election --election-type unclean --topic {topic} --partition 0"),
            f"Successfully completed leader election (UNCLEAN) for partitions {topic}-0\n",
        )
        self.assertEqual(self.cluster.leader(topic), 2)


class KafkaToolsTest(NativeToolsTest):
    code_of_a_missed_target = 0

    @classmethod
    def new_runner(cls) -> tools.NativeRunner | tools.ToolRunner:
        return tools.ToolRunner()
