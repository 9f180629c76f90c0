# SPDX-License-Identifier: Apache-2.0
"""The base of tests whose nodes have each log directory on a LoopVolume."""

import contextlib
import os
import pathlib
import re
import tempfile
import unittest
from collections.abc import Mapping

from harness import records
from harness.control import page
from harness.deployment import SECONDS, Deployment
from harness.nodes import Node, kill_together
from harness.raw_producer import list_offset
from harness.waiting import wait_until
from loop_volume import LoopVolume


class VolumeCase(unittest.TestCase):
    def deploy(self, size: int, settings: Mapping[str, str], has_two_dirs: bool = False) -> None:
        stack = self.enterContext(contextlib.ExitStack())
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.volumes = [LoopVolume(stack, folder / f"node-{i + 1}/data") for i in range(size)]
        if has_two_dirs:
            self.volumes.append(LoopVolume(stack, folder / "second"))
            settings = {**settings, "log.dirs": ",".join(str(one.path) for one in self.volumes)}
        self.deployment = Deployment(stack, folder, size, settings)
        self.nodes = self.deployment.nodes
        self.call = self.deployment.call
        self.create_topic = self.deployment.create_topic
        stack.callback(self._keep_logs)
        self.deployment.await_ready()

    def cut_power(self) -> None:
        if len(self.volumes) > 1:  # so that all lose power in the same state
            for node in self.nodes:
                node.sleep()
        for volume in self.volumes:
            volume.cut_power()
        self.reboot()

    def reboot(self) -> None:
        kill_together([node for node in self.nodes if node.running])
        for volume in self.volumes:
            volume.remount()
        for node in self.nodes:
            self.deployment.start(node)
        self.deployment.await_ready()

    def read_committed(self, topic: str) -> list[bytes | None]:
        """All values, once no transaction is open."""
        values: list[bytes | None] = []
        end = list_offset(self.call, topic)  # unlike Fetch, fails while a new leader catches up
        wanted = {"FetchOffset": 0, "PartitionMaxBytes": 1 << 20}

        def read_more() -> bool:
            topics = [{"Topic": topic, "Partitions": [wanted]}]
            response = self.call("Fetch", 11, IsolationLevel=1, Topics=topics)
            data = response["Responses"][0]["Partitions"][0]
            aborted = {
                (one["ProducerId"], one["FirstOffset"]) for one in data["AbortedTransactions"] or []
            }
            for batch in records.batches(data["Records"] or b""):
                begun = {
                    (who, first)
                    for who, first in aborted
                    if who == batch.producer_id and first <= batch.base_offset
                }
                if batch.is_control:
                    aborted -= begun
                elif not begun:
                    values.extend(value for _, value in batch.records)
                wanted["FetchOffset"] = batch.next_offset
            return wanted["FetchOffset"] >= end

        wait_until(read_more, f"the end of {topic}", SECONDS, 0.01)
        return values

    def metric(self, node: Node, name: str) -> float:
        return float(re.findall(rf"^{name} (\S+)", page(node, "/metrics"), re.MULTILINE)[0])

    def _keep_logs(self) -> None:
        kept = pathlib.Path(os.environ["COMPAT_WORK_DIR"], os.environ["COMPAT_FILE_SYSTEM"])
        kept.mkdir(exist_ok=True)
        for node in self.nodes:
            (kept / f"{self.id()}-{node.id}.log").write_bytes(node.log.read_bytes())
