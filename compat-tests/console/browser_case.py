# SPDX-License-Identifier: Apache-2.0
"""The base of the browser tests: one Chromium, and for each test a broker with clients."""

from typing import Any

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

from browser import Browser, chromium
from harness.case import DEADLINE_SECONDS
from harness.console_case import ALL_CHANGES, ConsoleCase
from harness.retries import OF_COMMITS


class BrowserCase(ConsoleCase):
    page: Browser

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.page = cls.enterClassContext(chromium())

    def setUp(self) -> None:
        super().setUp()
        self.start({**ALL_CHANGES, "transaction.state.log.num.partitions": 1})
        self._client = {"bootstrap.servers": self.bootstrap, "log_level": 0}
        self.producer = Producer({**self._client, "enable.idempotence": True})
        self.page.emulate(1280)

    def tearDown(self) -> None:
        # Neither may keep polling a port that another suite's broker gets next.
        del self.producer
        self.page.open("about:blank")
        self.assertEqual(self.page.script_errors(), [])

    def open(self, route: str) -> None:
        self.page.open(f"http://127.0.0.1:{self.broker.http_port}/#/{route}")

    def create(self, topic: str, partitions: int = 1, policy: str = "delete") -> None:
        configs = {"retention.ms": "-1", "cleanup.policy": policy}
        self.api("/topics", {"name": topic, "partitions": partitions, "configs": configs})
        self.producer.list_topics(topic, DEADLINE_SECONDS)

    def produce(self, topic: str, value: str, **fields: Any) -> None:
        self.producer.produce(topic, value, **fields)
        self.assertEqual(self.producer.flush(DEADLINE_SECONDS), 0)

    def open_transaction(self, transactional_id: str, topic: str) -> Producer:
        settings = {"transactional.id": transactional_id, "transaction.timeout.ms": 600_000}
        producer = Producer({**self._client, **settings})
        producer.init_transactions(DEADLINE_SECONDS)
        producer.begin_transaction()
        producer.produce(topic, "pending", partition=0)
        self.assertEqual(producer.flush(DEADLINE_SECONDS), 0)
        return producer

    def consumer(self, group: str) -> Consumer:
        settings = {"group.id": group, "group.protocol": "consumer", "client.id": f"{group}-1"}
        consumer = Consumer({**self._client, **settings, "auto.offset.reset": "earliest"})
        self.addCleanup(consumer.close)
        return consumer

    def commit(self, group: str, topic: str, offset: int) -> None:
        consumer = self.consumer(group)

        def commits() -> bool:
            try:
                consumer.commit(offsets=[TopicPartition(topic, 0, offset)], asynchronous=False)
            except KafkaException as error:
                if error.args[0].code() not in OF_COMMITS:
                    raise
                return False
            return True

        self.wait_until(commits, "the group's coordinator")
