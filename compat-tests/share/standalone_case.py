# SPDX-License-Identifier: Apache-2.0
"""A new standalone broker for each test. Its folder is kept if the test fails."""

import contextlib
import os
import pathlib
import shlex
import shutil
import tempfile
import unittest
from typing import Any

from harness.broker_process import BrokerProcess
from harness.case import CompatCase
from harness.wire import WireClient
from work_queue import SETTINGS


class StandaloneCase(CompatCase):
    def run(self, result: unittest.TestResult | None = None) -> unittest.TestResult | None:
        result = result or self.defaultTestResult()
        before = len(result.failures + result.errors)
        work_dir = os.environ["COMPAT_WORK_DIR"]
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="share-", dir=work_dir))
        super().run(result)
        if len(result.failures + result.errors) > before:
            print(f"data and logs are in {self.folder}", flush=True)
        else:
            shutil.rmtree(self.folder)
        return result

    def setUp(self) -> None:
        command = shlex.split(os.environ["COMPAT_BROKER"])
        command += [f"--set={key}={value}" for key, value in SETTINGS.items()]
        self.broker = BrokerProcess(command, self.folder / "data", self.folder / "broker.log")
        self.broker.start()
        self.addCleanup(lambda: self.assertEqual(self.broker.stop(), 0, self.broker.log_tail()))
        self.bootstrap = self.broker.bootstrap

    def crash(self) -> None:
        self.assertTrue(self.broker.running, self.broker.log_tail())
        self.broker.kill()
        self.broker.start()

    def call(self, api: str, version: int, **fields: Any) -> Any:
        with contextlib.closing(WireClient(self.bootstrap, "test")) as client:
            return client.call(api, version, **fields)
