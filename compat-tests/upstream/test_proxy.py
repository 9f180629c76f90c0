# SPDX-License-Identifier: Apache-2.0
"""--proxy in front of one broker."""

import json
import random
import socket
import struct
import time

from confluent_kafka import Consumer, KafkaError, KafkaException

from brokers import HOST, gneiss_command
from endpoint import Endpoint, send
from harness.broker_process import BrokerProcess
from harness.case import DEADLINE_SECONDS
from harness.records import batch
from proxy_case import ProxyCase, nodes_of

LOG = "upstream.proxy.request.log"
API_VERSIONS, BROKER_RESOURCE = 18, 4


class TransparencyTest(ProxyCase):
    def test_records_of_any_size_pass_and_nothing_is_stored(self) -> None:
        proxy = self.start_proxy(self.upstream.bootstrap)
        self.create_upstream()
        values = [random.Random(size).randbytes(size) for size in (1, 30_000, 900_000, 70_000)] * 8
        proxy.write(self.topic, values)
        self.assertTrue(proxy.values(self.topic) == self.upstream.values(self.topic) == values)
        for series in ('request_bytes_total{api="Produce"}', 'response_bytes_total{api="Fetch"}'):
            self.assertGreater(proxy.series(series), 8_000_000)
        proxy.delete(self.topic)
        self.await_equal(lambda: self.upstream.offset(self.topic), -1)
        self.assertFalse(proxy.data.exists())

    def test_members_on_both_sides_share_a_group(self) -> None:
        proxy = self.start_proxy(self.upstream.bootstrap)
        self.create_upstream(2)
        settings = {"group.id": self.topic, "heartbeat.interval.ms": 100}
        members = [
            Consumer({**settings, "bootstrap.servers": side.bootstrap})
            for side in (proxy, self.upstream)
        ]
        for member in members:
            self.addCleanup(member.close)
            member.subscribe([self.topic])
        self.await_equal(lambda: [one.poll(0) or len(one.assignment()) for one in members], [1, 1])

    def test_transactional_producer_fences_a_direct_one(self) -> None:
        proxy = self.start_proxy(self.upstream.bootstrap)
        self.create_upstream()
        old, new = (
            side.producer({"transactional.id": self.topic}) for side in (self.upstream, proxy)
        )
        for producer, value in ((old, b"old"), (new, b"new")):
            producer.init_transactions(DEADLINE_SECONDS)
            producer.begin_transaction()
            send(producer, self.topic, [value])
        new.commit_transaction(DEADLINE_SECONDS)
        self.assertRaises(KafkaException, old.commit_transaction, DEADLINE_SECONDS)
        self.await_equal(lambda: proxy.values(self.topic), [b"new"])

    def test_no_response_has_upstreams_port(self) -> None:
        proxy = self.start_proxy(self.upstream.bootstrap)
        (node,) = nodes_of(self.connect(proxy.bootstrap))
        self.wait_until(lambda: proxy.call("FindCoordinator", 3, Key="g")["Host"], "a coordinator")
        broker = {
            "ResourceType": BROKER_RESOURCE,
            "ResourceName": str(node),
            "ConfigurationKeys": None,
        }
        port = rf"(:|'Port': ){self.upstream.ports['PLAINTEXT']}\b"
        for api, version, fields in (
            ("Metadata", 1, {}),
            ("Metadata", 13, {}),
            ("DescribeCluster", 2, {}),
            ("FindCoordinator", 0, {"Key": "g"}),
            ("FindCoordinator", 6, {"CoordinatorKeys": ["g", "h"]}),
            ("DescribeConfigs", 4, {"Resources": [broker], "IncludeSynonyms": True}),
        ):
            self.assertRegex(str(self.upstream.call(api, version, **fields)), port)
            self.assertNotRegex(str(proxy.call(api, version, **fields)), port)

    def test_newer_api_versions_is_refused_in_its_turn(self) -> None:
        client = self.connect(self.start_proxy(self.upstream.bootstrap).bootstrap)
        client.send("Metadata", 12, {})
        client.send_encoded(API_VERSIONS, 99, b"future")
        self.assertTrue(client.receive("Metadata", 12)["Brokers"])
        self.assertEqual(
            client.receive("ApiVersions", 0)["ErrorCode"], KafkaError.UNSUPPORTED_VERSION
        )
        self.assertEqual(
            client.call("ApiVersions", 3, ClientSoftwareName="a", ClientSoftwareVersion="1")[
                "ErrorCode"
            ],
            0,
        )

    def test_writes_without_acks_arrive_after_their_client_has_gone(self) -> None:
        proxy = self.start_proxy(self.upstream.bootstrap)
        self.create_upstream()
        data = [{"Name": self.topic, "PartitionData": [{"Records": batch([bytes(50_000)])}]}]
        with proxy.connect() as client:
            for _ in range(100):
                client.send("Produce", 9, {"Acks": 0, "TopicData": data})
        self.await_equal(lambda: self.upstream.offset(self.topic), 100)

    def test_read_only(self) -> None:
        proxy = self.start_proxy(self.upstream.bootstrap, {"upstream.read.only": "true"})
        self.create_upstream()
        self.upstream.write(self.topic, [b"direct"])
        self.assertRaises((EOFError, ConnectionError), proxy.produce, self.topic, batch([b"no"]))
        self.assertTrue(proxy.log_lines("upstream.read.only forbids Produce"))
        self.assertEqual(proxy.values(self.topic), [b"direct"])


