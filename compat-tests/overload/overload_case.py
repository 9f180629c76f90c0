# SPDX-License-Identifier: Apache-2.0
"""What the overload tests share. They assert who is served; bench/overload.py measures how fast."""

import contextlib
import os
import pathlib
import re
import shlex
import tempfile
import unittest
import urllib.request
from collections.abc import Iterable
from typing import Any

from harness import crowds, share
from harness.broker_process import BrokerProcess
from harness.wire import WireClient

SECONDS = 120


def metric_of(page: str, name: str, **labels: object) -> float:
    """The sum of the series with these labels."""
    series = re.findall(rf"^{name}(\{{.*\}})? (\S+)$", page, re.MULTILINE)
    wanted = [f'{label}="{value}"' for label, value in labels.items()]
    return sum(float(value) for found, value in series if all(one in found for one in wanted))


class OverloadCase(unittest.TestCase):
    def setUp(self) -> None:
        crowds.allow_many_sockets()
        folder = tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"])
        self.folder = pathlib.Path(self.enterContext(folder))

    def start(
        self, *settings: str, before: Iterable[str] = (), listeners: Iterable[str] = ()
    ) -> None:
        """A standalone broker. `before`: a command that runs it."""
        command = [*before, *shlex.split(os.environ["COMPAT_BROKER"]), "--http_address=127.0.0.1:0"]
        command += [f"--set={setting}" for setting in settings]
        self.broker = BrokerProcess(
            command, self.folder / "data", self.folder / "log", ["PLAINTEXT", *listeners]
        )
        self.addCleanup(self.broker.kill)
        self.broker.start()
        self.client = self.connect(self.broker.port)

    def connect(self, port: int) -> WireClient:
        client = WireClient(f"{crowds.HOST}:{port}", "test")
        self.addCleanup(client.close)
        return client

    def call(self, api: str, version: int, **fields: Any) -> Any:
        response = self.client.call(api, version, **fields)
        self.assertFalse(share.errors(response))
        return response

    def create(self, topic: str, partitions: int, **configs: str) -> None:
        entries = [{"Name": key.replace("_", "."), "Value": configs[key]} for key in configs]
        wanted = {"Name": topic, "NumPartitions": partitions, "ReplicationFactor": 1}
        self.call("CreateTopics", 5, Topics=[wanted | {"Configs": entries}])

    def fill(self, topic: str, partitions: int, batch: bytes, count: int) -> None:
        fields = crowds.produce_fields(topic, batch, range(partitions))
        self.call("Produce", crowds.PRODUCE_VERSION, **fields)
        request = crowds.frame("Produce", crowds.PRODUCE_VERSION, fields)
        for _ in range(count - 1):
            self.client.socket.sendall(request)
            self.client.read_frame()

    def crowd(self, port: int, request: bytes, size: int, in_flight: int = 1) -> crowds.Crowd:
        crowd = crowds.Crowd(port, [[request]] * size, in_flight)
        return self.enterContext(contextlib.closing(crowd))

    def metric(self, name: str, **labels: object) -> float:
        url = f"http://{crowds.HOST}:{self.broker.http_port}/metrics"
        with urllib.request.urlopen(url, timeout=SECONDS) as page:
            return metric_of(page.read().decode(), name, **labels)
