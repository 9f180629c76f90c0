# SPDX-License-Identifier: Apache-2.0
"""Damaged, hung and full disks of three combined nodes."""

import contextlib
import functools
import os
import re
import shlex
import subprocess
import unittest

from harness import records, share
from harness.cluster import SETTLE_SECONDS, broker_kinds
from harness.cluster_case import ClusterCase
from harness.control import page
from harness.disks import State
from harness.nodes import Node
from harness.workload import Records, create_topic, differences

SETTINGS = {
    "broker.session.timeout.ms": 9000,  # the default: a busy machine must not fence a broker
    "gneiss.log.scan.interval.ms": 0,
    "gneiss.log.dir.stall.timeout.ms": 6000,
    "replica.lag.time.max.ms": 10 * SETTLE_SECONDS * 1000,  # no leader shrinks an ISR
}
RECORDS = 12
BLOCK_BYTES = 20_000
KAFKA_STORAGE_ERROR = 56


def metric(node: Node, name: str) -> float:
    return float(re.findall(rf"^{name} (.*)", page(node, "/metrics"), re.MULTILINE)[0])


def damage(node: Node, text: str) -> None:
    """The block of an SST that has this text."""
    data = node.place.folder / "data"
    program = shlex.split(os.environ["COMPAT_BROKER"])[0]
    subprocess.run([program, "flush", f"--data_dir={data}"], check=True, capture_output=True)
    for path in data.glob("store-*/*.sst"):
        with contextlib.suppress(FileNotFoundError), open(path, "r+b") as file:
            if (at := file.read().find(text.encode())) >= 0:
                os.pwrite(file.fileno(), b"?", at)


class BadDisksTest(ClusterCase):
    @classmethod
    def setUpClass(cls) -> None:
        if "java" in broker_kinds():
            raise unittest.SkipTest("a Java broker does none of this")
        cls.start_own_cluster(SETTINGS, 3, "combined")

    def filled_topic(self, policy: str = "delete") -> str:
        """Node 1 leads it. It gets enough at once to have segments, which become SSTs."""
        topic = self.unique(policy)
        create_topic(self.bootstrap, topic, 1, configs={"cleanup.policy": policy})
        self.cluster.move_leader(topic, [1, 2, 3])
        labels = [f"<{topic} {i}>".encode() for i in range(1, RECORDS)]
        batches = [
            records.batch([one.ljust(BLOCK_BYTES)], key=b"%d" % i) for i, one in enumerate(labels)
        ]
        batches.insert(0, records.batch([bytes(100_000)], key=b"filler"))
        call = functools.partial(self.cluster.ask, node=1)
        for batch in batches:
            self.cluster.wait_for(functools.partial(self.appends, call, topic, batch), "an append")
        return topic

    @staticmethod
    def appends(call: share.Call, topic: str, batch: bytes) -> bool:
        return not share.errors(share.produce(call, topic, batch))

    def fetch_errors(self, node: int, topic: str, offset: int) -> set[int]:
        wanted = [{"Topic": topic, "Partitions": [{"FetchOffset": offset, "PartitionMaxBytes": 1}]}]
        return share.errors(self.cluster.ask("Fetch", 12, node, ReplicaId=-2, Topics=wanted))

    def await_metric(self, node: Node, name: str, least: float) -> None:
        self.cluster.wait_for(lambda: metric(node, name) >= least, f"{name} of node {node.id}")

    def isr(self, topic: str, asked: int) -> set[int]:
        return set(self.cluster.partitions(topic, asked)[0]["IsrNodes"])

    def test_the_scan_repairs_all_replicas_from_each_other(self) -> None:
        topics = [self.filled_topic("delete"), self.filled_topic("compact")]
        repairs = "gneiss_replica_repairs_total"
        before = {node: metric(node, repairs) for node in self.cluster.everyone()}
        for node in before:
            for topic in topics:
                damage(node, f"<{topic} {3 * node.id}>")
        for node, count in before.items():
            self.await_metric(node, repairs, count + len(topics))
        self.assert_nothing_wrong(differences(self.cluster, topics))

    def test_a_file_that_was_just_repaired_is_repaired_again(self) -> None:
        topic, node = self.filled_topic(), self.cluster.brokers[2]
        for record in (3, 7, 3):
            before = metric(node, "gneiss_replica_repairs_total")
            damage(node, f"<{topic} {record}>")
            self.await_metric(node, "gneiss_replica_repairs_total", before + 1)
            self.cluster.wait_until_complete()
        self.assert_nothing_wrong(differences(self.cluster, [topic]))

    def test_a_former_leader_rejoins_although_its_diverged_tail_is_damaged(self) -> None:
        topic, node = self.filled_topic(), self.cluster.brokers[1]
        self.cluster.network.cut([(2, 1), (3, 1)])
        for i in range(3):
            batch = records.batch([f"<{topic} tail {i}>".encode().ljust(70_000)])
            data = [{"Name": topic, "PartitionData": [{"Records": batch}]}]
            share.checked(self.cluster.ask("Produce", 9, 1, Acks=1, TopicData=data))
        damage(node, f"<{topic} tail 1>")
        node.kill()
        self.cluster.network.heal()
        call = functools.partial(self.cluster.ask, node=self.cluster.leader(topic))
        self.cluster.wait_for(
            lambda: self.appends(call, topic, records.batch([b"new"])), "an append"
        )
        node.start()
        self.await_log(node, f"set aside and fetched again partition={topic}")
        self.cluster.wait_until_complete()
        self.assert_nothing_wrong(differences(self.cluster, [topic]))

    def test_a_leader_hands_over_until_an_intact_replica_returns(self) -> None:
        topic = self.filled_topic()
        first, second, third = self.cluster.everyone()
        third.stop()
        self.cluster.network.cut([(1, 2), (2, 1)])
        for node in (first, second):
            damage(node, f"<{topic} 5>")
        self.cluster.network.heal()
        self.await_metric(first, "gneiss_damaged_replicas", 1)
        self.assertEqual(self.fetch_errors(1, topic, 5), {KAFKA_STORAGE_ERROR})
        self.await_log(first, "partitions fail over")
        third.start()
        self.cluster.wait_for(
            lambda: not any(self.fetch_errors(node, topic, 5) for node in (1, 2)), "the repair"
        )
        self.assert_nothing_wrong(differences(self.cluster, [topic]))

    def test_writes_go_on_without_a_hung_leader_and_a_full_follower(self) -> None:
        disk = self.cluster.fit_disk(self.cluster.brokers[3])
        idle = self.filled_topic()
        load = self.run_beside(Records(self.cluster, self.unique("load")))
        for state, replicas in ((State.HUNG, [3, 1, 2]), (State.FULL, [1, 2, 3])):
            self.cluster.move_leader(load.topic, replicas)
            load.wait_for_progress()
            with disk.being(state):
                self.cluster.wait_for(lambda: self.isr(idle, 1) == {1, 2}, "node 3 to leave")
                self.say(f"{state.name}: went on after {load.wait_for_progress():.1f} s more")
                self.assertEqual(self.isr(idle, 1), {1, 2})
            self.cluster.wait_until_complete()
        wrong = load.stop() + load.check()
        self.assert_nothing_wrong(wrong + differences(self.cluster, [load.topic]))
