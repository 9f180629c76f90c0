# SPDX-License-Identifier: Apache-2.0
"""GET and POST /topics/T/records, against what librdkafka produces."""

from typing import Any

from confluent_kafka import Producer

from harness.case import DEADLINE_SECONDS
from harness.console_case import LOGIN, WRITABLE, ConsoleCase

RECORDS = "/topics/t/records"


class RecordsTest(ConsoleCase):
    def start_with_topic(self, partitions: int = 1) -> None:
        self.start({**WRITABLE, "transaction.state.log.num.partitions": 1})
        self.api(
            "/topics", {"name": "t", "partitions": partitions, "configs": {"retention.ms": "-1"}}
        )

    def producer(self, settings: dict[str, str]) -> Producer:
        producer = Producer({"bootstrap.servers": self.bootstrap, "log_level": 0, **settings})
        producer.list_topics("t", DEADLINE_SECONDS)
        return producer

    def read(self, query: str = "format=auto", user: str = "") -> list[dict[str, Any]]:
        return self.records("t", query, user)

    def offsets(self, query: str) -> list[int]:
        return [record["offset"] for record in self.read(query)]

    def test_positions_filters_and_following(self) -> None:
        self.start_with_topic()
        producer = self.producer({"compression.type": "zstd"})
        for n in range(10):
            producer.produce(
                "t",
                f"Value {n}",
                bytes([255, n % 5]),
                timestamp=1000 + 10 * n,
                headers={"h": f"#{n}"},
            )
        producer.flush(DEADLINE_SECONDS)
        for query, expected in {
            "limit=3": list(range(10)),
            "offset=8": [8, 9],
            "offset=99": [],
            "offset=3&direction=backward&limit=2": [2, 1, 0],
            "timestamp=1075": [8, 9],
            "timestamp=9999": [],
            "timestamp=1020&direction=backward": [1, 0],
            "key=%FF%00": [0, 5],
            "key=%FF": [],
            "contains=vALUE+7": [7],
            "contains=%234": [4],
        }.items():
            self.assertEqual(self.offsets(query), expected, query)
        end = self.api(f"{RECORDS}?direction=backward&limit=1")["follow_cursor"]
        self.api(RECORDS, {"value": "new"})
        self.assertEqual(self.api(f"{RECORDS}?cursor={end}")["records"][0]["value"]["data"], "new")

    def test_formats(self) -> None:
        self.start_with_topic()
        number = '{"id": 12345678901234567890123}'
        for value in (number, "{not json", "äö", {"format": "hex", "data": "00 FF"}, "", None):
            self.api(RECORDS, {"value": value, "headers": [{"key": "h", "value": None}]})
        records = self.read()
        self.assertIsNone(records.pop()["value"])
        self.assertEqual(
            [(record["value"]["format"], record["value"]["data"]) for record in records],
            [
                ("json", number),
                ("text", "{not json"),
                ("text", "äö"),
                ("hex", "00ff"),
                ("text", ""),
            ],
        )
        self.assertEqual(records[0]["headers"], [{"key": "h", "value": None}])
        self.assertEqual(self.read("format=hex")[2]["value"]["data"], "c3a4c3b6")
        self.assertEqual(self.read("format=text")[3]["value"]["data"], "\0\ufffd")
        self.assertEqual(
            self.read("max_field_bytes=3")[2]["value"],
            {"format": "text", "data": "ä", "size": 4, "truncated": True},
        )

    def test_transaction_outcomes(self) -> None:
        self.start_with_topic()
        producer = self.producer({"transactional.id": "x"})
        producer.init_transactions(DEADLINE_SECONDS)
        for end in (producer.abort_transaction, producer.commit_transaction, producer.flush):
            producer.begin_transaction()
            producer.produce("t", "v")
            producer.flush(DEADLINE_SECONDS)
            end(DEADLINE_SECONDS)
        every = "isolation=read_uncommitted"
        records = self.read(every)
        self.assertEqual(
            [record["control"] or record["transaction"] for record in records],
            ["aborted", "abort", "committed", "commit", "unstable"],
        )
        self.assertEqual(records[0]["producer"]["sequence"], 0)
        self.assertEqual(self.read(f"{every}&limit=1"), records)
        self.assertEqual(self.read(f"{every}&direction=backward"), records[::-1])
        self.assertEqual(self.read(f"{every}&direction=backward&limit=1"), records[::-1])
        self.assertEqual(self.offsets("format=auto"), [2])

    def test_keys_are_partitioned_by_murmur2(self) -> None:
        self.start_with_topic(7)
        producer = self.producer({"partitioner": "murmur2"})
        chosen = {}
        for key in ("a", "bc", "def", "ghij", "klmnö"):
            producer.produce("t", "client", key)
            chosen[key] = self.api(RECORDS, {"key": key, "value": ""})["partition"]
        producer.flush(DEADLINE_SECONDS)
        found = self.read("contains=client")
        self.assertEqual({record["key"]["data"]: record["partition"] for record in found}, chosen)

    def test_invalid_requests(self) -> None:
        self.start_with_topic()
        for query in "limit=0 offset=-1 offset=1&timestamp=1 cursor=0:x format=x ofset=1".split():
            self.assertEqual(self.request(f"{RECORDS}?{query}").status, 400, query)
        for path in (f"{RECORDS}?partition=1", f"{RECORDS}?cursor=-1:0", "/topics/u/records"):
            self.assertEqual(self.request(path).status, 404, path)
        for body in (
            {"key": "no value"},
            {"value": 1},
            {"value": {"format": "hex", "data": "abc"}},
            {"value": {"format": "json", "data": "{"}},
            {"value": {"format": "text", "data": "a", "truncated": True}},
            {"value": "", "headers": [1]},
            {"value": "", "partition": 1},
        ):
            self.assertEqual(self.request(RECORDS, body).status, 400, body)
        self.assertEqual(self.request(RECORDS, {"value": "x" * 2_000_000}).status, 413)
        self.assertEqual(self.read(), [])

    def test_a_failed_leader_leaves_the_other_partitions_readable(self) -> None:
        self.broker, other = self.start_cluster({**LOGIN, **WRITABLE})
        self.tool("topics --create --topic t --replica-assignment 1,2")

        def produces(partition: int) -> bool:
            body = {"value": "v", "partition": partition}
            return self.request(RECORDS, body, "admin").status == 200

        self.wait_until(lambda: produces(0) and produces(1), "both leaders")
        self.assertEqual({record["partition"] for record in self.read(user="admin")}, {0, 1})
        for path in (RECORDS, "/topics/absent/records"):
            self.assertEqual(self.request(path, user="eve").status, 403)
            self.assertEqual(self.request(path, {"value": ""}, "eve").status, 403)
        other.kill()
        page = self.api(f"{RECORDS}?timestamp=5", user="admin")
        self.assertEqual({record["partition"] for record in page["records"]}, {0})
        self.assertIsNotNone(page["partitions"][1]["error"])
        self.assertTrue(page["cursor"].endswith(",1:t5"))
        self.assertEqual(self.request(f"{RECORDS}?partition=1", user="admin").status, 503)
