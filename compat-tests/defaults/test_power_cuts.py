# SPDX-License-Identifier: Apache-2.0
"""Each acknowledged write is the last one before a power cut, so no later fsync can cover it."""

from defaults_case import DefaultsCase
from harness import records
from harness.disks import State
from harness.raw_producer import RawProducer, list_offset, produce
from harness.records import NewRecord

ASKED = [{"Name": "orders", "PartitionIndexes": [0]}]


class StandaloneTest(DefaultsCase):
    def setUp(self) -> None:
        self.deploy(has_faulty_disks=True)
        self.create("orders")
        self.write("orders", [b"first"])  # a partition's first write has always fsynced

    def test_records_and_offsets(self) -> None:
        self.write("orders", [b"second"])
        self.restart()
        self.assertEqual(self.read("orders"), [b"first", b"second"])
        self.call("FindCoordinator", 2, Key="billing")
        for offset in (1, 2):
            topics = [{"Name": "orders", "Partitions": [{"CommittedOffset": offset}]}]
            self.call("OffsetCommit", 8, GroupId="billing", Topics=topics)
        self.restart()
        found = self.call("OffsetFetch", 7, GroupId="billing", Topics=ASKED)
        self.assertEqual(found["Topics"][0]["Partitions"][0]["CommittedOffset"], 2)

    def test_a_committed_transaction_is_whole(self) -> None:
        self.create("ledger")
        for key_type in (0, 1):
            self.call("FindCoordinator", 2, Key="payer", KeyType=key_type)
        producer = RawProducer(self.call, "payer")
        for number in range(2):
            producer.begin("orders", "ledger")
            for topic in ("orders", "ledger"):
                producer.send(topic, NewRecord(None, b"%d" % number))
            producer.send_offset("billing", "orders", number)
            producer.end(commits=True, awaits_markers=number == 0)
        self.restart()
        self.await_equal(lambda: self.read("orders"), [b"first", b"0", b"1"])
        self.await_equal(lambda: self.read("ledger"), [b"0", b"1"])
        found = self.call("OffsetFetch", 7, GroupId="billing", Topics=ASKED, RequireStable=True)
        self.assertEqual(found["Topics"][0]["Partitions"][0]["CommittedOffset"], 1)

    def test_a_transaction_goes_on_after_a_cut_behind_each_of_its_requests(self) -> None:
        for key_type in (0, 1):
            self.call("FindCoordinator", 2, Key="payer", KeyType=key_type)
        producer = RawProducer(self.call, "payer")
        producer.begin("orders")
        producer.send_offset("billing", "orders", 0)
        producer.end(commits=True)
        producer.begin("orders")
        self.restart()
        producer.send("orders", NewRecord(None, b"paid"))
        self.call("AddOffsetsToTxn", 3, GroupId="billing", **producer.ids)
        self.restart()
        topics = [{"Name": "orders", "Partitions": [{"CommittedOffset": 1}]}]
        self.call("TxnOffsetCommit", 2, GroupId="billing", Topics=topics, **producer.ids)
        producer.end(commits=True, awaits_markers=False)
        self.restart()
        self.await_equal(lambda: self.read("orders"), [b"first", b"paid"])
        found = self.call("OffsetFetch", 7, GroupId="billing", Topics=ASKED, RequireStable=True)
        self.assertEqual(found["Topics"][0]["Partitions"][0]["CommittedOffset"], 1)


class ClusterTest(StandaloneTest):
    size = 3


class SharedFsyncTest(DefaultsCase):
    def test_adding_to_a_transaction_waits_for_no_fsync(self) -> None:
        self.deploy(has_faulty_disks=True)
        self.create("orders")
        self.call("FindCoordinator", 2, Key="payer", KeyType=1)
        self.write("orders", [b"first"])
        producer = RawProducer(self.call, "payer")
        with self.deployment.disks[self.nodes[0]].being(State.FSYNCS_HUNG):
            producer.begin("orders")
        producer.send("orders", NewRecord(None, b"paid"))
        producer.end(commits=True, awaits_markers=False)
        self.assertEqual(list_offset(self.call, "orders"), 3)


class OptOutTest(DefaultsCase):
    def test_only_what_has_opted_out_passes_a_disk_that_cannot_fsync(self) -> None:
        self.deploy(has_faulty_disks=True)
        self.create("default")
        self.create("messages", flush_messages="1000")
        self.create("time", flush_ms="3600000")
        batch = records.batch([b"value"])
        for topic in ("default", "messages", "time"):
            self.write(topic, [b"first"])
        with self.deployment.disks[self.nodes[0]].being(State.FSYNCS_HUNG):
            produce(self.call, "messages", batch)
            produce(self.call, "time", batch)
            produce(self.call, "default", batch, Acks=1)
            self.assertEqual(list_offset(self.call, "default"), 2)
