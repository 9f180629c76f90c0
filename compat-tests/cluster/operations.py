# SPDX-License-Identifier: Apache-2.0
"""What operators do to a running cluster, on purpose or by mistake."""

import dataclasses
import os
import pathlib
import random
import shlex
import shutil
import subprocess
import tempfile
import time
import uuid
from collections.abc import Callable, Collection, Sequence

from confluent_kafka import Producer

from harness import nodes
from harness.cluster import SETTLE_SECONDS, START_SECONDS, Cluster, links
from harness.control import why_not_ready
from harness.nodes import Node
from harness.stored import read_partitions
from harness.workload import INTERNAL, differences
from volumes import Volumes

OTHER_CLUSTER_ID = "Z25laXNzLWNvbXBhdC0wMg"


class Operations:
    """Each kind begins and ends with all replicas in the ISR, and says what it was.

    Threads: the cluster's.
    """

    def __init__(self, cluster: Cluster, ours: Sequence[int], chance: random.Random) -> None:
        """`ours`: the brokers that are not Java's."""
        self.topics: Sequence[str] = ()  # under load; three replicas each
        self._cluster = cluster
        self._ours = [cluster.brokers[one] for one in ours]
        self._random = chance

    def kinds(self) -> list[Callable[[], str]]:
        return [
            self.replace_disk,
            self.mount_old_disk_again,
            self.boot_unmounted,
            self.replace_disks_in_turn,
            self.kill_all_and_replace_disk,
            self.kill_all_and_return_in_any_order,
            self.cancel_reassignment,
            self.lead_from_new_replica,
            self.recreate_topic_while_down,
            self.start_backup_beside_original,
            self.swap_broker_addresses,
            self.swap_controller_addresses,
            self.give_address_to_other_cluster,
        ]

    def replace_disk(self) -> str:
        broker = self._begin()
        self._random.choice([broker.kill, broker.stop])()
        self._cluster.replace_disk(broker)
        broker.start()
        return self._end(f"broker {broker.id} got an empty disk")

    def mount_old_disk_again(self) -> str:
        broker = self._begin()
        data = broker.place.folder / "data"
        self._random.choice([broker.kill, broker.stop])()
        old = data.rename(data.with_name("old-disk"))
        broker.start()
        self._cluster.wait_until_complete(START_SECONDS)
        self._random.choice([broker.kill, broker.stop])()
        self._cluster.replace_disk(broker)
        old.rename(data)
        broker.start()
        return self._end(f"broker {broker.id} got an empty disk, and then its old one")

    def boot_unmounted(self) -> str:
        self._begin()
        # Either the others keep all records, or nothing can be acknowledged meanwhile. Combined
        # nodes that are all empty would be a new cluster. test_volumes has the remaining cases.
        most = 2 if self._cluster.is_combined else 3
        count = self._random.choice([1, most]) if len(self._cluster.brokers) == 3 else 1
        count = count if count <= len(self._ours) else 1
        volumes = {node: Volumes(node) for node in self._random.sample(self._ours, count)}
        self._random.choice([nodes.kill_together, nodes.stop_together])(self._ours)
        for one in volumes.values():
            one.mount(None)
        self._cluster.mend()
        time.sleep(self._random.uniform(1, 4))  # part of the fault
        if count == 1:
            self._await_ready(*volumes)
        nodes.kill_together(volumes)
        for node, one in volumes.items():
            one.mount(one.unmounted[0])
            node.start()
            for mount_point in one.unmounted:
                shutil.rmtree(mount_point)
        return self._end(f"brokers {[node.id for node in volumes]} booted without their volumes")

    def replace_disks_in_turn(self) -> str:
        self._begin()
        for broker in self._random.sample(self._ours, len(self._ours)):
            broker.stop()
            self._cluster.replace_disk(broker)
            broker.start()
            self._await_ready(broker)
        return self._end("all disks were replaced, each when /readyz said so")

    def kill_all_and_replace_disk(self) -> str:
        broker = self._begin()
        order = self._kill_all()
        self._cluster.replace_disk(broker)
        return self._end(f"{self._start_in(order)}; broker {broker.id} with an empty disk")

    def kill_all_and_return_in_any_order(self) -> str:
        self._begin()
        return self._end(self._start_in(self._kill_all()))

    def cancel_reassignment(self) -> str:
        self._begin()
        topic = self._random.choice([*self.topics, *INTERNAL])
        new, *kept = self._random.sample(sorted(self._cluster.brokers), 3)
        self._cluster.move_leader(topic, kept)
        self._cluster.network.cut(links(new, kept))  # or it would be complete at once
        for target in ([*kept, new], None) * 2:
            self._cluster.reassign(topic, target)
        self._cluster.network.heal()
        self._cluster.move_leader(topic, [new, *kept])
        return self._end(f"a move of {topic} to broker {new} was cancelled twice, then made")

    def lead_from_new_replica(self) -> str:
        self._begin()
        new, *kept = self._random.sample(sorted(self._cluster.brokers), 3)
        for topic in self.topics:
            self._cluster.reassign(topic, kept)
            self._cluster.move_leader(topic, [new, *kept])
        return self._end(f"broker {new} lost its replicas, got them back at once, and leads")

    def recreate_topic_while_down(self) -> str:
        broker = self._begin()
        topic = f"recreated-{uuid.uuid4().hex[:8]}"
        self._create_with(topic, [b"old"] * 20)
        broker.kill()
        delete_with_retries(self._cluster, topic)
        self._create_with(topic, [b"new"] * 10)
        broker.start()
        wrong = differences(self._cluster, [topic])
        others = [one for one in self._cluster.brokers if one != broker.id]
        self._cluster.move_leader(topic, [broker.id, *others[:2]])
        values = [value for _, value in read_partitions(self._cluster.bootstrap, topic, 1)[0]]
        if wrong or values != [b"new"] * 10:
            raise AssertionError(f"{topic} has {values} at broker {broker.id}; {wrong}")
        delete_with_retries(self._cluster, topic)
        return self._end(f"a topic was deleted and recreated while broker {broker.id} was down")

    def start_backup_beside_original(self) -> str:
        broker = self._begin()
        for back_up in (_snapshot, self._copy_volume):
            with tempfile.TemporaryDirectory(dir=self._cluster.folder) as folder:
                back_up(broker, pathlib.Path(folder, "data"))
                self._start_twin(broker, pathlib.Path(folder))
        return self._end(f"a snapshot and a copied volume of broker {broker.id} were started")

    def swap_broker_addresses(self) -> str:
        self._begin()
        one, other = self._random.sample(self._ours, 2)
        redirect = self._cluster.network.redirect
        with (
            redirect(one.place.listener, other.place.listener, for_clients=True),
            redirect(other.place.listener, one.place.listener, for_clients=True),
        ):
            self._restart_advertising({one: other, other: one})
        self._restart_advertising({one: one, other: other})
        return f"brokers {one.id} and {other.id} swapped their addresses, and back"

    def swap_controller_addresses(self) -> str:
        """As when all pods restart while DNS is stale. Connections outlive the mistake."""
        self._begin()
        if self._cluster.has_java_controllers:
            return "Kafka's controllers kept their addresses"
        one, other = self._random.sample(list(self._cluster.controllers.values()), 2)
        first, second = one.place.controller.listener, other.place.controller.listener
        self._kill_all()
        redirect = self._cluster.network.redirect
        with redirect(first, second, for_clients=True), redirect(second, first, for_clients=True):
            self._cluster.mend()
            time.sleep(self._random.uniform(1, 3))  # part of the fault
        return self._end(f"controllers {one.id} and {other.id} had each other's address")

    def give_address_to_other_cluster(self) -> str:
        self._begin()
        cluster, topic = self._cluster, f"both-{uuid.uuid4().hex[:8]}"
        create_with_retries(cluster, topic)
        with (
            tempfile.TemporaryDirectory(dir=cluster.folder) as folder,
            Cluster(
                pathlib.Path(folder),
                ["gneiss"],
                1,
                cluster_id=OTHER_CLUSTER_ID,
                controller_kind="java" if cluster.has_java_controllers else "gneiss",
            ) as other,
        ):
            create_with_retries(other, topic)
            (foreign,) = (node.place for node in other.controllers.values())
            gone = cluster.controllers[cluster.active_controller()]
            broker = self._random.choice([one for one in self._ours if one is not gone])
            address = gone.place.controller.listener
            with cluster.network.redirect(address, foreign.listener, for_clients=False):
                gone.kill()
                delete_with_retries(self._cluster, topic, broker)
            if not other.partitions(topic):
                raise AssertionError(f"{topic} was deleted in the other cluster")
        gone.start()
        return self._end(f"another cluster's controller had the address of {gone.id}")

    def _begin(self) -> Node:
        """Returns one of our brokers."""
        self._cluster.active_controller()
        self._cluster.wait_until_complete(START_SECONDS)
        return self._random.choice(self._ours)

    def _end(self, what: str) -> str:
        self._cluster.wait_until_complete(START_SECONDS)
        return what

    def _await_ready(self, node: Node) -> None:
        self._cluster.wait_for(
            lambda: not why_not_ready(node), lambda: why_not_ready(node), START_SECONDS
        )

    def _kill_all(self) -> list[Node]:
        """Returns the nodes in a random order."""
        everyone = self._cluster.everyone()
        nodes.kill_together(everyone)
        return self._random.sample(everyone, len(everyone))

    def _start_in(self, order: Sequence[Node]) -> str:
        controllers = self._cluster.controllers.values()
        for node in order:
            if node not in controllers and 2 * sum(one.running for one in controllers) > len(
                controllers
            ):
                self._cluster.start_and_wait(node)
            else:
                node.start()
                time.sleep(self._random.uniform(0, 1))  # part of the fault
        return f"kill -9 of all nodes, back in the order {[node.id for node in order]}"

    def _create_with(self, topic: str, values: Sequence[bytes]) -> None:
        create_with_retries(self._cluster, topic)
        settings = {"enable.idempotence": True, "log_level": 0}
        producer = Producer({"bootstrap.servers": self._cluster.bootstrap, **settings})
        for value in values:
            producer.produce(topic, value, partition=0)
        if producer.flush(SETTLE_SECONDS):
            raise AssertionError(f"{topic} takes no records")

    def _copy_volume(self, broker: Node, to: pathlib.Path) -> None:
        broker.sleep()
        try:
            skipped = shutil.ignore_patterns("control.sock", "reserve")
            shutil.copytree(broker.place.folder / "data", to, ignore=skipped)
        finally:
            broker.wake()
        self._cluster.wait_until_complete()

    def _start_twin(self, broker: Node, folder: pathlib.Path) -> None:
        place = dataclasses.replace(broker.place, folder=folder, port=0, network=None)
        if place.second:
            second = dataclasses.replace(place.second, port=0, network=None)
            place = dataclasses.replace(place, second=second)
            twin = nodes.gneiss_controller(place, self._cluster.voters, self._cluster.settings)
        else:
            twin = nodes.gneiss_broker(place, self._cluster.quorum, self._cluster.settings)

        def is_refused() -> bool:
            log = twin.log.read_text(errors="replace")
            if "cluster: registered" in log or not twin.running:
                raise AssertionError(f"the backup of broker {broker.id} did not wait:\n{log}")
            # A combined node may not get as far as the registration: its controller is not let in.
            return "DUPLICATE_BROKER_REGISTRATION" in log or "may have this node.id" in log

        twin.start()
        try:
            self._cluster.wait_for(is_refused, lambda: f"the backup to wait:\n{twin.log_tail()}")
        finally:
            twin.kill()

    def _restart_advertising(self, whose_address: dict[Node, Node]) -> None:
        for broker in whose_address:
            broker.kill()
        for broker, owner in whose_address.items():
            advertised = f"PLAINTEXT://{owner.place.relay}"
            if broker.place.second:
                advertised += f",CONTROLLER://{broker.place.second.relay}"
            broker.set_flag("set=advertised.listeners", advertised)
            broker.start()
        self._cluster.wait_until_complete()


