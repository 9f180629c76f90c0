# SPDX-License-Identifier: Apache-2.0
"""Makes the faults. The program in go/ makes the load and checks what it saw."""

import contextlib
import functools
import os
import pathlib
import random
import shlex
import shutil
import subprocess
import tempfile
import time
import unittest
from collections.abc import Callable, Iterator, Mapping

from harness import packages, share
from harness.broker_process import BrokerProcess
from harness.cluster import Cluster, links
from harness.disks import Disk, State
from harness.event_topics import CONDITIONAL, KEY_ORDER, delay_to
from harness.nodes import Node, kill_together
from harness.ports import reserve_port
from harness.process import WITH_PARENT
from harness.seeds import chosen_seed
from harness.wire import WireClient

GO = pathlib.Path(__file__).resolve().parent / "go"
WORK_DIR = os.environ["COMPAT_WORK_DIR"]
SECONDS = float(os.environ.get("COMPAT_SECONDS", "0"))
PARTITIONS = 2
TOPICS = {
    "plain": CONDITIONAL,
    "transactional": CONDITIONAL,
    "timers": delay_to("target") | {"segment.ms": "2000", "max.compaction.lag.ms": "2000"},
    "target": {},
    "jobs": KEY_ORDER,
    "dlq.jobs": {"errors.deadletterqueue.group.enable": "true"},
}
GROUP = {
    "share.auto.offset.reset": "earliest",
    "share.record.lock.duration.ms": "1000",
    "share.delivery.count.limit": "3",
    "errors.deadletterqueue.topic.name": "dlq.jobs",
}
SETTINGS = {
    "group.share.min.record.lock.duration.ms": 1000,
    "share.coordinator.state.topic.num.partitions": 2,
    "offsets.topic.num.partitions": 1,
    "transaction.state.log.num.partitions": 2,
    "log.cleaner.backoff.ms": 1000,
}

Fault = Callable[[int], None]  # of this node


class OracleCase(unittest.TestCase):
    """Its folder is kept if the test fails."""

    nodes: Mapping[int, Node | BrokerProcess]

    def setUp(self) -> None:
        try:
            self.program = packages.go_program(WORK_DIR, GO)
        except FileNotFoundError as error:
            self.skipTest(str(error))

    def prepare(self) -> None:
        self.seed = chosen_seed()
        self.random = random.Random(self.seed)
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="events-", dir=WORK_DIR))
        self.disks: dict[int, Disk] = {}
        self.consoles: list[str] = []
        print(f"\nCOMPAT_SEED={self.seed}, data and logs in {self.folder}", flush=True)

    def console_flag(self) -> str:
        self.consoles.append(f"127.0.0.1:{reserve_port()}")
        return f"--http_address={self.consoles[-1]}"

    def exercise(self, bootstrap: str, call: share.Call, faults: list[Fault]) -> None:
        """Each fault once in a random order, and again until SECONDS have passed."""
        if names := os.environ.get("COMPAT_TROUBLE"):
            faults = [getattr(self, name) for name in names.split(",")]
        for topic, configs in TOPICS.items():
            share.create_topic(call, topic, PARTITIONS, configs)
        share.configure_group(call, "jobs", GROUP)
        self.recover()
        command = [*WITH_PARENT, self.program, bootstrap, ",".join(self.consoles), str(self.seed)]
        self.load = self.enterContext(
            subprocess.Popen(
                command, cwd=self.folder, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0
            )
        )
        self.addCleanup(self.load.kill)
        began = time.monotonic()
        self.tell("progress")
        while True:
            for fault in self.random.sample(faults, len(faults)):
                self.linger(0.5)
                self.assert_all_running()
                node = self.victim()
                print(f"{time.time():.3f} {fault.__name__} of node {node}", flush=True)
                fault(node)
                self.recover()
                self.tell("progress")
            if time.monotonic() > began + SECONDS:
                break
        self.tell("check")
        self.assert_all_running()

    def tell(self, command: str) -> None:
        self.load.stdin.write(f"{command}\n".encode())
        self.assertEqual(self.load.stdout.readline(), b"ok\n", f"{command} failed; see above")

    def assert_all_running(self) -> None:
        for node in self.nodes.values():
            self.assertTrue(node.running, node.log_tail())

    def linger(self, seconds: float) -> None:
        """How long a fault or the calm before it lasts; not a synchronisation."""
        time.sleep(self.random.uniform(0.2, seconds * (4 if SECONDS else 1)))

    def victim(self) -> int:
        return 1

    def recover(self) -> None:
        """After a fault."""

    def absence(self) -> None:
        """While a node is away."""
        self.linger(0.5)

    def isolated(self, _node: int) -> contextlib.AbstractContextManager[None]:
        """Meanwhile the node may miss that it has been deposed."""
        return contextlib.nullcontext()

    def kill(self, node: int) -> None:
        self.nodes[node].kill()
        self.absence()
        self.nodes[node].start()

    def lost_index(self, node: int) -> None:
        self.nodes[node].kill()
        shutil.rmtree(self.nodes[node].log.parent / "data" / "key-index")
        self.nodes[node].start()

    def sigstop(self, node: int) -> None:
        with self.isolated(node):
            self.nodes[node].sleep()
            self.absence()
            self.nodes[node].wake()

    def full_disk(self, node: int) -> None:
        with self.isolated(node), self.disks[node].being(State.FULL):
            self.linger(1)


