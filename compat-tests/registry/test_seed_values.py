# SPDX-License-Identifier: Apache-2.0
"""What a consumer reads of the values that people write into seeds."""

import datetime as dt
import io
import json
import uuid
from decimal import Decimal
from typing import Any

import fastavro
from test_schema_ids import RecordsCase, framed

MONEY = {"type": "bytes", "logicalType": "decimal", "precision": 28, "scale": 2}
NOON = dt.datetime(2026, 1, 31, 12, tzinfo=dt.UTC)
ID = uuid.UUID(int=7)


def logical(kind: str, name: str) -> dict[str, str]:
    return {"type": kind, "logicalType": name}


def record_of(*types: object) -> dict[str, Any]:
    fields = [{"name": f"f{i}", "type": one} for i, one in enumerate(types)]
    return {"type": "record", "name": "R", "fields": fields}


# The type, the YAML, and what fastavro reads.
AVRO: list[tuple[object, str, object]] = [
    (MONEY, "19.90", Decimal("19.90")),
    (MONEY, '"19.90"', Decimal("19.90")),
    (MONEY, '"12"', Decimal(12)),
    (MONEY, r'"\u0007Æ"', Decimal("19.90")),
    (["null", MONEY], "-12345678901234567890123.45", Decimal("-12345678901234567890123.45")),
    ({**MONEY, "type": "fixed", "name": "F", "size": 16}, "-.5", Decimal("-0.5")),
    ({"type": "map", "values": "F"}, "{a: 1e3}", {"a": Decimal(1000)}),
    (logical("int", "date"), "2026-01-31", NOON.date()),
    (logical("int", "date"), "20484", NOON.date()),
    (logical("int", "time-millis"), "9:30", dt.time(9, 30)),
    (logical("long", "time-micros"), "23:59:59.999999", dt.time.max),
    (["null", logical("long", "timestamp-millis")], "2026-01-31T13:00:00+01:00", NOON),
    (logical("long", "timestamp-micros"), "1926-01-31 12:00", NOON.replace(year=1926)),
    (logical("long", "local-timestamp-millis"), "2026-01-31T12:00", NOON.replace(tzinfo=None)),
    (logical("string", "uuid"), str(ID), ID),
    *[(["null", "string"], one, one) for one in ("10115", "1.10", "+5", "0x1F", "True", "01067")],
    ({"type": "enum", "name": "E", "symbols": ["TRUE"]}, "TRUE", "TRUE"),
    ({"type": "array", "items": "long"}, "[+5, 0x1F, 007, 1e3]", [5, 31, 7, 1000]),
    ({"type": "array", "items": "double"}, "[.5, -.inf]", [0.5, float("-inf")]),
    (["null", "double", "long"], "9007199254740993", 9007199254740993),
    (["string", "int"], "5", 5),
    (["int", "string"], "01067", "01067"),
]


class SeedValuesTest(RecordsCase):
    def seeded(self, kind: str, schema: str, value: str) -> bytes:
        """The payload of the one record."""
        schemas = json.dumps([{"subject": "t-value", "type": kind, "schema": schema}])
        self.start_registry({}, self.seed(f"schemas: {schemas}\n---\ntopic: t\nvalue: {value}"))
        return (self.stored("t")[0] or b"")[5:]

    def test_avro(self) -> None:
        schema = record_of(*(one for one, _, _ in AVRO))
        value = "".join(f"\n  f{i}: {text}" for i, (_, text, _) in enumerate(AVRO))
        payload = self.seeded("AVRO", json.dumps(schema), value)
        self.assertEqual(
            fastavro.schemaless_reader(io.BytesIO(payload), schema),
            {f"f{i}": read for i, (_, _, read) in enumerate(AVRO)},
        )
        shown = self.read("t", "&contains=19.9")[0]["data"]
        self.assertIn('"f8":"2026-01-31"', shown)
        self.assertEqual(self.seeded("AVRO", json.dumps(schema), f"'{shown}'"), payload)

    def test_text_is_not_taken_for_the_bytes_of_a_decimal(self) -> None:
        schema = json.dumps(record_of(MONEY))
        with self.assertRaisesRegex(RuntimeError, "does not match version 1"):
            self.seeded("AVRO", schema, '{f0: "n/a"}')
        self.assertEqual(self.seeded("AVRO", schema, '{f0: {hex: "4c4b40"}}'), b"\6LK@")

    def test_protobuf(self) -> None:
        schema = """syntax = "proto3"; import "google/protobuf/timestamp.proto";
            message M { repeated string s = 1; int32 i = 2; google.protobuf.Timestamp t = 3; }"""
        payload = self.seeded("PROTOBUF", schema, "{s: [10115, +5], i: 0x1F, t: 1970-01-01 00:01}")
        self.assertEqual(payload, b"\0\n\x0510115\n\2+5\x10\x1f\x1a\2\x08\x3c")

    def test_json_schema(self) -> None:
        types = {"s": {"items": {"type": ["null", "string"]}}, "n": {"type": ["string", "number"]}}
        schema = json.dumps({"type": "object", "properties": types})
        payload = self.seeded("JSON", schema, "{s: [1.10, null, +5], n: .5, other: 1}")
        self.assertEqual(payload, b'{"s":["1.10",null,"+5"],"n":0.5,"other":1}')

    def test_an_export_of_0_3_0_has_decimals_as_bytes(self) -> None:
        schema = json.dumps(record_of(MONEY, logical("int", "date")))
        key = {"keytype": "SCHEMA", "subject": "t-value", "version": 1, "magic": 1}
        entries: list[object] = [
            {"topic": "_schemas", "key": key, "value": {"id": 1, "schema": schema}}
        ]
        texts = ["12", "1e3", "19.90", "abc", "", "\x07Æ"]
        for text in texts:
            value = json.dumps({"f0": text, "f1": 1}, separators=(",", ":"))
            entries.append(
                {"topic": "t", "value": value, "value_schema": {"id": 1}, "partition": 0}
            )
        self.start_registry({}, self.seed(json.dumps(entries)))
        self.assertEqual(
            self.stored("t"),
            [framed(1, f"{chr(2 * len(text))}{text}\2".encode("latin-1")) for text in texts],
        )

    def test_naming_an_id_does_not_make_a_seed_an_export_of_0_3_0(self) -> None:
        schemas = [{"subject": "t-value", "schema": record_of(MONEY)}]
        record = {"topic": "t", "value": '{"f0":"19.90"}', "value_schema": {"id": 1}}
        added = "\n---\n" + json.dumps([record, {**record, "partition": 0}])
        self.start_registry({}, self.seed(f"schemas: {json.dumps(schemas)}{added}"))
        self.assertEqual(self.stored("t"), [framed(1, b"\4\x07\xc6")] * 2)
        self.start_registry({}, self.seed(self.tool("export --schemas") + added))
        self.assertEqual(self.stored("t"), [framed(1, b"\4\x07\xc6")] * 4)
