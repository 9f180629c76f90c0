# SPDX-License-Identifier: Apache-2.0
"""Schemas in records: validation by the broker, the console's API, seeds and export."""

import json
import os
import pathlib
import re
import tempfile
import uuid
from collections.abc import Mapping
from typing import Any

from confluent_kafka import KafkaError, Producer

from harness.case import DEADLINE_SECONDS
from harness.console_case import LOGIN, WRITABLE
from registry_case import RegistryCase, avro_record

MANUAL = (pathlib.Path(__file__).parents[2] / "docs/seeds.md").read_text()
EXAMPLE = re.findall(r"```yaml\n(schemas:.*?)```", MANUAL, re.DOTALL)[0]
PROTO = 'syntax = "proto3"; package p; message A { int32 a = 1; } message B { string b = 1; }'
VALIDATE = "confluent.value.schema.validation"
STRATEGY = "confluent.value.subject.name.strategy"


def framed(schema_id: int, payload: bytes = b"\x02") -> bytes:
    return b"\0" + schema_id.to_bytes(4, "big") + payload


def as_hex(data: bytes) -> dict[str, str]:
    return {"format": "hex", "data": data.hex()}


class RecordsCase(RegistryCase):
    def create(self, topic: str, configs: Mapping[str, str]) -> None:
        self.api("/topics", {"name": topic, "configs": configs})

    def refusal(self, topic: str, value: bytes | None, **fields: object) -> str:
        """Produces one record. Empty if it was accepted."""
        body = {"value": None if value is None else as_hex(value), **fields}
        response = self.request(f"/topics/{topic}/records", body)
        return "" if response.status == 200 else response.text

    def read(self, topic: str, query: str = "", part: str = "value", user: str = "") -> list[Any]:
        return [record[part] for record in self.records(topic, f"offset=0{query}", user)]

    def stored(self, topic: str, part: str = "value") -> list[bytes | None]:
        return [one and bytes.fromhex(one["data"]) for one in self.read(topic, "&format=hex", part)]

    def seed(self, text: str) -> str:
        scratch = tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"])
        folder = pathlib.Path(self.enterContext(scratch))
        (folder / "seed").write_text(text)
        (folder / "two.proto").write_text(PROTO)
        return f"--seed={folder / 'seed'}"


