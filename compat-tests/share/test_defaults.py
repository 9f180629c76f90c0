# SPDX-License-Identifier: Apache-2.0
"""A share group without any settings loses no job, and gets no aborted one."""

import os
import shlex
import subprocess
import urllib.request
from typing import Any

from confluent_kafka import Producer

from harness import records, share
from harness.disks import Disk, State
from harness.share import ACCEPT, REJECT, RELEASE, checked
from harness.tools import table
from standalone_case import GROUP, TOPIC, RawMemberCase, beyond_kafka

INTERNAL = "__dead_letters." + TOPIC
LATEST, EARLIEST = -1, -2
SECONDS = 60


@beyond_kafka
class DefaultsCase(RawMemberCase):
    flags = ("--http_address=127.0.0.1:0", "--set=log.retention.check.interval.ms=100")

    def letters(self, *arguments: str, expect: int = 0) -> str:
        program = shlex.split(os.environ["COMPAT_BROKER"])[0]
        command = [program, "dead-letters", "--bootstrap-server", self.bootstrap, *arguments]
        done = subprocess.run(command, capture_output=True, text=True, timeout=SECONDS, check=False)
        self.assertEqual(done.returncode, expect, done.stderr)
        return done.stderr if expect else done.stdout

    def listed(self) -> list[list[str]]:
        return [line.split("\t") for line in self.letters("--list").splitlines()[1:]]

    def await_no_lag(self) -> None:
        self.wait_until(lambda: share.lags(self.call, GROUP) == [0], "no lag")

    def metric(self, name: str) -> float:
        url = f"http://127.0.0.1:{self.broker.http_port}/metrics"
        with urllib.request.urlopen(url, timeout=SECONDS) as response:
            lines = response.read().decode().splitlines()
        return sum(float(one.split()[-1]) for one in lines if one.startswith(name + "{"))

    def offset(self, topic: str, time: int) -> int:
        topics = [{"Name": topic, "Partitions": [{"Timestamp": time}]}]
        response = checked(self.call("ListOffsets", 7, ReplicaId=-1, Topics=topics))
        return int(response["Topics"][0]["Partitions"][0]["Offset"])

    def set_retention(self, topic: str, ms: int) -> None:
        configs = [{"Name": "retention.ms", "Value": str(ms)}]
        resource = {"ResourceType": 2, "ResourceName": topic, "Configs": configs}
        checked(self.call("IncrementalAlterConfigs", 1, Resources=[resource]))

    def delete_records(self, topic: str) -> None:
        deletion = {"Name": topic, "Partitions": [{"Offset": -1}]}
        checked(self.call("DeleteRecords", 2, Topics=[deletion], TimeoutMs=30_000))

    def delete_topic(self) -> None:
        checked(self.call("DeleteTopics", 3, TopicNames=[TOPIC], TimeoutMs=30_000))

    def reject_one(self, member: share.ShareMember) -> None:
        (offset,) = self.receive(member, 1)
        checked(member.acknowledge((offset, offset, [REJECT])))
        self.await_no_lag()


class InternalDeadLetterTest(DefaultsCase):
    def test_records_at_the_limit_outlive_their_source_and_go_back_once(self) -> None:
        member = self.join()
        jobs = [
            records.NewRecord(b"k", b"failing", [("trace", b"1"), ("__dlq.errors.topic", b"x")]),
            records.NewRecord(None, None),
            records.NewRecord(None, b"good"),
        ]
        checked(share.produce(self.call, TOPIC, records.batch_of(jobs)))
        self.receive(member, 3)
        checked(member.acknowledge((0, 2, [RELEASE, REJECT, ACCEPT])))
        for count in range(2, 6):
            self.assertEqual(self.receive(member, 1), {0: count})
            checked(member.acknowledge((0, 0, [RELEASE])))
        self.await_no_lag()
        self.assertEqual(self.metric("gneiss_share_internal_dead_letters_total"), 2)
        self.assertIn("kafka-dead-letters --list --source-topic jobs", self.broker.log_tail())
        self.assertEqual(
            [row[:5] + row[6:] for row in self.listed()],
            [
                [TOPIC, "0", "1", GROUP, "1", "null", "null"],
                [TOPIC, "0", "0", GROUP, "5", "k", "failing"],
            ],
        )
        self.delete_records(TOPIC)
        self.assertIn("--source-topic", self.letters("--execute", expect=1))
        for sent in (["2"], []):
            rows = table(self.letters("--execute", "--source-topic", TOPIC))
            self.assertEqual([row["RECORDS"] for row in rows], sent)
        self.assertEqual(self.listed(), [])
        self.assertEqual(self.receive(member, 2), {3: 1, 4: 1})
        response = self.call(
            "Fetch",
            12,
            Topics=[
                {"Topic": TOPIC, "Partitions": [{"FetchOffset": 3, "PartitionMaxBytes": 1000}]}
            ],
        )
        self.assertEqual(
            response["Responses"][0]["Partitions"][0]["Records"][61:],
            records.batch_of([jobs[1], jobs[0]])[61:],
        )

    def test_a_record_that_only_fitted_compressed_is_kept(self) -> None:
        member = self.join()
        settings = {"compression.type": "zstd", "message.max.bytes": 10**7}
        producer = Producer({"bootstrap.servers": self.bootstrap, **settings})
        producer.produce(TOPIC, 5_000_000 * b"x")
        self.assertEqual(producer.flush(SECONDS), 0)
        self.reject_one(member)
        self.assertEqual([len(row[-1]) for row in self.listed()], [5_000_000])

    def test_dead_letters_stay_as_long_as_the_records_of_their_source(self) -> None:
        member = self.join()
        self.produce(1)
        self.reject_one(member)
        self.letters("--execute", "--source-topic", TOPIC)
        self.reject_one(member)
        self.set_retention(INTERNAL, 1)
        share.create_topic(self.call, "expiring", 1, {"retention.ms": "1"})
        for end in (1, 2):  # the second check of retention has begun after the change
            checked(share.produce(self.call, "expiring", records.batch([b"old"])))
            self.wait_until(lambda end=end: self.offset("expiring", EARLIEST) == end, "retention")
        self.assertEqual(self.offset(INTERNAL, EARLIEST), 0)
        self.set_retention(TOPIC, 1)
        self.wait_until(lambda: self.offset(INTERNAL, EARLIEST) == 2, "their expiry")
        self.assertIn("deleted before they were sent back", self.letters("--list", expect=1))

    def test_a_topic_with_the_longest_name_has_one_too(self) -> None:
        name = 249 * "x"
        member = share.ShareMember(
            self.connect(), GROUP, "m", share.create_topic(self.call, name, 1)
        )
        self.wait_until(lambda: member.poll_assignment(name), "an assignment")
        checked(share.produce(self.call, name, records.batch([b"job"])))
        self.reject_one(member)
        self.letters("--execute", "--source-topic", name)
        self.assertEqual(self.receive(member, 1), {1: 1})


