# SPDX-License-Identifier: Apache-2.0
"""Confluent's serializers for Python, Go and Node, in each format.

The programs in clients/ read {url, descriptors, payloads: {FORMAT: base64}} from stdin. They
deserialize each payload, serialize it for the topic FORMAT-copy with a schema that they register,
and print {FORMAT: base64}.
"""

import base64
import json
import os
import pathlib
import shutil
import subprocess

from confluent_kafka.schema_registry import SchemaRegistryError, header_schema_id_serializer
from confluent_kafka.serialization import MessageField, SerializationContext

from harness import packages
from harness.case import DEADLINE_SECONDS
from order_serdes import DESCRIPTORS, FORMATS, ORDER, deserialize, serialize
from registry_case import RegistryCase, avro_record

CLIENTS = pathlib.Path(__file__).resolve().parent / "clients"
WORK_DIR = os.environ["COMPAT_WORK_DIR"]


def value_of(topic: str) -> SerializationContext:
    return SerializationContext(topic, MessageField.VALUE, [])


class PythonTest(RegistryCase):
    def test_registering_looking_up_and_latest_agree(self) -> None:
        url = self.start_registry()
        for kind in FORMATS:
            with self.subTest(kind):
                where = (url, kind, value_of(kind))
                payload = serialize(*where)
                self.assertEqual(deserialize(*where, payload), ORDER)
                self.assertEqual(serialize(*where), payload)
                self.assertEqual(serialize(*where, auto_register_schemas=False), payload)
                latest = serialize(*where, auto_register_schemas=False, use_latest_version=True)
                self.assertEqual(latest, payload)
                self.assertEqual(self.call(f"GET /subjects/{kind}-value/versions"), [1])

    def test_guid_in_a_header_with_normalized_schemas_in_a_context(self) -> None:
        url = self.start_registry() + "/contexts/.staging"
        for kind in FORMATS:
            with self.subTest(kind):
                context = value_of(kind)
                where = (url, kind, context)
                payload = serialize(
                    *where, schema_id_serializer=header_schema_id_serializer, normalize_schemas=True
                )
                self.assertEqual([name for name, _ in context.headers], ["__value_schema_id"])
                self.assertEqual(deserialize(*where, payload), ORDER)
                self.assertIn(f":.staging:{kind}-value", self.call("GET /subjects"))

    def test_an_incompatible_schema_is_refused_with_the_field(self) -> None:
        url = self.start_registry()
        self.register("orders-value", avro_record("count"))
        with self.assertRaisesRegex(SchemaRegistryError, "customer") as refusal:
            serialize(url, "avro", value_of("orders"))
        self.assertEqual(refusal.exception.http_status_code, 409)


class OtherLanguagesTest(RegistryCase):
    def assert_exchanges_with_python(self, *command: str, **environment: str) -> None:
        url = self.start_registry()
        # Go's parser rejects the explicit map entries in the canonical text of Python's descriptor.
        self.call("PUT /config/protobuf-value", {"normalize": True})
        job = {
            "url": url,
            "descriptors": DESCRIPTORS.SerializeToString(),
            "payloads": {kind: serialize(url, kind, value_of(kind)) for kind in FORMATS},
        }
        output = subprocess.check_output(
            command,
            input=json.dumps(job, default=lambda data: base64.b64encode(data).decode()).encode(),
            env={**os.environ, **environment},
            timeout=DEADLINE_SECONDS,
        )
        for kind in FORMATS:
            with self.subTest(kind):
                payload = base64.b64decode(json.loads(output)[kind])
                self.assertEqual(deserialize(url, kind, value_of(f"{kind}-copy"), payload), ORDER)
                entry = self.call(f"GET /subjects/{kind}-copy-value/versions/1")
                self.assertEqual(entry["id"], int.from_bytes(payload[1:5], "big"))
        # Go sends this file as text, the others as a descriptor.
        self.assertEqual(self.call("GET /subjects/shop%2Fcustomer.proto/versions"), [1])

    def test_go(self) -> None:
        if not (shutil.which("go") and shutil.which("gcc")):
            self.skipTest("needs go, and gcc for cgo")
        program = packages.go_program(WORK_DIR, CLIENTS / "go")
        self.assert_exchanges_with_python(str(program))

    def test_node(self) -> None:
        if shutil.which("npm") is None:
            self.skipTest("needs npm")
        modules = packages.node_modules(WORK_DIR, CLIENTS / "node")
        program = CLIENTS / "node" / "client.js"
        self.assert_exchanges_with_python("node", str(program), NODE_PATH=str(modules))
