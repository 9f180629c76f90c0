# SPDX-License-Identifier: Apache-2.0
"""Backups, and brokers that start from the bucket alone."""

import json
import shutil
import urllib.request
from typing import Any

from confluent_kafka import TopicPartition

from harness import backup, records, share
from harness.clients import Record
from harness.ports import reserve_port
from tiered_case import TOPIC, TieredCase

BUCKET = "bucket"
NO_UPLOADS = {"remote.log.copy.disable": "true", "local.retention.bytes": "-2"}
ACL = {"ResourceType": 2, "Principal": "User:a", "Host": "*", "Operation": 3, "PermissionType": 3}
GROUP = "readers"


class RestoreTest(TieredCase):
    def setUp(self) -> None:
        super().setUp()
        (self.folder / BUCKET).mkdir()
        self.settings |= {
            "gneiss.remote.url": f"file://{self.folder / BUCKET}",
            "gneiss.remote.upload.interval.ms": "0",
            "gneiss.remote.delete.delay.ms": "3600000",
            "offsets.topic.num.partitions": "1",
            "share.coordinator.state.topic.num.partitions": "1",
        }

    def wait_for_backup(self, topic: str) -> None:
        def has_all() -> bool:
            status = backup.report(self.bootstrap, "status")["partitions"][topic, 0]
            return bool(status["end_offset"] == status["log_end_offset"])

        self.wait_until(has_all, f"the backup of {topic}")

    def wait_for_catalog(self, text: str) -> None:
        catalog = self.folder / BUCKET / "catalog"
        self.wait_until(lambda: text.encode() in catalog.read_bytes(), f"{text} in the catalog")

    def lose_the_disk(self) -> None:
        self.broker.stop()
        shutil.rmtree(self.folder / "data")

    def commit(self, offset: int) -> None:
        consumer = self.consumer(group_id=GROUP)
        consumer.commit(offsets=[TopicPartition(TOPIC, 0, offset)], asynchronous=False)
        self.wait_for_backup("__consumer_offsets")

    def committed(self) -> int:
        return int(self.consumer(group_id=GROUP).committed([TopicPartition(TOPIC, 0)])[0].offset)

    def described(self) -> Any:
        metadata = self.call("Metadata", 12, Topics=None)
        topics = {
            one["Name"]: (one["TopicId"], len(one["Partitions"])) for one in metadata["Topics"]
        }
        resources = [
            {"ResourceType": 2, "ResourceName": name, "ConfigurationKeys": None}
            for name in sorted(topics)
        ]
        anything = dict.fromkeys(("ResourceNameFilter", "PrincipalFilter", "HostFilter"))
        acls = self.call(
            "DescribeAcls",
            3,
            ResourceTypeFilter=1,
            PatternTypeFilter=1,
            Operation=1,
            PermissionType=1,
            **anything,
        )
        return (
            metadata["ClusterId"],
            topics,
            acls,
            self.call("DescribeConfigs", 4, Resources=resources),
        )

    def test_all_comes_back_after_the_loss_of_the_disk(self) -> None:
        registry = f"http://127.0.0.1:{reserve_port()}"
        self.settings |= {
            "gneiss.remote.backup": "true",
            "schema.registry.listeners": registry,
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,REGISTRY:PLAINTEXT",
            "super.users": "User:ANONYMOUS",
            "log.cleaner.backoff.ms": "50",
        }
        self.start_with_history(2000)
        schema = json.dumps({"schema": '"long"'}).encode()
        headers = {"Content-Type": "application/json"}
        with urllib.request.urlopen(
            urllib.request.Request(f"{registry}/subjects/s/versions", schema, headers)
        ):
            self.wait_for_backup("_schemas")
        share.create_topic(self.call, "plain", 2)
        self.produce("plain", [Record(b"value")])
        compacted = {"cleanup.policy": "compact", "segment.ms": "1", "max.compaction.lag.ms": "1"}
        share.create_topic(self.call, "table", 1, compacted)
        for key, value in ((b"a", b"1"), (b"b", b"outdated"), (b"b", b"2")):
            self.produce("table", [Record(value, key)])
        self.wait_until(
            lambda: b"outdated" not in self.fetch({"table": 0})[0]["Records"], "compaction"
        )
        self.produce("table", [Record(b"3", b"c")])
        self.commit(1234)
        share.checked(self.call("CreateAcls", 3, Creations=[ACL | {"ResourceName": "guarded"}]))
        self.wait_for_catalog("guarded")
        self.wait_for_backup("plain")
        self.wait_for_backup("table")
        before = self.described()
        self.lose_the_disk()

        self.assertRaisesRegex(RuntimeError, "--restore", self.start)
        self.start({"node.id": "9"}, "data", "--restore")
        self.assertRegex(self.broker.log.read_text(), r"topic=table last_upload=\S+ age_seconds=")
        self.assertEqual(self.described(), before)
        self.write(10)
        self.wait_until_remote()
        self.crash()  # the flag has no effect now
        self.assert_reads_back(TOPIC, self.sent)
        self.assert_reads_back("plain", [Record(b"value")])
        self.assertEqual([one.offset() for one in self.read_messages("table", 3)], [0, 2, 3])
        self.assertEqual(self.committed(), 1234)
        with urllib.request.urlopen(f"{registry}/schemas/ids/1") as response:
            self.assertEqual(json.load(response)["schema"], '"long"')

    def test_groups_that_were_ahead_of_the_bucket_skip_no_new_record(self) -> None:
        self.start_with_history()
        self.assertEqual(self.alter(NO_UPLOADS), 0)
        self.write(10)
        share.configure_group(self.call, "workers", {"share.auto.offset.reset": "latest"})
        member = self.share_member("workers")
        self.wait_until(
            lambda: member.fetch() and share.lags(self.call, "workers") == [0], "a start offset"
        )
        self.commit(20)
        self.wait_for_backup("__share_group_state")
        self.lose_the_disk()
        self.start({}, "data", "--restore")
        self.write(15)
        self.assertEqual(self.committed(), 10)
        member = self.share_member("workers")
        first = self.wait_until(lambda: share.delivery_counts(member.fetch()), "records")
        self.assertEqual(min(first), 10)

    def test_a_read_only_broker_serves_a_deleted_topic_and_changes_nothing(self) -> None:
        self.start_with_history()
        share.checked(self.call("DeleteTopics", 3, TopicNames=[TOPIC], TimeoutMs=30_000))
        share.create_topic(self.call, "later", 1)
        self.wait_for_catalog("later")
        self.broker.stop()
        before = self.files(BUCKET)
        self.settings["gneiss.remote.delete.delay.ms"] = "0"
        for flags in ([f"--restore_topics={TOPIC}"], []):
            self.start({}, "copy", *flags)
            self.write(10)
            self.assert_reads_back(TOPIC, self.sent)
            self.wait_until(lambda: self.metric("copy_lag_bytes"), "a turn of the partition")
            self.broker.stop()
        self.assertEqual(self.files(BUCKET), before)

    def test_a_snapshot_takes_over_and_the_original_stops_writing(self) -> None:
        self.start_with_history()
        share.create_topic(self.call, "local", 1)
        self.produce("local", [Record(b"kept")])
        self.snapshot("copy")
        self.write(10)
        self.wait_until_remote()
        original = self.broker
        self.start({}, "copy", "--restore", "--take_over")
        self.produce(TOPIC, [Record(b"zombie")], bootstrap_servers=original.bootstrap)
        self.wait_until(lambda: "has taken the bucket over" in original.log.read_text(), "a line")
        self.write(10)
        self.wait_until_remote()
        self.assert_reads_back(TOPIC, self.sent)
        self.assert_reads_back("local", [Record(b"kept")])

    def found_quorum(self, name: str) -> None:
        address = f"127.0.0.1:{reserve_port()}"
        voter = {
            "process.roles": "broker,controller",
            "node.id": "1",
            "controller.listener.names": "CONTROLLER",
            "controller.quorum.voters": f"1@{address}",
            "listeners": f"PLAINTEXT://127.0.0.1:0,CONTROLLER://{address}",
        }
        self.start(voter, name, "--found")

    def test_a_quorum_writes_after_a_restore_but_from_a_snapshot_only_when_told(self) -> None:
        self.start_with_history()
        self.lose_the_disk()
        self.start({}, "data", "--restore")
        self.broker.stop()
        self.found_quorum("data")
        self.write(10)
        self.wait_until_remote()
        self.snapshot("copy")
        self.lose_the_disk()
        self.found_quorum("copy")
        self.wait_for_log("tiered storage: read-only")
        self.write(10)
        self.assertEqual(self.alter({"gneiss.remote.detached": "false"}, ""), 0)
        self.wait_until_remote()
        self.assert_reads_back(TOPIC, self.sent)

    def test_an_incomplete_restore_serves_nothing_and_goes_on(self) -> None:
        with self.assertRaisesRegex(RuntimeError, "has no catalog"):
            self.start({}, "data", "--restore")
        self.start_with_history()
        self.lose_the_disk()
        (manifest,) = (self.folder / BUCKET).rglob("manifest")
        manifest.rename(self.folder / "away")
        manifest.mkdir()
        with self.assertRaisesRegex(RuntimeError, f"cannot restore: {TOPIC}-0: read "):
            self.start({}, "data", "--restore")
        self.assertRaisesRegex(RuntimeError, "is incomplete", self.start)
        manifest.rmdir()
        (self.folder / "away").rename(manifest)
        self.start({}, "data", "--restore")
        self.assert_reads_back(TOPIC, self.sent)

    def test_a_backup_is_deleted_or_becomes_a_tier(self) -> None:
        self.start({"gneiss.remote.backup": "true", "gneiss.remote.delete.delay.ms": "0"})
        for topic in (TOPIC, "other"):
            share.create_topic(self.call, topic, 1)
            share.checked(share.produce(self.call, topic, records.batch([b"value"])))
            self.wait_for_backup(topic)
        self.assertEqual(self.alter({"gneiss.remote.backup": "false"}, "other"), 0)
        self.assertEqual(
            self.alter({"remote.storage.enable": "true", "local.retention.bytes": "0"}), 0
        )
        self.wait_for_log("purged prefix=topics/other.")
        self.wait_until_remote()
        self.read_messages(TOPIC, 1)
