# SPDX-License-Identifier: Apache-2.0
"""Stalls that end around each timeout, while clients wait for all that a log acknowledges.

COMPAT_STALLS=REGEX selects stalls by name, and COMPAT_SHARD=I/N a part of those.
"""

import contextlib
import dataclasses
import itertools
import os
import pathlib
import random
import re
import shutil
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any

import stall_matrix
from harness import share
from harness.cluster import PREFERRED, SETTLE_SECONDS, Cluster, broker_kinds
from harness.cluster_case import ClusterCase
from harness.deployment import UnavailableError
from harness.disks import Disk, State
from harness.nodes import Node, Place, kill_together
from harness.ports import hold_port
from harness.seeds import chosen_seed
from harness.shards import shard
from harness.waiting import wait_until
from harness.workload import differences
from stall_client import Client, Endpoint
from stall_matrix import Stall, across_leader_changes, around_timeouts
from stall_states import COMMITTED_TOPIC, MetadataChanges, OffsetCommits, Schemas
from stall_topics import BusyRecords, ConditionalAppends, SharedRecords, TopicWorkload, Transactions
from stall_workload import client_loop

SETTINGS = {
    **stall_matrix.SETTINGS,
    "offsets.topic.num.partitions": 1,
    "transaction.state.log.num.partitions": 1,
    "share.coordinator.state.topic.num.partitions": 1,
    "schema.registry.listeners": "",  # each node gets its own
}
SHARE_GROUP = {"share.auto.offset.reset": "earliest", "share.delivery.count.limit": "10"}
STATES = {"write": State.WRITES_HUNG, "fsync": State.FSYNCS_HUNG, "read": State.READS_HUNG}
# There is no failover if a busy machine has taken another replica out of the ISR.
FAILOVER_SECONDS_MAX = 15


def neighbor(node: Node) -> int:
    return node.id % 3 + 1


def selected(stalls: Iterable[Stall]) -> list[Stall]:
    named = [one for one in stalls if re.search(os.environ.get("COMPAT_STALLS", ""), str(one))]
    part = named[shard(os.environ.get("COMPAT_SHARD", "1/1"))]
    return random.Random(chosen_seed()).sample(part, len(part))


class DirectCluster(Cluster):
    """Without relays, which would take more CPU than the nodes."""

    def place(self, node: int) -> Place:
        place = super().place(node)
        return dataclasses.replace(place, relay_port=place.port)


