#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""store.py ARCHIVE: has COMPAT_BROKER store data, and packs it with what a client reads from it.

run.sh calls this with the client that it needs. The archive has two data directories: `clean`,
after SIGTERM, and `killed`, after kill -9, when the newest records are in write-ahead logs and
segments alone. One whose name ends in -cluster.tar.xz has those of three brokers and of their
controller instead: broker 1 after a controlled shutdown, the others after kill -9.
"""

import json
import os
import pathlib
import random
import shlex
import sys
import tarfile
import tempfile

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import (
    AclBinding,
    AclOperation,
    AclPermissionType,
    AdminClient,
    AlterConfigOpType,
    ConfigEntry,
    ConfigResource,
    NewTopic,
    ResourcePatternType,
    ResourceType,
    ScramCredentialInfo,
    ScramMechanism,
    UserScramCredentialUpsertion,
)

from harness.broker_process import BrokerProcess
from harness.cluster import Cluster
from what_is_read import AUTHORIZER, AUTHORIZER_FLAGS, SECONDS, what_is_read

TOPICS = {  # name -> partitions, settings
    "plain": (3, {}),
    "stamped": (1, {"message.timestamp.type": "LogAppendTime"}),
    "compacted": (2, {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0.01"}),
    "bounded": (1, {"retention.bytes": "3000000", "segment.bytes": "1048576"}),
    "cut": (1, {}),
    "gone": (2, {}),
    "single": (3, {}),  # one replica, so that no other broker can make up for a directory
}
OTHER_TOPICS = {"ledger": (2, {}), "busy": (2, {})}  # with records of their own
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
RECORDS = 2000  # of each codec
FIRST_TIMESTAMP = 1_790_000_000_000
TRANSACTIONS = 20
BUSY_RECORDS = 8000  # of 1 KB: enough for segments


def main(archive):
    with tempfile.TemporaryDirectory() as scratch:
        folder = pathlib.Path(scratch)
        if archive.endswith("-cluster.tar.xz"):
            store_cluster(folder)
        else:
            store_standalone(folder)
        pack(folder, archive)


def store_standalone(folder):
    command = shlex.split(os.environ["COMPAT_BROKER"]) + AUTHORIZER_FLAGS
    for name, end in (("clean", BrokerProcess.stop), ("killed", BrokerProcess.kill)):
        broker = BrokerProcess(command, folder / name, folder / "log")
        broker.start()
        try:
            fill(broker.bootstrap, 1, folder / f"{name}.json")
        finally:
            end(broker)


def stored_cluster(folder):
    return Cluster(folder, ["gneiss"] * 3, 1, AUTHORIZER, AUTHORIZER, controller_kind="java")


def store_cluster(folder):
    with stored_cluster(folder / "cluster") as cluster:
        fill(cluster.bootstrap, len(cluster.brokers), folder / "cluster.json")
        first, *others = cluster.brokers.values()
        first.stop()
        for broker in others:
            broker.kill()
        for controller in cluster.controllers.values():
            controller.stop()


def fill(bootstrap, replicas, result):
    """Writes to `result` what a client reads in the end."""
    admin = AdminClient({"bootstrap.servers": bootstrap})
    wait(
        admin.create_topics(
            [
                NewTopic(name, partitions, 1 if name == "single" else replicas, config=config)
                for name, (partitions, config) in (TOPICS | OTHER_TOPICS).items()
            ]
        )
    )
    for codec in CODECS:
        produce(bootstrap, codec)
    wait(admin.delete_records([TopicPartition("cut", 0, 1234)]))
    wait(admin.delete_topics(["gone"]))
    wait(
        admin.incremental_alter_configs(
            [
                ConfigResource(
                    ConfigResource.Type.TOPIC,
                    "plain",
                    incremental_configs=[
                        ConfigEntry(
                            "retention.ms",
                            "864000000000",
                            incremental_operation=AlterConfigOpType.SET,
                        )
                    ],
                )
            ]
        )
    )
    secure(admin)
    for protocol in ("classic", "consumer"):
        commit(bootstrap, protocol, RECORDS * len(CODECS))
    transact(bootstrap)
    keep_busy(bootstrap)
    result.write_text(json.dumps(what_is_read(bootstrap), indent=1), encoding="utf-8")


def secure(admin):
    pattern = (ResourceType.TOPIC, "led", ResourcePatternType.PREFIXED)
    wait(
        admin.create_acls(
            [
                AclBinding(*pattern, "User:reader", "*", AclOperation.READ, permission)
                for permission in (AclPermissionType.ALLOW, AclPermissionType.DENY)
            ]
        )
    )
    mechanism = ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 8192)
    user = UserScramCredentialUpsertion("reader", mechanism, b"secret")
    wait(admin.alter_user_scram_credentials([user]))


def transact(bootstrap):
    """Every third transaction is aborted, with its records and its offset."""
    producer = Producer({"bootstrap.servers": bootstrap, "transactional.id": "ledger"})
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": "g-transactional"})
    producer.init_transactions(SECONDS)
    for number in range(TRANSACTIONS):
        producer.begin_transaction()
        for i in range(10):
            producer.produce("ledger", f"{number} {i}", partition=i % 2)
        offsets = [TopicPartition("ledger", 0, number)]
        producer.send_offsets_to_transaction(offsets, consumer.consumer_group_metadata(), SECONDS)
        producer.flush(SECONDS)
        (producer.abort_transaction if number % 3 == 1 else producer.commit_transaction)(SECONDS)
    consumer.close()


def keep_busy(bootstrap):
    producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True})
    value = random.Random(0).randbytes(1000)
    for i in range(BUSY_RECORDS):
        producer.produce("busy", value, str(i), partition=i % 2)
    if producer.flush(SECONDS):
        raise RuntimeError("not all records were taken")


def produce(bootstrap, codec):
    """Values that compress, headers, and deletions of keys, at the same offsets each time."""
    failed = []
    producer = Producer(
        {
            "bootstrap.servers": bootstrap,
            "compression.type": codec,
            "enable.idempotence": True,
            "linger.ms": 20,
        }
    )
    for name in TOPICS:
        for i in range(RECORDS):
            producer.produce(
                name,
                None if i % 100 == 7 else f"{codec} {i} é\0".encode() * 5,
                f"{codec}-{i % 50}",
                timestamp=FIRST_TIMESTAMP + i * 1000,
                headers=[("h", b"1"), ("h", None)] if i % 3 == 0 else None,
                on_delivery=lambda error, _: failed.append(error) if error else None,
            )
            producer.poll(0)
    if producer.flush(SECONDS) or failed:
        raise RuntimeError(f"not all records were taken: {failed[:1]}")


def commit(bootstrap, protocol, records):
    """A group that has read so many records of `plain`, and is gone."""
    consumer = Consumer(
        {
            "bootstrap.servers": bootstrap,
            "group.id": "g-" + protocol,
            "group.protocol": protocol,
            "auto.offset.reset": "earliest",
            "enable.auto.commit": False,
        }
    )
    consumer.subscribe(["plain"])
    count = 0
    while count < records:
        messages = consumer.consume(500, SECONDS)
        if not messages:
            raise RuntimeError(f"g-{protocol} has read {count} of {records} records")
        count += sum(message.error() is None for message in messages)
    consumer.commit(asynchronous=False)
    consumer.close()


def wait(futures):
    for future in futures.values():
        future.result(SECONDS)


def pack(folder, archive):
    """Without `reserve`, which stands for nothing and is made again, and without what the test
    itself has written."""
    left_out = {"reserve", "control.sock", "log", "server.properties"}

    def chosen(member):
        return None if pathlib.Path(member.name).name in left_out else member

    with tarfile.open(archive, "w:xz", preset=9) as packed:
        for path in sorted(folder.iterdir()):
            packed.add(path, path.name, filter=chosen)


if __name__ == "__main__":
    main(*sys.argv[1:])
