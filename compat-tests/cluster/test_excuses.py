# SPDX-License-Identifier: Apache-2.0
"""Provokes each client error that harness/excuses.py tolerates. With COMPAT_CLUSTER="java java
java" this shows that the clients get them from Apache Kafka, too."""

import contextlib
import functools
import json
from collections.abc import Callable, Iterator

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition

from harness.cluster import SETTLE_SECONDS
from harness.cluster_case import ClusterCase
from harness.network import CLIENTS
from harness.readers import has_given_up
from harness.retries import retried
from harness.transaction_writer import AFTER_TIMEOUT  # likewise
from harness.workload import create_topic
from harness.writers import RECONNECT
from test_coordinators import GROUP, coordinator_of

TRANSACTION_SECONDS = 6


class ExcusesTest(ClusterCase):
    def begin_second_transaction(self) -> tuple[Producer, Callable[[], None]]:
        """The producer, and what sends a record."""
        topic = self.unique("timeout")
        create_topic(self.bootstrap, topic, partitions=1)
        self.statistics = ""
        producer = Producer(
            {
                "bootstrap.servers": self.bootstrap,
                "transactional.id": topic,
                "transaction.timeout.ms": TRANSACTION_SECONDS * 1000,
                "statistics.interval.ms": 100,
                "stats_cb": functools.partial(setattr, self, "statistics"),
                **RECONNECT,
            }
        )
        produce = functools.partial(producer.produce, topic, b"record", partition=0)
        retried(producer.init_transactions, SETTLE_SECONDS)
        producer.list_topics(topic, SETTLE_SECONDS)
        producer.begin_transaction()
        produce()
        retried(producer.commit_transaction, SETTLE_SECONDS)
        producer.begin_transaction()
        return producer, produce

    @contextlib.contextmanager
    def outage(self) -> Iterator[None]:
        self.cluster.network.cut([(CLIENTS, broker) for broker in self.cluster.brokers])
        try:
            yield
        finally:
            self.cluster.network.heal()

    def wait_for_expiry(self, producer: Producer) -> None:
        """librdkafka reports the records first, and fails their transaction a moment later."""

        def has_failed() -> bool:
            producer.poll(0.1)
            return bool(json.loads(self.statistics)["eos"]["txn_state"] == "AbortableError")

        producer.flush(SETTLE_SECONDS)
        self.cluster.wait_for(has_failed, "the transaction to fail")

    def assert_fails(self, code: int, call: Callable[[float], None]) -> None:
        with self.assertRaises(KafkaException) as raised:
            retried(call, SETTLE_SECONDS)
        self.say(str(raised.exception))
        self.assertEqual(raised.exception.args[0].code(), code)
        self.assertIn(code, AFTER_TIMEOUT)

    def test_a_producer_is_fenced_when_the_coordinator_has_aborted_its_transaction(self) -> None:
        producer, produce = self.begin_second_transaction()
        produce()
        producer.flush(SETTLE_SECONDS)
        self.cluster.wait_for(lambda: not self.has_open_transactions(), "the abort")
        self.assert_fails(KafkaError._FENCED, producer.commit_transaction)

    def test_records_expire_in_an_outage(self) -> None:
        producer, produce = self.begin_second_transaction()
        with self.outage():
            produce()
            self.wait_for_expiry(producer)
        self.assert_fails(KafkaError._TIMED_OUT, producer.commit_transaction)

    def test_the_abort_of_a_transaction_that_no_partition_has_joined_needs_no_excuse(self) -> None:
        producer, produce = self.begin_second_transaction()
        with self.outage():
            produce()
            self.wait_for_expiry(producer)
            self.cluster.network.drop_connections_of(CLIENTS)  # with the request to join
        retried(producer.abort_transaction, SETTLE_SECONDS)
        self.assertFalse(self.has_open_transactions())

    def has_open_transactions(self) -> bool:
        return any(
            one["TransactionState"] not in ("CompleteCommit", "CompleteAbort", "Empty")
            for broker in self.cluster.brokers
            for one in self.cluster.ask("ListTransactions", 0, broker)["TransactionStates"]
        )

    def test_librdkafka_gives_up_when_the_coordinator_moves_before_its_offset_fetch(self) -> None:
        topic, group = self.unique("offsets"), self.unique("group")
        create_topic(self.bootstrap, topic, partitions=1)
        consumer = Consumer(
            {
                "bootstrap.servers": self.bootstrap,
                "group.id": group,
                # No heartbeat tells it of the move.
                "heartbeat.interval.ms": 100_000,
                "session.timeout.ms": 300_000,
                **RECONNECT,
            }
        )
        self.addCleanup(consumer.close)

        def move_coordinator(_: Consumer, __: list[TopicPartition]) -> None:
            old = coordinator_of(self.cluster, GROUP, group)
            others = [broker for broker in self.cluster.brokers if broker != old]
            self.cluster.move_leader("__consumer_offsets", [*others, old])
            self.cluster.wait_for(
                lambda: (
                    self.cluster.ask("DescribeGroups", 5, old, Groups=[group])["Groups"][0][
                        "ErrorCode"
                    ]
                    == KafkaError.NOT_COORDINATOR
                ),
                f"broker {old} to give the group up",
            )

        consumer.subscribe([topic], on_assign=move_coordinator)
        (message,) = self.cluster.wait_for(lambda: consumer.consume(1, 0.1), "an error")
        self.say(str(message.error()))
        self.assertTrue(has_given_up(message.error()), message.error())
