# SPDX-License-Identifier: Apache-2.0
"""What the console shows of a record can be searched, looked up and produced."""

import functools
import json
import struct
from typing import Any
from urllib.parse import quote, urlencode

from confluent_kafka import Producer

from harness.case import DEADLINE_SECONDS
from harness.console_case import ALL_CHANGES, REGISTRY, ConsoleCase

UUID = "123e4567-e89b-12d3-a456-426614174000"
RECORDS = "/topics/t/records"


def avro(*fields: dict[str, object]) -> str:
    return json.dumps({"type": "record", "name": "R", "fields": fields})


def typed(data: str, kind: str = "schema", **choice: object) -> dict[str, object]:
    return {"format": kind, "data": data, **choice}


class FormatsTest(ConsoleCase):
    def setUp(self) -> None:
        super().setUp()
        self.start(ALL_CHANGES | REGISTRY | {"transaction.state.log.num.partitions": 1})
        self.api("/topics", {"name": "t", "configs": {"gneiss.key.index": True}})

    def register(self, subject: str, schema: str, kind: str = "AVRO") -> None:
        self.api(
            f"/subjects/{subject}/versions", {"schema": schema, "type": kind, "confirm": subject}
        )

    def put(self, key: object, value: object = "v", **fields: object) -> int:
        return int(self.api(RECORDS, {"key": key, "value": value, **fields})["offset"])

    def last(self, query: str = "") -> dict[str, Any]:
        return self.records("t", query)[-1]

    def found(self, **query: str) -> list[int]:
        return [record["offset"] for record in self.records("t", urlencode(query))]

    def assert_key(self, text: str, offsets: list[int], key_format: str = "auto") -> None:
        """The scan, the scan with the index, and the lookup agree."""
        for index in ("false", "true"):
            self.assertEqual(
                self.found(key=text, key_format=key_format, key_index=index), offsets, text
            )
        response = self.get(f"/topics/t/keys/-?key={quote(text)}&key_format={key_format}")
        self.assertEqual(response.status, 200 if offsets else 404, response.text)
        self.assertEqual(json.loads(response.text).get("offset"), max(offsets, default=None))

    def test_fixed_widths(self) -> None:
        for kind, text, stored in (
            ("short", "-2", b"\xff\xfe"),
            ("int", "42", struct.pack(">i", 42)),
            ("long", "42", struct.pack(">q", 42)),
            ("long", str(2**63 - 1), struct.pack(">q", 2**63 - 1)),
            ("float", "0.1", struct.pack(">f", 0.1)),
            ("double", "19.9", struct.pack(">d", 19.9)),
            ("uuid", UUID, bytes.fromhex(UUID.replace("-", ""))),
        ):
            offset = self.put(typed(text, kind), typed(text, kind))
            record = self.last(f"key_format={kind}&value_format=hex")
            self.assertEqual((record["key"]["data"], record["value"]["data"]), (text, stored.hex()))
            self.assert_key(text, [offset], kind)
        for text, offsets in {"42": [1, 2], "042": [], "ff fe": [0], UUID: [6]}.items():
            self.assert_key(text, offsets)
        self.assert_key(UUID.upper(), [6])
        self.assertEqual(self.found(where="value = 42"), [1, 2])
        self.assertIn("8 bytes", self.last("key_format=long")["key"]["decode_error"])
        for value in (typed("2147483648", "int"), typed("1.5", "long"), typed("1", "uuid")):
            self.assertEqual(self.request(RECORDS, {"value": value}).status, 400)
        self.assertEqual(self.request(f"{RECORDS}?key=x&key_format=long").status, 400)

    def test_a_long_is_not_decoded_by_another_topics_schema(self) -> None:
        self.register("other-value", '"string"')
        self.put(typed("17066089", "long"), typed("copied", subject="other-value"))
        record = self.last()
        self.assertEqual(
            (record["key"]["integer"], record["value"]["data"]), ("17066089", '"copied"')
        )
        self.assertEqual(self.last("key_format=schema")["key"]["data"], '"hi"')
        self.assert_key("17066089", [0])

    def test_keys_of_each_version(self) -> None:
        first: dict[str, object] = {"name": "a", "type": "int"}
        self.register("t-key", avro(first))
        self.register("t-key", avro(first, {"name": "b", "type": "int", "default": 0}))
        self.put(typed('{"a": 1001}', version=1))
        self.assertEqual(self.last("format=hex")["key"]["data"], "0000000001d20f")
        self.put(typed('{"a": 1001, "b": 5}'))
        self.assert_key('{"a":1001}', [0])
        self.assert_key('{ "b": 5, "a": 1001 }', [1])
        self.assert_key('{"a":1}', [])
        self.put(typed('{"a": 1001}'), None)
        self.assertIn("tombstone", self.get("/topics/t/keys/" + quote('{"a":1001}')).text)
        for key, status in (
            (typed('{"a": "x"}'), 400),
            (typed("{}", version=3), 404),
            (typed('{"a": 1}', verison=1), 400),
        ):
            self.assertEqual(self.request(RECORDS, {"key": key, "value": ""}).status, status)

    def test_keys_of_other_serializers(self) -> None:
        self.register("names", '"string"')
        self.register("objects", '{"type": "object"}', "JSON")
        self.register("B", 'syntax = "proto3"; message A {} message B { int32 n = 1; }', "PROTOBUF")
        self.assert_key("alice", [self.put(typed("alice", subject="names"))])
        self.assert_key('{"n":7}', [self.put(typed('{"n": 7}', subject="B", message="B"))])
        header = {"key": "__key_schema_id", "value": typed("0000000001", "hex")}
        self.assert_key('"bob"', [self.put("\x06bob", headers=[header])])
        self.assert_key('{"id":1}', [self.put('\0\0\0\0\2{"id": 1}')])
        self.assert_key('{"id":2}', [self.put('\0\0\0\0\2{ "id" : 2 }')])
        escaped = self.put('\0\0\0\0\2{"id": "\\u00fc"}')
        self.put(typed('{"id": 3}', subject="objects"))
        self.assert_key('{"id":"ü"}', [escaped])
        self.assert_key("", [self.put("")])

    def test_keys_of_older_versions_and_other_record_types(self) -> None:
        first: dict[str, object] = {"name": "a", "type": "int"}
        self.register("other", avro({"name": "z", "type": "int"}))
        self.put(typed('{"z": 1}', subject="other"))
        self.register("R", avro(first))
        self.put(typed('{"a": 1}', subject="R"))
        self.register("R", avro(first, {"name": "b", "type": "int", "default": 0}))
        self.put(typed('{"a": 2}', subject="R"))
        self.assert_key('{"a":1}', [1])
        self.assert_key('{"z":1}', [0])

    def test_a_search_skips_nothing_unless_it_asks_for_the_index(self) -> None:
        self.register("names", '"string"')
        self.put(typed("alice", subject="names"))
        self.put("plain")
        self.assertEqual(self.found(key='"alice"', isolation="read_committed"), [0])

    def test_decimals_and_dates_stay_exact(self) -> None:
        decimal = {"type": "bytes", "logicalType": "decimal", "precision": 30, "scale": 2}
        date = {"type": "int", "logicalType": "date"}
        for subject in ("t-key", "t-value"):
            self.register(
                subject,
                avro({"name": "sum", "type": ["null", decimal]}, {"name": "day", "type": date}),
            )
        for amount in ("1234567890123456789012.34", "1234567890123456789012.35", "19.9"):
            text = f'{{"sum": {amount}, "day": "2026-01-31"}}'
            offsets = [self.put(typed(text), typed(text))]
            self.assertRegex(self.last()["value"]["data"], f"{amount}.*2026-01-31")
            self.assertEqual(self.found(contains=amount), offsets)
            self.assertEqual(self.found(where=f"sum = {amount} and day > 2026-01-30"), offsets)
            self.assert_key(text, offsets)
            self.assert_key(self.last()["key"]["data"], offsets)
        self.assertEqual(self.last("format=hex")["value"]["data"], "0000000001020407c688c002")

    def test_text_and_json(self) -> None:
        for value, kind in (
            ("\x1b[31mERROR\x1b[0m disk\a", "text"),
            ("\x08\x01", "hex"),
            ("[INFO] " + "x" * 20_000, "text"),
            (json.dumps({"pad": "x" * 20_000, "city": "Zürich"}), "text"),
        ):
            self.put(None, value)
            self.assertEqual(self.last()["value"]["format"], kind)
            self.assertEqual("json_prefix" in self.last()["value"], value.startswith("{"))
        self.assertEqual(self.found(contains="error disk"), [0])
        self.assertEqual(self.found(contains="Zürich", where="city = Zürich"), [3])

    def test_the_key_filter_skips_by_the_index(self) -> None:
        for key in "abacdefg":
            self.put(key)
        for key, scanned in (("a", 3), ("absent", 0)):
            page = self.api(f"{RECORDS}?key={key}&direction=backward&key_index=true")
            self.assertTrue(page["key_index"])
            self.assertEqual(page["scanned"] + page["remaining"], scanned)
        producer = Producer({"bootstrap.servers": self.bootstrap, "transactional.id": "x"})
        producer.list_topics("t", DEADLINE_SECONDS)
        producer.init_transactions(DEADLINE_SECONDS)
        producer.begin_transaction()
        producer.produce("t", "open", "a")
        producer.flush(DEADLINE_SECONDS)
        found = functools.partial(self.found, key="a", isolation="read_uncommitted")
        self.assertEqual(found(key_index="true", limit="1"), [0, 2, 8])
        self.assertEqual(found(key_index="true", limit="1", direction="backward"), [8, 2, 0])
        producer.abort_transaction(DEADLINE_SECONDS)
        self.assertEqual(found(), [0, 2, 8])
        state = self.records("__transaction_state", "")[0]["value"]
        self.assertEqual((state["format"], state["decoded"]["format"]), ("hex", "json"))

    def test_consumer_offsets_are_decoded(self) -> None:
        self.put("k")
        self.tool(
            "console-consumer --topic t --group g --from-beginning --max-messages 1 "
            "--command-property group.protocol=consumer"
        )
        records = self.records("__consumer_offsets", "format=schema")
        self.assertIn("ConsumerGroupMetadataKey", {one["key"]["record_type"] for one in records})
        self.assertEqual({one["value"]["format"] for one in records if one["value"]}, {"json"})
        commit = self.records("__consumer_offsets", "where=key.group=g+and+offset=1")[-1]
        for key in (commit["key"]["decoded"]["data"], bytes.fromhex(commit["key"]["data"])):
            self.assertEqual(self.api("/topics/__consumer_offsets/keys/" + quote(key)), commit)
