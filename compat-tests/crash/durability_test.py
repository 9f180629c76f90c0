# SPDX-License-Identifier: Apache-2.0
"""The fsyncs of offsets and transactions where flush.messages is stated.

Any later fsync of a store's WAL covers earlier writes too. So the write under test is the last one
before each power cut, which discards all that was not fsynced.
"""

import concurrent.futures
import contextlib
import os
import pathlib
import tempfile
import unittest
from collections.abc import Mapping, Sequence
from typing import Any
from unittest import mock

from harness.deployment import SECONDS, Deployment
from harness.disks import State
from harness.nodes import kill_together
from harness.raw_producer import RawProducer, list_offset
from harness.records import NewRecord
from harness.waiting import wait_until
from harness.wire import WireClient

TOPIC = 2  # a type of config resource
TRANSACTIONAL_ID_NOT_FOUND = 105
OFFSETS, STATE = "__consumer_offsets", "__transaction_state"
OPTED_OUT = {"log.flush.interval.messages": str(2**63 - 1)}
RECORD = NewRecord(None, b"paid")


class DurabilityTest(unittest.TestCase):
    def setUp(self) -> None:
        scratch = tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"])
        self.folder = pathlib.Path(self.enterContext(scratch))

    def test_the_broker_setting_fsyncs_records_offsets_and_transaction_state(self) -> None:
        self.deploy(1, {"log.flush.interval.messages": "1"})
        RawProducer(self.call).send("plain", RECORD)
        self.cut_power_and_restart()
        self.assertEqual(list_offset(self.call, "plain"), 1)

        committed = [{"Name": "plain", "Partitions": [{"CommittedOffset": 1}]}]
        self.call("OffsetCommit", 8, GroupId="payers", Topics=committed)
        self.cut_power_and_restart()
        asked = [{"Name": "plain", "PartitionIndexes": [0]}]
        found = self.call("OffsetFetch", 7, GroupId="payers", Topics=asked)
        self.assertEqual(found["Topics"][0]["Partitions"][0]["CommittedOffset"], 1)

        RawProducer(self.call, "payer")
        self.cut_power_and_restart()
        self.assertEqual(self.state_of("payer"), "Empty")

    def test_other_transactions_cause_no_fsync(self) -> None:
        self.deploy(1, OPTED_OUT)
        producer = RawProducer(self.call, "payer")
        RawProducer(self.call).send("plain", RECORD)  # a partition's first write fsyncs
        with self.deployment.disks[self.deployment.nodes[0]].being(State.FSYNCS_HUNG):
            producer.begin("plain")
            producer.send("plain", RECORD)
            producer.end(commits=True)
        self.assertEqual(list_offset(self.call, "plain"), 3)

    def test_other_topics_are_fsynced_before_the_decision_to_commit(self) -> None:
        first, second = (str(self.folder / "node-1" / name) for name in ("data", "data-2"))
        with mock.patch.dict(os.environ, COMPAT_DISK_DIRECTORY=second):
            self.deploy(1, OPTED_OUT, log_dirs=("data", "data-2"))
        self.deployment.move_topics({first: {"ledger", OFFSETS, STATE}, second: {"plain"}})
        (node,) = self.deployment.nodes
        client = self.enterContext(contextlib.closing(WireClient(node.place.address, "payer")))
        producer = RawProducer(client.call, "payer")
        producer.begin("ledger", "plain")
        producer.send("plain", RECORD)
        disk = self.deployment.disks[node]
        with concurrent.futures.ThreadPoolExecutor() as threads:
            with disk.being(State.FSYNCS_HUNG):
                commit = threads.submit(producer.end, commits=True)
                wait_until(disk.has_stalled, "an fsync of the second directory", SECONDS)
                self.assertEqual(self.state_of("payer"), "Ongoing")
            commit.result()
        self.assertEqual(self.state_of("payer"), "CompleteCommit")

    def test_each_replica_fsyncs_the_state_whatever_its_compression_type(self) -> None:
        self.deploy(3, OPTED_OUT)
        self.set_config(STATE, "compression.type", "gzip")
        RawProducer(self.call, "only-in-the-state").begin("ledger")
        self.assert_on_each_disk(b"only-in-the-state")

    def test_each_replica_fsyncs_a_state_topic_with_flush_messages(self) -> None:
        self.deploy(3, OPTED_OUT)
        self.set_config(STATE, "flush.messages", "1")
        RawProducer(self.call, "only-in-the-state")  # this record asks for no fsync by itself
        self.assert_on_each_disk(b"only-in-the-state")

    def test_each_replica_fsyncs_an_offsets_topic_with_flush_messages(self) -> None:
        self.deploy(3, OPTED_OUT)
        self.set_config(OFFSETS, "flush.messages", "1")
        producer = RawProducer(self.call, "payer")
        producer.begin("ledger")
        producer.send_offset("only-in-the-offsets", "ledger", 7)
        self.assert_on_each_disk(b"only-in-the-offsets")

    def deploy(
        self, size: int, settings: Mapping[str, str], log_dirs: Sequence[str] = ("data",)
    ) -> None:
        self.deployment = Deployment(
            self.enterContext(contextlib.ExitStack()),
            self.folder,
            size,
            {"gneiss.log.idle.flush.ms": "0", **settings},
            has_faulty_disks=True,
            log_dirs=log_dirs,
        )
        self.call = self.deployment.call
        self.deployment.await_ready()
        self.deployment.create_topic("ledger", flush_messages="1")
        self.deployment.create_topic("plain")
        for key_type in (0, 1):  # creates the internal topics
            self.call("FindCoordinator", 2, Key="first", KeyType=key_type)
        # A partition's first write, and a new block of producer ids, fsync by themselves.
        producer = RawProducer(self.call, "first")
        producer.begin("ledger")
        producer.send("ledger", RECORD)
        producer.send_offset("first", "ledger", 1)
        producer.end(commits=True)

    def set_config(self, topic: str, name: str, value: str) -> None:
        """A node shows a config before its log has it, but applies changes one after another."""
        self.publish_config(topic, name, value)
        self.publish_config("plain", "retention.ms", "-1")

    def publish_config(self, topic: str, name: str, value: str) -> None:
        """Returns when each node shows it, and is in the topic's ISR."""
        resource = {"ResourceType": TOPIC, "ResourceName": topic}
        change = {"Configs": [{"Name": name, "Value": value}]}
        self.call("IncrementalAlterConfigs", 1, Resources=[resource | change])

        def is_everywhere() -> bool:
            asked = [resource | {"ConfigurationKeys": [name]}]
            values = {
                self.deployment.ask(node, "DescribeConfigs", 4, Resources=asked)["Results"][0][
                    "Configs"
                ][0]["Value"]
                for node in self.deployment.nodes
            }
            state = self.call("Metadata", 9, Topics=[{"Name": topic}])["Topics"][0]["Partitions"][0]
            return values == {value} and len(state["IsrNodes"]) == len(self.deployment.nodes)

        wait_until(is_everywhere, f"{name} on all replicas", SECONDS)

    def state_of(self, transactional_id: str) -> Any:
        """The empty string for an unknown id."""
        response = self.call(
            "DescribeTransactions",
            0,
            allowed=[TRANSACTIONAL_ID_NOT_FOUND],
            TransactionalIds=[transactional_id],
        )
        return response["TransactionStates"][0]["TransactionState"]

    def cut_power(self) -> None:
        kill_together(self.deployment.nodes)
        for disk in self.deployment.disks.values():
            disk.lose_power(mock.Mock(choice=min, randint=min))

    def cut_power_and_restart(self) -> None:
        self.cut_power()
        for node in self.deployment.nodes:
            self.deployment.start(node)
        self.deployment.await_ready()

    def assert_on_each_disk(self, text: bytes) -> None:
        self.cut_power()
        for node in self.deployment.nodes:
            wals = node.place.folder.glob("data/store-*/*.log")
            is_there = any(text in wal.read_bytes() for wal in wals)
            self.assertTrue(is_there, f"node {node.id} has lost the record with {text!r}")
