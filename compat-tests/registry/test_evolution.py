# SPDX-License-Identifier: Apache-2.0
"""Random changes of schemas. If the registry calls one backward compatible, then the libraries
behind Confluent's serializers read with the new version what was written with the old.

GNEISS_EVOLUTION_SEED is the first seed.
"""

import base64
import copy
import functools
import io
import json
import os
import random
from collections.abc import Callable, Iterator
from typing import Any

import fastavro
import jsonschema
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory
from registry_case import RegistryCase

SEEDS = 400
SAMPLES = 30
Field = descriptor_pb2.FieldDescriptorProto

# Each value is one that all types of its group can hold. Confluent lets an int64 become an int32
# or a bool, which cuts larger values.
PROTOBUF_VALUES: dict[str, object] = {
    **dict.fromkeys(["INT32", "INT64", "UINT32", "UINT64", "SINT32", "SINT64"], 1999),
    **dict.fromkeys(["FIXED32", "SFIXED32", "FIXED64", "SFIXED64"], 1999),
    **{"DOUBLE": 1.5, "FLOAT": 1.5, "STRING": "text", "BYTES": b"text"},
}
AVRO_VALUES = {"null": None, "int": 7, "long": 2**40, "double": 1.5, "string": "a", "bytes": b"a"}
JSON_PROPERTIES: list[dict[str, Any]] = [
    {},
    *({"type": name} for name in ("integer", "number", "string", ["string", "null"])),
    {"type": "integer", "maximum": 5},
    {"type": "string", "maxLength": 1},
    *({"const": "a"}, {"const": "bb"}, {"enum": ["a"]}, {"enum": ["a", "bb"]}),
]
JSON_VALUES = [None, 1, 9, 1.5, "a", "bb", True]

# What each field is, by its number. Both versions come from the same kind of table.
type Fields = dict[int, Any]


def two_versions(chance: random.Random, new_field: Callable[[], Any]) -> tuple[Fields, Fields]:
    old = {number: new_field() for number in range(1, chance.randint(2, 5))}
    new = copy.deepcopy(old)
    for number in chance.sample(range(1, 6), chance.randint(1, 2)):
        if chance.random() < 0.2:
            new.pop(number, None)
        elif number in new:  # one of its properties changes
            index = chance.randrange(len(new[number]))
            new[number][index] = new_field()[index]
        else:
            new[number] = new_field()
    return old, new


def protobuf_field(chance: random.Random) -> list[Any]:
    return [chance.choice(list(PROTOBUF_VALUES)), chance.choice(["", "", "a", "b"])]


def avro_field(chance: random.Random) -> list[Any]:
    return [chance.sample(list(AVRO_VALUES), chance.randint(1, 3)), chance.random() < 0.5]


def json_field(chance: random.Random) -> list[Any]:
    return [chance.choice(JSON_PROPERTIES), chance.random() < 0.4, chance.random() < 0.85]


def proto_file(fields: Fields) -> Any:
    file = descriptor_pb2.FileDescriptorProto(name="m.proto", syntax="proto3")
    message = file.message_type.add(name="M")
    oneofs = sorted({oneof for _, oneof in fields.values() if oneof})
    for name in oneofs:
        message.oneof_decl.add(name=name)
    for number, (kind, oneof) in sorted(fields.items(), key=lambda item: item[1][1]):
        field = message.field.add(name=f"f{number}", number=number, label=Field.LABEL_OPTIONAL)
        field.type = Field.Type.Value(f"TYPE_{kind}")
        if oneof:
            field.oneof_index = oneofs.index(oneof)
    return file


def message_class(fields: Fields) -> Any:
    pool = descriptor_pool.DescriptorPool()
    pool.Add(proto_file(fields))
    return message_factory.GetMessageClass(pool.FindMessageTypeByName("M"))


def avro_schema(fields: Fields) -> dict[str, Any]:
    members = []
    for number, (kinds, has_default) in fields.items():
        member = {"name": f"f{number}", "type": kinds if len(kinds) > 1 else kinds[0]}
        default = "a" if kinds[0] == "bytes" else AVRO_VALUES[kinds[0]]
        members.append(member | ({"default": default} if has_default else {}))
    return {"type": "record", "name": "M", "fields": members}


def json_schema(fields: Fields, is_closed: bool) -> dict[str, Any]:
    return {
        "type": "object",
        "properties": {f"f{n}": schema for n, (schema, _, declared) in fields.items() if declared},
        "required": [f"f{n}" for n, (_, is_required, _) in fields.items() if is_required],
        "additionalProperties": not is_closed,
    }


