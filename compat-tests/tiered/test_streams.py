# SPDX-License-Identifier: Apache-2.0
"""Kafka Streams with exactly_once_v2, on a broker that is restored from its bucket."""

import os
import pathlib
import unittest

from harness import child, java_programs, packages, share
from harness.clients import Record
from harness.stored import read_partitions
from harness.waiting import wait_until
from test_backup import BackupCase

STREAMS = pathlib.Path(__file__).resolve().parents[1] / "streams"
SECONDS = 180
ORDERS = 12


@unittest.skipUnless(java_programs.is_installed(), "needs Java")
class StreamsRestoreTest(BackupCase):
    def run_application(self) -> child.Child:
        archives = packages.classpath(os.environ["COMPAT_WORK_DIR"], STREAMS / "pom.xml")
        java_programs.compile_into(self.folder, archives, [STREAMS / "Totals.java"])
        command = ["java", *packages.FRUGAL_JVM, "-cp", f"{self.folder}:{archives}", "Totals"]
        command += [self.bootstrap, str(self.folder / "state"), "classic"]
        application = child.Child(command, self.folder / "streams.log")
        application.start()
        self.addCleanup(application.kill)
        return application

    def counts(self) -> list[int]:
        """How often each order is in the total: order N has the amount 10^N."""
        totals = read_partitions(self.bootstrap, "totals", 1)[0]
        total = int(totals[-1][1].split()[1]) if totals else 0
        return [int(digit) for digit in reversed(str(total))]

    def order(self, numbers: range, application: child.Child) -> None:
        self.produce("orders", [Record(b"%d" % 10**number, b"1") for number in numbers])
        wait_until(lambda: len(self.counts()) == numbers.stop, application.log_tail, SECONDS, 0.2)

    def test_no_order_is_skipped_if_only_input_and_offsets_were_due(self) -> None:
        self.settings["group.min.session.timeout.ms"] = "1000"
        self.start()
        for topic in ("customers", "orders", "totals"):
            share.create_topic(self.call, topic, 1)
        self.produce("customers", [Record(b"Chile", b"1", timestamp=1000)])
        application = self.run_application()
        self.order(range(4), application)
        self.backup("now", "--topic=customers", "--topic=__consumer_offsets")
        self.order(range(4, 8), application)
        self.backup("now", "--topic=orders")
        application.kill()
        self.restore_after_a_crash()
        self.order(range(8, ORDERS), self.run_application())
        self.assertEqual(self.counts(), [1] * ORDERS)
