# SPDX-License-Identifier: Apache-2.0

import concurrent.futures
import errno
import os
import pathlib
import random
import subprocess
import sys
import tempfile
import unittest

from harness.disks import Disk, State
from harness.waiting import wait_until

APPEND = """
import os, sys
file = os.open(sys.argv[1], os.O_WRONLY | os.O_APPEND)
try:
    os.write(file, sys.argv[2].encode())
    if sys.argv[3]:
        os.fdatasync(file)
except OSError as error:
    sys.exit(error.errno)
"""


class DiskTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"])
        self.addCleanup(folder.cleanup)
        self.file = pathlib.Path(folder.name, "data", "store-00", "log")
        self.file.parent.mkdir(parents=True)
        self.file.write_bytes(b"old.")
        self.disk = Disk(pathlib.Path(folder.name))

    def append(self, data: bytes, sync: bool = False) -> int:
        """By a program on that disk. Returns the errno."""
        command = [sys.executable, "-c", APPEND, str(self.file), data.decode(), "y" * sync]
        environment = {**os.environ, **self.disk.environment}
        return subprocess.run(command, env=environment, check=False).returncode

    def test_a_power_cut_takes_only_what_was_not_fsynced(self) -> None:
        self.append(b"safe.", sync=True)
        self.append(b"x" * 1000)
        gone = self.disk.lose_power(random.Random(1))
        self.assertGreater(gone, 0)
        self.assertEqual(self.file.read_bytes(), b"old.safe." + b"x" * (1000 - gone))
        self.assertEqual(self.disk.lose_power(random.Random(1)), 0)

    def test_writes_fail_as_long_as_it_is_full_or_broken(self) -> None:
        for state, error in {State.FULL: errno.ENOSPC, State.BROKEN: errno.EIO}.items():
            with self.disk.being(state):
                self.assertEqual(self.append(b"refused."), error)
        with self.disk.being(State.SLOW):
            self.assertEqual(self.append(b"new."), 0)
        self.assertEqual(self.file.read_bytes(), b"old.new.")

    def test_writes_and_fsyncs_hang_separately(self) -> None:
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor())
        for state, written in (State.WRITES_HUNG, b""), (State.FSYNCS_HUNG, b"new."):
            before = self.file.read_bytes()
            with self.disk.being(state):
                appended = pool.submit(self.append, b"new.", sync=True)
                wait_until(self.disk.has_stalled, "the stall", 60)
                self.assertEqual(self.file.read_bytes(), before + written)
            self.assertEqual(appended.result(), 0)


if __name__ == "__main__":
    unittest.main()