def create_with_retries(cluster: Cluster, topic: str, through: Collection[Node] = ()) -> None:
    """Also during a failover. Returns when these brokers know it; by default, all that run."""
    wanted = {"Name": topic, "NumPartitions": 1, "ReplicationFactor": min(3, len(cluster.brokers))}
    asked = [one.id for one in through or cluster.brokers.values() if one.running]

    def is_created() -> bool:
        cluster.ask("CreateTopics", 7, asked[0], Topics=[wanted])
        return all(cluster.partitions(topic, one) for one in asked)

    cluster.wait_for(is_created, f"{topic} to be created")


def delete_with_retries(cluster: Cluster, topic: str, through: Node | None = None) -> None:
    def is_deleted() -> bool:
        node = through.id if through else None
        cluster.ask("DeleteTopics", 5, node, TopicNames=[topic], TimeoutMs=4000)
        running = [one.id for one in cluster.brokers.values() if one.running]
        return not any(cluster.partitions(topic, one) for one in running)

    cluster.wait_for(is_deleted, f"{topic} to be deleted")


def _snapshot(broker: Node, to: pathlib.Path) -> None:
    program = shlex.split(os.environ["COMPAT_BROKER"])[0]
    command = [program, "snapshot", f"--data_dir={broker.place.folder / 'data'}", f"--to={to}"]
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