class ValidationTest(RecordsCase):
    def test_the_id_must_be_in_the_subject(self) -> None:
        self.start_registry(WRITABLE)
        self.create("t", {VALIDATE: "true", "confluent.key.schema.validation": "true"})
        own, key = self.register("t-value", avro_record("a")), self.register("t-key", '"int"')
        self.assertEqual(self.refusal("t", framed(own), key=as_hex(framed(key))), "")
        self.assertEqual(self.refusal("t", None), "")
        for value in (framed(key), framed(99), b"", b"\0\0", b"plain text"):
            self.assertIn("INVALID_RECORD", self.refusal("t", value))
        self.assertIn("t-key", self.refusal("t", framed(own), key=as_hex(framed(own))))
        self.call("DELETE /subjects/t-value")
        self.assertEqual(self.refusal("t", framed(own)), "")
        self.call("DELETE /subjects/t-value?permanent=true")
        self.assertIn("t-value", self.refusal("t", framed(own)))

    def test_one_record_fails_a_compressed_batch(self) -> None:
        self.start_registry(WRITABLE)
        self.create("t", {VALIDATE: "true"})
        good = framed(self.register("t-value", '"int"'), bytes(1000))
        producer = Producer(
            {
                "bootstrap.servers": self.bootstrap,
                "log_level": 0,
                "compression.type": "zstd",
                "linger.ms": 100_000,
                "batch.num.messages": 2,
            }
        )
        producer.list_topics("t", DEADLINE_SECONDS)
        errors: list[Any] = []
        for value in (good, good, good, framed(99)):
            producer.produce("t", value, on_delivery=lambda error, _: errors.append(error))
        self.assertEqual(producer.flush(DEADLINE_SECONDS), 0)
        self.assertIn(KafkaError.INVALID_RECORD, [error.code() for error in errors if error])
        self.assertEqual(self.stored("t"), [good, good])

    def test_a_guid_in_a_header(self) -> None:
        self.start_registry(WRITABLE)
        self.create("t", {VALIDATE: "true"})
        guid = self.call("POST /subjects/t-value/versions", {"schema": avro_record("a")})["guid"]
        for sent, expected in ((uuid.UUID(guid).bytes, "^$"), (bytes(16), "INVALID_RECORD")):
            headers = [{"key": "__value_schema_id", "value": as_hex(b"\1" + sent)}]
            self.assertRegex(self.refusal("t", b"\2", headers=headers), expected)
        self.assertEqual([value["data"] for value in self.read("t")], ['{"a":1}'])

    def test_record_name_strategies(self) -> None:
        self.start_registry(WRITABLE)
        for topic, prefix in (("RecordName", ""), ("TopicRecordName", "TopicRecordName-")):
            strategy = f"io.confluent.kafka.serializers.subject.{topic}Strategy"
            self.create(topic, {VALIDATE: "true", STRATEGY: strategy})
            avro = self.register(f"{topic}-value", avro_record("a"))
            self.assertIn("INVALID_RECORD", self.refusal(topic, framed(avro)))
            self.register(f"{prefix}Order", avro_record("a"))
            self.assertEqual(self.refusal(topic, framed(avro)), "")
            proto = self.register(f"{prefix}p.B", PROTO, schemaType="PROTOBUF")
            self.assertEqual(self.refusal(topic, framed(proto, b"\2\2")), "")
            self.assertIn("INVALID_RECORD", self.refusal(topic, framed(proto, b"\0")))

    def test_an_id_from_another_broker_is_known_at_once(self) -> None:
        first, _ = self.start_cluster(
            WRITABLE | {"schema.registry.listeners": "http://127.0.0.1:0"}
        )
        self.url = re.findall(r"schema registry at (\S+)", first.log_tail(1 << 20))[0]
        self.tool(f"topics --create --topic t --replica-assignment 2 --config {VALIDATE}=true")
        self.wait_for_topic("t")
        self.wait_until(
            lambda: self.send("POST /subjects/other/versions", {"schema": '"int"'}).status == 200,
            "a leader of the schemas topic",
        )
        producer = Producer({"bootstrap.servers": self.bootstrap, "log_level": 0})
        sent = []
        for field in "abcde":
            sent.append(framed(self.register("t-value", avro_record(field))))
            producer.produce("t", sent[-1])
            self.assertEqual(producer.flush(DEADLINE_SECONDS), 0)
        self.assertEqual(self.stored("t"), sent)

    def test_without_a_registry_nothing_passes(self) -> None:
        self.start(WRITABLE)
        self.create("t", {VALIDATE: "true"})
        self.assertIn("schema.registry.listeners", self.refusal("t", framed(1)))
        self.assertEqual(self.request("/subjects").status, 404)


