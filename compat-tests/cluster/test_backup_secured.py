# SPDX-License-Identifier: Apache-2.0
"""Backups in a cluster whose brokers have only the permissions that the manual names."""

import os
import pathlib
import tempfile
from typing import Any

from confluent_kafka import Consumer, Producer, TopicPartition

import test_secured
from harness import backup, retries, share
from harness.cluster import CLUSTER_ID

READ, CREATE, ALTER_CONFIGS = 3, 5, 11
TOPIC, GROUP = 2, 3
GROUPS = "abcdef"  # one for each partition of __consumer_offsets, so both brokers coordinate some
SASL = {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN"}


class SecuredBackupTest(test_secured.SecuredCase):
    def setUp(self) -> None:
        bucket = self.enterContext(tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"]))
        settings = {
            "remote.log.storage.system.enable": "true",
            "remote.log.manager.task.interval.ms": "300",
            "gneiss.remote.url": f"file://{bucket}",
            "gneiss.remote.backup": "true",
            "gneiss.remote.upload.interval.ms": "3600000",
            "gneiss.remote.final.upload.timeout.ms": "60000",
            "offsets.topic.replication.factor": "2",
            "min.insync.replicas": "1",
        }
        self.start_controller("gneiss", settings)
        acls = [test_secured.CLUSTER_ACTION | {"Operation": one} for one in (CREATE, ALTER_CONFIGS)]
        read = test_secured.CLUSTER_ACTION | {"Operation": READ, "ResourceName": "*"}
        acls += [read | {"ResourceType": one} for one in (TOPIC, GROUP)]
        share.checked(self.connect(self.controller).call("CreateAcls", 3, Creations=acls))
        for broker in self.cluster.brokers.values():
            broker.start(f"--cluster_id={CLUSTER_ID}")
        for broker in self.cluster.brokers.values():
            self.client = self.connect(broker)
            self.await_brokers(self.client, 2)

    def flag_for(self, user: str) -> str:
        settings = SASL | {"sasl.jaas.config": test_secured.JAAS.format(user)}
        path = pathlib.Path(self.cluster.folder, f"{user}.properties")
        path.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        return f"--command-config={path}"

    def test_a_deletion_uploads_the_tails_of_all_brokers_and_is_undone(self) -> None:
        bootstrap, admin = self.cluster.bootstrap, self.flag_for("admin")
        settings: dict[str, Any] = {"bootstrap.servers": bootstrap, **SASL}
        settings |= {"sasl.username": "admin", "sasl.password": "secret"}
        topic = {"Name": "orders", "NumPartitions": 2, "ReplicationFactor": 1}
        share.checked(self.client.call("CreateTopics", 7, Topics=[topic], TimeoutMs=60_000))
        self.cluster.wait_for(
            lambda: not backup.report(bootstrap, "now", admin)["problems"], "the first backup"
        )
        producer = Producer(settings)
        for partition in range(2):
            producer.produce("orders", b"%d" % partition, partition=partition)
        self.assertEqual(producer.flush(backup.SECONDS), 0)
        consumers = [Consumer({**settings, "group.id": group}) for group in GROUPS]
        position = TopicPartition("orders", 0, 1)
        for consumer in consumers:
            self.addCleanup(consumer.close)
            retries.commit(consumer, position)

        share.checked(self.client.call("DeleteTopics", 3, TopicNames=["orders"], TimeoutMs=60_000))
        self.cluster.wait_for(
            lambda: backup.report(bootstrap, "status", admin)["deleted_topics"], "the deletion"
        )
        refusal = backup.run(bootstrap, "undo", "orders", self.flag_for("broker"), codes=(1,))
        self.assertIn("Authorization failed", refusal)
        backup.run(bootstrap, "undo", "orders", admin)
        for consumer in consumers:
            self.assertEqual(consumer.committed([position])[0].offset, 1)
        consumers[0].assign([TopicPartition("orders", partition, 0) for partition in range(2)])
        values = [one.value() for one in consumers[0].consume(2, backup.SECONDS)]
        self.assertCountEqual(values, [b"0", b"1"])
