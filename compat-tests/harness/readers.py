# SPDX-License-Identifier: Apache-2.0
"""A consumer group that reads a topic while its coordinator and the leaders come and go."""

import collections
import dataclasses
import enum
import threading
import time
from collections.abc import Iterable, Mapping

from confluent_kafka import Consumer, KafkaError, KafkaException, TopicPartition

from harness.excuses import Excuse, Excuses
from harness.retries import Commits
from harness.writers import RECONNECT


class Kind(enum.Enum):
    BEGAN = enum.auto()  # a member has got the partition, and this is the first that it reads
    READ = enum.auto()
    COMMITTED = enum.auto()  # was acknowledged; the offset is the one to go on at


@dataclasses.dataclass(frozen=True)
class Event:
    kind: Kind
    partition: int
    offset: int


def check(history: Iterable[Event], ends: Mapping[int, int]) -> list[str]:
    """Nothing is passed over, and no acknowledged commit forgotten. `ends`: partition -> offset
    up to which there are records."""
    wrong = []
    committed: dict[int, int] = collections.defaultdict(int)
    read: dict[int, set[int]] = collections.defaultdict(set)
    for event in history:
        if event.kind is Kind.COMMITTED:
            committed[event.partition] = max(committed[event.partition], event.offset)
            continue
        read[event.partition].add(event.offset)
        if event.kind is Kind.BEGAN and event.offset < committed[event.partition]:
            wrong.append(
                f"partition {event.partition}: commit {committed[event.partition]} was "
                f"acknowledged, and a member began at {event.offset}"
            )
    return wrong + _skipped(read, ends)


def _skipped(read: Mapping[int, set[int]], ends: Mapping[int, int]) -> list[str]:
    wrong = []
    for partition, end in ends.items():
        skipped = set(range(end)) - read.get(partition, set())
        if skipped:
            wrong.append(
                f"partition {partition}: {len(skipped)} of {end} records were never read, "
                f"the first is {min(skipped)}"
            )
    return wrong


def has_given_up(error: KafkaError) -> bool:
    """librdkafka does not ask for committed offsets again when the coordinator has moved in that
    moment, with any broker. It says so, and reads nothing until the next rebalance."""
    has_moved = error.code() in (
        KafkaError.NOT_COORDINATOR,
        KafkaError.COORDINATOR_NOT_AVAILABLE,
        KafkaError._DESTROY_BROKER,
    )
    return has_moved and error.str().startswith("Failed to fetch committed offsets")


class Members:
    """Members of one group, each on a thread of its own. Threads: the test's."""

    def __init__(
        self, group: str, bootstrap: str, topic: str, protocol: str, count: int, excuses: Excuses
    ) -> None:
        self.group = group
        self.history: list[Event] = []  # appended to by all members
        self.errors: list[str] = []  # likewise; those for which there is no excuse
        self.commits = Commits(group)
        self._excuses = excuses
        self._stopping = threading.Event()
        settings: dict[str, str | int | bool] = {
            "bootstrap.servers": bootstrap,
            "group.id": group,
            "group.protocol": protocol,
            "enable.auto.commit": False,
            "auto.offset.reset": "earliest",
            **RECONNECT,
        }
        if protocol == "classic":
            settings |= {"session.timeout.ms": 3000, "heartbeat.interval.ms": 300}
        self._threads = [
            threading.Thread(
                target=self._run, args=[f"{group}/{number}", Consumer(settings), topic]
            )
            for number in range(count)
        ]

    def start(self) -> None:
        for thread in self._threads:
            thread.start()

    def stop(self) -> None:
        self._stopping.set()
        for thread in self._threads:
            thread.join()

    def has_read(self, ends: Mapping[int, int]) -> bool:
        read: dict[int, set[int]] = collections.defaultdict(set)
        for event in list(self.history):
            if event.kind is not Kind.COMMITTED:
                read[event.partition].add(event.offset)
        return not _skipped(read, ends)

    def _run(self, name: str, consumer: Consumer, topic: str) -> None:
        new: set[int] = set()
        assigned_at = time.monotonic()

        def assigned(_: Consumer, partitions: list[TopicPartition]) -> None:
            nonlocal assigned_at
            assigned_at = time.monotonic()
            new.update(one.partition for one in partitions)

        consumer.subscribe([topic], on_assign=assigned)
        while not self._stopping.is_set():
            ends = {}
            for message in consumer.consume(200, 0.1):
                partition, offset = message.partition(), message.offset()
                if (error := message.error()) is not None:
                    if has_given_up(error):
                        self._excuses.claim(Excuse.OFFSET_FETCH, name, assigned_at, error)
                        consumer.unsubscribe()
                        consumer.subscribe([topic], on_assign=assigned)
                    else:
                        self.errors.append(str(error))
                if error is not None or partition is None or offset is None:
                    continue
                kind = Kind.BEGAN if partition in new else Kind.READ
                new.discard(partition)
                self.history.append(Event(kind, partition, offset))
                ends[partition] = offset + 1
            if ends:
                self._commit(consumer, topic, ends)
        consumer.close()

    def _commit(self, consumer: Consumer, topic: str, ends: Mapping[int, int]) -> None:
        offsets = [TopicPartition(topic, partition, offset) for partition, offset in ends.items()]
        try:
            done = consumer.commit(offsets=offsets, asynchronous=False)
        except KafkaException as error:
            self.commits.note(error.args[0])
            return
        self.commits.note(next((one.error for one in done or [] if one.error is not None), None))
        self.history += [
            Event(Kind.COMMITTED, one.partition, one.offset)
            for one in done or []
            if one.error is None
        ]
