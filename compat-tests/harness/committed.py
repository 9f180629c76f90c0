# SPDX-License-Identifier: Apache-2.0
"""What readers of committed data get, through confluent-kafka."""

import collections
import os
import threading
import time
from collections.abc import Sequence

from confluent_kafka import (
    OFFSET_BEGINNING,
    Consumer,
    IsolationLevel,
    KafkaError,
    KafkaException,
    Message,
    TopicPartition,
)
from confluent_kafka.admin import AdminClient, OffsetSpec

# Short, so that clients are back soon after a restart. Without the strategy librdkafka forgets all
# brokers when all are away, and send_offsets_to_transaction waits for one that it has forgotten,
# with any broker (confluentinc/librdkafka#5511). In a cluster it is the other way round: with it,
# producers wait for ever when all brokers have been away.
RECONNECT = {
    "reconnect.backoff.ms": 20,
    "reconnect.backoff.max.ms": 200,
    "metadata.recovery.strategy": os.environ.get("COMPAT_RECOVERY", "none"),
    "log_level": 0,
}
ANSWER_SECONDS = 60
READ_SECONDS = 300


class Follower:
    """Reads topics as they grow, for as long as it lives.

    Threads: stop() and what it has got on the test's thread; the rest on its own.
    """

    def __init__(self, bootstrap: str, topics: Sequence[str], partitions: int) -> None:
        self.got: dict[str, list[Message]] = {topic: [] for topic in topics}
        self.failure: KafkaException | None = None
        self._stopping = threading.Event()
        self._consumer = _reader(bootstrap, topics, partitions)
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def counts(self) -> dict[str, int]:
        return {topic: len(messages) for topic, messages in self.got.items()}

    def stop(self) -> None:
        self._stopping.set()
        self._thread.join()
        if self.failure is not None:
            raise self.failure

    def _run(self) -> None:
        try:
            while not self._stopping.is_set():
                for message in self._consumer.consume(100, 0.1):
                    topic = message.topic()
                    if topic is not None and _is_record(message):
                        self.got[topic].append(message)
            self._consumer.close()
        except KafkaException as error:
            self.failure = error


def read_all(bootstrap: str, topic: str, partitions: int) -> list[Message]:
    """What a new reader gets until it is at the end, partition by partition."""
    found: dict[int, list[Message]] = collections.defaultdict(list)
    ended: set[int] = set()
    consumer = _reader(bootstrap, [topic], partitions, wait_ms=20)
    deadline = time.monotonic() + READ_SECONDS
    while len(ended) < partitions:
        if time.monotonic() > deadline:
            raise AssertionError(f"only partitions {ended} of {topic} were read to their end")
        for message in consumer.consume(1000, 0.05):
            is_record, partition = _is_record(message), message.partition()
            assert partition is not None
            if is_record:
                found[partition].append(message)
            else:
                ended.add(partition)
    consumer.close()
    return [message for partition in sorted(found) for message in found[partition]]


def _is_record(message: Message) -> bool:
    """Else it is the end of a partition. librdkafka retries what it can, so any error fails."""
    error = message.error()
    if error is not None and error.code() != KafkaError._PARTITION_EOF:
        raise KafkaException(error)
    return error is None


def is_settled(admin: AdminClient, topic: str, partitions: int) -> bool:
    """Whether no transaction is open in the topic."""
    ends = []
    for level in (IsolationLevel.READ_COMMITTED, IsolationLevel.READ_UNCOMMITTED):
        asked = {
            TopicPartition(topic, partition): OffsetSpec.latest() for partition in range(partitions)
        }
        found = admin.list_offsets(asked, isolation_level=level)
        ends.append(
            {one.partition: future.result(ANSWER_SECONDS).offset for one, future in found.items()}
        )
    return ends[0] == ends[1]


def _reader(bootstrap: str, topics: Sequence[str], partitions: int, wait_ms: int = 500) -> Consumer:
    consumer = Consumer(
        {
            "bootstrap.servers": bootstrap,
            "group.id": "reader",
            "isolation.level": "read_committed",
            "enable.auto.commit": False,
            "enable.partition.eof": True,
            "fetch.wait.max.ms": wait_ms,
            "auto.offset.reset": "error",
            **RECONNECT,
        }
    )
    consumer.assign(
        [
            TopicPartition(topic, partition, OFFSET_BEGINNING)
            for topic in topics
            for partition in range(partitions)
        ]
    )
    return consumer
