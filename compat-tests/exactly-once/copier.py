# SPDX-License-Identifier: Apache-2.0
"""Copies a topic by transactions, on librdkafka: a process of its own, so that it can be killed.

    copier.py BOOTSTRAP GROUP SOURCE TARGET TRANSACTIONAL_ID

It ends when it does not know how to go on; that fails the run. Each record says in a header
which transaction it is of, and how many records that has.

The group must have committed offsets. If a seek overtakes librdkafka's lookup of the earliest
offset, it repeats the lookup half a second later and reads the partition again, with any broker.
"""

import os
import random
import sys
import uuid

from confluent_kafka import (
    Consumer,
    KafkaException,
    Message,
    Producer,
    TopicPartition,
)

from harness.committed import RECONNECT
from harness.retries import GIVE_UP_SECONDS, RETRY_LINE, TIMEOUT_SECONDS, retried
from harness.seeds import chosen_seed

BATCH = 20
ABORTED = 0.15  # of all transactions, on purpose


class Copier:
    """Threads: one."""

    def __init__(self, bootstrap: str, group: str, source: str, target: str, name: str) -> None:
        self._source, self._target = source, target
        self._life = uuid.uuid4().hex[:8]
        self._random = random.Random(f"{chosen_seed()} {name}")
        self._count = 0
        self._moved = False
        self._producer = Producer(
            {
                "bootstrap.servers": bootstrap,
                "transactional.id": name,
                "linger.ms": 0,
                "transaction.timeout.ms": 10_000,
                **RECONNECT,
            }
        )
        self._consumer = Consumer(
            {
                "bootstrap.servers": bootstrap,
                "group.id": group,
                "isolation.level": "read_committed",
                "enable.auto.commit": False,
                "auto.offset.reset": "error",
                "client.id": f"copier-{os.getpid()}",  # by which copy_run.py removes a killed one
                "session.timeout.ms": 45_000,
                "heartbeat.interval.ms": 300,
                **RECONNECT,
            }
        )

    def run(self) -> None:
        retried(self._producer.init_transactions, TIMEOUT_SECONDS)
        self._consumer.subscribe(
            [self._source], on_assign=self._has_moved, on_revoke=self._has_moved
        )
        while True:
            self._moved = False
            messages = []
            for one in self._consumer.consume(BATCH, 0.1):
                if one.error() is None:
                    messages.append(one)
                else:
                    print(RETRY_LINE + str(one.error()), flush=True)
            if self._moved:
                # Some of these may be of partitions that are another's by now.
                self._rewind()
            elif messages:
                self._copy(messages)

    def _copy(self, messages: list[Message]) -> None:
        self._count += 1
        self._producer.begin_transaction()
        try:
            for message in messages:
                self._producer.produce(
                    self._target,
                    message.value(),
                    partition=message.partition(),
                    headers={"transaction": f"{self._life}-{self._count}/{len(messages)}"},
                )
            positions = {one.partition(): one.offset() + 1 for one in messages}
            retried(
                self._producer.send_offsets_to_transaction,
                [
                    TopicPartition(self._source, partition, offset)
                    for partition, offset in positions.items()
                ],
                self._consumer.consumer_group_metadata(),
                TIMEOUT_SECONDS,
            )
            if self._random.random() >= ABORTED:
                retried(self._producer.commit_transaction, TIMEOUT_SECONDS)
                return
            # librdkafka may end a producer that aborts while its records wait for a retry.
            self._producer.flush(GIVE_UP_SECONDS)
        except KafkaException as error:
            if not error.args[0].txn_requires_abort():
                raise
            print(RETRY_LINE + str(error), flush=True)
        retried(self._producer.abort_transaction, TIMEOUT_SECONDS)
        self._rewind()

    def _rewind(self) -> None:
        """To what is committed."""
        for one in retried(self._consumer.committed, self._consumer.assignment(), TIMEOUT_SECONDS):
            try:
                self._consumer.seek(TopicPartition(one.topic, one.partition, one.offset))
            except KafkaException as error:
                # Not fetched yet: the client is still asking for the committed offset itself.
                if error.args[0].name() != "_STATE":
                    raise

    def _has_moved(self, _consumer: Consumer, _partitions: list[TopicPartition]) -> None:
        self._moved = True


if __name__ == "__main__":
    Copier(*sys.argv[1:]).run()
