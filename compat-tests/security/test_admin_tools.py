# SPDX-License-Identifier: Apache-2.0
"""Admin tools that need a broker of their own: kafka-acls' prompt, and kafka-storage format."""

import os
import pty
import subprocess

from harness.broker_process import BrokerProcess
from security_case import AUTHORIZER, DEADLINE, GNEISS, SecurityCase


class AdminToolsTest(SecurityCase):
    def test_acls_are_removed_only_after_a_confirmation(self) -> None:
        self.start(AUTHORIZER | {"super.users": "User:ANONYMOUS"}, ["PLAINTEXT"])
        acls = ["acls", "--bootstrap-server", self.broker.bootstrap, "--topic", "orders"]

        def remove(stdin: int) -> tuple[int, bool]:
            """The exit code, and whether the ACL remains."""
            self.gneiss(*acls, "--add", "--allow-principal", "User:alice")
            command = [GNEISS[0], *acls, "--remove"]
            code = subprocess.call(
                command, stdin=stdin, stdout=subprocess.DEVNULL, timeout=DEADLINE
            )
            return code, "User:alice" in self.gneiss(*acls, "--list").stdout

        pipe, script = os.pipe()
        keyboard, terminal = pty.openpty()
        for descriptor in (pipe, script, keyboard, terminal):
            self.addCleanup(os.close, descriptor)
        self.assertEqual(remove(subprocess.DEVNULL), (1, True))
        self.assertEqual(remove(pipe), (1, True))
        os.write(script, b"y\r\n")
        self.assertEqual(remove(pipe), (0, False))
        os.write(keyboard, b"n\n")
        self.assertEqual(remove(terminal), (0, True))

    def test_a_standalone_broker_has_the_cluster_id_of_its_first_format(self) -> None:
        data = self.folder / "data"
        config = self.write("format.properties", f"log.dirs={data}\n")
        first = "4L6g3nShT-eMCtK--X86sw"
        for given in (first, "MkU3OEVBNTcwNTJENDM2Qg"):
            formatted = self.gneiss("storage", "format", "--standalone", "-t", given, "-c", config)
            self.assertEqual(formatted.returncode, 0, formatted.stdout)
            broker = BrokerProcess(GNEISS, data, self.folder / "log", ["PLAINTEXT"])
            broker.start()
            described = self.gneiss("cluster", "cluster-id", "-b", broker.bootstrap)
            broker.stop()
            self.assertIn(first, described.stdout)
