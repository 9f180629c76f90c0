# SPDX-License-Identifier: Apache-2.0
"""A transaction keeps its outcome through a power cut."""

from harness.raw_producer import RawProducer
from harness.records import NewRecord
from volume_case import VolumeCase

# Whether it commits (None: it stays open), and whether the markers are written before the cut.
ROUNDS = [(True, False), (False, False), (True, True), (None, False), (False, True), (True, False)]


class PowerCutTest(VolumeCase):
    def test_one_log_directory(self) -> None:
        self.deploy(1, {})
        self._create_topics()
        self._run_rounds("ledger", "unsynced")

    def test_transaction_state_in_another_log_directory(self) -> None:
        self._run_apart("__transaction_state")

    def test_offsets_in_another_log_directory(self) -> None:
        self._run_apart("__consumer_offsets", "unsynced")

    def test_three_brokers(self) -> None:
        self.deploy(3, {"broker.session.timeout.ms": "3000"})
        self._create_topics()
        self._run_rounds("ledger")

    def test_followers_have_the_transaction_state_on_disk(self) -> None:
        self.deploy(3, {})
        self._create_topics()
        RawProducer(self.call, "only-in-the-state").begin("ledger")
        for node, volume in zip(self.nodes, self.volumes, strict=True):
            node.sleep()
            volume.cut_power()
        for node, volume in zip(self.nodes, self.volumes, strict=True):
            node.kill()
            volume.remount()
            wal = b"".join(one.read_bytes() for one in volume.path.glob("store-*/*.log"))
            self.assertEqual(wal.count(b"only-in-the-state"), 2, f"Empty and Ongoing on {node.id}")

    def _create_topics(self) -> None:
        self.create_topic("ledger")
        self.create_topic("unsynced", flush_messages=str(2**63 - 1))
        for key_type in (0, 1):
            self.call("FindCoordinator", 2, Key="payer", KeyType=key_type)

    def _run_apart(self, *apart: str) -> None:
        self.deploy(1, {}, has_two_dirs=True)
        self._create_topics()
        others = {"ledger", "unsynced", "__consumer_offsets", "__transaction_state"} - set(apart)
        wanted = {str(self.volumes[0].path): others, str(self.volumes[1].path): set(apart)}
        self.deployment.move_topics(wanted)
        self._run_rounds("ledger", "unsynced")

    def _run_rounds(self, *topics: str) -> None:
        committed: list[int] = []
        producer = RawProducer(self.call, "payer")
        for number, (commits, awaits_markers) in enumerate(ROUNDS):
            producer.send_offset("payers", "unsynced", number)  # before it is known to need fsyncs
            producer.begin(*topics)
            for topic in topics:
                producer.send(topic, NewRecord(None, b"%d" % number))
            if commits is not None:
                producer.end(commits, awaits_markers)
            if awaits_markers:  # makes the record of the completion durable
                RawProducer(self.call, "other").begin("ledger")
            self.cut_power()
            committed += [number] if commits else []
            producer = RawProducer(self.call, "payer")  # aborts an open transaction
            for topic in topics:
                self.assertEqual(self.read_committed(topic), [b"%d" % i for i in committed], topic)
            asked = [{"Name": "unsynced", "PartitionIndexes": [0]}]
            found = self.call("OffsetFetch", 7, GroupId="payers", Topics=asked, RequireStable=True)
            self.assertEqual(found["Topics"][0]["Partitions"][0]["CommittedOffset"], committed[-1])
