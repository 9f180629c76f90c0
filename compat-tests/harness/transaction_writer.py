# SPDX-License-Identifier: Apache-2.0
"""What is copied."""

import random
import threading
import time
from typing import Any

from confluent_kafka import KafkaError, KafkaException, Producer

from harness.committed import RECONNECT
from harness.excuses import Excuse, Excuses
from harness.retries import TIMEOUT_SECONDS, retried
from harness.transaction_checker import Outcome, Seen, Sent

PAUSE_SECONDS = 0.02
ABORTED = 0.2
RECORDS_MAX = 8
TRANSACTION_SECONDS = 60  # librdkafka's default
# How a transaction fails when its time is over: its records have expired in the client, or the
# coordinator has aborted it.
AFTER_TIMEOUT = (KafkaError._TIMED_OUT, KafkaError._FENCED)


class Writer:
    """Writes transactions of some records each over all partitions, and aborts some of them.

    Threads: stop() and the results on the test's thread; the rest on its own.
    """

    def __init__(
        self,
        bootstrap: str,
        topic: str,
        partitions: int,
        seed: int,
        excuses: Excuses,
        transaction_seconds: int = TRANSACTION_SECONDS,
        in_flight_max: int = 5,
    ) -> None:
        self.sent: list[Sent] = []
        self.outcomes: dict[str, Outcome] = {}
        self.failure: Exception | None = None  # it has ended for this
        self._wrong: list[str] = []
        self._topic = topic
        self._excuses = excuses
        self._transaction_seconds = transaction_seconds
        self._random = random.Random(seed)
        self._numbers = [0] * partitions
        self._stopping = threading.Event()
        self._settings = {
            "bootstrap.servers": bootstrap,
            "transactional.id": "writer",
            "transaction.timeout.ms": transaction_seconds * 1000,
            "linger.ms": 0,
            "max.in.flight": in_flight_max,
            **RECONNECT,
        }
        self._producer = self._new_producer()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def stop(self) -> list[str]:
        """Returns the errors for which there is no excuse."""
        self._stopping.set()
        self._thread.join()
        return self._wrong + ([f"the writer ended: {self.failure!r}"] if self.failure else [])

    def _run(self) -> None:
        try:
            while not self._stopping.wait(PAUSE_SECONDS):
                self._write(f"transaction {len(self.outcomes)}")
        except KafkaException as error:
            self.failure = error

    def _write(self, transaction: str) -> None:
        self.outcomes[transaction] = Outcome.UNKNOWN
        outcome = Outcome.ABORTED if self._random.random() < ABORTED else Outcome.COMMITTED
        began = time.monotonic()
        self._producer.begin_transaction()
        for _ in range(self._random.randrange(1, RECORDS_MAX)):
            partition = self._random.randrange(len(self._numbers))
            number = self._numbers[partition]
            self._numbers[partition] += 1
            self.sent.append(Sent(partition, number, transaction))
            self._producer.produce(self._topic, f"{partition}/{number}", partition=partition)
        errors: list[KafkaError] = []
        try:
            self.outcomes[transaction] = self._end(outcome, errors)
        except KafkaException as error:
            errors.append(error.args[0])
        if errors:
            self._judge(transaction, began, errors)
        if self.outcomes[transaction] is Outcome.UNKNOWN:
            self._producer = self._new_producer()

    def _end(self, wanted: Outcome, errors: list[KafkaError]) -> Outcome:
        """Adds to `errors` what forces an abort. Raises what the producer does not get over."""
        try:
            if wanted is Outcome.COMMITTED:
                retried(self._producer.commit_transaction, TIMEOUT_SECONDS)
            else:
                self._wait_for_answers()
                retried(self._producer.abort_transaction, TIMEOUT_SECONDS)
        except KafkaException as error:
            if not error.args[0].txn_requires_abort():
                raise
            errors.append(error.args[0])
            retried(self._producer.abort_transaction, TIMEOUT_SECONDS)
            return Outcome.ABORTED
        return wanted

    def _judge(self, transaction: str, began: float, errors: list[KafkaError]) -> None:
        seconds = time.monotonic() - began
        what = f"{transaction} failed after {seconds:.1f} s with {errors}"
        timed_out = seconds >= self._transaction_seconds
        if timed_out and all(error.code() in AFTER_TIMEOUT for error in errors):
            self._excuses.claim(Excuse.TRANSACTION_TIMEOUT, "writer", began, what)
        else:
            self._wrong.append(what)

    def _wait_for_answers(self) -> None:
        """Before an abort, at which librdkafka drops what waits for a retry, and gives its sequence
        numbers to the next records. A broker that has stored it refuses these as out of order."""
        while self._producer.flush(TIMEOUT_SECONDS) > 0:
            pass  # records fail when the time of their transaction is over

    def _new_producer(self) -> Producer:
        producer = Producer(self._settings)
        retried(producer.init_transactions, TIMEOUT_SECONDS)
        return producer


def to_seen(message: Any) -> Seen:
    partition, number = map(int, message.value().decode().split("/"))
    if partition != message.partition():
        raise AssertionError(f"{message.value()} is in partition {message.partition()}")
    for _, value in message.headers() or []:
        transaction, size = value.decode().split("/")
        return Seen(partition, message.offset(), number, transaction, int(size))
    return Seen(partition, message.offset(), number)
