# SPDX-License-Identifier: Apache-2.0
"""What is copied."""

import random
import sys
import threading

from confluent_kafka import KafkaError, KafkaException, Message, Producer

from checker import Outcome, Seen, Sent
from copier import TIMEOUT_SECONDS, retried
from harness.committed import RECONNECT

PAUSE_SECONDS = 0.02
ABORTED = 0.2
RECORDS_MAX = 8


class Writer:
    """Writes transactions of some records each over all partitions, and aborts some of them.

    Threads: stop() and the results on the test's thread; the rest on its own.
    """

    def __init__(self, bootstrap: str, topic: str, partitions: int, seed: int) -> None:
        self.sent: list[Sent] = []
        self.outcomes: dict[str, Outcome] = {}
        self.failure: Exception | None = None
        self.fatal: list[KafkaError] = []  # after each of them it went on with a new producer
        self._topic = topic
        self._random = random.Random(seed)
        self._numbers = [0] * partitions
        self._stopping = threading.Event()
        self._settings = {
            "bootstrap.servers": bootstrap,
            "transactional.id": "writer",
            "linger.ms": 0,
            **RECONNECT,
        }
        self._producer = self._new_producer()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def stop(self) -> None:
        self._stopping.set()
        self._thread.join()

    def _run(self) -> None:
        try:
            while not self._stopping.wait(PAUSE_SECONDS):
                self._write(f"transaction {len(self.outcomes)}")
        except KafkaException as error:
            self.failure = error

    def _write(self, transaction: str) -> None:
        self.outcomes[transaction] = Outcome.UNKNOWN
        outcome = Outcome.ABORTED if self._random.random() < ABORTED else Outcome.COMMITTED
        self._producer.begin_transaction()
        unacknowledged: list[Sent] = []
        records = self._random.randrange(1, RECORDS_MAX)
        for _ in range(records):
            partition = self._random.randrange(len(self._numbers))
            number = self._numbers[partition]
            self._numbers[partition] += 1
            self.sent.append(Sent(partition, number, transaction))
            self._send(self.sent[-1], unacknowledged)
        try:
            self.outcomes[transaction] = self._end(outcome, unacknowledged)
        except KafkaException as error:
            # An outage that has outlasted all its records: no partition has joined the transaction,
            # so there is none to abort.
            never_began = len(unacknowledged) == records
            if not never_began or error.args[0].code() != KafkaError.INVALID_TXN_STATE:
                self.fatal.append(error.args[0])
            self._producer = self._new_producer()

    def _end(self, wanted: Outcome, unacknowledged: list[Sent]) -> Outcome:
        """Raises what the producer does not get over, which the abort after an error may, too."""
        try:
            if wanted is Outcome.COMMITTED:
                retried(self._producer.commit_transaction, TIMEOUT_SECONDS)
                self._forget(unacknowledged)
            else:
                self._wait_for_answers()
                retried(self._producer.abort_transaction, TIMEOUT_SECONDS)
        except KafkaException as error:
            if not error.args[0].txn_requires_abort():
                raise
            retried(self._producer.abort_transaction, TIMEOUT_SECONDS)
            return Outcome.ABORTED
        return wanted

    def _send(self, record: Sent, unacknowledged: list[Sent]) -> None:
        def answered(error: KafkaError | None, _: Message) -> None:
            if error is None:
                unacknowledged.remove(record)

        unacknowledged.append(record)
        value = f"{record.partition}/{record.number}"
        self._producer.produce(self._topic, value, partition=record.partition, on_delivery=answered)

    def _wait_for_answers(self) -> None:
        """Before an abort, at which librdkafka drops what waits for a retry, and gives its sequence
        numbers to the next records. Any broker that has stored it refuses these as out of order.
        And if no partition has joined the transaction, its abort is refused."""
        while self._producer.flush(TIMEOUT_SECONDS) > 0:
            pass  # records fail when the time of their transaction is over

    def _forget(self, unacknowledged: list[Sent]) -> None:
        """After an abort that has taken long librdkafka may drop a record of the next transaction
        unsent, and commit without it. If it is in the log after all, the checker says so."""
        self._producer.poll(0)
        for record in unacknowledged:
            print(f"committed without an acknowledgement of {record}", file=sys.stderr, flush=True)
            self.sent.remove(record)

    def _new_producer(self) -> Producer:
        producer = Producer(self._settings)
        retried(producer.init_transactions, TIMEOUT_SECONDS)
        return producer


def to_seen(message: Message) -> Seen:
    partition, number = map(int, message.value().decode().split("/"))
    if partition != message.partition():
        raise AssertionError(f"{message.value()} is in partition {message.partition()}")
    for _, value in message.headers() or []:
        transaction, size = value.decode().split("/")
        return Seen(partition, message.offset(), number, transaction, int(size))
    return Seen(partition, message.offset(), number)
