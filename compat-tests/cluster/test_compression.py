# SPDX-License-Identifier: Apache-2.0
"""gneiss.storage.compression together with the features that read or copy a partition's files."""

import json
import os
import re
import shlex
import subprocess
import urllib.request
from typing import ClassVar

import test_tiered
import test_trouble
from harness import backup
from harness.control import page
from harness.disks import State
from harness.nodes import Node
from harness.workload import create_topic, differences

ZSTD = {"gneiss.storage.compression": "zstd", "gneiss.storage.compression.lag.ms": "0"}


class CompressionTest(test_tiered.TieredTopicCase):
    more_settings: ClassVar[dict[str, object]] = {"gneiss.storage.compression.lag.ms": 0}

    def share_on_disk(self, node: Node) -> float:
        line = rf'\ngneiss_partition_(size|disk)_bytes{{[^}}]*topic="{self.topic}"\S* (\S+)'
        sizes = dict(re.findall(line, page(node, "/metrics")))
        return float(sizes["disk"]) / float(sizes["size"])

    def await_compression(self, node: Node) -> None:
        self.cluster.wait_for(lambda: self.share_on_disk(node) < 1 / 4, "compression")

    def test_replicas_snapshots_and_the_bucket_get_the_original_batches(self) -> None:
        create_topic(self.bootstrap, self.topic, 1, 2, {"gneiss.remote.backup": "false"})
        self.cluster.move_leader(self.topic, [self.first.id, self.second.id])
        self.sent = [b'{"order": %d, "note": "%s"}' % (n, b"fragile " * 20) for n in range(3000)]
        self.write_to(self.topic, *self.sent)
        disk = self.cluster.fit_disk(self.second)
        self.cluster.wait_until_complete()
        with disk.being(State.LOW):
            self.alter({"gneiss.storage.compression": "zstd"})
            self.await_compression(self.first)
            self.await_compression(self.second)
        self.assert_has_all()

        to, data = self.cluster.folder / "snapshot", self.first.place.folder / "data"
        program = shlex.split(os.environ["COMPAT_BROKER"])[0]
        subprocess.check_output([program, "snapshot", f"--data_dir={data}", f"--to={to}"])
        scan = ["ldb", f"--db={to}/store-00", f"--column_family={self.topic}-0", "scan"]
        scanned = subprocess.check_output([*scan, "--hex", "--ignore_unknown_options"])
        self.assertEqual(scanned.count(b'{"order"'.hex().upper().encode()), len(self.sent))

        self.alter({"gneiss.remote.backup": "true"})
        self.cluster.move_leader(self.topic, [self.first.id, self.second.id, self.third.id])
        self.assert_nothing_wrong(differences(self.cluster, [self.topic]))
        backup.report(self.bootstrap, "now")
        restored = self.restore(
            "--restore", "--set=gneiss.remote.read.only=true", "--http_address=127.0.0.1:0"
        )
        self.assert_has_all(restored.bootstrap)
        with urllib.request.urlopen(
            f"http://127.0.0.1:{restored.http_port}/topics/{self.topic}"
        ) as shown:
            self.assertGreater(json.load(shown)["disk_size_bytes"], 0)

        self.alter(test_tiered.TIERED)
        self.write(self.first)
        self.assert_has_all()


class CompressedTroubleTest(test_tiered.TieredClusterCase, test_trouble.TroubleTest):
    """For `make soak`."""

    more_settings: ClassVar[dict[str, object]] = {**ZSTD, "log.flush.interval.messages": 1}
