# SPDX-License-Identifier: Apache-2.0
"""Brokers boot on empty, earlier and present volumes. The random test runs for COMPAT_SECONDS, and
at least one round of each kind; COMPAT_SEED repeats it."""

import contextlib
import os
import pathlib
import random
import tempfile
import time
from collections.abc import Iterator, Sequence

from harness.cluster import START_SECONDS, Cluster, links
from harness.cluster_case import ClusterCase
from harness.control import page, why_not_ready
from harness.nodes import Node, kill_together, stop_together
from harness.seeds import chosen_seed
from harness.workload import create_topic
from test_elections import UNCLEAN
from volumes import Ledger, Volumes, restorable, set_aside, values_in

STEPS = 6
# How long the operator waits for /readyz before trying something else.
OPERATOR_SECONDS = 2


class VolumesCase(ClusterCase):
    def setUp(self) -> None:
        """Each test starts its own clusters."""

    @contextlib.contextmanager
    def loaded_cluster(self, min_isr: int = 2) -> Iterator[None]:
        with (
            tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"]) as folder,
            Cluster(pathlib.Path(folder), ["gneiss"] * 3, 1, controller_kind="gneiss") as cluster,
        ):
            self.cluster, self.bootstrap = cluster, cluster.bootstrap
            self.brokers = list(cluster.brokers.values())
            self.volumes = {node: Volumes(node) for node in self.brokers}
            self.ledgers = []
            for policy in ("delete", "compact"):
                configs = {"cleanup.policy": policy, "min.insync.replicas": str(min_isr)}
                create_topic(self.bootstrap, policy, configs=configs)
                self.ledgers.append(self.run_beside(Ledger(cluster, policy)))
            try:
                self.await_writes()
                yield
            except BaseException:
                cluster.print_logs()
                raise

    def await_writes(self) -> None:
        wanted = {one: len(one.acknowledged) + 30 for one in self.ledgers}
        self.cluster.wait_for(
            lambda: all(len(one.acknowledged) >= count for one, count in wanted.items()), "writes"
        )

    def await_ready(self, node: Node) -> None:
        self.cluster.wait_for(
            lambda: not why_not_ready(node), lambda: why_not_ready(node), START_SECONDS
        )

    def boot(self, node: Node, volume: pathlib.Path | None) -> None:
        if node.running:
            node.stop()
        self.volumes[node].mount(volume)
        self.cluster.start_and_wait(node)

    def leaders(self) -> set[int]:
        topics = self.cluster.metadata()["Topics"]
        return {one["LeaderId"] for topic in topics for one in topic["Partitions"]}

    def elect_uncleanly(self) -> None:
        def are_all_led() -> bool:
            self.cluster.ask("ElectLeaders", 2, ElectionType=UNCLEAN, TopicPartitions=None)
            return -1 not in self.leaders()

        self.cluster.wait_for(are_all_led, "unclean elections")

    def not_served(self) -> dict[str, set[bytes]]:
        self.cluster.wait_until_complete()
        for ledger in self.ledgers:
            ledger.stop()
        return {
            one.topic: one.acknowledged - values_in(self.cluster, one.topic) for one in self.ledgers
        }

    def assert_none(self, missing: dict[str, set[bytes]]) -> None:
        self.assertEqual({topic: len(keys) for topic, keys in missing.items() if keys}, {})

    def assert_restorable(self, missing: dict[str, set[bytes]]) -> None:
        """Mounts each volume in turn."""
        for node, volumes in self.volumes.items():
            for volume in [None, *volumes.unmounted]:
                if volume and any(missing.values()):
                    self.boot(node, volume)
                self.await_ready(node)
                for topic, keys in missing.items():
                    keys.difference_update(restorable(self.cluster, node, topic) if keys else ())
        self.assert_none(missing)