class StallCase(ClusterCase):
    settings: Mapping[str, object] = {**SETTINGS, **stall_matrix.LONG_WRITES}

    def setUp(self) -> None:
        if "java" in broker_kinds():
            self.skipTest("a Java broker has neither conditional append nor a registry")
        scratch = tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"])
        folder = pathlib.Path(self.enterClassContext(scratch))
        self.cluster = DirectCluster(
            folder, broker_kinds(), 3, self.settings, controller_kind="combined"
        )
        self.disks = {node: Disk(node.place.folder) for node in self.cluster.everyone()}
        endpoints = []
        for node, disk in self.disks.items():
            registry = self.enterContext(hold_port("127.0.0.1")).getsockname()
            node.set_flag("set=schema.registry.listeners", "http://%s:%d" % registry)
            node.environment = disk.environment
            endpoints.append(Endpoint(node.id, node.place.listener, registry))
        self.enterContext(self.cluster)
        self.workloads = [
            SharedRecords(COMMITTED_TOPIC, endpoints),
            BusyRecords("busy", endpoints),
            ConditionalAppends("conditional", endpoints),
            Transactions("transactions1", endpoints, 1),
            Transactions("transactions2", endpoints, 2),
            OffsetCommits("commits", endpoints),
            MetadataChanges("metadata", endpoints),
            Schemas("schemas", endpoints),
        ]
        self.topics = [one for one in self.workloads if isinstance(one, TopicWorkload)]
        self.on_loop = self.enterContext(client_loop())
        self.addCleanup(self.stop_workloads)

        def call(api: str, version: int, **fields: Any) -> Any:
            return self.on_loop(self.workloads[0].admin.retry(api, version, **fields))

        share.configure_group(call, COMMITTED_TOPIC, SHARE_GROUP)
        for topic in self.topics:
            topic.topic_id = share.create_topic(call, topic.name, 1, dict(topic.configs))
        for key_type in 0, 1:  # creates the topics of the group and transaction coordinators
            call("FindCoordinator", 3, Key="any", KeyType=key_type)
        self.await_partitions("__transaction_state", bool)
        for workload in self.workloads:
            self.on_loop(workload.start())
        self.await_service()

    def stop_workloads(self) -> None:
        for workload in self.workloads:
            self.on_loop(workload.stop())

    def unserved(self, prefix: str = "") -> Callable[[], list[str]]:
        """The function lists the clients with that prefix that were not served since this call."""
        before = {one: dict(one.served) for one in self.workloads}
        return lambda: [
            f"{one.name}: {client}"
            for one, counts in before.items()
            for client, count in counts.items()
            if client.startswith(prefix) and one.served[client] == count
        ]

    def failures(self) -> list[str]:
        return [f"{one.name}: {what}" for one in self.workloads for what in one.failures]

    def await_service(self) -> None:
        unserved = self.unserved()
        self.cluster.wait_until_complete()
        self.cluster.wait_for(lambda: self.failures() or not unserved(), lambda: str(unserved()))

    def assign_roles(self, victim: str) -> Node:
        """Moves all leaders, and returns the node that has the victim's role."""
        active = self.cluster.active_controller()
        one, other = (node for node in self.cluster.brokers if node != active)
        chosen, leader, coordinator = {
            "leader": (one, one, other),
            "coordinator": (other, one, other),
            "controller": (active, one, other),
            "follower": (other, one, one),
            "all": (active, active, active),
        }[victim]
        self.cluster.wait_for(lambda: self.elect(leader, coordinator, chosen), "the elections")
        self.await_service()
        return self.cluster.brokers[chosen]

    def elect(self, leader: int, coordinator: int, asked: int) -> bool:
        """Returns whether they lead already."""
        moves = []
        for topic in self.cluster.metadata(asked)["Topics"]:
            first = coordinator if topic["Name"].startswith("__") else leader
            if topic["Partitions"][0]["LeaderId"] != first:
                replicas = [first, *(self.cluster.brokers.keys() - {first})]
                moves.append({"Name": topic["Name"], "Partitions": [{"Replicas": replicas}]})
        if moves:
            self.cluster.ask("AlterPartitionReassignments", 0, asked, Topics=moves)
            self.cluster.ask("ElectLeaders", 2, asked, ElectionType=PREFERRED, TopicPartitions=None)
        return not moves

    @contextlib.contextmanager
    def stalled(self, node: Node, fault: str) -> Iterator[None]:
        with contextlib.ExitStack() as stack:
            Client.during_stall.set()
            stack.callback(Client.during_stall.clear)
            if fault == "pause":
                node.sleep()
                stack.callback(node.wake)
            else:
                stack.enter_context(self.disks[node].being(STATES[fault]))
                self.cluster.wait_for(self.disks[node].has_stalled, f"a {fault} to stall")
            yield

    def await_failover(self, node: Node) -> None:
        """Until it has left all ISRs, and others have since acknowledged writes of each kind."""
        deadline = time.monotonic() + FAILOVER_SECONDS_MAX

        def wait_while(condition: Callable[[], object]) -> None:
            self.cluster.wait_for(
                lambda: time.monotonic() > deadline or not condition(), "failover"
            )

        wait_while(lambda: any(node.id in one["IsrNodes"] for one in self.partitions_beside(node)))
        unserved = self.unserved("impatient")
        wait_while(unserved)
        if unserved():
            self.say(f"not served during the stall: {unserved()}")

    def partitions_beside(self, node: Node) -> list[Any]:
        """As another node sees them."""
        return [one["Partitions"][0] for one in self.cluster.metadata(neighbor(node))["Topics"]]

    def inject(self, stall: Stall) -> None:
        node = self.assign_roles(stall.victim)
        self.say(f"{time.strftime('%T')} {stall} on node {node.id}")
        with self.stalled(node, stall.fault):
            began = time.monotonic()
            if stall.seconds is None:
                self.await_failover(node)
            else:
                other = neighbor(node)
                time.sleep(step := stall.seconds / (stall.elections + 1))
                for leader in itertools.islice(itertools.cycle((other, node.id)), stall.elections):
                    with contextlib.suppress(ConnectionError):
                        self.elect(leader, leader, other)
                    time.sleep(step)
        ended = time.monotonic()
        partitions = self.cluster.wait_for(lambda: self.partitions_beside(node), "the metadata")
        led = sum(node.id == one["LeaderId"] for one in partitions)
        in_sync = sum(node.id in one["IsrNodes"] for one in partitions)
        self.await_service()
        self.say(
            f"  after {ended - began:.1f} s it led {led} partitions and was in {in_sync} ISRs;"
            f" recovery took {time.monotonic() - ended:.1f} s"
        )

    def check(self) -> list[str]:
        def attempt() -> tuple[list[str]]:
            found = {one.name: self.on_loop(one.check()) for one in self.workloads}
            return ([f"{name}: {what}" for name in found for what in found[name]],)

        self.stop_workloads()
        self.cluster.wait_until_complete()
        (wrong,) = wait_until(attempt, "the final state", SETTLE_SECONDS, 0.1, (UnavailableError,))
        return wrong + self.failures()

    def run_stalls(self, stalls: Sequence[Stall]) -> None:
        self.say(f"COMPAT_SEED={chosen_seed()}")
        self.assertTrue(stalls)
        for stall in stalls:
            if not self.failures():
                self.inject(stall)
        wrong = self.check()
        topics = [one.name for one in self.topics]
        self.assert_nothing_wrong(wrong + differences(self.cluster, topics))
        for node in self.cluster.everyone():
            self.assertEqual(re.findall(b"truncating committed.*", node.log.read_bytes()), [])
        # So far coordinators and registries have responded from memory.
        kill_together(self.cluster.everyone())
        self.cluster.mend()
        self.assert_nothing_wrong(self.check())


