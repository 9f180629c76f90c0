# SPDX-License-Identifier: Apache-2.0
"""`gneiss cluster` with replicas that differ, are damaged or have a full disk."""

import contextlib
import os
import shutil
import subprocess

from confluent_kafka import Producer

from cluster_tool_case import NOT_OK, VALUES, ClusterToolCase
from compacted import Keys
from harness.cluster import SETTLE_SECONDS, broker_kinds
from harness.disks import State
from harness.nodes import Node
from harness.workload import Records
from test_bad_disks import damage
from volumes import set_aside

ABORTED_TRANSACTION = "05"  # the kind of a state key
DAMAGED = "50" + "\0" * 1000  # in one of VALUES


def ldb(node: Node, family: str, *words: str) -> str:
    program = os.environ["COMPAT_BUILD_DIR"] + "/bin/gneiss-ldb"
    store = node.place.folder / "data" / "store-00"
    command = [program, f"--db={store}", f"--column_family={family}", "--hex", *words]
    return subprocess.check_output(command, text=True)


class VerifyTest(ClusterToolCase):
    def setUp(self) -> None:
        if set(broker_kinds()) != {"gneiss"}:
            self.skipTest("other brokers cannot be verified")
        super().setUp()

    def forget_aborted_transactions(self, node: Node) -> None:
        node.stop()
        self.await_metadata(lambda seen: node.id not in [one["NodeId"] for one in seen["Brokers"]])
        self.assertIn(
            "because the broker is down: t-0", self.tool("cluster verify --topic t", NOT_OK)
        )
        for line in ldb(node, "state", "scan").splitlines():
            if line.startswith("0x02") and line[44:46] == ABORTED_TRANSACTION:
                ldb(node, "state", "delete", line.split()[0])
        self.cluster.start_and_wait(node)
        self.cluster.wait_until_complete()
        self.cluster.move_leader("t", [1, 2, 3])

    def test_a_wrong_replica_is_named_refetched_and_never_preferred(self) -> None:
        self.tool("topics --create --topic t --replica-assignment 1:2:3")
        producer = Producer(
            {"bootstrap.servers": self.bootstrap, "transactional.id": "a", "log_level": 0}
        )
        producer.init_transactions(SETTLE_SECONDS)
        for end in (producer.abort_transaction, producer.commit_transaction):
            producer.begin_transaction()
            producer.produce("t", b"value")
            producer.flush(SETTLE_SECONDS)
            end(SETTLE_SECONDS)
        self.assertIn("Partitions: 7, verified: 7,", self.tool("cluster verify"))

        self.forget_aborted_transactions(self.cluster.brokers[1])
        out = self.tool("cluster verify", NOT_OK)
        self.assertIn(
            "t-0 on broker 1 is wrong: it serves the aborted transaction at offset 0", out
        )
        self.cluster.wait_for(
            lambda: self.cluster.leader("t") != 1, "the wrong leader to hand over"
        )
        self.cluster.brokers[1].kill()
        self.cluster.start_and_wait(self.cluster.brokers[1])
        self.cluster.wait_until_complete()
        self.assertIn("Wrong replicas on broker 1", self.tool("cluster status", NOT_OK))
        self.assertIn("intact replica", self.tool("cluster refetch 2 --topic t --partition 0", 1))
        self.tool(out.partition(": gneiss ")[2].splitlines()[0])
        self.tool("cluster verify")
        self.assertEqual((self.replicas("t"), self.throttles()), ({1, 2, 3}, []))

        self.forget_aborted_transactions(self.cluster.brokers[1])
        self.cluster.start_and_wait(self.cluster.add("gneiss"))
        self.await_metadata(lambda seen: len(seen["Brokers"]) == len(self.cluster.brokers))
        self.assertIn("broker 1 differs", self.tool("cluster drain 3", NOT_OK))
        self.assertEqual(self.replicas("t"), {1, 2, 3})
        self.tool("cluster set-replication 1 --topic t")
        self.assertEqual(self.replicas("t"), {2})

    def test_traffic_and_elections_raise_no_alarm(self) -> None:
        load = self.run_beside(Records(self.cluster, "records"))
        self.run_beside(Keys(self.cluster, "keys"))
        self.await_metadata(lambda seen: "keys" in [one["Name"] for one in seen["Topics"]])
        for replicas in ([1, 2, 3], [2, 3, 1], [3, 1, 2]):
            load.wait_for_progress()
            verify = self.spawn("cluster verify")
            self.cluster.move_leader("records", replicas)
            self.finish(verify)

    def test_what_was_not_compared_is_not_consistent(self) -> None:
        self.create("t", "1:2")
        self.assertIn("Unknown topic: u", self.tool("cluster verify --topic u", 1))
        self.assertIn(
            "Not finished", self.tool("cluster verify --throttle 1000 --timeout 1", NOT_OK)
        )
        operations = "--operation Describe --operation DescribeConfigs"
        self.tool(f"acls --add --allow-principal User:* {operations} --topic t")
        self.cluster.wait_for(lambda: self.spawn("cluster verify").wait() == NOT_OK, "the ACL")
        self.assertIn("you lack Read on the topic: t-0", self.tool("cluster verify", NOT_OK))

    def test_an_offline_store_is_reported(self) -> None:
        self.create("t", "1")
        node = self.cluster.brokers[1]
        node.stop()
        shutil.rmtree(node.place.folder / "data" / "store-00")
        node.start()
        self.cluster.wait_for(
            lambda: "Offline replicas on broker 1" in self.tool("cluster status", NOT_OK),
            "a report",
        )
        self.assertIn("the replica is offline: t-0", self.tool("cluster verify", NOT_OK))

    def test_fewer_replicas_lose_nothing_to_undetected_damage(self) -> None:
        for topic in ("checked", "plain", "two"):
            self.create(topic, "1:2:3")
        damage(self.cluster.brokers[1], DAMAGED)
        self.cluster.reassign("two", [1, 2])
        self.cluster.reassign("plain", [1])
        self.cluster.wait_for(
            lambda: "plain" in set_aside(self.cluster.brokers[2], "list"), "an entry"
        )
        self.assertIn(
            "on broker 1 is damaged", self.tool("cluster set-replication 1 --topic checked")
        )
        self.assert_intact("checked")
        self.assert_intact("two")

    def test_a_drain_names_the_damage_of_an_only_replica_and_moves_the_rest(self) -> None:
        self.create("damaged", "3")
        damage(self.cluster.brokers[3], DAMAGED)
        self.create("intact", "3")
        out = self.tool("cluster drain 3 --batch-size 1", NOT_OK)
        self.assertIn("is damaged or offline (see gneiss repair): damaged-0", out)
        self.assertEqual(self.replicas("damaged"), {3})
        self.assertNotIn(3, self.replicas("intact"))
        self.assertIn("Damaged replicas on broker 3", self.tool("cluster status", NOT_OK))

    def test_balance_relieves_a_cluster_whose_disks_are_all_full(self) -> None:
        disks = [self.cluster.fit_disk(node) for node in self.cluster.brokers.values()]
        self.create("t", "1:2:3")
        with contextlib.ExitStack() as stack:
            for disk in disks:
                stack.enter_context(disk.being(State.LOW))
            for _ in disks:
                self.cluster.start_and_wait(self.cluster.add("gneiss"))
            self.cluster.wait_for(
                lambda: len(self.cluster.partitions("t")[0]["IsrNodes"]) < 3, "the ISR to shrink"
            )
            self.await_metadata(lambda seen: {4, 5, 6} <= {b["NodeId"] for b in seen["Brokers"]})
            self.assertIn("with a full disk", self.tool("cluster status", NOT_OK))
            self.tool("cluster balance")
            self.assertEqual(self.replicas("t"), {4, 5, 6})
            self.assert_intact("t")
            self.write_to("t", VALUES[0])
