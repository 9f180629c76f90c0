# SPDX-License-Identifier: Apache-2.0
"""Power cuts and kills while busy partitions share the journal."""

import contextlib
import os
import pathlib
import random
import shlex
import tempfile

from harness import records, share
from harness.broker_process import BrokerProcess
from harness.disks import Disk
from harness.own_broker_case import OwnBrokerCase
from harness.stored import check_partition, read_partitions
from harness.writers import Writer, payload

TOPIC, PARTITIONS = "synced", 8
CUTS = int(os.environ.get("COMPAT_POWER_CUTS", "3"))


class PowerCutTest(OwnBrokerCase):
    def setUp(self) -> None:
        scratch = tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"])
        folder = pathlib.Path(self.enterContext(scratch))
        self.disk, self.data = Disk(folder), folder / "data"
        command = shlex.split(os.environ["COMPAT_BROKER"])
        self.broker = BrokerProcess(command, self.data, folder / "log")
        # Three stores share the journal.
        self.broker.environment = self.disk.environment | {"GNEISS_CORES": "6"}
        self.addCleanup(self.broker.kill)
        self.broker.start()
        self.bootstrap = self.broker.bootstrap
        share.create_topic(self.call, TOPIC, PARTITIONS)
        self.fillers = 0

    def make_busy(self) -> None:
        """One large batch gives a partition segments, however slow the machine is."""
        sequences = range(self.fillers, self.fillers + 300)
        self.fillers = sequences.stop
        for partition in range(PARTITIONS):
            batch = records.batch([payload("filler", partition, one) for one in sequences])
            share.checked(share.produce(self.call, TOPIC, batch, partition))

    def journal_bytes(self) -> int:
        with contextlib.suppress(FileNotFoundError):  # a checkpoint has deleted it
            return sum(one.stat().st_size for one in self.data.glob("journal/*.jnl"))
        return 0

    def test_all_that_was_acknowledged_is_there_once(self) -> None:
        chance = random.Random(1)
        writers = [Writer(name, self.bootstrap, TOPIC, PARTITIONS, True, "none") for name in "ab"]
        with contextlib.ExitStack() as running:
            for writer in writers:
                writer.start()
                running.callback(writer.stop)
            for cut in range(CUTS):
                self.make_busy()
                self.wait_until(lambda: self.journal_bytes() > 200_000, "the journal")
                if cut % 3 == 1:
                    self.crash()
                self.broker.kill()
                self.disk.lose_power(chance)
                self.broker.start()
        self.assertIn("restored segments from the journal", self.broker.log.read_text())
        for partition, found in read_partitions(self.bootstrap, TOPIC, PARTITIONS).items():
            self.assertEqual(check_partition(partition, found, writers), [])