class CheckersTest(OracleCase):
    def test_bad_histories_are_rejected(self) -> None:
        subprocess.run(["go", "test", "-vet=off", "./check"], cwd=GO, check=True)


class StandaloneTest(OracleCase):
    def test_faults(self) -> None:
        self.prepare()
        command = [*WITH_PARENT, *shlex.split(os.environ["COMPAT_BROKER"]), self.console_flag()]
        command += [f"--set={key}={value}" for key, value in {**SETTINGS, "node.id": 1}.items()]
        broker = BrokerProcess(command, self.folder / "data", self.folder / "log")
        self.nodes, self.disks[1] = {1: broker}, Disk(self.folder)
        broker.environment = self.disks[1].environment
        broker.start()
        self.addCleanup(broker.kill)
        client = self.enterContext(contextlib.closing(WireClient(broker.bootstrap, "test")))
        faults = [self.kill, self.lost_index, self.sigstop, self.full_disk]
        self.exercise(broker.bootstrap, client.call, faults)
        self.assertEqual(broker.stop(), 0, broker.log_tail())
        shutil.rmtree(self.folder)


class ClusterTest(OracleCase):
    def test_faults(self) -> None:
        self.prepare()
        self.cluster = Cluster(self.folder, 3 * ["gneiss"], 3, SETTINGS, controller_kind="combined")
        self.nodes = self.cluster.brokers
        for node in self.cluster.everyone():
            self.disks[node.id] = Disk(node.place.folder)
            node.environment = self.disks[node.id].environment
            node.start = functools.partial(node.start, self.console_flag())
        faults = [self.kill, self.network_partition, self.full_disk]
        if SECONDS:
            faults += [self.sigstop, self.full_disk_failover, self.election]
            faults += [self.lost_index, self.kill_all]
        with self.cluster:
            self.exercise(self.cluster.bootstrap, self.cluster.ask, faults)
        shutil.rmtree(self.folder)

    def victim(self) -> int:
        topic = self.random.choice(["plain", "transactional", "timers", "jobs"])
        return self.cluster.leader(topic, self.random.randrange(PARTITIONS))

    def recover(self) -> None:
        self.cluster.wait_until_complete()

    def absence(self) -> None:
        self.tell("progress")
        self.linger(0.5)

    @contextlib.contextmanager
    def isolated(self, node: int) -> Iterator[None]:
        self.tell(f"isolate {node}")
        yield
        self.recover()
        self.tell("rejoin")

    def network_partition(self, node: int) -> None:
        """Clients still reach it."""
        with self.isolated(node):
            self.cluster.network.cut(links(node, self.nodes))
            self.absence()
            self.cluster.network.heal()

    def full_disk_failover(self, node: int) -> None:
        with self.isolated(node), self.disks[node].being(State.FULL):
            self.absence()

    def kill_all(self, _node: int) -> None:
        kill_together(self.cluster.everyone())
        self.cluster.mend()

    def election(self, _node: int) -> None:
        for topic in TOPICS:
            self.cluster.move_leader(topic, self.random.sample(sorted(self.nodes), 3))
