# SPDX-License-Identifier: Apache-2.0
"""docs/migrate.md under load, from older versions of Kafka with SASL and ACLs."""

import os
import pathlib
import shlex
import subprocess
import tempfile
import time
import unittest
from collections.abc import Mapping
from typing import Any
from unittest import mock

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient

from harness import java_programs, nodes
from harness.nodes import Node, Place
from harness.page import DOCS, Page
from harness.ports import hold_port
from harness.stored import check_partition, read_partitions
from harness.waiting import wait_until
from harness.writers import Writer

HOST, SECONDS, PARTITIONS = "127.0.0.1", 180, 3
DAY_MS = 86_400_000
LOGIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
ADMIN_LOGIN = f'{LOGIN} username="admin" password="admin-secret"'
SERVER_LOGIN = f'{ADMIN_LOGIN} user_admin="admin-secret" user_app="app-secret";'
SECURED = {
    "sasl.enabled.mechanisms": "PLAIN",
    "sasl.mechanism.inter.broker.protocol": "PLAIN",
    "inter.broker.listener.name": "CLIENTS",
    "listener.name.clients.plain.sasl.jaas.config": SERVER_LOGIN,
    "super.users": "User:admin",
    "log.retention.hours": 8760,
    "log.retention.check.interval.ms": 200,
    "log.cleaner.dedupe.buffer.size": 4 << 20,
    "offsets.topic.num.partitions": 2,
    "auto.create.topics.enable": "false",
}
APP = {
    "security.protocol": "SASL_PLAINTEXT",
    "sasl.mechanism": "PLAIN",
    "sasl.username": "app",
    "sasl.password": "app-secret",
}


