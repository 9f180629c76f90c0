# SPDX-License-Identifier: Apache-2.0
"""RocksDB's tools and bindings see all records (docs/inspecting-data.md)."""

import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

from harness.broker_process import BrokerProcess
from harness.waiting import wait_until
from harness.wire import ROOT
from test_tools import BUILD, SECONDS, WORK, contents, java, python, run, stopped

GNEISS = f"{BUILD}/bin/gneiss"
EXAMPLES = ROOT / "docs/examples/rocksdb"
RECORDS = 3000


class InspectionTest(unittest.TestCase):
    def start(self, *flags: str) -> None:
        """Leaves records in a segment."""
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir=WORK)))
        self.data = folder / "data"
        self.broker = BrokerProcess([GNEISS, *flags], self.data, folder / "broker.log")
        self.broker.start()
        self.addCleanup(self.broker.kill)
        producer = ["kcat", "-b", self.broker.bootstrap, "-P", "-t", "busy", "-Xbatch.size=20000"]
        subprocess.run(producer, input=(b"record" + b"x" * 1000 + b"\n") * RECORDS, check=True)
        self.store = self.data / "store-00"

    def seen_by_ldb(self) -> int:
        scan = ["ldb", f"--db={self.store}", "--column_family=busy-0", "--hex", "scan"]
        return run(*scan, check=False).count(b"record".hex().upper())

    def test_ldb_sees_all_of_an_idle_broker(self) -> None:
        self.start()
        wait_until(lambda: self.seen_by_ldb() == RECORDS, "ingestion", SECONDS)

    def test_the_programs_of_the_manual_read_a_flushed_directory_and_change_nothing(self) -> None:
        self.start("--set=gneiss.log.idle.flush.ms=0")
        self.broker.kill()
        self.assertLess(self.seen_by_ldb(), RECORDS)
        run(GNEISS, "flush", f"--data_dir={self.data}")
        self.assertEqual(self.seen_by_ldb(), RECORDS)
        before = contents(self.data)
        for program in (
            [python(), EXAMPLES / "read_partition.py"],
            [*java(), EXAMPLES / "ReadPartition.java"],
        ):
            listed = run(*program, self.store, "busy-0")
            self.assertEqual(sum(map(int, re.findall(r"records=(\d+)", listed))), RECORDS)
            self.assertRegex(listed, rf"^offsets=0\.\.(?s:.*)\.\.{RECORDS - 1} ")
            self.assertTrue(contents(self.data) == before, program)

    def test_nodes_go_on_after_a_flush_of_their_directories(self) -> None:
        for size in (1, 3):
            with self.subTest(size), stopped(size, "killed") as data:
                self.assertTrue(list(data.folder.glob("node-*/data/store-*/segments/*.open")))
                for directory in data.folder.glob("node-*/data"):
                    run(GNEISS, "flush", f"--data_dir={directory}")
                self.assertFalse(list(data.folder.glob("node-*/data/store-*/segments/*.open")))
                data.start(follows_remedy=False)
                data.check()

    def test_a_backup_that_ldb_restores_in_place_is_served(self) -> None:
        with stopped(1, "stopped") as data:
            for database in data.databases:
                backup = f"--backup_dir={data.folder}/backup-of-{database.name}"
                run("ldb", f"--db={database}", "backup", backup)
                run("ldb", f"--db={database}", "restore", backup)
                shutil.rmtree(backup.partition("=")[2])
            data.start()
            data.check()