class OperationTest(ProxyCase):
    def test_request_log_has_topics_and_errors_but_no_records_and_is_rotated(self) -> None:
        log = self.folder / "requests"
        proxy = self.start_proxy(self.upstream.bootstrap, {LOG: log})
        self.create_upstream()
        client = self.connect(proxy.bootstrap, 'a "name"\nof two lines')
        (topic,) = client.call("Metadata", 12, Topics=[{"Name": self.topic}])["Topics"]
        self.wait_until(log.read_text, "a line")
        log.unlink()
        partitions = [{"Index": index, "Records": batch([b"private"])} for index in (0, 9)]
        data = [{"TopicId": topic["TopicId"], "PartitionData": partitions}]
        client.call("Produce", 13, Acks=1, TimeoutMs=30_000, TopicData=data)
        text = self.wait_until(lambda: log.exists() and log.read_text(), "a new file")
        self.assertNotIn("private", text)
        line = json.loads(text)
        self.assertGreater(line["latency_ms"], 0)
        self.assertEqual(
            [line[key] for key in ("client_id", "api", "topics", "error_codes")],
            ['a "name"\nof two lines', "Produce", [self.topic], [KafkaError.UNKNOWN_TOPIC_OR_PART]],
        )

    def test_request_log_has_refused_requests_groups_and_null_for_the_unknown(self) -> None:
        log = self.folder / "requests"
        proxy = self.start_proxy(self.upstream.bootstrap, {LOG: log, "upstream.read.only": "true"})
        proxy.call("Heartbeat", 4, GroupId="billing")
        closed = (EOFError, ConnectionError)
        self.assertRaises(closed, proxy.call, "DeleteTopics", 3, TopicNames=["orders"])
        self.assertRaises(closed, self.connect(proxy.bootstrap).call_encoded, 1, 2, bytes(16))
        self.await_equal(lambda: log.read_text().count("\n"), 3)
        lines = {one["api"]: one for one in map(json.loads, log.read_text().splitlines())}
        self.assertEqual(lines["Heartbeat"]["groups"], ["billing"])
        self.assertEqual(
            [lines["DeleteTopics"][key] for key in ("client_id", "topics", "refused")],
            ["test", ["orders"], "upstream.read.only forbids DeleteTopics"],
        )
        self.assertEqual([lines["Fetch"][key] for key in ("topics", "errors")], [None, None])

    def test_settings_of_another_mode_are_named(self) -> None:
        delay = "group.initial.rebalance.delay.ms"
        settings = {"auto.create.topics.enable": "false", delay: "0", LOG: "/dev/null"}
        for process, ignored in (
            (
                self.start_proxy(self.upstream.bootstrap, settings),
                f"auto.create.topics.enable, {delay}",
            ),
            (self.start("cache", settings), LOG),
        ):
            (line,) = process.log_lines("no effect")
            self.assertTrue(line.endswith(f": {ignored}"), line)

    def test_request_log_that_is_full_or_unread_delays_nothing(self) -> None:
        full, unread = (
            self.start_proxy(self.upstream.bootstrap, {LOG: to}) for to in ("/dev/full", "stdout")
        )
        full.call("Metadata", 12)
        self.await_equal(lambda: full.series("proxy_request_log_dropped_total"), 1)
        client = self.connect(unread.bootstrap)
        for _ in range(1000):
            client.send("Metadata", 12, {})
        for _ in range(1000):
            client.read_frame()

    def test_malformed_frame_closes_only_its_connection(self) -> None:
        proxy = self.start_proxy(self.upstream.bootstrap)
        good = self.connect(proxy.bootstrap)
        for wrong in (
            b"GET / HTTP/1.1\r\n",
            struct.pack(">i", -1),
            struct.pack(">ihhihi", 14, 3, 1, 1, 0, 99),
        ):
            bad = self.connect(proxy.bootstrap)
            self.assertEqual(nodes_of(bad), nodes_of(good))
            bad.socket.sendall(wrong)
            self.assert_closes(bad)
        self.assertTrue(nodes_of(good))

    def test_client_that_does_not_read_holds_little_and_loses_nothing(self) -> None:
        proxy = self.start_proxy(self.upstream.bootstrap)
        self.create_upstream()
        self.upstream.write(self.topic, [random.Random(n).randbytes(900_000) for n in range(20)])
        fetch = {"Topics": [{"Topic": self.topic, "Partitions": [{"PartitionMaxBytes": 1 << 30}]}]}
        slow = self.connect(proxy.bootstrap)
        slow.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 17)
        slow.send("Fetch", 12, fetch)
        self.wait_until(lambda: proxy.series("proxy_buffered_bytes"), "a blocked connection")
        expected = self.upstream.call("Fetch", 12, **fetch)
        self.assertTrue(proxy.call("Fetch", 12, **fetch) == expected)
        self.assertLessEqual(proxy.series("proxy_buffered_bytes"), 256 << 10)
        self.assertTrue(slow.receive("Fetch", 12) == expected)
        self.await_equal(lambda: proxy.series("proxy_buffered_bytes"), 0)

    def test_idle_connection_is_closed_but_not_one_that_waits_for_a_response(self) -> None:
        proxy = self.start_proxy(self.upstream.bootstrap, {"connections.max.idle.ms": 1000})
        self.create_upstream()
        topics = [{"Topic": self.topic, "Partitions": [{"PartitionMaxBytes": 100}]}]
        with proxy.paused():
            client = self.connect(proxy.bootstrap)
            client.send("Fetch", 12, {"MaxWaitMs": 1500, "MinBytes": 1, "Topics": topics})
            began = time.monotonic()
        client.receive("Fetch", 12)
        self.assertGreater(time.monotonic() - began, 1)
        self.assertRaises(EOFError, client.read_frame)

    def test_stop_waits_for_the_response_in_flight(self) -> None:
        proxy = self.start_proxy(self.upstream.bootstrap)
        self.create_upstream()
        idle, waiting = self.connect(proxy.bootstrap), self.connect(proxy.bootstrap)
        nodes_of(idle)
        self.upstream.produce(self.topic, batch([b"first"]))
        topics = [
            {"Topic": self.topic, "Partitions": [{"FetchOffset": 1, "PartitionMaxBytes": 100}]}
        ]
        waiting.send("Fetch", 12, {"MaxWaitMs": 60_000, "MinBytes": 1, "Topics": topics})
        self.await_equal(lambda: proxy.series('requests_in_flight{api="Fetch"}'), 1)
        proxy.process.process.terminate()
        self.assertRaises(EOFError, idle.read_frame)
        self.upstream.produce(self.topic, batch([b"second"]))
        self.assertIn(b"second", waiting.read_frame())
        self.assertEqual(proxy.process.process.wait(DEADLINE_SECONDS), 0)

    def test_readiness_follows_upstream(self) -> None:
        with self.relay.outage():
            proxy = self.start_proxy(self.relay.address)
            self.assert_closes(self.connect(proxy.bootstrap))
            self.assertRegex(proxy.page("/readyz"), "^not ready")
        self.await_equal(lambda: proxy.page("/readyz"), "ready\n")
        client = self.connect(proxy.bootstrap)
        nodes_of(client)
        with self.relay.outage():
            self.assert_closes(client)
            self.await_equal(lambda: proxy.series("proxy_upstream_up"), 0)

    def test_proxy_that_is_its_own_upstream_says_so(self) -> None:
        proxy = self.start_proxy(self.upstream.bootstrap, restarts=True)
        proxy.stop()
        proxy.command.append(f"--proxy={proxy.bootstrap}")
        proxy.start()
        self.assert_closes(self.connect(proxy.bootstrap))
        self.assertTrue(proxy.log_lines("this proxy itself"))

    def test_configured_ports_follow_the_listener_and_the_advertised_port(self) -> None:
        (node,) = nodes_of(self.connect(self.upstream.bootstrap))
        for ids, advertised in ((f"70-71,{node}", "outside:1003"), ("70", "outside:0")):
            flags = [
                f"--proxy={self.upstream.bootstrap}",
                f"--set=upstream.proxy.node.ids={ids}",
                "--set=advertised.listeners=PLAINTEXT://outside:1000",
            ]
            proxy = BrokerProcess([*gneiss_command(), *flags], self.folder, self.folder / "log")
            proxy.start()
            self.addCleanup(proxy.stop)
            self.assertEqual(nodes_of(self.connect(proxy.bootstrap)), {node: advertised})
            self.assert_closes(self.connect(f"{HOST}:{proxy.port + 1}"))
            if ids != "70":
                self.assertTrue(
                    Endpoint(f"{HOST}:{proxy.port + 3}").call("Metadata", 12)["Brokers"]
                )
        self.assertIn("add it to upstream.proxy.node.ids", proxy.log_tail())
