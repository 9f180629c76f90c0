# SPDX-License-Identifier: Apache-2.0
"""The base of the tests of `gneiss cluster`, each of which has a cluster of its own."""

import os
import pathlib
import subprocess
import tempfile

from harness.cluster import SETTLE_SECONDS, Cluster, broker_kinds
from harness.cluster_case import ClusterCase
from harness.stored import read_partitions

VALUES = [b"%d" % number + bytes(100_000) for number in range(100)]
NOT_OK = 2
SETTINGS = {
    "broker.session.timeout.ms": 9000,  # the default: a busy machine must not fence a broker
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "allow.everyone.if.no.acl.found": "true",
    "min.insync.replicas": 1,
    "metadata.log.max.record.bytes.between.snapshots": 1000,
}


class ClusterToolCase(ClusterCase):
    def setUp(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"]))
        self.cluster = self.enterContext(
            Cluster(pathlib.Path(folder), broker_kinds(), 1, SETTINGS, SETTINGS)
        )
        super().setUp()

    def spawn(self, command: str) -> subprocess.Popen[str]:
        program = os.environ["COMPAT_BUILD_DIR"] + "/bin/gneiss-tools"
        words = [program, *command.split()]
        if "--bootstrap-controller" not in words:
            words += ["--bootstrap-server", self.bootstrap]
        process = self.enterContext(
            subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        )
        self.addCleanup(process.kill)
        return process

    def finish(self, process: subprocess.Popen[str], expect: int = 0) -> str:
        out = process.communicate(timeout=SETTLE_SECONDS)[0]
        self.assertEqual(process.returncode, expect, out)
        return out

    def tool(self, command: str, expect: int = 0) -> str:
        return self.finish(self.spawn(command), expect)

    def create(self, topic: str, assignment: str) -> None:
        self.tool(f"topics --create --topic {topic} --replica-assignment {assignment}")
        self.write_to(topic, *VALUES)

    def replicas(self, topic: str) -> set[int]:
        return set(self.cluster.partitions(topic)[0]["ReplicaNodes"])

    def throttles(self) -> list[str]:
        out = "".join(
            self.tool(f"configs --describe --entity-type {kind}") for kind in ("topics", "brokers")
        )
        return sorted(line.split()[0] for line in out.splitlines() if "throttled" in line)

    def await_throttles(self, *expected: str) -> None:
        self.cluster.wait_for(
            lambda: self.throttles() == list(expected), lambda: str(self.throttles())
        )

    def assert_intact(self, topic: str) -> None:
        stored = [value for _, value in read_partitions(self.bootstrap, topic, 1)[0]]
        self.assertTrue(stored == VALUES)
