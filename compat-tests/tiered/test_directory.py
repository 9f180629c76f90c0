# SPDX-License-Identifier: Apache-2.0
"""Tiered storage in a directory, together with the broker's other features."""

import json
from typing import Any

from harness import share
from harness.clients import Record
from tiered_case import DISABLED, EARLIEST, LATEST_TIERED, LOCAL, TIERED, TOPIC, TieredCase

INVALID_CONFIG = 40


class DirectoryTest(TieredCase):
    def test_life_of_a_topic(self) -> None:
        self.check_life_of_a_topic()
        self.assertEqual(self.broker.stop(), 0)  # it may be replacing the catalog
        self.assertEqual({path.name for path in self.files()}, {"catalog", "catalog.copy", "1"})

    def test_a_catalog_that_a_crash_left_unfinished_is_removed(self) -> None:
        self.start()
        self.create()
        catalog = self.wait_until(lambda: next(self.folder.rglob("catalog"), None), "a catalog")
        ours, foreign = catalog.with_name("gneiss-1.tmp"), catalog.with_name("other.tmp")
        foreign.touch()
        ours.touch()
        self.crash()
        self.wait_until(lambda: not ours.exists(), "the file's removal")
        self.assertTrue(foreign.exists())

    def test_the_commands_of_the_manual(self) -> None:
        self.start()
        page = self.manual("tiered-storage.md")
        page.words["/mnt/bucket"] = "data/remote"
        create, offsets, dump = page.commands("Tier a topic")
        page.run(create)
        self.produce(TOPIC, [Record(bytes(100_000))] * 30)
        self.wait_until(lambda: self.offset(LATEST_TIERED) > 0, "an upload")
        self.assertRegex(page.run(offsets), r"history:0:\d+")
        self.assertIn("The file is ok", page.run(dump))

    def test_aborted_records_stay_hidden_from_consumers_share_groups_and_the_console(self) -> None:
        self.start()
        self.create()
        producer = self.producer(transactional_id="writer")
        producer.init_transactions()
        for number in range(4):  # each spans objects
            producer.begin_transaction()
            for _ in range(30):
                producer.produce(TOPIC, bytes([number]) * 50_000, partition=0)
            producer.flush()
            (producer.commit_transaction if number % 2 else producer.abort_transaction)()
        self.wait_until(lambda: self.offset(LOCAL) == 124, "all records to be only remote")
        committed = [*range(31, 61), *range(93, 123)]
        for start in (0, 29):
            read = self.read_messages(TOPIC, 60, start=start, isolation_level="read_committed")
            self.assertEqual([message.offset() for message in read], committed)
        self.crash()
        self.assertEqual([one for one in self.share_offsets() if one % 31 != 30], committed)
        self.crash()
        path = f"/topics/{TOPIC}/records?isolation=read_committed&limit=1"
        shown: Any = self.wait_until(lambda: json.loads(self.page(path))["records"], "a record")
        self.assertIn(shown[0]["offset"], committed)
        self.wait_until(lambda: self.metric("objects"), "the manifest")
        sizes = json.loads(self.page(f"/topics/{TOPIC}"))
        self.assertEqual((sizes["size_bytes"], sizes["remote_size_bytes"] // 10**6), (0, 6))

    def share_offsets(self) -> list[int]:
        """With those of markers."""
        settings = {
            "share.auto.offset.reset": "earliest",
            "share.isolation.level": "read_committed",
        }
        share.configure_group(self.call, "workers", settings)
        member = self.share_member("workers")
        found: dict[int, int] = {}

        def has_last() -> bool:
            found.update(share.delivery_counts(member.fetch()))
            return 122 in found

        self.wait_until(has_last, "the last record")
        return sorted(found)

    def test_invalid_configs_are_refused(self) -> None:
        self.start_with_history()
        for configs in (
            {"cleanup.policy": "compact,delete"},
            {"gneiss.key.index": "true"},
            {"retention.bytes": "5", "local.retention.bytes": "6"},
            {"retention.ms": "5", "local.retention.ms": "-1"},
            {"remote.log.copy.disable": "true"},
            {"remote.copy.lag.bytes": "1"},
            {"remote.storage.enable": "false"},
        ):
            self.assertEqual(self.alter(configs), INVALID_CONFIG, configs)
        with self.assertRaisesRegex(Exception, "tiered topic cannot be cloned"):
            share.create_topic(self.call, "clone", 1, TIERED | {"gneiss.clone.source": TOPIC})

    def test_the_feature_can_be_turned_off_only_without_tiered_topics(self) -> None:
        off = {"remote.log.storage.system.enable": "false"}
        self.start_with_history()
        self.broker.stop()
        with self.assertRaisesRegex(RuntimeError, f"topic {TOPIC} is tiered"):
            self.start(off)
        self.start()
        self.assertEqual(self.alter(DISABLED), 0)
        self.wait_for_log("tiered storage: purged")
        self.broker.stop()
        self.start(off)
        self.assertEqual(self.offset(EARLIEST), len(self.sent))

    def test_a_missing_volume_is_an_error_and_costs_no_local_record(self) -> None:
        self.start_with_history()
        self.broker.stop()
        (self.folder / "data/remote").rename(self.folder / "away")
        self.start()
        self.wait_for_log("create or mount it")
        self.write(10)
        self.wait_for_storage_error()
        self.assertEqual((self.offset(EARLIEST), self.offset(LOCAL)), (0, 10))
        (self.folder / "away").rename(self.folder / "data/remote")
        self.wait_until_remote()
        self.assert_reads_back(TOPIC, self.sent)

    def test_a_lost_bucket_is_given_up_and_replaced(self) -> None:
        self.start_with_history()
        self.broker.stop()
        (self.folder / "new").mkdir()
        self.start({"gneiss.remote.url": f"file://{self.folder}/new"})
        self.wait_for_log("lacks this broker's catalog")
        self.assertEqual(self.alter(DISABLED), 0)
        self.assertEqual(self.offset(EARLIEST), 10)
        page = self.manual("tiered-storage.md")
        page.run(page.commands("When the store fails")[0])
        self.assertEqual(self.alter(TIERED), 0)
        self.write(10)
        self.wait_until_remote()
        self.read_messages(TOPIC, 10, start=10)

    def test_a_start_without_a_bucket_names_the_line_to_add(self) -> None:
        unset = {"gneiss.remote.url": ""}
        with self.assertRaisesRegex(RuntimeError, "add the line gneiss.remote.url=file:///DIR"):
            self.start(unset, "new")
        off = {"remote.log.storage.system.enable": "false", "gneiss.remote.backup": "true"}
        with self.assertRaisesRegex(RuntimeError, "nothing is backed up"):
            self.start(off, "new")
        self.start_with_history()
        self.snapshot("copy")
        self.broker.stop()
        for name in ("data", "copy"):
            with self.assertRaisesRegex(
                RuntimeError, "add the line gneiss.remote.url=file://.*/data/remote"
            ):
                self.start(unset, name)
        self.start()
        self.assert_reads_back(TOPIC, self.sent)

    def test_another_broker_does_not_start_on_the_bucket(self) -> None:
        self.start_with_history()
        with self.assertRaisesRegex(RuntimeError, "belongs to another broker"):
            self.start({"gneiss.remote.url": f"file://{self.folder}/data/remote"}, "other")

    def test_a_snapshot_reads_the_history_and_changes_nothing(self) -> None:
        self.start_with_history()
        self.snapshot("copy")
        self.broker.stop()
        before = self.files()
        self.start(name="copy")
        self.write(10)
        self.assert_reads_back(TOPIC, self.sent)
        self.wait_until(lambda: self.metric("copy_lag_bytes"), "a turn of the partition")
        share.checked(self.call("DeleteTopics", 3, TopicNames=[TOPIC], TimeoutMs=30_000))
        self.wait_until(lambda: not self.metric("objects"), "the topic to be forgotten")
        self.broker.stop()
        self.assertEqual(self.files(), before)

    def test_a_partition_moves_to_another_disk(self) -> None:
        disks = [f"{self.folder}/one", f"{self.folder}/two"]
        self.data_dirs = ",".join(disks)
        self.start_with_history()
        self.assertEqual(self.alter({"local.retention.bytes": "-1"}), 0)
        self.write(10)
        for moves, disk in enumerate(reversed(disks), 1):
            wanted = [{"Path": disk, "Topics": [{"Name": TOPIC, "Partitions": [0]}]}]
            share.checked(self.call("AlterReplicaLogDirs", 2, Dirs=wanted))
            self.wait_for_line(f"gneiss_partition_moves_finished_total {moves}")
        self.crash()
        self.assert_reads_back(TOPIC, self.sent)

    def wait_for_line(self, line: str) -> None:
        self.wait_until(lambda: line in self.page("/metrics"), line)
