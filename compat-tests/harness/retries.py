# SPDX-License-Identifier: Apache-2.0
"""Errors after which Kafka's protocol has a client try again. They are counted and bounded."""

import collections
import pathlib
import sys
import time
from collections.abc import Callable
from typing import Any

from confluent_kafka import Consumer, KafkaError, KafkaException, TopicPartition

from harness.waiting import wait_until

COORDINATOR_ERRORS = {
    KafkaError.COORDINATOR_LOAD_IN_PROGRESS,
    KafkaError.COORDINATOR_NOT_AVAILABLE,
    KafkaError.NOT_COORDINATOR,
}
# The broker is down, the coordinator moves, or the group rebalances.
OF_COMMITS = COORDINATOR_ERRORS | {
    KafkaError._ASSIGNMENT_LOST,
    KafkaError._DESTROY_BROKER,
    KafkaError._TIMED_OUT,
    KafkaError._TIMED_OUT_QUEUE,
    KafkaError._TRANSPORT,
    KafkaError._WAIT_COORD,
    KafkaError.ILLEGAL_GENERATION,
    KafkaError.REBALANCE_IN_PROGRESS,
    KafkaError.STALE_MEMBER_EPOCH,
    KafkaError.UNKNOWN_MEMBER_ID,
}
FAILED_COMMITS_ALLOWED = 50  # and as many as have succeeded
TIMEOUT_SECONDS = 10  # of one call
GIVE_UP_SECONDS = 300  # longer than a cluster may take to start on a busy machine
RETRIES_PER_KILL = 5
RETRY_LINE = "retrying after "  # what a worker prints for each


class Commits:
    """Of one client or group. Threads: any."""

    def __init__(self, name: str) -> None:
        self._name = name
        self._outcomes: list[KafkaError | None] = []

    def note(self, error: KafkaError | None) -> None:
        self._outcomes.append(error)

    def check(self) -> list[str]:
        """Prints the counts, for the closing lines of `make test`. Returns what is not excused."""
        errors = [one for one in self._outcomes if one is not None]
        kinds = dict(collections.Counter(one.name() for one in errors))
        what = f"{len(errors)} of {len(self._outcomes)} commits of {self._name} failed: {kinds}"
        is_rare = 2 * len(errors) <= len(self._outcomes) + FAILED_COMMITS_ALLOWED
        if not is_rare or any(one.code() not in OF_COMMITS for one in errors):
            return [what]
        if errors:
            print(f"\nexcused: {what}", flush=True)
        return []


def check_worker(log: pathlib.Path, kills: int) -> list[str]:
    """Likewise for a worker's transactions that an error has aborted: each kill of it, of another
    worker or of the broker causes rebalances, and so does the start."""
    output = log.read_text(errors="replace").splitlines()
    lines = [one for one in output if one.startswith(RETRY_LINE)]
    if not lines:
        return []
    what = f"{log.stem} aborted {len(lines)} times in {kills} kills, last {lines[-1][:150]}"
    if len(lines) > RETRIES_PER_KILL * (kills + 1):
        return [what]
    print(f"excused: {what}", flush=True)
    return []


def retried(call: Callable[..., Any], *arguments: Any) -> Any:
    """The client says of each error whether the same call may be made again."""
    deadline = time.monotonic() + GIVE_UP_SECONDS
    while True:
        try:
            return call(*arguments)
        except KafkaException as error:
            if not error.args[0].retriable() or time.monotonic() > deadline:
                raise
            print(f"{call.__name__} is called again after {error}", file=sys.stderr, flush=True)


def commit(consumer: Consumer, position: TopicPartition) -> None:
    """librdkafka retries only twice, which is too little for a coordinator that is loading."""

    def is_committed() -> bool:
        try:
            consumer.commit(offsets=[position], asynchronous=False)
        except KafkaException as error:
            if error.args[0].code() not in COORDINATOR_ERRORS:
                raise
            return False
        return True

    wait_until(is_committed, "the commit", GIVE_UP_SECONDS)
