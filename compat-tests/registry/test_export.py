# SPDX-License-Identifier: Apache-2.0
"""An export of a random broker seeds the same records, configs, schemas and committed offsets.

COMPAT_SEED repeats a run, and COMPAT_EXPORT_ROUNDS makes it longer."""

import io
import json
import os
import random
import subprocess
import time
from decimal import Decimal
from typing import Any

from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, ConfigResource

import fastavro
from harness.case import DEADLINE_SECONDS
from harness.console_case import GNEISS, WRITABLE
from harness.seeds import chosen_seed
from test_schema_ids import PROTO, RecordsCase, framed
from test_seed_values import MONEY, logical, record_of

TOPICS = [f"t{number}" for number in range(8)]
PARTITIONS = [(topic, index) for topic in TOPICS for index in (0, 1)]
# Nothing is removed while the brokers are compared.
FROZEN = {"log.cleaner.enable": "false", "log.initial.task.delay.ms": 3_600_000}
PERMISSIVE = {"message.max.bytes": 3_000_000, "log.message.timestamp.after.max.ms": 2**62}
CONFIGS = {
    "cleanup.policy": ["compact", "compact,delete"],
    "compression.type": ["zstd", "uncompressed"],
    "confluent.key.schema.validation": ["true"],
    "confluent.value.schema.validation": ["true"],
    "gneiss.key.index": ["true"],
    "max.decompressed.message.bytes": ["20"],
    "max.message.bytes": ["70", "2500000"],
    "message.timestamp.after.max.ms": ["0"],
    "message.timestamp.before.max.ms": ["1"],
    "message.timestamp.type": ["LogAppendTime"],
    "min.insync.replicas": ["2"],
    "retention.ms": ["3600000", "-1"],
    "segment.bytes": ["1048576"],
}
TEXTS = ["", "null", "<<", "0x1F", ".5", "key:a", " #b", "{a}", "'\"\\", "\\ud83d\\ude00", "😀\n"]
SCHEMA = record_of(
    MONEY,
    ["null", "string", logical("long", "timestamp-micros"), "double", MONEY],
    {"type": "array", "items": logical("int", "date")},
    logical("int", "time-millis"),
    logical("bytes", "big-decimal"),
    {**logical("fixed", "uuid"), "name": "U", "size": 16},
    {**logical("fixed", "duration"), "name": "D", "size": 12},
)


def random_avro(dice: random.Random) -> bytes:
    def number(bits: int) -> int:
        return dice.getrandbits(dice.randint(1, bits)) * dice.choice([1, -1])

    values = [
        dice.choice([Decimal(number(80)).scaleb(-2), b"19.90", dice.randbytes(dice.randrange(20))]),
        dice.choice([None, dice.choice(TEXTS), number(63), dice.random(), b"12"]),
        [number(31) for _ in range(dice.randrange(4))],
        number(31),
        dice.choice([b"\4", b""]) + dice.randbytes(3),
        dice.randbytes(16),
        dice.randbytes(12),
    ]
    out = io.BytesIO()
    fastavro.schemaless_writer(out, SCHEMA, {f"f{i}": one for i, one in enumerate(values)})
    return framed(1, out.getvalue())


def random_bytes(dice: random.Random) -> bytes | None:
    text, noise = dice.choice(TEXTS).encode(), dice.randbytes(dice.randrange(9))
    protobuf = framed(2, b"\2\2\n" + bytes([len(text)]) + text)
    document = framed(3, dice.choice([b'{"n":1.50}', b'{"n": 1}', b"7"]))
    broken = framed(dice.randrange(5), noise)
    return dice.choice([None, text, noise, protobuf, document, broken, *[random_avro(dice)] * 3])