class ConsoleTest(RecordsCase):
    def test_records_are_decoded_and_searched(self) -> None:
        self.start_registry(WRITABLE, self.seed(EXAMPLE))
        for value in (framed(1, b"\xff"), framed(99)):
            self.assertEqual(self.refusal("orders", value), "")
        good, damaged, unknown = self.read("orders")
        self.assertEqual(json.loads(good["data"]), {"id": 1, "item": "tea"})
        self.assertEqual((good["size"], good["schema"]["subject"]), (10, "orders-value"))
        self.assertEqual(damaged["format"], "hex")
        self.assertIn("decode_error", damaged)
        self.assertNotIn("schema", unknown)
        self.assertEqual(self.read("orders", "&contains=item"), [good])
        self.assertTrue(self.read("orders", "&max_field_bytes=12")[0]["truncated"])
        self.assertEqual(self.request("/topics/orders/records", {"value": good}).status, 400)

    def test_subjects_need_describe(self) -> None:
        self.start_registry(LOGIN, self.seed(EXAMPLE))
        self.tool(
            "acls --add --allow-principal User:eve --operation Read --topic orders --topic payments"
        )
        listed = self.api("/subjects", user="eve")["subjects"]
        self.assertEqual([one["subject"] for one in listed], ["orders-value"])
        self.assertIn("item", self.api("/subjects/orders-value/versions/1", user="eve")["schema"])
        for path in ("shop.Payment", "shop.Payment/versions/1", "absent"):
            self.assertEqual(self.request(f"/subjects/{path}", user="eve").status, 403)
        self.assertNotIn("schema", self.read("payments", user="eve")[0])
        self.assertEqual(json.loads(self.read("payments", user="admin")[0]["data"]), {"cents": 250})


class SeedTest(RecordsCase):
    SEED = """
schemas:
  - {subject: t-key, schema: '"string"'}
  - {subject: part, schema: {type: enum, name: Part, symbols: [X, Y]}}
  - {subject: t-value, file: two.proto}
  - {subject: j, type: json, schema: {type: object}}
  - subject: t-value
    compatibility: NONE
    schema: {type: record, name: R, fields: [{name: part, type: Part}]}
    references: [{name: Part, subject: part}]
topics:
  - name: t
    replication_factor: 1
    configs: {confluent.key.schema.validation: true}
    records:
      - {key: 7, value: {part: Y}}
      - {value: {b: x}, value_schema: {version: 1, message: p.B}}
      - {value: '{"n":1.50}', value_schema: j}
      - {value_base64: AAAAAAX/}
      - {value: null}
"""

    def test_records_are_serialized_and_survive_an_export(self) -> None:
        self.start_registry({}, self.seed(self.SEED))
        values = [
            framed(5),
            framed(3, b"\2\2\n\1x"),
            framed(4, b'{"n":1.50}'),
            framed(5, b"\xff"),
            None,
        ]
        for options in ("--schemas --topic t", "--schemas --format jsonl", ""):
            exported = self.tool(f"export {options}")
            self.assertEqual(exported.count("value_schema"), 3 if options else 0)
            self.start_registry({}, self.seed(exported))
            self.assertEqual(self.stored("t"), values)
            self.assertEqual(self.stored("t", "key")[0], framed(1, b"\x027"))
            self.assertEqual(self.call("GET /subjects/t-value/versions/2")["id"], 5)

    def test_the_topic_of_a_cluster_stays_writable(self) -> None:
        configs = {"cleanup.policy": "compact", "min.insync.replicas": 2}
        self.start_registry({}, self.seed(json.dumps({"topic": "_schemas", "configs": configs})))
        self.assertEqual(self.register("s", '"int"'), 1)

    def test_errors_name_the_line_and_field(self) -> None:
        for old, new, error in (
            ("two.proto", "absent.proto", "5: file: cannot read"),
            ("NONE", "SOME", "8: compatibility: "),
            ("NONE", "FULL", "9: schema: .*incompatible"),
            ("factor: 1", "factor: 3", "13: replication_factor: expected 1"),
            ("{part: Y}", "{part: Z}", "16: value: does not match version 2 of t-value: .*part"),
            ("key: 7", "key_base64: AA", "16: key: .*no schema id"),
            ("value_schema: j", "value_schema: k", "18: value_schema: .*not found"),
        ):
            with self.subTest(new), self.assertRaisesRegex(RuntimeError, f"seed:{error}"):
                self.start_registry({}, self.seed(self.SEED.replace(old, new)))
        with self.assertRaisesRegex(RuntimeError, r"seed:3: .*schema\.registry\.listeners"):
            self.start({}, self.seed(self.SEED))
