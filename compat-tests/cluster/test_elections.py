# SPDX-License-Identifier: Apache-2.0
"""Who leads when the last replica in sync is away."""

import os
import re
import time

from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource

from harness.cluster import SETTLE_SECONDS
from harness.cluster_case import ClusterCase
from harness.control import page
from harness.stored import read_partitions
from harness.workload import create_topic, differences
from test_absence import has_stores

UNCLEAN = 1  # a type of election
WATCHED_SECONDS = 2
UNUSED_ID = 99


class ElectionsTest(ClusterCase):
    def setUp(self) -> None:
        super().setUp()
        self.topic = self.unique("elected")
        self.first, self.second, self.third, *_ = self.cluster.brokers.values()

    def place(self, copies: int, min_in_sync: int) -> None:
        configs = {"min.insync.replicas": str(min_in_sync)}
        create_topic(self.bootstrap, self.topic, 1, copies, configs)
        self.cluster.move_leader(self.topic, list(self.cluster.brokers)[:copies])

    def stored(self) -> list[bytes]:
        return [value for _, value in read_partitions(self.bootstrap, self.topic, 1)[0]]

    def await_state(self, leader: int, in_sync: set[int] | None = None) -> None:
        def reached() -> bool:
            told = self.cluster.partitions(self.topic)[0]
            return told["LeaderId"] == leader and in_sync in (None, set(told["IsrNodes"]))

        self.cluster.wait_for(reached, f"leader {leader} with {in_sync}")

    def await_second(self) -> None:
        self.cluster.wait_for(
            lambda: self.second.id in [one["NodeId"] for one in self.cluster.metadata()["Brokers"]],
            "the second broker to be back",
        )

    def test_a_replica_that_lacks_records_leads_only_where_that_is_allowed(self) -> None:
        self.place(copies=2, min_in_sync=1)
        self.write_to(self.topic, b"both")
        self.second.stop()
        self.write_to(self.topic, b"lost", b"lost as well")
        self.first.stop()
        self.second.start()
        self.await_second()
        began = time.monotonic()
        while time.monotonic() - began < WATCHED_SECONDS:
            self.assertEqual(self.cluster.partitions(self.topic, self.third.id)[0]["LeaderId"], -1)

        allow = ConfigEntry(
            "unclean.leader.election.enable", "true", incremental_operation=AlterConfigOpType.SET
        )
        topic = ConfigResource("topic", self.topic, incremental_configs=[allow])
        admin = AdminClient({"bootstrap.servers": self.third.place.relay, "log_level": 0})
        admin.incremental_alter_configs([topic])[topic].result(SETTLE_SECONDS)
        # The controllers would look by themselves after five minutes.
        wanted = [{"Topic": self.topic, "Partitions": [0]}]
        self.cluster.ask("ElectLeaders", 2, ElectionType=UNCLEAN, TopicPartitions=wanted)
        self.await_state(self.second.id)
        self.write_to(self.topic, b"new")
        self.first.start()
        self.assert_nothing_wrong(differences(self.cluster, [self.topic]))
        self.assertEqual(self.stored(), [b"both", b"new"])
        if has_stores(self.first):
            log = self.first.log.read_text(errors="replace")
            self.assertEqual(
                len(re.findall(f"truncating committed records.*{self.topic}-0", log)), 1
            )
            counted = f'gneiss_replica_cut_records_total{{leader="{self.second.id}"}} 2\n'
            self.assertIn(counted, page(self.first, "/metrics"))

    def test_a_replica_that_was_stopped_in_order_has_all_and_leads(self) -> None:
        """It left the in-sync replicas when there were too few to acknowledge more (KIP-966)."""
        self.place(copies=3, min_in_sync=2)
        self.third.stop()
        self.write_to(self.topic, b"on two")
        self.second.stop()
        self.await_state(self.first.id, {self.first.id})
        if has_stores(self.second):  # a start that is refused takes nothing from that
            self.second.set_flag("set=node.id", UNUSED_ID)
            self.second.start()
            self.second.set_flag("set=node.id", self.second.id)
            self.cluster.wait_for(lambda: not self.second.running, "the refusal")
            self.assertIn(f"but node.id is {UNUSED_ID}", self.second.log_tail())
        self.first.kill()
        self.third.start()
        self.second.start()
        self.await_state(self.second.id, {self.second.id, self.third.id})
        self.write_to(self.topic, b"after")
        self.first.start()
        self.assert_nothing_wrong(differences(self.cluster, [self.topic]))
        self.assertEqual(self.stored(), [b"on two", b"after"])

    def test_one_that_has_lost_records_since_it_was_stopped_does_not(self) -> None:
        if not has_stores(self.second):
            self.skipTest("a Java broker does not notice")
        self.place(copies=3, min_in_sync=2)
        self.write_to(self.topic, b"on all")
        self.third.stop()
        logs = self.second.place.folder.glob("data*/store-*/*.log")
        sizes = {log: log.stat().st_size for log in logs}
        self.write_to(self.topic, b"on two")
        self.second.stop()
        self.first.stop()
        for log in filter(os.path.exists, sizes):
            os.truncate(log, sizes[log])
        self.third.start()
        self.second.start()
        self.await_second()
        self.first.start()
        self.cluster.wait_until_complete()
        self.assertEqual(self.stored(), [b"on all", b"on two"])