class ExportTest(RecordsCase):
    def client(self, **settings: object) -> dict[str, Any]:
        named = {name.replace("_", "."): value for name, value in settings.items()}
        return {"bootstrap.servers": self.bootstrap, "log_level": 0, **named}

    def produce(self, dice: random.Random) -> None:
        """The topics' configs reject some of the records."""
        producer = Producer(self.client(message_max_bytes=3_000_000, acks=1, batch_num_messages=1))
        now = int(time.time() * 1000)
        producer.produce(dice.choice(TOPICS), dice.randbytes(1_100_000), "large")
        for topic, index in PARTITIONS * 8:
            producer.produce(
                topic,
                random_bytes(dice),
                random_bytes(dice),
                index,
                timestamp=dice.choice([now, now + 10**11, 2**61, 1 if topic < "t3" else now]),
                headers=[(one, random_bytes(dice)) for one in dice.choices(TEXTS, k=index * 2)],
            )
        self.assertEqual(producer.flush(DEADLINE_SECONDS), 0)

    def fill(self, dice: random.Random) -> None:
        self.start_registry({**WRITABLE, **FROZEN, **PERMISSIVE, "num.partitions": 2})
        for kind, text in ("AVRO", json.dumps(SCHEMA)), ("PROTOBUF", PROTO), ("JSON", "{}"):
            self.register(kind, text, schemaType=kind)
        for topic in TOPICS:
            self.create(topic, {})
        for _ in range(2):
            self.produce(dice)
            for topic in TOPICS:
                names = dice.sample(list(CONFIGS), dice.randint(1, 4))
                added = ",".join(f"{name}=[{dice.choice(CONFIGS[name])}]" for name in names)
                self.tool(f"configs --alter --topic {topic} --add-config {added}")
        consumer = Consumer(self.client(group_id="g"))
        offsets = [TopicPartition(*one, dice.randrange(9)) for one in dice.sample(PARTITIONS, 5)]
        consumer.commit(offsets=offsets, asynchronous=False)
        consumer.close()

    def contents(self) -> dict[Any, Any]:
        settings = self.client(
            group_id="g", enable_partition_eof=True, enable_auto_commit=False, fetch_wait_max_ms=10
        )
        consumer = Consumer(settings)
        starts = [TopicPartition(*one, 0) for one in PARTITIONS]
        committed = [one.offset for one in consumer.committed(starts, DEADLINE_SECONDS)]
        found: dict[Any, Any] = {"committed": committed}
        consumer.assign(starts)
        for _ in PARTITIONS:
            while not (one := consumer.poll(DEADLINE_SECONDS)).error():
                record = one.key(), one.value(), one.headers(), one.timestamp()[1]
                found[one.topic(), one.partition(), one.offset()] = record
            self.assertEqual(one.error().code(), KafkaError._PARTITION_EOF)
        consumer.close()
        admin = AdminClient(self.client())
        described = admin.describe_configs([ConfigResource("topic", one) for one in TOPICS])
        for topic, configs in described.items():
            found |= {(topic.name, name): one.value for name, one in configs.result().items()}
        return found

    def check(self, dice: random.Random) -> None:
        self.fill(dice)
        source, expected, schemas = self.broker, self.contents(), self.call("GET /schemas")
        # These have records of 1970.
        aged = {key[0] for key, one in expected.items() if isinstance(one, tuple) and one[3] == 1}
        aged = {topic for topic in aged if "delete" in expected[topic, "cleanup.policy"]}
        warned = [topic for topic in aged if expected[topic, "retention.ms"] == "3600000"]
        expected |= {(topic, "retention.ms"): "-1" for topic in aged}
        formats = dice.sample(["yaml", "jsonl"], 2)
        for form, options in zip(
            formats, (["--schemas"], [f"--topic={one}" for one in TOPICS]), strict=True
        ):
            command = [
                GNEISS[0],
                "export",
                "--bootstrap-server",
                source.bootstrap,
                "--format",
                form,
            ]
            export = subprocess.run(
                [*command, *options], capture_output=True, text=True, check=True
            )
            self.start_registry(FROZEN, self.seed(export.stdout))
            found = self.contents()
            different = [key for key in found | expected if found.get(key) != expected.get(key)]
            self.assertEqual(different, [])
            for topic in warned:
                self.assertIn(f"{topic} has retention.ms", export.stderr)
            if "--schemas" in options:
                self.assertIn("milliseconds", export.stdout)
                self.assertEqual(self.call("GET /schemas"), schemas)

    def test_an_export_seeds_the_same_data(self) -> None:
        first = chosen_seed()
        for seed in range(first, first + int(os.environ.get("COMPAT_EXPORT_ROUNDS", "1"))):
            with self.subTest(COMPAT_SEED=seed):
                self.check(random.Random(seed))
            self.doCleanups()
