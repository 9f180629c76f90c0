# SPDX-License-Identifier: Apache-2.0
"""The programs that copy a topic by transactions."""

import pathlib
import sys
from typing import Protocol

from harness import child, java_programs, packages
from harness.seeds import chosen_seed

HERE = pathlib.Path(__file__).resolve().parent
JVM = [
    "java",
    "-Xmx96m",
    "-XX:+UseSerialGC",
    "-XX:TieredStopAtLevel=1",
    "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
]
SOURCE = "input"


class Client(Protocol):
    """Who copies. Two processes do it, which share the partitions."""

    name: str
    finishes: bool  # a process ends when it has copied what there is

    def command(self, bootstrap: str, number: int) -> list[str]: ...


class Librdkafka:
    """By confluent-kafka. The group has the classic protocol; transactions have the first one."""

    name = "librdkafka"
    finishes = False

    def command(self, bootstrap: str, number: int) -> list[str]:
        return [
            sys.executable,
            str(HERE / "copier.py"),
            bootstrap,
            f"group-{self.name}",
            SOURCE,
            self.name,
            f"{self.name}-{number}",
        ]


class Java:
    """By kafka-clients, with the new protocols of groups and transactions."""

    name = "java"
    finishes = False

    def __init__(self, work_dir: str) -> None:
        archives = packages.classpath(work_dir, HERE.parent / "kafka" / "pom.xml")
        classes = pathlib.Path(work_dir, "exactly-once-classes")
        java_programs.compile_into(classes, archives, [HERE / "Copier.java"])
        self._jvm = [*JVM, *java_programs.kafka_options(work_dir, classes)]

    def command(self, bootstrap: str, number: int) -> list[str]:
        return [
            *self._jvm,
            f"-Dseed={chosen_seed()}",
            "Copier",
            bootstrap,
            f"group-{self.name}",
            SOURCE,
            self.name,
            f"{self.name}-{number}",
        ]


class MessageCopier:
    """Kafka's own TransactionalMessageCopier, which its system tests use. Each process has one
    partition, copies what that has when it starts, and ends."""

    name = "message-copier"
    finishes = True

    def __init__(self, work_dir: str) -> None:
        self._jvm = [*JVM, *java_programs.kafka_options(work_dir)]

    def command(self, bootstrap: str, number: int) -> list[str]:
        return [
            *self._jvm,
            "org.apache.kafka.tools.TransactionalMessageCopier",
            "--broker-list",
            bootstrap,
            "--consumer-group",
            f"group-{self.name}",
            "--input-topic",
            SOURCE,
            "--input-partition",
            str(number),
            "--output-topic",
            self.name,
            "--transactional-id",
            f"{self.name}-{number}",
            "--transaction-size",
            "20",
            "--transaction-timeout",
            "10000",
            "--enable-random-aborts",
        ]


class Copier(child.Child):
    """One process of a client."""

    def __init__(self, client: Client, bootstrap: str, number: int, folder: pathlib.Path) -> None:
        log = folder / f"{client.name}-{number}.log"
        super().__init__(client.command(bootstrap, number), log, client.finishes)
        self.topic = client.name
        self.start()
