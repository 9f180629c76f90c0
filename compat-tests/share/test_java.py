# SPDX-License-Identifier: Apache-2.0
"""Transactions, lock renewal and the admin calls, through Java's clients."""

import subprocess

from harness import java_programs, share
from standalone_case import GROUP, TOPIC, StandaloneCase
from work_queue import java_command


class JavaTest(StandaloneCase):
    def test_group_lifecycle(self) -> None:
        if not java_programs.is_installed():
            self.skipTest("needs Java")
        share.create_topic(self.call, TOPIC, 1)
        settings = {
            "share.auto.offset.reset": "earliest",
            "share.isolation.level": "read_committed",
            "share.session.timeout.ms": "45000",
        }
        share.configure_group(self.call, GROUP, settings)
        command = [*java_command(), "GroupLifecycle", self.bootstrap, GROUP, TOPIC]
        subprocess.run(command, check=True, timeout=600)
