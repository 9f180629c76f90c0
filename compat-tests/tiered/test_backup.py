# SPDX-License-Identifier: Apache-2.0
"""`gneiss backup` on a standalone broker, with the default upload interval."""

import pathlib
import shlex
import shutil
from concurrent.futures import ThreadPoolExecutor

from confluent_kafka import TopicPartition

from harness import backup, records, share
from harness.broker_process import BrokerProcess
from harness.clients import Record
from harness.page import DOCS, HEADING
from harness.stored import read_partitions
from tiered_case import EARLIEST, LOCAL, TOPIC, TieredCase

TOPIC_RESOURCE, GROUP_RESOURCE, CLUSTER_RESOURCE = 2, 3, 4
ALL, READ, ALTER = 2, 3, 7
DENY, ALLOW = 2, 3


class BackupCase(TieredCase):
    def setUp(self) -> None:
        super().setUp()
        self.bucket = self.folder / "bucket"
        self.bucket.mkdir()
        del self.settings["gneiss.remote.delete.delay.ms"]
        self.settings |= {
            "gneiss.remote.url": f"file://{self.bucket}",
            "gneiss.remote.backup": "true",
            "gneiss.remote.final.upload.timeout.ms": "20000",
            "log.retention.ms": "-1",
            "offsets.topic.num.partitions": "1",
            "share.coordinator.state.topic.num.partitions": "1",
            "transaction.state.log.num.partitions": "1",
        }

    def backup(self, *arguments: str, code: int = 0) -> str:
        return backup.run(self.bootstrap, *arguments, codes=(code,))

    def restore_after_a_crash(self) -> None:
        self.kill_for_good()
        shutil.rmtree(self.folder / "data")
        self.start({}, "restored", "--restore", "--take_over")


