# SPDX-License-Identifier: Apache-2.0
"""docs/upgrade.md's way back to COMPAT_OTHER_BROKER through a snapshot."""

import contextlib
import os
import pathlib
import shlex
import subprocess
import tempfile
import unittest
from collections.abc import Iterator

from harness.broker_process import BrokerProcess
from harness.page import DOCS, Page
from harness.raw_producer import RawProducer, list_offset
from harness.records import NewRecord
from harness.stored import read_partitions
from harness.waiting import wait_until
from harness.wire import WireClient
from harness.workload import SETTLE_SECONDS, create_topic
from test_tiered import LOCAL_START, TIERED

TOPICS = {"plain": {}, "backup": {"gneiss.remote.backup": "true"}, "tiered": TIERED}
SETTINGS = [
    "--set=remote.log.storage.system.enable=true",
    "--set=log.retention.check.interval.ms=100",
    "--set=remote.log.manager.task.interval.ms=300",
]


@unittest.skipUnless(os.environ.get("COMPAT_OTHER_BROKER"), "COMPAT_OTHER_BROKER is not set")
class SnapshotDowngradeTest(unittest.TestCase):
    def setUp(self) -> None:
        scratch = tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"])
        self.folder = pathlib.Path(self.enterContext(scratch))
        self.data = self.folder / "data"
        words = {"/var/lib/gneiss": str(self.data), "sudo -u gneiss ": ""}
        self.page = Page(self.folder, words, DOCS / "upgrade.md")
        (self.go_back,) = self.page.commands("Go back to the snapshot")
        self.old, self.new = os.environ["COMPAT_OTHER_BROKER"], os.environ["COMPAT_BROKER"]

    @contextlib.contextmanager
    def running(self, program: str, *flags: str) -> Iterator[BrokerProcess]:
        (self.folder / "bucket").mkdir(exist_ok=True)
        url = f"--set=gneiss.remote.url=file://{self.folder}/bucket"
        command = [*shlex.split(program), *SETTINGS, url, *flags]
        broker = BrokerProcess(command, self.data, self.folder / "log")
        broker.start()
        try:
            yield broker
        finally:
            self.assertEqual(broker.stop(), 0, broker.log_tail())

    def write(self, broker: BrokerProcess, value: bytes) -> None:
        """Returns when only the bucket has the records of the tiered topic."""
        with contextlib.closing(WireClient(broker.bootstrap, "test")) as client:
            for topic in TOPICS:
                RawProducer(client.call).send(topic, NewRecord(None, value))
            end = list_offset(client.call, "tiered")
            wait_until(
                lambda: list_offset(client.call, "tiered", LOCAL_START) == end,
                broker.log_tail,
                SETTLE_SECONDS,
            )

    def test_the_older_version_serves_the_snapshot_and_uploads_again(self) -> None:
        with self.running(self.old) as broker:
            for topic, configs in TOPICS.items():
                create_topic(broker.bootstrap, topic, 1, 1, configs)
            self.write(broker, b"before")
            paths = [f"--data_dir={self.data}", f"--to={self.data}/before-upgrade"]
            subprocess.run([self.old, "snapshot", *paths], check=True, capture_output=True)
        with self.running(self.new) as broker:
            self.write(broker, b"after")
        self.page.run(self.go_back)
        with self.running(self.old, "--restore") as broker:
            self.write(broker, b"back")
        with self.running(self.old) as broker:
            for topic in TOPICS:
                stored = read_partitions(broker.bootstrap, topic, 1)[0]
                uploaded = [] if topic == "plain" else [b"after"]
                self.assertEqual([one for _, one in stored], [b"before", *uploaded, b"back"], topic)

    def test_nothing_is_moved_without_a_snapshot(self) -> None:
        with self.running(self.new):
            pass
        before = sorted(self.data.iterdir())
        with self.assertRaisesRegex(AssertionError, "before-upgrade/FORMAT"):
            self.page.run(self.go_back)
        self.assertEqual(sorted(self.data.iterdir()), before)
