# SPDX-License-Identifier: Apache-2.0
"""Accidents to a cluster and its bucket: each kind once, then at random for COMPAT_SECONDS.

After each one, a restore has to return what `gneiss backup status` has promised after a check.
COMPAT_SEED repeats the choices, but not the timing.
"""

import contextlib
import dataclasses
import os
import random
import time
from typing import Any, ClassVar

from confluent_kafka import Consumer, Producer, TopicPartition

import test_tiered
from harness import backup, retries, share
from harness.disks import State
from harness.seeds import chosen_seed
from harness.stored import read_partitions
from harness.wire import WireClient
from harness.workload import create_topic

SECONDS = float(os.environ.get("COMPAT_SECONDS", "0"))
KEYS = 8
KINDS = {
    "plain": {"segment.ms": "1"},
    "tiered": test_tiered.TIERED,
    "compacted": {"cleanup.policy": "compact", "segment.ms": "1", "max.compaction.lag.ms": "1"},
}
SKIP_LOST = "--set=gneiss.remote.restore.skip.lost.objects=true"


@dataclasses.dataclass
class Topic:
    """A value begins with its key."""

    name: str
    committed: dict[int, bytes] = dataclasses.field(default_factory=dict)
    lost: set[int] = dataclasses.field(default_factory=set)  # only tiered records can be
    start: int = 0


