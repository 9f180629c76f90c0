# SPDX-License-Identifier: Apache-2.0
"""The same clients directly and through --proxy, under each kind of fault in a seeded order.

COMPAT_SEED chooses the order and the victims, and COMPAT_ROUNDS how often each kind occurs.
"""

import contextlib
import os
import random
from collections.abc import Iterator

from confluent_kafka import Consumer

from brokers import HOST
from endpoint import Endpoint
from harness.case import DEADLINE_SECONDS
from harness.cluster import CLUSTER_ID, Cluster
from harness.network import CLIENTS, Network
from harness.nodes import Node
from harness.seeds import chosen_seed
from harness.writers import RECONNECT
from proxy_case import ProxyCase

PARTITIONS = 3


class OracleTest(ProxyCase):
    def setUp(self) -> None:
        super().setUp()
        self.cluster = self.enterContext(
            Cluster(self.folder, ["gneiss"] * 3, 1, controller_kind="gneiss")
        )
        self.balancers = self.enterContext(contextlib.closing(Network()))
        places = [one.place for one in self.cluster.brokers.values()]
        servers = [f"{one.host}:{self.balancers.add(one.node, *one.listener)}" for one in places]
        self.proxy = self.start_proxy(
            ",".join(servers), {"upstream.cluster.id": CLUSTER_ID}, restarts=True
        )
        self.sides = [Endpoint(self.cluster.bootstrap), self.proxy]
        self.other = self.start_broker({})
        for side in (self.sides[0], self.other):
            side.create(self.topic, PARTITIONS)
        self.cluster.wait_until_complete()
        self.writers = [
            self.start_writer(side, name, PARTITIONS)
            for name, side in zip("dp", self.sides, strict=True)
        ]
        self.read: dict[Consumer, set[tuple[int, int, bytes]]] = {}
        for side in self.sides:
            settings = {
                "bootstrap.servers": side.bootstrap,
                "group.id": self.unique("group"),
                "auto.offset.reset": "earliest",
                "group.protocol": "consumer",
            }
            consumer = Consumer(settings | RECONNECT)
            self.addCleanup(consumer.close)
            consumer.subscribe([self.topic])
            self.read[consumer] = set()

    def poll(self) -> list[set[tuple[int, int, bytes]]]:
        for consumer, read in self.read.items():
            read.update(
                (one.partition(), one.offset(), one.value())
                for one in consumer.consume(10_000, 0)
                if not one.error()
            )
        return list(self.read.values())

    def assert_new_clients_are_served(self) -> None:
        for side in self.sides * 2:
            listed = Endpoint(side.bootstrap).admin.list_topics(timeout=DEADLINE_SECONDS)
            self.assertEqual(listed.cluster_id, CLUSTER_ID)

    def await_running_clients(self) -> None:
        for writer in self.writers:
            for partition, sent in enumerate(list(writer.sent)):
                self.await_equal(lambda w=writer, p=partition, n=sent: n in w.acknowledged[p], True)
        directly = set(self.poll()[0])
        self.wait_until(lambda: directly <= self.poll()[1], "the consumer behind the proxy")

    @contextlib.contextmanager
    def proxy_restart(self, _: Node) -> Iterator[None]:
        self.proxy.kill()
        self.proxy.start()
        yield

    @contextlib.contextmanager
    def broker_restart(self, broker: Node) -> Iterator[None]:
        broker.kill()
        yield
        self.await_running_clients()
        self.cluster.start_and_wait(broker)

    @contextlib.contextmanager
    def hung_broker(self, broker: Node) -> Iterator[None]:
        broker.sleep()
        yield
        broker.wake()

    @contextlib.contextmanager
    def moved_broker(self, broker: Node) -> Iterator[None]:
        broker.stop()
        network = self.enterContext(contextlib.closing(Network()))
        address = f"{broker.place.host}:{network.add(broker.id, *broker.place.listener)}"
        broker.spawn(f"--set=advertised.listeners=PLAINTEXT://{address}")  # the old one stays down
        self.cluster.wait_until_complete()
        self.cluster.move_leader(self.topic, sorted(self.cluster.brokers, key=broker.id.__ne__))
        yield
        self.await_running_clients()
        broker.stop()
        self.cluster.start_and_wait(broker)

    @contextlib.contextmanager
    def second_cluster(self, broker: Node) -> Iterator[None]:
        with self.balancers.redirect(broker.place.listener, (HOST, self.other.process.port), True):
            self.balancers.drop_connections_of(CLIENTS)
            self.assert_new_clients_are_served()
            with self.proxy_restart(broker):
                yield
            self.await_running_clients()

    def test_clients_get_what_they_get_directly(self) -> None:
        chance = random.Random(chosen_seed())
        faults = [
            self.proxy_restart,
            self.broker_restart,
            self.hung_broker,
            self.moved_broker,
            self.second_cluster,
        ]
        faults *= int(os.environ.get("COMPAT_ROUNDS", "1"))
        self.wait_until(lambda: all(self.poll()), "the consumers")
        for fault in chance.sample(faults, len(faults)):
            broker = chance.choice(list(self.cluster.brokers.values()))
            print(f"{fault.__name__}: {broker.id}", flush=True)
            with fault(broker):
                self.assert_new_clients_are_served()
            self.cluster.wait_until_complete()
            self.await_running_clients()
        self.stop_writers(self.writers)
        self.assert_written(self.sides[0], self.writers)
        stored = {
            (p, offset, one.value)
            for p in range(PARTITIONS)
            for offset, one in self.sides[0].read(self.topic, p).items()
        }
        self.wait_until(lambda: self.poll() == [stored, stored], "the same records on both sides")
        self.assertEqual({self.other.offset(self.topic, p) for p in range(PARTITIONS)}, {0})
