# SPDX-License-Identifier: Apache-2.0
"""bucket.py ARCHIVE: has COMPAT_BROKER store tiered topics, a backup and set-aside records.

`clean` and `killed` own the buckets `clean-bucket` and `killed-bucket`. Each began as a snapshot
that diverged from its original, and set those records aside when it took the bucket over.
"""

import json
import os
import pathlib
import shlex
import shutil
import subprocess
import sys

from confluent_kafka.admin import AdminClient

from features import FeaturesCase, store_both
from harness import records, share
from harness.broker_process import BrokerProcess
from harness.tools import table
from store import FIRST_TIMESTAMP, commit, secure, transact
from what_is_read import AUTHORIZER_FLAGS, SECONDS, digest, what_is_read

FLAGS = [
    *AUTHORIZER_FLAGS,
    "--set=remote.log.storage.system.enable=true",
    "--set=remote.log.manager.task.interval.ms=50",
    "--set=log.retention.check.interval.ms=200",
    "--set=log.retention.ms=-1",
    "--set=offsets.topic.num.partitions=1",
    "--set=transaction.state.log.num.partitions=1",
    "--set=gneiss.remote.upload.interval.ms=0",
    "--set=gneiss.remote.backup=true",
]
TIERED = {"remote.storage.enable": "true", "local.retention.bytes": "0"}
TIERED_TOPICS = {"history": 1, "ledger": 2}  # and their partition counts
LATEST, EARLIEST_LOCAL = -1, -4
CREATE_TIME = 1
SHARED, DIVERGED, CONTINUED = range(10), range(100, 105), range(10, 30)  # of `history`


def record(number: int) -> tuple[int, bytes, bytes]:
    """Timestamp, key and value."""
    return FIRST_TIMESTAMP + number, b"key %d" % (number % 7), b"value %d\0\xff" % number * 100


def summary(numbers: range) -> dict[str, object]:
    """What what_is_read() reports for a partition with exactly these records."""
    sent = [record(number) for number in numbers]
    read = [(i, (CREATE_TIME, time), key, value, None) for i, (time, key, value) in enumerate(sent)]
    return {"start": 0, "end": len(sent), "records": len(sent), "hash": digest(read)}


def gneiss(data: pathlib.Path, *arguments: str) -> str:
    command = [shlex.split(os.environ["COMPAT_BROKER"])[0], *arguments, f"--data_dir={data}"]
    return subprocess.check_output(command, text=True, timeout=SECONDS)


class BucketCase(FeaturesCase):
    def start_on(self, bucket: pathlib.Path, name: str, *flags: str) -> BrokerProcess:
        """Later requests go to this broker."""
        url = f"--set=gneiss.remote.url=file://{bucket}"
        broker, self.call = self.start_broker(bucket.with_name(name), url, *FLAGS, *flags)
        return broker

    def write(self, topic: str, numbers: range) -> None:
        for time, key, value in map(record, numbers):
            share.checked(share.produce(self.call, topic, records.batch([value], time, key=key)))

    def offset_at(self, timestamp: int, topic: str, partition: int = 0) -> int:
        wanted = {"PartitionIndex": partition, "Timestamp": timestamp}
        topics = [{"Name": topic, "Partitions": [wanted]}]
        response = self.call("ListOffsets", 11, ReplicaId=-1, Topics=topics, TimeoutMs=30_000)
        return int(response["Topics"][0]["Partitions"][0]["Offset"])

    def is_only_remote(self) -> bool:
        return all(
            self.offset_at(EARLIEST_LOCAL, topic, index) == self.offset_at(LATEST, topic, index) > 0
            for topic, count in TIERED_TOPICS.items()
            for index in range(count)
        )

    def read_bucket(self, bucket: pathlib.Path) -> object:
        reader = self.start_on(bucket, "reader", "--restore", "--set=gneiss.remote.read.only=true")
        found = what_is_read(reader.bootstrap)
        reader.kill()
        shutil.rmtree(bucket.with_name("reader"))
        return found

    def store_bucket(self, folder: pathlib.Path, name: str) -> None:
        bucket = folder / f"{name}-bucket"
        bucket.mkdir()
        original = self.start_on(bucket, "original")
        for topic, count in TIERED_TOPICS.items():
            share.create_topic(self.call, topic, count, TIERED)
        self.write("history", SHARED)
        transact(original.bootstrap)
        self.wait_until(self.is_only_remote, "the uploads")
        gneiss(folder / "original", "snapshot", f"--to={folder / name}")
        self.write("history", CONTINUED)
        self.wait_until(self.is_only_remote, "the uploads")
        original.stop()
        shutil.rmtree(folder / "original")

        detached = self.start_on(bucket, name)
        self.write("history", DIVERGED)
        detached.stop()

        broker = self.start_on(bucket, name, "--restore")
        for topic, policy in (("plain", "delete"), ("compacted", "compact")):
            share.create_topic(self.call, topic, 1, {"cleanup.policy": policy})
            self.write(topic, range(500))
        commit(broker.bootstrap, "classic", 500)
        secure(AdminClient({"bootstrap.servers": broker.bootstrap}))
        self.wait_until(self.is_only_remote, "local retention")
        expected = what_is_read(broker.bootstrap)
        self.wait_until(lambda: self.read_bucket(bucket) == expected, "a complete backup")
        (broker.stop if name == "clean" else broker.kill)()
        (folder / f"{name}.json").write_text(json.dumps(expected, indent=1), encoding="utf-8")

    def check_tiers(self, broker: BrokerProcess, expected: dict[str, object]) -> None:
        """The broker reads the bucket's records, and appends to them."""
        self.assertEqual(what_is_read(broker.bootstrap), expected)
        self.assertTrue(self.is_only_remote())
        self.assertEqual(self.offset_at(FIRST_TIMESTAMP + 17, "history"), 17)
        self.write("history", range(30, 33))
        self.wait_until(self.is_only_remote, "the upload of new records")
        expected["history-0"] = summary(range(33))
        self.assertEqual(what_is_read(broker.bootstrap), expected)

    def check_set_aside(
        self, broker: BrokerProcess, data: pathlib.Path, expected: dict[str, object]
    ) -> None:
        (entry,) = table(gneiss(data, "set-aside", "list"))
        columns = ("TOPIC", "PARTITION", "START-OFFSET", "END-OFFSET", "REASON")
        self.assertEqual([entry[one] for one in columns], ["history", "0", "10", "15", "truncated"])
        gneiss(data, "set-aside", "restore", entry["ID"], "--topic=restored")
        gneiss(data, "set-aside", "purge", entry["ID"])
        self.assertEqual(table(gneiss(data, "set-aside", "list")), [])
        found = what_is_read(broker.bootstrap)
        del found["config restored"]
        self.assertEqual(found, expected | {"restored-0": summary(DIVERGED)})


if __name__ == "__main__":
    case = BucketCase()
    store_both(case, case.store_bucket, *sys.argv[1:])
