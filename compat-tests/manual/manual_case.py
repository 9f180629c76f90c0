# SPDX-License-Identifier: Apache-2.0
"""A reader's directory, with the programs of the build on the PATH."""

import os
import pathlib
import shlex
import tempfile
import unittest

from harness.broker_process import BrokerProcess
from harness.page import DOCS, Page
from harness.process import WITH_PARENT

GNEISS = shlex.split(os.environ["COMPAT_BROKER"])[0]
WORK_DIR = os.environ["COMPAT_WORK_DIR"]


class ManualCase(unittest.TestCase):
    def open(self, name: str) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir=WORK_DIR)))
        self.page = Page(self.folder, {}, DOCS / name)
        self.page.add_program("gneiss", [GNEISS])
        self.page.add_program("gneiss-ldb", [f"{GNEISS}-ldb"])

    def make_run(self) -> str:
        """Starts the broker as `make run` does, but on free ports. Returns its output."""
        command = [*WITH_PARENT, GNEISS, "--http_address=127.0.0.1:0"]
        broker = BrokerProcess(command, "./gneiss-data", self.folder / "log", cwd=self.folder)
        broker.start()
        self.addCleanup(broker.stop)
        self.page.words |= {":9092": f":{broker.port}", ":9644": f":{broker.http_port}"}
        return broker.ready_line