class BackupTest(BackupCase):
    def start_with_records(self, count: int = 10) -> None:
        self.start()
        self.topic_id = share.create_topic(self.call, TOPIC, 1, {"segment.bytes": "1048576"})
        self.write(count)

    def objects(self) -> list[pathlib.Path]:
        return sorted(self.bucket.glob(f"topics/{TOPIC}.*/0/*.sst"))

    def delete(self) -> None:
        share.checked(self.call("DeleteTopics", 3, TopicNames=[TOPIC], TimeoutMs=30_000))

    def commit(self, offset: int) -> None:
        wanted = [TopicPartition(TOPIC, 0, offset)]
        self.consumer(group_id="readers").commit(offsets=wanted, asynchronous=False)

    def committed(self) -> int:
        consumer = self.consumer(group_id="readers")
        return int(consumer.committed([TopicPartition(TOPIC, 0)])[0].offset)

    def expire_all(self) -> None:
        self.backup("status")  # the partition has had a turn
        self.assertEqual(self.alter({"retention.ms": "1"}), 0)
        self.wait_until(lambda: self.offset(EARLIEST) == len(self.sent), "retention")
        self.assertEqual(self.alter({"retention.ms": "-1"}), 0)

    def test_a_deleted_topic_returns_with_its_tail_configs_and_offsets(self) -> None:
        self.start_with_records()
        self.commit(7)
        starts = [{"TopicName": TOPIC, "Partitions": [{"StartOffset": 6}]}]
        share.checked(self.call("AlterShareGroupOffsets", 0, GroupId="workers", Topics=starts))
        asked = [{"ResourceType": 2, "ResourceName": TOPIC, "ConfigurationKeys": None}]
        configs = self.call("DescribeConfigs", 4, Resources=asked)
        self.delete()
        self.backup("undo", TOPIC)
        self.assertEqual(self.call("DescribeConfigs", 4, Resources=asked), configs)
        self.assertEqual((self.committed(), share.lags(self.call, "workers")), (7, [4]))
        self.write(5)
        self.crash()
        self.assert_reads_back(TOPIC, self.sent)
        self.assertIn("exists", self.backup("undo", TOPIC, code=1))
        self.delete()
        self.assertIn("Several topics", self.backup("undo", TOPIC, code=1))
        self.assertEqual(self.alter({"gneiss.remote.delete.delay.ms": "0"}, ""), 0)
        self.wait_until(lambda: "Deleted" not in self.backup("status"), "the purge")
        self.assertEqual(self.objects(), [])

    def test_a_running_share_group_resumes_where_it_was(self) -> None:
        self.start_with_records(6)
        member = self.share_member("workers")
        self.write(4)
        self.delete()
        undo = self.enterContext(ThreadPoolExecutor(1)).submit(self.backup, "undo", TOPIC)
        while not undo.done():
            member.poll_assignment(TOPIC)
        self.assertIn("Restored the offsets of group workers", undo.result())
        self.wait_until(lambda: member.poll_assignment(TOPIC), "an assignment")
        self.assertEqual(share.lags(self.call, "workers"), [4])

    def test_an_undo_names_its_gaps(self) -> None:
        self.start_with_records(3000)
        self.delete()
        self.objects()[1].unlink()
        self.assertIn("the bucket lacks offsets", self.backup("undo", TOPIC, code=backup.PROBLEMS))
        self.assertEqual(read_partitions(self.bootstrap, TOPIC, 1)[0][-1][0], 2999)

    def test_an_undo_needs_the_permissions_of_a_client(self) -> None:
        authorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
        self.settings["authorizer.class.name"] = authorizer
        self.settings["allow.everyone.if.no.acl.found"] = "true"
        self.start_with_records()
        self.commit(7)
        self.delete()

        def deny(operation: int, kind: int, name: str) -> None:
            acl = {"ResourceType": kind, "ResourceName": name, "Principal": "User:*", "Host": "*"}
            rules = ((ALL, ALLOW), (operation, DENY))
            acls = [acl | {"Operation": one, "PermissionType": rule} for one, rule in rules]
            share.checked(self.call("CreateAcls", 3, Creations=acls))

        deny(READ, GROUP_RESOURCE, "readers")
        self.assertIn("needs Read", self.backup("undo", TOPIC, "--as=a", code=backup.PROBLEMS))
        deny(READ, TOPIC_RESOURCE, TOPIC)
        self.assertIn("TOPIC_AUTHORIZATION_FAILED", self.backup("undo", TOPIC, "--as=b", code=1))
        (deleted,) = backup.report(self.bootstrap, "now")["deleted_topics"]
        source = {"gneiss.remote.source": f"{TOPIC}:{deleted['id']}:deleted:"}
        with self.assertRaisesRegex(RuntimeError, "Authorization failed"):
            share.create_topic(self.call, "b", 1, source)
        share.create_topic(self.call, "b", 1)
        self.assertNotEqual(self.alter(source, "b"), 0)
        deny(ALTER, CLUSTER_RESOURCE, "kafka-cluster")
        self.assertIn("CLUSTER_AUTHORIZATION_FAILED", self.backup("verify", code=1))
        self.assertIn("undo is not finished", self.backup("status", code=backup.PROBLEMS))

    def test_a_restore_names_gaps_and_what_was_not_uploaded(self) -> None:
        self.start_with_records(3000)
        self.backup("now")
        self.write(5)
        self.backup("verify")  # which also writes the broker's report
        self.kill_for_good()
        lost, after = self.objects()[1:3]
        begin, end = int(lost.name[:20]), int(after.name[:20])
        lost.unlink()
        (self.bucket / "catalog").unlink()
        offline = backup.report("", "status", f"--set=gneiss.remote.url=file://{self.bucket}")
        gaps = offline["partitions"][TOPIC, 0]["gaps"]
        self.assertEqual(gaps, [{"start_offset": begin, "end_offset": end}])
        with self.assertRaisesRegex(RuntimeError, f"lacks the offsets {begin}-.*skip.lost.objects"):
            self.start({}, "restored", "--restore", "--take_over")
        self.start(
            {"gneiss.remote.restore.skip.lost.objects": "true"},
            "restored",
            "--restore",
            "--take_over",
        )
        log = self.broker.log.read_text()
        self.assertIn(f"lost partition={TOPIC}-0 offsets={begin}-{end - 1}", log)
        self.assertIn(f"not uploaded partition={TOPIC}-0 offsets=3000-3004", log)
        expected = [(i, self.sent[i].value) for i in (*range(begin), *range(end, 3000))]
        self.assertTrue(read_partitions(self.bootstrap, TOPIC, 1)[0] == expected)

    def test_now_fails_for_records_behind_an_open_transaction(self) -> None:
        self.start_with_records(1)
        producer = self.producer(transactional_id="hanging")
        producer.init_transactions()
        producer.begin_transaction()
        producer.produce(TOPIC, b"open")
        producer.flush()
        self.write(1)
        self.assertIn("offsets 1-2 are not uploaded", self.backup("now", code=backup.PROBLEMS))
        producer.commit_transaction()
        self.backup("now")

    def test_offsets_are_not_uploaded_before_the_results_of_their_transaction(self) -> None:
        self.start_with_records()
        share.create_topic(self.call, "results", 1)
        producer = self.producer(transactional_id="application")
        producer.init_transactions()
        group = self.consumer(group_id="readers").consumer_group_metadata()

        def process_and_upload_offsets(offset: int, code: int) -> str:
            producer.begin_transaction()
            producer.produce("results", b"%d" % offset)
            producer.send_offsets_to_transaction([TopicPartition(TOPIC, 0, offset)], group)
            producer.commit_transaction()
            self.assertEqual(self.committed(), offset)  # which waits for the marker
            return self.backup("now", f"--topic={TOPIC}", "--topic=__consumer_offsets", code=code)

        process_and_upload_offsets(5, 0)
        (results,) = self.bucket.glob("topics/results.*")
        away = results.rename(self.folder / "away")
        results.touch()
        self.assertIn("wait for the results", process_and_upload_offsets(10, backup.PROBLEMS))
        self.kill_for_good()
        results.unlink()
        away.rename(results)
        self.restore_after_a_crash()
        self.assertEqual(read_partitions(self.bootstrap, "results", 1)[0], [(0, b"5")])
        self.assertEqual(self.committed(), 5)

    def test_only_a_repartition_topic_is_restored_with_its_deleted_records(self) -> None:
        expected = {"app-repartition": [0, 2], "plain": [2]}
        self.start()
        for topic in expected:
            share.create_topic(self.call, topic, 1)
            self.produce(topic, [Record(b"uploaded")])
            self.backup("now")
            for value in (b"deleted before its upload", b"kept"):
                self.produce(topic, [Record(value)])
            wanted = [{"Name": topic, "Partitions": [{"Offset": 2}]}]
            share.checked(self.call("DeleteRecords", 2, Topics=wanted, TimeoutMs=30_000))
        self.backup("now")
        self.restore_after_a_crash()
        for topic, offsets in expected.items():
            self.assertEqual(
                [at for at, _ in read_partitions(self.bootstrap, topic, 1)[0]], offsets
            )
        self.assertIn("incomplete_partitions=0", self.broker.log.read_text())

    def test_a_timestamp_in_the_future_does_not_stop_local_retention(self) -> None:
        self.start()
        configs = {"remote.storage.enable": "true", "local.retention.ms": "1"}
        share.create_topic(self.call, TOPIC, 1, configs)
        self.produce(TOPIC, [Record(b"value", timestamp=records.BEGAN_MS + 3_000_000)])
        self.wait_until(lambda: self.offset(LOCAL) == 1, "local retention")

    def test_the_status_without_tiered_storage_names_the_setting(self) -> None:
        self.start({"remote.log.storage.system.enable": "false", "gneiss.remote.backup": "false"})
        share.create_topic(self.call, TOPIC, 3)
        cause, _ = self.backup("status", code=backup.PROBLEMS).splitlines()
        self.assertIn("system.enable=true", cause)

    def test_a_topic_without_a_backup_is_named_with_the_remedy(self) -> None:
        self.start({"gneiss.remote.backup": "false"})
        share.create_topic(self.call, TOPIC, 1)
        self.assertIn("no topic is backed up", self.backup("now", code=backup.PROBLEMS))
        share.create_topic(self.call, "chosen", 1, {"gneiss.remote.backup": "true"})
        output = self.backup("now")
        self.assertIn(f"Not backed up, for lack of gneiss.remote.backup=true: {TOPIC}", output)
        self.assertNotIn("The backup has no problems", output)

    def run_restore(self, command: str, name: str) -> None:
        words = [self.program[0], *shlex.split(command)[1:]]
        broker = BrokerProcess(words, self.folder / name, self.folder / "page.log", cwd=self.folder)
        broker.start()
        self.addCleanup(broker.stop)
        stored = read_partitions(broker.bootstrap, TOPIC, 1)[0]
        self.assertTrue(stored == list(enumerate(one.value for one in self.sent))[10:])
        self.assertEqual(broker.stop(), 0)

    def test_every_command_of_the_manual(self) -> None:
        del self.settings["gneiss.remote.backup"]
        settings = "".join(f"{name}={value}\n" for name, value in self.settings.items())
        (self.folder / "server.properties").write_text(settings)
        self.start_with_records()
        page = self.manual("backup.md")
        page.words["orders"] = TOPIC
        headings = HEADING.findall((DOCS / "backup.md").read_text())
        commands = [one for heading in headings for one in page.commands(heading)]
        enable, now, check, offline, undelete, replace, unexpire, erase, *restores = commands
        drill, some_topics, restore, take_back = restores
        page.run(enable)
        self.assertRegex(page.run(now), rf"{TOPIC} +0 +backup +0-9 +none")
        self.objects()[0].unlink()
        self.assertIn('"repaired_objects":1', page.run(check))
        self.assertIn("0-9", page.run(offline))
        self.delete()
        page.run(undelete)
        self.expire_all()
        page.run(unexpire)
        self.assert_reads_back(f"{TOPIC}-recovered", self.sent)
        self.assertGreater(self.metric("dropped_bytes"), 0)
        page.run(erase)
        self.assertEqual(self.metric("dropped_bytes"), 0)

        older, newer = Record(b"older"), Record(b"newer")
        share.create_topic(self.call, "again", 1)
        self.produce("again", [older])
        page.run(enable.replace(TOPIC, "again"))
        share.checked(self.call("DeleteTopics", 3, TopicNames=["again"], TimeoutMs=30_000))
        share.create_topic(self.call, "again", 1)
        self.produce("again", [newer])
        page.run(replace.replace(TOPIC, "again"))
        self.assert_reads_back("again", [older, newer])

        self.write(10)
        page.run(now)
        self.run_restore(drill, "drill")
        self.run_restore(some_topics, "some")
        self.assertRaisesRegex(RuntimeError, "owner is running", self.run_restore, restore, "new")
        self.run_restore(f"{restore} --take_over", "new")
        self.backup("now", code=backup.PROBLEMS)
        page.run(take_back)
        self.write(10)
        self.broker.stop()  # which uploads them
        self.run_restore(restore, "last")
