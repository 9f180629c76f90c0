#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""local_cluster_test.py GNEISS: what `make cluster` runs, with this program."""

import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import unittest

from local_cluster import reserve_port

SCRIPT = pathlib.Path(__file__).with_name("local_cluster.py")
SECONDS = 60


class LocalClusterTest(unittest.TestCase):
    program: str

    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def expect(self, pattern: str) -> str:
        line = self.cluster.stdout.readline()
        logs = [one.read_text()[-1000:] for one in sorted(self.folder.glob("*.log"))]
        self.assertRegex(line, pattern, "\n".join(logs))
        return re.search(pattern, line)[1]

    def start(self) -> None:
        self.cluster = self.enterContext(
            subprocess.Popen(
                [SCRIPT, self.program, f"--dir={self.folder}", "--port=0"],
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                text=True,
            )
        )
        self.addCleanup(self.cluster.terminate)
        self.pids = [int(self.expect(r"pid=(\d+)")) for _ in range(3)]

    def assert_all_exit(self, code: int) -> None:
        self.assertEqual(self.cluster.wait(SECONDS), code)
        self.assertEqual([pid for pid in self.pids if pathlib.Path(f"/proc/{pid}").exists()], [])

    def tool(self, name: str, servers: str, *arguments: str, stdin: str = "") -> str:
        command = [self.program, name, "--bootstrap-server", servers, "--topic", "a", *arguments]
        return subprocess.check_output(command, input=stdin, text=True, timeout=SECONDS)

    def test_records_survive_a_restart_and_the_loss_of_a_node(self) -> None:
        self.start()
        servers = self.expect(r"^ready bootstrap.servers=(\S+)")
        self.tool("console-producer", servers, stdin="one\n")
        self.assertIn("ReplicationFactor: 3", self.tool("topics", servers, "--describe"))
        self.cluster.send_signal(signal.SIGINT)
        self.assert_all_exit(0)

        for config in self.folder.glob("*.properties"):
            for port in re.findall(r"//[\d.]+:(\d+)", config.read_text()):
                reserve_port(int(port))
        self.start()
        self.assertEqual(self.expect(r"^ready bootstrap.servers=(\S+)"), servers)
        self.expect(r"^console at (http://127.0.0.1:\d+/)")
        self.tool("console-producer", servers, stdin="two\n")
        os.kill(self.pids[0], signal.SIGKILL)
        self.assertEqual(self.expect(r"(\S+) has exited"), "node-1")
        records = self.tool("console-consumer", servers, "--from-beginning", "--max-messages=2")
        self.assertEqual(records, "one\ntwo\n")
        self.cluster.send_signal(signal.SIGINT)
        self.assert_all_exit(0)

    def test_a_node_that_cannot_start_stops_the_others(self) -> None:
        (self.folder / "node-2").write_text("not a directory")
        self.start()
        self.assertEqual(self.expect(r"(\S+) did not start"), "node-2")
        self.assert_all_exit(1)


if __name__ == "__main__":
    LocalClusterTest.program = sys.argv.pop(1)
    unittest.main()