class TimeoutsTest(StallCase):
    settings = SETTINGS

    def test_timeouts(self) -> None:
        self.run_stalls(selected(around_timeouts()))


class LeaderChangesTest(StallCase):
    def test_leader_changes(self) -> None:
        self.run_stalls(selected(across_leader_changes()))


class SampleTest(StallCase):
    def test_sample(self) -> None:
        chance = random.Random(chosen_seed())
        matrix = [*around_timeouts(), *across_leader_changes()]
        short = [one for one in matrix if one.seconds and one.seconds < stall_matrix.DISK_STALL]
        stalls = [
            chance.choice([one for one in short if one.fault == fault])
            for fault in ("fsync", "read", "pause")
        ]
        self.run_stalls([*stalls, Stall("write", "all")])


class OracleTest(StallCase):
    def test_each_workload_notices_a_rollback_of_all_disks(self) -> None:
        nodes = self.cluster.everyone()
        kill_together(nodes)
        for node in nodes:
            data = node.place.folder / "data"
            shutil.copytree(data, data.with_name("old"), ignore=shutil.ignore_patterns("*.sock"))
        self.cluster.mend()
        for _ in range(3):  # the first acknowledgements may be of retries
            self.await_service()
        self.assert_nothing_wrong(self.check())
        kill_together(nodes)
        for node in nodes:
            shutil.rmtree(node.place.folder / "data")
            (node.place.folder / "old").rename(node.place.folder / "data")
        self.cluster.mend()
        noticed = {what.partition(": lost: ")[0] for what in self.check()}
        self.assertLessEqual({one.name for one in self.workloads}, noticed)
