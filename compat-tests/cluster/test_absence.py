# SPDX-License-Identifier: Apache-2.0
"""Topics change while a broker is away."""

import os
import pathlib
import shlex
import subprocess

from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient

from harness.cluster_case import ClusterCase
from harness.nodes import Node
from harness.workload import create_topic, differences

RECORDS = 300
PARTITIONS = 3


class AbsenceTest(ClusterCase):
    def write(self, topic: str, value: str) -> None:
        create_topic(self.bootstrap, topic, PARTITIONS)
        producer = Producer({"bootstrap.servers": self.bootstrap, "acks": "all"})
        for number in range(RECORDS):
            producer.produce(topic, value, partition=number % PARTITIONS)
        self.assertEqual(producer.flush(60), 0)

    def test_what_went_to_other_brokers_meanwhile_stays_and_can_come_back(self) -> None:
        """For a day: metadata from a backup would tell the same of a last copy."""
        topic = self.unique("moved")
        self.write(topic, "old")
        away, *others = self.cluster.brokers.values()
        self.cluster.wait_for(lambda: topic in kept(away), "broker 1 to have a copy")
        away.kill()
        self.cluster.move_leader(topic, [other.id for other in others])
        away.start()
        self.cluster.wait_until_complete()
        if has_stores(away):  # Kafka's brokers remove it at once
            self.assertIn(topic, kept(away))
        self.cluster.move_leader(topic, [away.id, others[0].id])
        self.assert_nothing_wrong(differences(self.cluster, [topic]))

    def test_what_was_deleted_meanwhile_goes_and_what_was_made_anew_is_copied(self) -> None:
        deleted, anew = self.unique("deleted"), self.unique("anew")
        self.write(deleted, "old")
        self.write(anew, "old")
        away = self.cluster.brokers[1]
        self.cluster.wait_for(lambda: {deleted, anew} <= kept(away), "broker 1 to have copies")
        away.kill()
        admin = AdminClient({"bootstrap.servers": self.bootstrap})
        for future in admin.delete_topics([deleted, anew], operation_timeout=30).values():
            future.result(60)
        self.write(anew, "new")
        away.start()
        self.cluster.wait_until_complete()
        self.cluster.wait_for(lambda: deleted not in kept(away), f"{deleted} to leave the disk")
        self.assert_nothing_wrong(differences(self.cluster, [anew]))


def has_stores(broker: Node) -> bool:
    """Else it is a Java broker."""
    return bool(stores(broker))


def stores(broker: Node) -> list[pathlib.Path]:
    return list(broker.place.folder.glob("data*/store-*"))


def kept(broker: Node) -> set[str]:
    """The topics of which there is something on this broker's disk."""
    if not has_stores(broker):
        data = broker.place.folder / "data"
        return {path.name.rpartition("-")[0] for path in data.iterdir() if path.is_dir()}
    reader = pathlib.Path(shlex.split(os.environ["COMPAT_BROKER"])[0]).with_name("gneiss-ldb")
    names = set()
    for store in stores(broker):
        command = [reader, f"--db={store}", "list_column_families"]
        listed = subprocess.run(command, capture_output=True, text=True, check=True).stdout
        families = listed[listed.index("{") + 1 : listed.rindex("}")].split(", ")
        names |= {family.rpartition("-")[0] for family in families}
    return names