class BackupAccidentsTest(test_tiered.TieredClusterCase):
    more_settings: ClassVar[dict[str, object]] = {
        "gneiss.remote.delete.delay.ms": 86_400_000,
        "gneiss.remote.final.upload.timeout.ms": 20_000,
    }

    def setUp(self) -> None:
        super().setUp()
        seed = chosen_seed()
        self.say(f"COMPAT_SEED={seed}")
        self.random = random.Random(seed)
        self.topics = [Topic(name) for name in KINDS]
        for name, configs in KINDS.items():
            create_topic(self.bootstrap, name, 1, 3, configs)

    def test_a_restore_returns_what_was_promised(self) -> None:
        accidents = [
            self.delete_a_topic,
            self.delete_records,
            self.drill,
            self.fill_a_disk,
            self.kill_a_broker,
            self.lose_the_catalog,
            self.lose_manifests,
            self.lose_objects,
            self.mistype_the_retention,
        ]
        pending, end = accidents[:], time.monotonic() + SECONDS
        self.write()
        while pending or time.monotonic() < end:
            accident = pending.pop(0) if pending else self.random.choice(accidents)
            self.say(accident.__name__)
            accident()
            promised = self.promise()
            self.write()
            self.check_restore(promised)

    def write(self) -> None:
        settings = {"transactional.id": "writer", "retry.backoff.ms": 20, "log_level": 0}
        producer = Producer({"bootstrap.servers": self.bootstrap, **settings})
        producer.init_transactions(backup.SECONDS)
        for commits in (False, True):
            producer.begin_transaction()
            for topic in self.topics * 4:
                value = bytes([self.random.randrange(KEYS)]) + self.random.randbytes(200)

                def note(_: object, message: Any, topic: Topic = topic) -> None:
                    topic.committed[message.offset()] = message.value()

                producer.produce(
                    topic.name, value, value[:1], on_delivery=note if commits else None
                )
            self.assertEqual(producer.flush(backup.SECONDS), 0)
            (producer.commit_transaction if commits else producer.abort_transaction)(backup.SECONDS)

    def promise(self) -> Any:
        uploads = self.random.random() < 1 / 2
        report: Any = {}

        def problems() -> list[str]:
            """Leaders may be moving."""
            commands = [["verify", "--read-data"], *[["now"]] * uploads, ["status"]]
            found = []
            for command in commands:
                report.update(backup.report(self.bootstrap, *command))
                found += [one for one in report["problems"] if "tiered-0: offsets" not in one]
            return found

        self.wait_until(
            lambda: "undo is not finished" not in str(backup.report(self.bootstrap, "status")),
            "all brokers to see the end of an undo",
        )
        self.assertEqual(problems() and problems(), [])
        promised = {topic.name: report["partitions"][topic.name, 0] for topic in self.topics}
        for topic in self.topics:
            own = promised[topic.name]
            self.assertEqual(own["start_offset"], topic.start, own)
            self.assertTrue(own["end_offset"] > max(topic.committed) or not uploads, own)
            for gap in own["gaps"]:
                topic.lost.update(range(gap["start_offset"], gap["end_offset"]))
        return promised

    def check_records(self, bootstrap: str, topic: Topic, end: int) -> None:
        found = dict(read_partitions(bootstrap, topic.name, 1)[0])
        wrong = [at for at in found if at < topic.start or found[at] != topic.committed.get(at)]
        newest = {value[0]: at for at, value in found.items()} if topic.name == "compacted" else {}
        missing = [
            at
            for at, value in topic.committed.items()
            if topic.start <= at < end and at not in found and at > newest.get(value[0], -1)
        ]
        self.assertEqual((wrong, sorted(set(missing) - topic.lost)), ([], []), topic.name)

    def check_restore(self, promised: Any) -> None:
        """Only a restore that owns the bucket reads past a gap of a tiered topic."""
        takes_over = bool(promised["tiered"]["gaps"])
        flag = "--take_over" if takes_over else "--set=gneiss.remote.read.only=true"
        has_gaps = any(one["gaps"] for one in promised.values())
        restored = self.restore("--restore", flag, *has_gaps * [SKIP_LOST])
        for topic in self.topics:
            self.check_records(restored.bootstrap, topic, promised[topic.name]["end_offset"])
        restored.stop()
        if takes_over:
            backup.report(self.bootstrap, "take-back")

    def delete_a_topic(self) -> None:
        topic = self.random.choice(self.topics)
        position = TopicPartition(topic.name, 0, max(topic.committed))
        settings = {"bootstrap.servers": self.bootstrap, "group.id": "readers"}
        with contextlib.closing(Consumer(settings)) as consumer:
            retries.commit(consumer, position)
        before = backup.report(self.bootstrap, "status")["deleted_topics"]
        with contextlib.closing(WireClient(self.bootstrap.split(",")[0], "test")) as client:
            share.checked(client.call("DeleteTopics", 3, TopicNames=[topic.name], TimeoutMs=60_000))

        def deleted() -> list[Any]:
            found = backup.report(self.bootstrap, "status")["deleted_topics"]
            return [one for one in found if one not in before]

        source = self.wait_until(deleted, "the deletion")[0]["id"]
        backup.run(self.bootstrap, "undo", source, codes=(0, backup.PROBLEMS if topic.lost else 0))
        self.assertEqual(len(self.cluster.partitions(topic.name)[0]["ReplicaNodes"]), 3)
        self.check_records(self.bootstrap, topic, max(topic.committed) + 1)
        with contextlib.closing(Consumer(settings)) as consumer:
            self.assertEqual(consumer.committed([position])[0].offset, max(topic.committed))

    def delete_records(self) -> None:
        topic = self.random.choice(self.topics[:2])
        backup.report(self.bootstrap, "now")
        removed = range(topic.start, self.random.randint(topic.start + 1, max(topic.committed)))
        wanted = [{"Name": topic.name, "Partitions": [{"Offset": removed.stop}]}]
        leader = self.cluster.brokers[self.cluster.leader(topic.name)].place.address
        with contextlib.closing(WireClient(leader, "test", backup.SECONDS)) as client:
            share.checked(client.call("DeleteRecords", 2, Topics=wanted, TimeoutMs=60_000))
        self.undo_removal(topic, removed)

    def mistype_the_retention(self) -> None:
        topic = self.topics[0]

        def set_retention(value: str) -> None:
            configs = [{"Name": "retention.ms", "Value": value}]
            resource = {"ResourceType": 2, "ResourceName": topic.name, "Configs": configs}
            share.checked(self.cluster.ask("IncrementalAlterConfigs", 1, Resources=[resource]))

        def start_if_empty() -> int:
            own = backup.report(self.bootstrap, "status")["partitions"][topic.name, 0]
            return int(own["start_offset"] if own["start_offset"] == own["log_end_offset"] else 0)

        set_retention("1")
        start = self.wait_until(start_if_empty, "retention")
        set_retention("-1")
        self.undo_removal(topic, range(topic.start, start))

    def undo_removal(self, topic: Topic, removed: range) -> None:
        topic.start = removed.stop
        # Objects that were dropped earlier may be lost.
        copy = Topic(self.unique("copy"), topic.committed, {*topic.lost, *range(removed.start)})
        undo = ["undo", topic.name, "--expired", f"--as={copy.name}"]
        if not topic.lost.issuperset(removed):
            backup.run(self.bootstrap, *undo, codes=(0, backup.PROBLEMS))
            self.check_records(self.bootstrap, copy, removed.stop)

    def drill(self) -> None:
        self.assertRaisesRegex(RuntimeError, "owner is running", self.restore, "--restore")
        forced = self.restore("--restore", "--take_over", SKIP_LOST)
        producer = Producer({"bootstrap.servers": forced.bootstrap, "log_level": 0})
        for topic in self.topics:
            producer.produce(topic.name, b"of the drill", b"key")
        self.assertEqual(producer.flush(backup.SECONDS), 0)
        self.write()
        self.assertIn("is running", backup.run(self.bootstrap, "take-back", codes=(1,)))
        forced.stop()
        backup.report(self.bootstrap, "take-back")
        copy = self.unique("replaced")
        undo = ["undo", "plain", "--replaced", f"--as={copy}"]
        backup.run(self.bootstrap, *undo, codes=(0, backup.PROBLEMS))
        self.assertIn(b"of the drill", dict(read_partitions(self.bootstrap, copy, 1)[0]).values())

    def fill_a_disk(self) -> None:
        broker = self.random.choice(list(self.cluster.brokers.values()))
        disk = self.cluster.fit_disk(broker)
        replicas = sorted(self.cluster.brokers, key=lambda node: node != broker.id)
        for topic in self.topics:
            self.cluster.move_leader(topic.name, replicas)
        self.write()
        with disk.being(State.FULL):
            backup.report(self.bootstrap, "now")
        self.write()  # waits until the store has resumed
        self.cluster.wait_until_complete()

    def kill_a_broker(self) -> None:
        self.random.choice(list(self.cluster.brokers.values())).kill()
        self.cluster.mend()
        self.cluster.wait_until_complete()

    def lose_the_catalog(self) -> None:
        self.spoil("catalog*")

    def lose_manifests(self) -> None:
        for topic in self.topics:
            self.spoil(f"topics/{topic.name}.*/0/manifest")

    def lose_objects(self) -> None:
        for topic in self.topics:
            self.spoil(f"topics/{topic.name}.*/0/*.sst")

    def spoil(self, pattern: str) -> None:
        """Deletes, truncates or damages one of the newer files."""
        with contextlib.suppress(FileNotFoundError):  # a broker has replaced it
            paths = sorted(self.bucket.glob(pattern), key=os.path.getmtime)
            path = self.random.choice(paths[-3:])
            with path.open("r+b") as file:
                file.seek(int(self.random.random() * path.stat().st_size))
                how = self.random.randrange(3)
                if how == 0:
                    path.unlink()
                elif how == 1:
                    file.truncate()
                else:
                    file.write(b"damage")
