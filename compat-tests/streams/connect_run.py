# SPDX-License-Identifier: Apache-2.0
"""Kafka Connect, distributed and with exactly-once sources, copies a growing file into a topic
while its workers and the broker are killed."""

import http.client
import json
import os
import pathlib
import re
import threading

from confluent_kafka import Message

from harness import child, packages
from trouble import KILLS, Trouble, run_with_broker

HERE = pathlib.Path(__file__).resolve().parent
WORKERS = 2
CONNECTOR = "org.apache.kafka.connect.file.FileStreamSourceConnector"
PAUSE_SECONDS = 0.005
LISTENING = re.compile(r"REST server listening at http://127\.0\.0\.1:(\d+)/")
# The Java producer's sender looks for unsent batches before it takes the next request. If it is
# preempted in between, EndTxn overtakes all records of the transaction. Kafka refuses that too.
OVERTAKEN_IN_BROKER = b"invalid transaction state id=connect-lines-0 state=CompleteCommit"
OVERTAKEN_IN_WORKER = (
    b"Aborting producer batches due to fatal error\n"
    b"org.apache.kafka.common.errors.InvalidTxnStateException"
)
# A task that starts asks Connect's leader to fence its predecessors, and fails if that worker has
# just been killed. The request does not involve the broker, and it fails with Kafka too.
LOST_LEADER = (
    b"will not recover until manually restarted\n"
    b"org.apache.kafka.connect.runtime.rest.errors.ConnectRestException: "
    b"IO Error trying to forward REST request"
)
SETTINGS = {
    "group.id": "connect",
    "listeners": "http://127.0.0.1:0",
    "exactly.once.source.support": "enabled",
    "key.converter": "org.apache.kafka.connect.storage.StringConverter",
    "value.converter": "org.apache.kafka.connect.storage.StringConverter",
    "plugin.discovery": "service_load",
    "offset.storage.topic": "connect-offsets",
    "offset.storage.partitions": "1",
    "offset.storage.replication.factor": "1",
    "config.storage.topic": "connect-configs",
    "config.storage.replication.factor": "1",
    "status.storage.topic": "connect-status",
    "status.storage.partitions": "1",
    "status.storage.replication.factor": "1",
    # So that a dead worker's tasks go on elsewhere soon.
    "session.timeout.ms": "3000",
    "heartbeat.interval.ms": "300",
    "scheduled.rebalance.max.delay.ms": "0",
    "reconnect.backoff.max.ms": "200",
}


class Lines:
    """A file that grows by numbered lines. Threads: stop() on the test's; the rest on its own."""

    def __init__(self, path: pathlib.Path) -> None:
        self.count = 0
        self._stopping = threading.Event()
        self._path = path
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def stop(self) -> None:
        self._stopping.set()
        self._thread.join()

    def _run(self) -> None:
        with open(self._path, "w", encoding="ascii") as file:
            while not self._stopping.wait(PAUSE_SECONDS):
                file.write(f"line {self.count}\n")
                file.flush()
                self.count += 1


class ConnectTrouble(Trouble):
    """The workers of one Connect cluster."""

    topics = ("lines",)
    result = "lines"
    partitions = 1
    _was_overtaken = False

    def begin(self) -> list[child.Child]:
        archives = packages.classpath(os.environ["COMPAT_WORK_DIR"], HERE / "pom.xml")
        settings = self.folder / "worker.properties"
        settings.write_text(
            "".join(
                f"{key}={value}\n"
                for key, value in {**SETTINGS, "bootstrap.servers": self.broker.bootstrap}.items()
            ),
            encoding="ascii",
        )
        self._path = self.folder / "lines.txt"
        self._lines = Lines(self._path)
        self._lost_leader: list[child.Child] = []
        level = "-Dorg.slf4j.simpleLogger"
        self._first, *others = [
            child.Child(
                [
                    "java",
                    "-Xmx256m",
                    "-XX:+UseSerialGC",
                    "-XX:TieredStopAtLevel=1",
                    f"{level}.defaultLogLevel=warn",
                    f"{level}.log.org.apache.kafka.connect.runtime.rest.RestServer=info",
                    "-cp",
                    archives,
                    "org.apache.kafka.connect.cli.ConnectDistributed",
                    str(settings),
                ],
                self.folder / f"connect-{number}.log",
            )
            for number in range(WORKERS)
        ]
        return [self._first, *others]

    def started(self) -> None:
        self.wait(self._create_connector, lambda: "the connector to be taken")

    def supervise(self, worker: child.Child) -> None:
        """Connect does not restart a task that has failed."""
        super().supervise(worker)
        if (
            not self._was_overtaken
            and OVERTAKEN_IN_BROKER in (self.folder / "broker.log").read_bytes()
            and OVERTAKEN_IN_WORKER in worker.log.read_bytes()
            and worker.running
        ):
            self._was_overtaken = True
            print(f"\nexcused: {worker.log.stem} sent EndTxn before its records, and is restarted")
            self._kill(worker)
        if (
            len(self._lost_leader) < KILLS
            and worker.log.read_bytes().count(LOST_LEADER) > self._lost_leader.count(worker)
            and worker.running
        ):
            self._lost_leader.append(worker)
            print(
                f"\nexcused: {worker.log.stem} could not reach Connect's leader, and is restarted"
            )
            self._kill(worker)

    def finish(self) -> int:
        self._lines.stop()
        return self._lines.count

    def check(self, messages: list[Message]) -> list[str]:
        found = [message.value().decode() for message in messages]
        written = self._path.read_text(encoding="ascii").splitlines()
        print(f"{len(found)} lines copied")
        for at, (line, expected) in enumerate(zip(found, written, strict=False)):
            if line != expected:
                return [f"record {at} has {line}, not {expected}"]
        return (
            []
            if len(found) == self._lines.count
            else [f"{len(found)} records of {self._lines.count} lines"]
        )

    def _create_connector(self) -> bool:
        """Workers refuse it until they have found one another."""
        port = LISTENING.search(self._first.log.read_text(errors="replace"))
        if port is None:
            return False
        connection = http.client.HTTPConnection("127.0.0.1", int(port.group(1)), timeout=90)
        try:
            connection.request(
                "PUT",
                "/connectors/lines/config",
                json.dumps(
                    {
                        "connector.class": CONNECTOR,
                        "file": str(self._path),
                        "topic": "lines",
                        "tasks.max": "1",
                        "exactly.once.support": "required",
                    }
                ),
                {"Content-Type": "application/json"},
            )
            return connection.getresponse().status in (200, 201)
        except OSError:
            return False
        finally:
            connection.close()


if __name__ == "__main__":
    run_with_broker("connect", ConnectTrouble)