class FullDiskTest(DefaultsCase):
    def setUp(self) -> None:
        self.disk = Disk(self.folder)
        self.launcher = ("env", *map("=".join, self.disk.environment.items()))
        super().setUp()

    def test_a_record_waits_for_its_dead_letter_across_a_crash(self) -> None:
        member = self.join()
        self.produce(1)
        self.receive(member, 1)
        with self.disk.being(State.LOW):
            share.create_topic(self.call, "probe", 1)
            probe = records.batch([b"refused"])
            self.wait_until(
                lambda: share.errors(share.produce(self.call, "probe", probe)), "a full disk"
            )
            checked(member.acknowledge((0, 0, [REJECT])))
            self.wait_until(
                lambda: self.metric("gneiss_share_dead_letter_failures_total") > 2, "failures"
            )
            self.crash()
            self.wait_until(lambda: share.lags(self.call, GROUP) == [1], "the lag")
        member = self.join()

        def is_archived() -> bool:
            self.assertEqual(share.acquired(member.fetch()), [])
            return share.lags(self.call, GROUP) == [0]

        self.wait_until(is_archived, "the dead letter")
        self.assertEqual([row[-1] for row in self.listed()], ["job"])


class StartTest(DefaultsCase):
    def begin_transaction(self, name: str) -> Any:
        producer = Producer({"bootstrap.servers": self.bootstrap, "transactional.id": name})
        producer.init_transactions(SECONDS)
        producer.begin_transaction()
        producer.produce(TOPIC, name.encode())
        self.assertEqual(producer.flush(SECONDS), 0)
        return producer

    def test_only_what_is_committed_after_the_subscription_is_delivered(self) -> None:
        self.produce(1)
        committed, aborted = map(self.begin_transaction, ("committed", "aborted"))
        member = self.join()
        aborted.abort_transaction(SECONDS)
        committed.commit_transaction(SECONDS)
        self.wait_until(lambda: self.offset(TOPIC, LATEST) == 5, "both markers")
        self.produce(1)
        self.assertEqual(self.receive(member, 4).keys() - {3, 4}, {1, 5})

    def test_records_before_the_first_fetch_are_delivered(self) -> None:
        self.produce(3)
        self.join().heartbeat(MemberEpoch=-1)
        self.produce(2)
        self.crash()
        self.assertEqual(self.receive(self.join(), 2), {3: 1, 4: 1})

    def test_a_topic_that_appears_after_the_subscription_starts_at_zero(self) -> None:
        self.delete_topic()
        early = share.ShareMember(self.connect(), GROUP, "early", self.topic_id)
        self.wait_until(
            lambda: not share.errors(early.heartbeat(SubscribedTopicNames=[TOPIC])), "the join"
        )
        checked(early.heartbeat(MemberEpoch=-1))
        for _ in range(2):
            self.crash()
            self.topic_id = share.create_topic(self.call, TOPIC, 1)
            self.produce(2)
            member = self.join()
            self.assertEqual(self.receive(member, 2), {0: 1, 1: 1})
            checked(member.heartbeat(MemberEpoch=-1))
            self.delete_topic()