class VolumesTest(VolumesCase):
    def boot_all_unmounted(self) -> None:
        create_topic(self.bootstrap, "single", 1, 1)
        self.write_to("single", b"record")
        stop_together(self.brokers)
        for node in self.brokers:
            self.boot(node, None)

    def test_blank_replicas_wait_for_their_volumes(self) -> None:
        with self.loaded_cluster():
            self.boot_all_unmounted()
            (controller,) = self.cluster.controllers.values()
            self.await_log(controller, "Start these brokers with all their disks")
            self.assertEqual(self.leaders(), {-1})
            self.assertIn("is the volume mounted?", why_not_ready(self.brokers[-1]))
            for node, volumes in self.volumes.items():
                self.boot(node, volumes.unmounted[0])
            self.assert_none(self.not_served())
            self.assertEqual(values_in(self.cluster, "single"), {b"record"})

    def test_what_an_operator_has_given_up_can_be_restored(self) -> None:
        with self.loaded_cluster():
            self.boot_all_unmounted()
            self.elect_uncleanly()
            missing = self.not_served()
            self.assertTrue(all(missing.values()))
            self.assert_restorable(missing)
            node = self.brokers[0]
            self.await_log(node, "records were set aside")
            self.assertRegex(page(node, "/metrics"), r"\ngneiss_set_aside_entries [1-9]")
            set_aside(node, "purge", "--all")
            self.assertIn("\ngneiss_set_aside_entries 0", page(node, "/metrics"))

    def test_a_new_volume_is_not_ready_before_it_has_its_records(self) -> None:
        with self.loaded_cluster():
            for node in self.brokers:
                node.stop()
                self.cluster.network.cut(links(node.id, self.cluster.brokers))
                self.boot(node, None)
                self.await_catching_up(node)
                self.cluster.network.heal()
                self.await_ready(node)
            self.assert_none(self.not_served())

    def await_catching_up(self, node: Node) -> None:
        self.cluster.wait_for(lambda: "catching up on 6" in why_not_ready(node), "/readyz to fail")

    def test_a_failover_sets_nothing_aside_and_a_dead_follower_is_not_awaited(self) -> None:
        with self.loaded_cluster():
            dead, *others = self.brokers
            dead.kill()
            self.await_writes()
            self.cluster.start_and_wait(dead)
            self.await_ready(dead)
            self.assertIn("\ngneiss_set_aside_entries 0", page(dead, "/metrics"))
            dead.stop()
            kill_together(others)
            for node in others:
                node.start()
            self.await_writes()
            dead.start()
            self.assert_none(self.not_served())


class RandomVolumesTest(VolumesCase):
    def test_every_acknowledged_record_is_served_or_restorable(self) -> None:
        seed = chosen_seed()
        end = time.monotonic() + float(os.environ.get("COMPAT_SECONDS", "0"))
        while True:
            self.say(f"COMPAT_SEED={seed}")
            self.random = random.Random(seed)
            for elects in (False, True):
                with self.loaded_cluster(self.random.choice([1, 2, 2])):
                    self.run_round(elects)
            if time.monotonic() > end:
                return
            seed += 1

    def run_round(self, elects: bool) -> None:
        """Unless the operator `elects`, everything has to be served."""
        for _ in range(STEPS):
            self.reboot(self.random.sample(self.brokers, self.random.randint(1, 3)))
            if elects and self.random.random() < 0.5:
                self.elect_uncleanly()
                self.await_writes()
        self.cluster.network.heal()
        self.try_volumes_until_online()
        missing = self.not_served()
        acknowledged = sum(len(one.acknowledged) for one in self.ledgers)
        self.say(f"{sum(map(len, missing.values()))} of {acknowledged} records are not served")
        (self.assert_restorable if elects else self.assert_none)(missing)

    def reboot(self, some: Sequence[Node]) -> None:
        self.random.choice([stop_together, kill_together])(some)
        if self.random.random() < 0.3:  # so that one catches up only in part
            one, other = self.random.sample(sorted(self.cluster.brokers), 2)
            self.cluster.network.cut([(one, other)])
        for node in some:
            volumes = self.volumes[node]
            if self.random.random() < 0.7:
                volumes.mount(self.random.choice([None, *volumes.unmounted]))
            self.cluster.start_and_wait(node)
        self.wait_as_operator()
        self.cluster.network.heal()

    def wait_as_operator(self) -> None:
        with contextlib.suppress(AssertionError):
            self.cluster.wait_for(
                lambda: -1 not in self.leaders() and not any(map(why_not_ready, self.brokers)),
                "/readyz",
                OPERATOR_SECONDS,
            )

    def try_volumes_until_online(self) -> None:
        for node, volumes in [*self.volumes.items()] * 3:
            for _ in range(len(volumes.unmounted) + 1):
                self.wait_as_operator()
                if -1 not in self.leaders():
                    return
                if volumes.unmounted:
                    self.boot(node, volumes.unmounted[0])