def as_bytes(value: object) -> object:
    return value.encode() if isinstance(value, str) else value


class EvolutionTest(RegistryCase):
    def setUp(self) -> None:
        super().setUp()
        self.start_registry({"log.flush.interval.messages": 2**62})
        self.accepted = 0

    def chances(self) -> Iterator[random.Random]:
        first = int(os.environ.get("GNEISS_EVOLUTION_SEED", "0"))
        for self.seed in range(first, first + SEEDS):
            yield random.Random(self.seed)
        self.assertIn(self.accepted, range(SEEDS // 5, SEEDS * 9 // 10))

    def accepts(self, kind: str, old: str, new: str) -> bool:
        self.register(f"s{self.seed}", old, schemaType=kind)
        line = f"POST /compatibility/subjects/s{self.seed}/versions/latest"
        is_compatible = bool(self.call(line, {"schema": new, "schemaType": kind})["is_compatible"])
        self.accepted += is_compatible
        return is_compatible

    def test_protobuf(self) -> None:
        for chance in self.chances():
            old, new = two_versions(chance, functools.partial(protobuf_field, chance))
            texts = [
                base64.b64encode(proto_file(one).SerializeToString()).decode() for one in (old, new)
            ]
            if not self.accepts("PROTOBUF", *texts):
                continue
            writer, reader = message_class(old), message_class(new)
            for _ in range(SAMPLES):
                chosen = chance.sample(sorted(old), chance.randint(1, len(old)))
                written = writer(**{f"f{n}": PROTOBUF_VALUES[old[n][0]] for n in chosen})
                read = reader.FromString(written.SerializeToString())
                for field, value in written.ListFields():
                    if field.number in new:
                        self.assertEqual(
                            as_bytes(getattr(read, field.name)),
                            as_bytes(value),
                            (self.seed, old, new),
                        )

    def test_avro(self) -> None:
        for chance in self.chances():
            old, new = two_versions(chance, functools.partial(avro_field, chance))
            writer, reader = avro_schema(old), avro_schema(new)
            if not self.accepts("AVRO", json.dumps(writer), json.dumps(reader)):
                continue
            for _ in range(SAMPLES):
                written = {f"f{n}": AVRO_VALUES[chance.choice(old[n][0])] for n in old}
                payload = io.BytesIO()
                fastavro.schemaless_writer(payload, writer, written)
                read: Any = fastavro.schemaless_reader(
                    io.BytesIO(payload.getvalue()), writer, reader
                )
                for name in written.keys() & read.keys():
                    self.assertEqual(
                        as_bytes(read[name]), as_bytes(written[name]), (self.seed, old, new)
                    )

    def test_json_schema(self) -> None:
        for chance in self.chances():
            old, new = two_versions(chance, functools.partial(json_field, chance))
            was_closed = chance.random() < 0.5
            writer = json_schema(old, was_closed)
            reader = json_schema(new, was_closed != (chance.random() < 0.2))
            if not self.accepts("JSON", json.dumps(writer), json.dumps(reader)):
                continue
            writes, reads = (jsonschema.Draft7Validator(one).is_valid for one in (writer, reader))
            for _ in range(10 * SAMPLES):
                names = chance.sample(range(1, 6), chance.randint(0, 4))
                written = {f"f{number}": chance.choice(JSON_VALUES) for number in names}
                self.assertTrue(
                    not writes(written) or reads(written), (self.seed, writer, reader, written)
                )

    def test_a_descriptor_of_an_edition_is_registered_and_found(self) -> None:
        file = proto_file({1: ["STRING", ""]})
        file.syntax, file.edition = "editions", descriptor_pb2.EDITION_2023
        file.message_type[0].field[0].options.features.field_presence = "IMPLICIT"
        body = {
            "schema": base64.b64encode(file.SerializeToString()).decode(),
            "schemaType": "PROTOBUF",
        }
        self.call("POST /subjects/s/versions", body)
        text = self.call("POST /subjects/s", body)["schema"]
        field = "optional string f1 = 1 [features = { field_presence: IMPLICIT }];"
        self.assertEqual(" ".join(text.split()), f"message M {{ {field} }}")
        body["schema"] = 'edition = "2023"; message M {}'
        self.assertIn("edition", self.assert_error(42201, "POST /subjects/s/versions", body))
