# SPDX-License-Identifier: Apache-2.0
"""The commands of the three upstream pages. COMPAT_TOOLS=native runs our tools, not Kafka's."""

import shlex
import shutil
import unittest

from brokers import Broker, gneiss_command
from harness.page import DOCS, Page
from harness.tools import command_of, table
from upstream_case import CURSORS, MODE, UpstreamCase


@unittest.skipUnless(shutil.which("kcat"), "needs kcat")
class ManualTest(UpstreamCase):
    def follow(self, page: str, heading: str) -> list[str]:
        """Starts the broker of a section, and returns its other commands."""
        self.local = Broker(self.folder / "local", gneiss_command(), {})
        self.local.folder.mkdir()
        words = {
            "central:9092": self.relay.address,
            "localhost:9092": self.local.bootstrap,
            "orders": self.topic,
            "127.0.0.1:8080": "127.0.0.1:0",
        }
        self.page = Page(self.folder, words, DOCS / page)
        for tool in ("configs", "consumer-groups"):
            self.page.add_program(f"kafka-{tool}.sh", command_of(tool))
        start, *commands = "".join(self.page.commands(heading)).splitlines()
        program, *flags = shlex.split(start)
        self.assertEqual(program, "gneiss")
        self.local.command += flags
        self.local.start()
        self.addCleanup(self.local.stop)
        return commands

    def test_cache(self) -> None:
        self.create_upstream()
        produce, consume = self.follow("cache.md", "Start a cache")
        self.page.run(produce)
        self.assertEqual(self.page.run(consume), "one\n")
        self.assert_copied(self.local)

    def test_store_and_forward(self) -> None:
        with self.relay.outage():
            produce, describe = self.follow("forward.md", "Forward topics")
            self.page.run(produce)
            self.await_equal(lambda: self.local.committed(CURSORS, "sensor.hall"), 0)
            output = self.page.run(describe)
            (row,) = table(output[output.index("GROUP") :])
            self.assertEqual((row["TOPIC"], row["LAG"]), ("sensor.hall", "1"))
        self.assert_forwarded(self.local, topic="sensor.hall")

    def test_mirror(self) -> None:
        self.create_upstream()
        self.upstream.write(self.topic, [b"one"])
        produce, consume, promote, describe = self.follow("mirror.md", "Migrate with a mirror")
        self.page.run(produce)
        self.assertEqual(self.page.run(consume), "one\ntwo\n")
        self.page.run(promote)
        self.await_mode(self.local, "none")
        self.assertIn(f"{MODE}=none", self.page.run(describe))
        self.assert_copied(self.local)