class OlderKafkaCase(unittest.TestCase):
    version: str
    jvm = "java"

    def setUp(self) -> None:
        work = os.environ["COMPAT_WORK_DIR"]
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir=work)))
        with mock.patch.dict(os.environ, COMPAT_KAFKA_VERSION=self.version):
            archives = java_programs.kafka_options(work)
        self.java = [self.jvm, *nodes.BROKER_JVM, "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"]
        self.java += archives
        self.program = shlex.split(os.environ["COMPAT_BROKER"])[0]
        self.page = Page(self.folder, {"127.0.0.1:8080": f"{HOST}:0"}, DOCS / "migrate.md")
        self.page.add_program("gneiss", [self.program])
        for name in ("acls", "cluster", "configs", "reassign-partitions", "topics"):
            self.page.add_program(f"kafka-{name}.sh", [self.program, name])
        admin = {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN"}
        self.write("admin.properties", admin | {"sasl.jaas.config": f"{ADMIN_LOGIN};"})
        self.writers: list[Writer] = []

    def place(self, node: int, has_controller: bool = False) -> Place:
        port = self.enterContext(hold_port(HOST)).getsockname()[1]
        (self.folder / f"node-{node}").mkdir(exist_ok=True)
        second = self.place(node) if has_controller else None
        return Place(node, self.folder / f"node-{node}", HOST, port, port, None, second)

    def write(self, name: str, settings: Mapping[str, object]) -> str:
        (self.folder / name).write_text("".join(f"{k}={v}\n" for k, v in settings.items()))
        return str(self.folder / name)

    def start(self, place: Place, command: list[str]) -> Node:
        node = Node(place, command)
        node.start()
        self.addCleanup(node.kill)
        return node

    def start_ours(self, place: Place, command: str) -> Node:
        """On the file that the page has made."""
        (self.folder / "server.properties").rename(place.folder / "server.properties")
        node = self.start(
            place, ["env", "-C", str(place.folder), self.program, *command.split()[1:]]
        )
        wait_until(lambda: "ready listeners=" in node.log.read_text(), node.log_tail, SECONDS)
        return node

    def steps(self, heading: str, place: Place) -> list[str]:
        """With the listener's name of this cluster."""
        self.page.words["PLAINTEXT://10.0.0.11:9092"] = f"CLIENTS://{place.address}"
        self.page.words["/var/lib/gneiss"] = str(place.folder / "data")
        self.page.words[".id=11"] = f".id={place.node}"
        return self.page.commands(heading)

    def tool(self, place: Place, command: str) -> str:
        options = f"--bootstrap-server {place.address} --command-config admin.properties"
        return self.page.run(f"gneiss {command} {options}")

    def allow_app(self, place: Place) -> None:
        allow = "acls --add --allow-principal User:app --operation All"
        self.tool(
            place,
            f"{allow} --topic orders --topic history --group readers --group verify --cluster",
        )

    def load(self, kafka: Place, replicas: int) -> None:
        self.page.words["10.0.0.1:9092"] = kafka.address
        for topic in ("orders", "history", "secret"):
            create = f"topics --create --if-not-exists --topic {topic} --partitions {PARTITIONS}"
            wait_until(
                lambda create=create: [
                    self.tool(kafka, f"{create} --replication-factor {replicas}")
                ],
                topic,
                SECONDS,
                retry_on=(AssertionError,),
            )
        self.allow_app(kafka)
        wait_until(lambda: self.topics_of_app(kafka) == {"orders", "history"}, "the ACLs", SECONDS)
        self.write_history(kafka, -30 * DAY_MS)
        self.add_writer(kafka)
        offsets = [TopicPartition("orders", 0, 1)]
        consumer = self.consumer(kafka)
        wait_until(
            lambda: consumer.commit(offsets=offsets, asynchronous=False),
            "a commit",
            SECONDS,
            retry_on=(KafkaException,),
        )
        consumer.close()

    def check(self) -> str:
        (command,) = self.page.commands("Check the cluster")
        return self.page.run(f"({command}) 2>&1")

    def topics_of_app(self, place: Place) -> set[str]:
        admin = AdminClient({"bootstrap.servers": place.address, **APP})
        return set(admin.list_topics(timeout=SECONDS).topics)

    def consumer(self, place: Place) -> Consumer:
        return Consumer({"bootstrap.servers": place.address, "group.id": "readers", **APP})

    def write_history(self, place: Place, age_ms: int) -> None:
        errors: list[KafkaError | None] = []
        producer = Producer({"bootstrap.servers": place.address, **APP})
        at = int(time.time() * 1000) + age_ms
        producer.produce(
            "history", "kept", partition=0, timestamp=at, on_delivery=lambda e, _: errors.append(e)
        )
        producer.flush(SECONDS)
        self.assertEqual(errors, [None])

    def add_writer(self, place: Place) -> None:
        name = f"writer{len(self.writers)}"
        writer = Writer(name, place.address, "orders", PARTITIONS, True, "lz4", 0.1, security=APP)
        self.writers.append(writer)
        writer.start()
        self.addCleanup(writer.stop)
        self.await_progress()

    def await_progress(self) -> None:
        writer = self.writers[-1]
        before = writer.acknowledged_count()
        wait_until(lambda: writer.acknowledged_count() > before + 100, "writes", SECONDS)

    def assert_migrated(self, ours: Place) -> None:
        """REQUIRES: Kafka's brokers are gone."""
        self.await_progress()
        self.assertEqual([(one.stop(), one.failed) for one in self.writers][-1], (0, 0))
        for partition, stored in read_partitions(ours.address, "orders", PARTITIONS, APP).items():
            self.assertEqual(check_partition(partition, stored, self.writers), [])
        self.write_history(ours, DAY_MS)  # which Kafka 4 refuses by default
        self.assertEqual(len(read_partitions(ours.address, "history", 1, APP)[0]), 2)
        consumer = self.consumer(ours)
        self.assertEqual(consumer.committed([TopicPartition("orders", 0)], SECONDS)[0].offset, 1)
        consumer.close()
        self.assertEqual(self.topics_of_app(ours), {"orders", "history"})


class ReassignmentTest(OlderKafkaCase):
    version = "3.9.1"

    def settings(self, place: Place, voters: str) -> dict[str, Any]:
        return SECURED | {
            "process.roles": "broker,controller",
            "node.id": place.node,
            "controller.quorum.voters": voters,
            "controller.listener.names": "CONTROLLER",
            "listeners": f"CLIENTS://{place.address},CONTROLLER://{place.controller.address}",
            "advertised.listeners": f"CLIENTS://{place.address}",
            "listener.security.protocol.map": "CLIENTS:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
            "listener.name.controller.plain.sasl.jaas.config": SERVER_LOGIN,
            "sasl.mechanism.controller.protocol": "PLAIN",
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "log.dirs": place.folder / "data",
            "min.insync.replicas": 2,
            "broker.session.timeout.ms": 18_000,
        }

    def test_three_secured_nodes(self) -> None:
        places = [self.place(node, has_controller=True) for node in (1, 2, 3)]
        ours = [self.place(node) for node in (11, 12, 13)]
        voters, kafka = nodes.voters(places), []
        for place in places:
            path = self.write(f"node-{place.node}/kafka.properties", self.settings(place, voters))
            tool = ["kafka.tools.StorageTool", "format", "-t", "A" * 21 + "w", "-c", path]
            subprocess.run([*self.java, *tool], check=True, capture_output=True)
            kafka.append(self.start(place, [*self.java, "kafka.Kafka", path]))
        self.write("kafka.properties", self.settings(places[0], voters))
        self.load(places[0], replicas=3)
        self.assertRegex(self.check(), "(?s)Way: reassignment.*super.users.*Nothing blocks it")

        self.page.words["10.0.0.11:9092"] = ours[0].address
        for place in ours:
            join_files, start, *moves, unregister = self.steps("From Kafka to Gneiss", place)
            self.page.run(join_files)
            is_forgetful, own = place is not ours[0], self.folder / "server.properties"
            if is_forgetful:
                own.write_text(own.read_text().replace("log.retention.hours", "#"))
            log = self.start_ours(place, start).log_tail()
            self.assertEqual("replaces this broker's default" in log, is_forgetful)
        for command in moves:
            self.page.run(command)
            self.await_progress()
        for node in kafka:
            node.stop()
            settings = self.settings(node.place, voters) | {"process.roles": "controller"}
            settings["listeners"] = f"CONTROLLER://{node.place.controller.address}"
            del settings["advertised.listeners"]
            self.write(f"node-{node.id}/kafka.properties", settings)
            node.start()
            command = unregister.replace("--id 1", f"--id {node.id}")
            wait_until(
                lambda command=command: self.page.run(command),
                command,
                SECONDS,
                retry_on=(AssertionError,),
            )
        self.assert_migrated(ours[0])
        for place in ours:
            self.assertNotIn("log start moved", (place.folder / "log").read_text())


class MirrorTest(OlderKafkaCase):
    version = "2.8.2"
    jvm = "/usr/lib/jvm/default-java/bin/java"  # its SASL fails on Java 23 and later

    def test_a_secured_broker_with_zookeeper(self) -> None:
        keeper, kafka, ours = (self.place(node) for node in (0, 1, 11))
        settings: dict[str, Any] = {"dataDir": keeper.folder, "admin.enableServer": "false"}
        path = self.write(
            "zoo.cfg", settings | {"clientPortAddress": HOST, "clientPort": keeper.port}
        )
        self.start(keeper, [*self.java, "org.apache.zookeeper.server.ZooKeeperServerMain", path])
        settings = SECURED | {
            "broker.id": 1,
            "zookeeper.connect": keeper.address,
            "zookeeper.connection.timeout.ms": SECONDS * 1000,
            "listeners": f"CLIENTS://{kafka.address}",
            "listener.security.protocol.map": "CLIENTS:SASL_PLAINTEXT",
            "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
            "log.dirs": kafka.folder / "data",
            "offsets.topic.replication.factor": 1,
        }
        broker = self.start(kafka, [*self.java, "kafka.Kafka", self.write("old", settings)])
        self.load(kafka, replicas=1)
        self.assertRegex(self.check(), "(?s)Way: mirror.*Nothing blocks it")

        needed = self.folder / "needed.properties"
        text = needed.read_text()
        for name, value in settings.items():
            text = text.replace(f"#{name}=\n", f"{name}={value}\n")
        needed.write_text(text)
        join_files, start = self.steps("From an older Kafka", ours)
        self.page.run(join_files)
        self.start_ours(ours, start)
        self.allow_app(ours)
        wait_until(
            lambda: self.topics_of_app(ours) == {"orders", "history"}, "the mirrors", SECONDS
        )
        self.add_writer(ours)
        self.assertEqual(self.writers[0].stop(), 0)
        for topic in ("orders", "history"):
            self.tool(ours, f"configs --alter --topic {topic} --add-config gneiss.upstream=promote")
            describe = f"configs --describe --topic {topic}"
            wait_until(
                lambda describe=describe: "gneiss.upstream=none" in self.tool(ours, describe),
                "the promotion",
                SECONDS,
            )
        broker.kill()
        self.assert_migrated(ours)
