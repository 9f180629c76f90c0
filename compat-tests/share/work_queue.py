# SPDX-License-Identifier: Apache-2.0
"""A share group under load: a producer, workers of real clients, and a dead-letter topic."""

import functools
import os
import pathlib
import random
import sys
import time
from collections.abc import Callable, Sequence

from confluent_kafka import KafkaError, Message, Producer

from harness import committed, java_programs, packages, share
from harness.child import Child
from harness.packages import FRUGAL_JVM
from harness.seeds import chosen_seed
from journal import Journal, Position

HERE = pathlib.Path(__file__).resolve().parent
PARTITIONS = 3
PLANS = [*12 * ["A"], "LA", "LLA", "R", "LR", "L"]
WAIT_SECONDS = 120
DEAD_LETTER_TOPIC = {"errors.deadletterqueue.group.enable": "true"}
SETTINGS = {
    "group.share.min.session.timeout.ms": 3000,
    "group.share.session.timeout.ms": 3000,
    "group.share.min.heartbeat.interval.ms": 300,
    "group.share.heartbeat.interval.ms": 300,
    "group.share.min.record.lock.duration.ms": 1000,
    "share.coordinator.state.topic.num.partitions": 3,
}


def seeded_random() -> random.Random:
    seed = chosen_seed()
    print(f"COMPAT_SEED={seed}", flush=True)
    return random.Random(seed)


@functools.cache
def _program(client: str) -> list[str]:
    """Empty if its compiler is missing."""
    work_dir = os.environ["COMPAT_WORK_DIR"]
    if client == "librdkafka":
        return [sys.executable, str(HERE / "worker.py")]
    if client == "franz-go":
        try:
            return [str(packages.go_program(work_dir, HERE / "go"))]
        except FileNotFoundError as error:
            print(f"\nskipped: franz-go's share consumer: {error}", flush=True)
            return []
    return [*java_command(), "Worker"] if java_programs.is_installed() else []


@functools.cache
def java_command() -> list[str]:
    """Compiles this folder's programs. The caller appends the main class."""
    work_dir = os.environ["COMPAT_WORK_DIR"]
    archives = packages.classpath(work_dir, HERE.parent / "kafka" / "pom.xml")
    classes = pathlib.Path(work_dir, "share-classes")
    java_programs.compile_into(classes, archives, HERE.glob("*.java"))
    options = ["-Xmx96m", *FRUGAL_JVM, "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"]
    return ["java", *options, *java_programs.kafka_options(work_dir, classes)]


def dead_letters(bootstrap: str, topic: str) -> dict[Position, int]:
    """The delivery count of each, by its position in the source topic."""
    found = {}
    for message in committed.read_all(bootstrap, topic, 1):
        headers = dict(message.headers())
        partition, offset, count = (
            int(headers[f"__dlq.errors.{key}"]) for key in ("partition", "offset", "delivery.count")
        )
        found[partition, offset] = count
    return found


class WorkQueue:
    """Topic and group are both called `name`. It produces while it waits. Threads: one."""

    def __init__(self, name: str, bootstrap: str, call: share.Call, folder: pathlib.Path) -> None:
        self.name = name
        self.letters = f"dlq.{name}"
        self.random = seeded_random()
        self.workers: dict[str, Child] = {}
        self.topic_id = share.create_topic(call, name, PARTITIONS)
        share.create_topic(call, self.letters, 1, DEAD_LETTER_TOPIC)
        settings = {
            "share.auto.offset.reset": "earliest",
            "share.record.lock.duration.ms": "4000",
            "errors.deadletterqueue.topic.name": self.letters,
        }
        share.configure_group(call, name, settings)
        self._bootstrap = bootstrap
        self._path = folder / f"{name}.journal"
        self._path.touch()
        self._bytes_read = 0
        self._journal = Journal()
        self._plans: dict[Position, str] = {}
        self._produce_errors: list[str] = []
        # One request in flight: see Cluster.in_flight_max.
        idempotent = {"enable.idempotence": True, "max.in.flight": 1}
        self._producer = Producer(
            {"bootstrap.servers": bootstrap, **idempotent, **committed.RECONNECT}
        )

    def start(self, clients: Sequence[str]) -> None:
        """Each is librdkafka, franz-go or java:ACQUIRE_MODE."""
        for number, entry in enumerate(clients):
            client, *mode = entry.split(":")
            if program := _program(client):
                name = f"{client}-{number}"
                arguments = [self._bootstrap, self.name, self.name, str(self._path), name, *mode]
                log = self._path.with_name(f"{self.name}-{name}.log")
                self.workers[name] = Child([*program, *arguments], log)
                self.workers[name].start()
        self._wait(
            lambda: [f"{one} is idle" for one in self.workers.keys() - self._journal.confirmed_by],
            self._produce,
        )

    def stop(self) -> None:
        for worker in self.workers.values():
            worker.kill()

    def wait_for_progress(self) -> None:
        """Until a new record of every partition is settled. Records are in flight on return."""
        self._flush()  # or a record from before the fault could count as new
        known = len(self._plans)

        def stalled() -> list[str]:
            moving = {one[0] for one in list(self._plans)[known:] if self._journal.is_settled(one)}
            return [f"partition {one} is stalled" for one in range(PARTITIONS) if one not in moving]

        self._wait(stalled, self._produce)
        for _ in range(20):
            self._produce()
        time.sleep(self.random.uniform(0, 0.05))  # varies the moment of the next fault

    def drain(self) -> None:
        """Until every record is accepted or a dead letter."""

        def violations() -> list[str]:
            return self._journal.check(self._plans, dead_letters(self._bootstrap, self.letters))

        self._flush()
        self._wait(violations)

    def drain_and_check(self, coordinator: share.Call) -> None:
        def lagging() -> list[str]:
            lags = share.lags(coordinator, self.name)
            return [] if lags == [0] * PARTITIONS else [f"the lags are {lags}"]

        self._flush()
        self._wait(lagging)
        self.drain()
        print(f"{len(self._plans)} records, settled by {dict(self._journal.confirmed_by)}")

    def _flush(self) -> None:
        self._wait(lambda: ["records are unsent"] if self._producer.flush(1) else [])

    def _wait(
        self, pending: Callable[[], list[str]], load: Callable[[], None] | None = None
    ) -> None:
        deadline = time.monotonic() + WAIT_SECONDS
        while True:
            self._read_journal()
            for worker in self.workers.values():
                worker.mend()
                assert not worker.deaths, worker.deaths[0]
            assert not self._produce_errors, self._produce_errors[0]
            if not (reasons := pending()):
                return
            assert time.monotonic() < deadline, "\n".join(reasons[:20])
            if load:
                load()
            time.sleep(0.05)

    def _read_journal(self) -> None:
        with open(self._path, "rb") as journal:
            journal.seek(self._bytes_read)
            *lines, _incomplete = journal.read().split(b"\n")
        for line in lines:
            self._bytes_read += len(line) + 1
            self._journal.add(line.decode())

    def _produce(self) -> None:
        for plan in self.random.choices(PLANS, k=self.random.randint(1, 12)):
            partition = self.random.randrange(PARTITIONS)
            self._producer.produce(self.name, plan, partition=partition, on_delivery=self._produced)
        self._producer.poll(0)

    def _produced(self, error: KafkaError | None, message: Message) -> None:
        if error is not None:
            self._produce_errors.append(str(error))
        else:
            self._plans[message.partition(), message.offset()] = message.value().decode()
