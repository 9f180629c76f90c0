# SPDX-License-Identifier: Apache-2.0
"""Follows a section of docs/recipes.md, and kills the broker while its program runs."""

import os
import pathlib
import shlex
import tempfile
from collections.abc import Callable

from confluent_kafka import OFFSET_BEGINNING, KafkaError, KafkaException, Message, TopicPartition

from harness import packages
from harness.broker_process import BrokerProcess
from harness.clients import ClientCase
from harness.page import DOCS, Page
from harness.process import WITH_PARENT, Process
from harness.waiting import wait_until

HERE = pathlib.Path(__file__).resolve().parent
COMMAND = shlex.split(os.environ["COMPAT_BROKER"])
WORK_DIR = os.environ["COMPAT_WORK_DIR"]
KILLS = int(os.environ.get("COMPAT_KILLS", "5"))
DEADLINE_SECONDS = 180


def archives(group: str, artifact: str, release: str) -> list[str]:
    pom = HERE / "pom.xml"
    return packages.classpath(WORK_DIR, pom, group=group, artifact=artifact, release=release).split(
        ":"
    )


class RecipeCase(ClientCase):
    @classmethod
    def setUpClass(cls) -> None:
        """Each test has its own broker."""

    def setUp(self) -> None:
        # Outside the build directory: Unix sockets need short paths, and PostgreSQL another user.
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.broker = BrokerProcess(
            [*WITH_PARENT, *COMMAND], self.folder / "data", self.folder / "broker.log"
        )
        self.broker.start()
        self.addCleanup(self.broker.kill)
        self.bootstrap = self.broker.bootstrap
        self.page = Page(self.folder, {"127.0.0.1:9092": self.bootstrap}, DOCS / "recipes.md")
        self.page.add_program("gneiss", COMMAND[:1])

    def start_program(self, command: str) -> None:
        """The command of the page's first terminal."""
        self.program = Process(
            [*WITH_PARENT, "sh", "-c", f"exec {command}"], self.folder / "program.log", self.folder
        )
        self.program.environment = self.page.environment
        self.program.spawn()
        self.addCleanup(self.program.kill)

    def kill_under_load(self, feed: Callable[[], None], has_arrived: Callable[[], bool]) -> None:
        """Each kill comes while input is on its way, and more input comes before the restart."""
        for _ in range(KILLS):
            feed()
            self.wait_for(has_arrived)
            feed()
            self.assertTrue(self.broker.running, self.broker.log_tail())
            self.broker.kill()
            feed()
            self.broker.start()
        feed()
        self.wait_for(has_arrived)

    def wait_for(self, condition: Callable[[], bool]) -> None:
        def holds() -> bool:
            self.assertTrue(self.program.running, self.program.log_tail())
            return condition()

        def what() -> str:
            return f"all input to arrive. The program's log ends with:\n{self.program.log_tail()}"

        wait_until(holds, what, DEADLINE_SECONDS, interval=0.2)

    def read(self, topic: str) -> list[Message]:
        """The committed records of a topic with one partition."""
        consumer = self.consumer(enable_partition_eof=True, isolation_level="read_committed")
        consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])
        records: list[Message] = []
        while (record := consumer.poll(DEADLINE_SECONDS)) is not None:
            if (error := record.error()) is None:
                records.append(record)
            elif error.code() == KafkaError._PARTITION_EOF:
                consumer.close()
                return records
            else:
                raise KafkaException(error)
        return self.fail(f"the consumer did not reach the end of {topic}")
