# SPDX-License-Identifier: Apache-2.0
"""Fault injection: docs/fault-injection.md."""

import contextlib
import http.client
import json
import time
from collections.abc import Mapping
from typing import Any

from confluent_kafka import Consumer, KafkaError, KafkaException, TopicPartition

from brokers import HOST
from endpoint import send
from harness.case import DEADLINE_SECONDS
from harness.page import DOCS, Page
from harness.records import batch
from proxy_case import Proxy, ProxyCase

ENABLED = {"upstream.proxy.faults.enable": "true"}
CLOSED = (EOFError, ConnectionError)


def request(proxy: Proxy, method: str, rules: object = None, **headers: str) -> tuple[int, str]:
    connection = http.client.HTTPConnection(HOST, proxy.process.http_port, timeout=DEADLINE_SECONDS)
    with contextlib.closing(connection):
        connection.request(method, "/faults", None if rules is None else json.dumps(rules), headers)
        response = connection.getresponse()
        return response.status, response.read().decode()


class FaultsTest(ProxyCase):
    def setUp(self) -> None:
        super().setUp()
        self.create_upstream()
        self.log = self.folder / "requests"
        self.proxy = self.start_proxy(
            self.upstream.bootstrap, ENABLED | {"upstream.proxy.request.log": self.log}
        )

    def inject(self, api: str, action: str, **fields: object) -> None:
        status, body = request(
            self.proxy, "POST", {"api": api, "action": action, "count": 1, **fields}
        )
        self.assertEqual(status, 200, body)

    def produce(self, value: bytes, acks: int = -1) -> dict[str, Any]:
        data = [{"Name": self.topic, "PartitionData": [{"Records": batch([value])}]}]
        return {"Acks": acks, "TimeoutMs": 30_000, "TopicData": data}

    def test_documented_lost_response_duplicates_a_record_only_without_idempotence(self) -> None:
        words = {
            "localhost:9192": self.proxy.bootstrap,
            "localhost:9744": f"{HOST}:{self.proxy.process.http_port}",
            "orders": self.topic,
        }
        page = Page(self.folder, words, DOCS / "fault-injection.md")
        add, produce, consume = page.commands("A duplicate")[-1].splitlines()
        for line in (add, produce, add, f"{produce} -X enable.idempotence=true"):
            page.run(line)
        self.assertEqual(page.run(consume), "paid\n" * 3)
        self.assertEqual(self.proxy.series("proxy_faults_total"), 2)

    def test_faults_keep_the_order_of_pipelined_requests(self) -> None:
        self.inject("Produce", "error", error="NOT_ENOUGH_REPLICAS", skip=1)
        self.inject("Produce", "delay", delay_ms=300, skip=1)
        self.inject("Produce", "drop_response", delay_ms=200, skip=1)
        client, began = self.connect(self.proxy.bootstrap), time.monotonic()
        for value in (b"passed", bytes(900_000), b"delayed", b"applied", b"never sent"):
            client.send("Produce", 9, self.produce(value))
        results = [
            client.receive("Produce", 9)["Responses"][0]["PartitionResponses"][0] for _ in range(3)
        ]
        self.assertEqual(
            [one["ErrorCode"] for one in results], [0, KafkaError.NOT_ENOUGH_REPLICAS, 0]
        )
        self.assertRaises(CLOSED, client.read_frame)
        self.assertGreaterEqual(time.monotonic() - began, 0.5)
        self.assertEqual(self.upstream.values(self.topic), [b"passed", b"delayed", b"applied"])
        self.await_equal(lambda: self.log.read_text().count("\n"), 4)
        faults = [json.loads(line).get("fault") for line in self.log.read_text().splitlines()]
        self.assertEqual(faults, [None, "error", "delay", "drop_response"])

    def test_close_keeps_the_request_from_the_broker_and_spares_other_clients(self) -> None:
        self.inject("Produce", "close", client_id="victim-.*", skip=1)
        victim = self.connect(self.proxy.bootstrap, "victim-1")
        self.proxy.write(self.topic, [b"spared"])
        victim.send("Produce", 9, self.produce(b"before", acks=0))
        self.assertRaises(CLOSED, victim.call, "Produce", 9, **self.produce(b"lost"))
        self.await_equal(lambda: self.upstream.values(self.topic), [b"spared", b"before"])
        (rule,) = json.loads(request(self.proxy, "GET")[1])
        self.assertEqual((rule["matched"], rule["injected"]), (2, 1))
        self.assertEqual(request(self.proxy, "DELETE"), (200, "[]\n"))

    def test_errors_reach_a_consumer(self) -> None:
        self.upstream.commit(self.topic, self.topic, 0)
        consumer = Consumer(
            {
                "bootstrap.servers": self.proxy.bootstrap,
                "group.id": self.topic,
                "enable.auto.commit": False,
            }
        )
        self.addCleanup(consumer.close)
        self.inject("Fetch", "error", error="TOPIC_AUTHORIZATION_FAILED")
        self.inject("OffsetCommit", "error", error="GROUP_AUTHORIZATION_FAILED")
        self.proxy.write(self.topic, [b"one"])
        consumer.assign([TopicPartition(self.topic, 0)])
        self.assertEqual(
            consumer.poll(DEADLINE_SECONDS).error().code(), KafkaError.TOPIC_AUTHORIZATION_FAILED
        )
        record = consumer.poll(DEADLINE_SECONDS)
        with self.assertRaisesRegex(KafkaException, "GROUP_AUTHORIZATION_FAILED"):
            consumer.commit(record, asynchronous=False)
        self.assertEqual(self.upstream.committed(self.topic, self.topic), 0)

    def test_error_reaches_the_partitions_of_a_fetch_session(self) -> None:
        client = self.connect(self.proxy.bootstrap)
        full = {"SessionEpoch": 0, "Topics": [{"Topic": self.topic, "Partitions": [{}]}]}
        session = client.call("Fetch", 12, **full)["SessionId"]
        self.inject("Fetch", "error", error=KafkaError.OFFSET_OUT_OF_RANGE)
        refused = client.call("Fetch", 12, SessionId=session, SessionEpoch=1)
        self.assertEqual(refused["ErrorCode"], KafkaError.FETCH_SESSION_ID_NOT_FOUND)
        for expected in (KafkaError.OFFSET_OUT_OF_RANGE, 0):
            self.assertEqual(
                client.call("Fetch", 12, **full)["Responses"][0]["Partitions"][0]["ErrorCode"],
                expected,
            )

    def test_commit_outlasts_a_lost_response_but_not_a_fatal_error(self) -> None:
        producer = self.proxy.producer({"transactional.id": self.topic})
        producer.init_transactions(DEADLINE_SECONDS)
        self.inject("EndTxn", "drop_response")
        producer.begin_transaction()
        send(producer, self.topic, [b"committed"])
        producer.commit_transaction(DEADLINE_SECONDS)
        self.inject("EndTxn", "error", error="PRODUCER_FENCED")
        producer.begin_transaction()
        send(producer, self.topic, [b"open"])
        self.assertRaisesRegex(
            KafkaException, "FENCED", producer.commit_transaction, DEADLINE_SECONDS
        )
        self.assertEqual(self.upstream.values(self.topic), [b"committed"])

    def test_rules_of_a_file_apply_from_the_start_and_delay_no_stop(self) -> None:
        file = self.folder / "rules.json"
        settings = ENABLED | {"upstream.proxy.faults.file": file}
        file.write_text('[{"action": "delay"}]')
        self.assertRaisesRegex(
            RuntimeError, "rule 1: .*delay_ms", self.start_proxy, self.upstream.bootstrap, settings
        )
        file.write_text('[{"action": "delay", "delay_ms": 600000}]\r\n', "utf-8-sig")
        proxy = self.start_proxy(self.upstream.bootstrap, settings)
        self.connect(proxy.bootstrap).send("ApiVersions", 0, {})
        self.await_equal(lambda: proxy.series("proxy_faults_total"), 1)

    def test_routes_have_the_consoles_guards(self) -> None:
        rule = {"action": "close"}
        for headers in (
            {"Origin": "http://site.example"},
            {"Host": "site.example"},
            {"Via": "1.1 proxy"},
        ):
            self.assertEqual(request(self.proxy, "POST", rule, **headers)[0], 403, headers)
        self.assertEqual(request(self.proxy, "PUT", [rule, {}])[0], 400)
        self.assertEqual(request(self.proxy, "GET"), (200, "[]\n"))
        others: list[tuple[Mapping[str, str], str, int]] = [
            ({}, "PLAINTEXT", 404),
            (ENABLED | {"console.access": "off"}, "PLAINTEXT", 404),
            (ENABLED, "SASL_PLAINTEXT", 403),
        ]
        for settings, listener, status in others:
            proxy = self.start_proxy(self.upstream.bootstrap, settings, listener)
            self.assertEqual(request(proxy, "DELETE")[0], status, settings)
