# SPDX-License-Identifier: Apache-2.0
"""The load that brokers die under: writers, and a group that keeps committing.

What was acknowledged to them is compared with what is there in the end (stored.py).
"""

import collections
import random
import threading
import time
from collections.abc import Mapping

from confluent_kafka import (
    Consumer,
    KafkaError,
    KafkaException,
    Message,
    Producer,
    TopicPartition,
)

from harness.retries import Commits

# Short, so that clients are back soon after a restart and each life of a broker sees load.
RECONNECT = {
    "reconnect.backoff.ms": 20,
    "reconnect.backoff.max.ms": 200,
    "log_level": 0,
    "topic.metadata.refresh.interval.ms": 5000,
}
DRAIN_SECONDS = 60
ANSWER_SECONDS = 60
PAUSE_SECONDS = 0.005
BURST = 4  # records per partition and pause


def payload(writer: str, partition: int, sequence: int) -> bytes:
    """The one value that `writer` sends as number `sequence`: 30 to about 1500 bytes."""
    shape = random.Random(f"{writer}/{partition}/{sequence}")
    filler = shape.randbytes(shape.choice([5, 40, 200, 720])).hex()
    return f"{writer}:{partition}:{sequence}:{filler}".encode()


def parse(value: bytes) -> tuple[str, int, int]:
    """The (writer, partition, sequence) of a payload."""
    writer, partition, sequence, _ = value.decode().split(":")
    return writer, int(partition), int(sequence)


class Writer:
    """One producer on a thread of its own, with a sequence of its own in every partition.

    Idempotent writers retry until everything is acknowledged. Plain ones never retry, so that a
    record they send is stored at most once whatever happens.
    Threads: start, stop and counts on the test's thread; the rest on the writer's own.
    """

    def __init__(
        self,
        name: str,
        bootstrap: str,
        topic: str,
        partitions: int,
        idempotent: bool,
        codec: str,
        pause: float = PAUSE_SECONDS,
        in_flight_max: int = 5,
        security: Mapping[str, str] | None = None,
    ) -> None:
        self.name = name
        self.idempotent = idempotent
        self.sent = [0] * partitions
        # partition -> sequence -> offset
        self.acknowledged: dict[int, dict[int, int]] = collections.defaultdict(dict)
        self.failed = 0
        self.fatal: KafkaError | None = None
        self._acknowledged_count = 0
        self._topic = topic
        self._pause = pause
        self._stopping = threading.Event()
        # One request in flight, since librdkafka puts requests that it could not send back behind
        # later ones, with retries=0 too; only idempotent producers mend that.
        settings: dict[str, bool | int] = (
            {"enable.idempotence": True, "max.in.flight": in_flight_max}
            if idempotent
            else {"retries": 0, "max.in.flight.requests.per.connection": 1}
        )
        self._producer = Producer(
            {
                "bootstrap.servers": bootstrap,
                "acks": "all",
                "linger.ms": 2,
                "batch.num.messages": 60,
                "message.timeout.ms": 120_000,
                "compression.type": codec,
                "error_cb": self._failed_for_good,
                **RECONNECT,
                **settings,
                **(security or {}),
            }
        )
        self._thread = threading.Thread(target=self._run, name=name)

    def start(self) -> None:
        self._thread.start()

    def stop(self) -> int:
        """Stops sending; returns the number of records without an answer (0 is expected)."""
        self._stopping.set()
        self._thread.join()
        return self._producer.flush(DRAIN_SECONDS)

    def acknowledged_count(self) -> int:
        return self._acknowledged_count

    def _run(self) -> None:
        while not self._stopping.is_set():
            for partition in range(len(self.sent)):
                for _ in range(BURST):
                    self._send(partition)
            self._producer.poll(self._pause)
            self._stopping.wait(self._pause)

    def _send(self, partition: int) -> None:
        sequence = self.sent[partition]
        self.sent[partition] += 1

        def answered(error: KafkaError | None, message: Message) -> None:
            if error is None:
                offset = message.offset()
                self.acknowledged[partition][sequence] = -1 if offset is None else offset
                self._acknowledged_count += 1
            else:
                self.failed += 1

        while True:
            try:
                self._producer.produce(
                    self._topic,
                    payload(self.name, partition, sequence),
                    partition=partition,
                    on_delivery=answered,
                )
                return
            except BufferError:
                self._producer.poll(0.1)

    def _failed_for_good(self, error: KafkaError) -> None:
        if error.fatal():
            self.fatal = error


class Committer:
    """A group without members that commits ever larger offsets of every partition.

    Threads: as Writer.
    """

    def __init__(self, group: str, bootstrap: str, topic: str, partitions: int) -> None:
        self.group = group
        self.commits = Commits(group)
        self._lock = threading.Lock()
        self._acknowledged = 0
        self._partitions = [TopicPartition(topic, p) for p in range(partitions)]
        self._stopping = threading.Event()
        self._settings = {
            "bootstrap.servers": bootstrap,
            "group.id": group,
            "enable.auto.commit": False,
            **RECONNECT,
        }
        self._consumer = Consumer(self._settings)
        self._thread = threading.Thread(target=self._run, name=group)

    def start(self) -> None:
        self._thread.start()

    def stop(self) -> None:
        if not self._stopping.is_set():
            self._stopping.set()
            self._thread.join()
            self._consumer.close()

    def acknowledged(self) -> int:
        """The largest offset whose commit was answered with success for all partitions."""
        with self._lock:
            return self._acknowledged

    def lost(self, acknowledged: int) -> list[str]:
        """What the coordinator has forgotten of a commit that was acknowledged, as sentences. What
        is known may be something newer."""
        return [
            f"{self.group}, partition {partition}: commit {acknowledged} was acknowledged, "
            f"{offset} is known"
            for partition, offset in self._known().items()
            if acknowledged and offset < acknowledged
        ]

    def _known(self) -> dict[int, int]:
        """partition -> committed offset, once somebody coordinates the group again."""
        consumer = Consumer(self._settings)
        deadline = time.monotonic() + ANSWER_SECONDS
        while True:
            try:
                found = consumer.committed(self._partitions, ANSWER_SECONDS)
                consumer.close()
                return {p.partition: p.offset for p in found}
            except KafkaException:  # still loading, or not yet a coordinator
                if time.monotonic() > deadline:
                    raise
                time.sleep(0.05)

    def _run(self) -> None:
        offset = 0
        while not self._stopping.wait(PAUSE_SECONDS):
            offset += 1
            wanted = [
                TopicPartition(p.topic, p.partition, offset, f"commit {offset}")
                for p in self._partitions
            ]
            try:
                done = self._consumer.commit(offsets=wanted, asynchronous=False)
            except KafkaException as error:
                self.commits.note(error.args[0])
                continue
            self.commits.note(next((p.error for p in done if p.error is not None), None))
            if all(p.error is None for p in done):
                with self._lock:
                    self._acknowledged = offset
