# SPDX-License-Identifier: Apache-2.0
"""The disk fills up at random moments, while topics come and go and records are written."""

import contextlib
import random
from typing import Any

from harness import records
from harness.deployment import UnavailableError
from harness.raw_producer import RawProducer, produce
from harness.records import NewRecord
from harness.seeds import chosen_seed
from volume_case import VolumeCase

ROUNDS = 10
STEPS = 30


class RandomFillsTest(VolumeCase):
    def test_reads_go_on_and_writes_resume(self) -> None:
        choice = random.Random(chosen_seed())
        # Each metadata snapshot leaves range tombstones too.
        self.deploy(1, {"metadata.log.max.record.bytes.between.snapshots": "1000"})
        self.create_topic("kept", flush_messages="1")
        producer = RawProducer(self.call)
        values: list[bytes] = []
        for number in range(ROUNDS):
            full_from = choice.randrange(STEPS)
            for step in range(STEPS):
                if step >= full_from:
                    self.volumes[0].fill()
                with contextlib.suppress(UnavailableError):
                    self._change(choice)
                self.assertEqual(self.read_committed("kept"), values)
            self.volumes[0].filler.unlink()
            values.append(b"%d" % number)
            producer.send("kept", NewRecord(None, values[-1]))
        self.create_topic("last")
        self.cut_power()
        self.assertEqual(self.read_committed("kept"), values)

    def _change(self, choice: random.Random) -> None:
        def ask(api: str, version: int, **fields: Any) -> Any:
            return self.deployment.ask(self.nodes[0], api, version, **fields)

        name = choice.choice("abc")
        kind = choice.choice(["create", "create", "delete", "produce", "produce", "produce"])
        if kind == "create":
            configs = {"cleanup.policy": "compact", "segment.ms": "1", "gneiss.key.index": "true"}
            entries = [{"Name": key, "Value": value} for key, value in configs.items()]
            topic = {"Name": name, "NumPartitions": 1, "ReplicationFactor": 1, "Configs": entries}
            ask("CreateTopics", 5, Topics=[topic])
        elif kind == "delete":
            ask("DeleteTopics", 4, TopicNames=[name], TimeoutMs=5000)
        else:
            produce(ask, name, records.batch([bytes(choice.choice([10, 100_000]))], key=b"key"))
