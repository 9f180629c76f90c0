# SPDX-License-Identifier: Apache-2.0
"""Time deletes only what somebody has asked to delete."""

from defaults_case import DefaultsCase
from harness.raw_producer import list_offset

EARLIEST = -2
OFTEN = {"log.retention.check.interval.ms": "100"}
IN_1970 = 1000


class StandaloneTest(DefaultsCase):
    def await_checks(self, name: str) -> None:
        """Retention has run on a topic that was written later."""
        self.create(name, retention_ms="1000", segment_ms="1")
        self.write(name, [b"expires"], IN_1970)
        self.await_equal(lambda: list_offset(self.call, name, EARLIEST), 1)

    def test_a_backfill_ages_from_its_arrival(self) -> None:
        self.deploy(OFTEN)
        self.create("backfill")
        self.write("backfill", [b"old"], IN_1970)
        self.await_checks("before")
        self.restart()
        self.await_checks("after")
        self.assertEqual(self.read("backfill"), [b"old"])

    def test_a_stated_retention_holds_until_another_is_stated(self) -> None:
        self.deploy()
        self.create("orders")
        first = self.nodes[0]
        week, month = str(168 * 3_600_000), str(720 * 3_600_000)
        for hours, expected in ((720, month), (None, month), (168, week)):
            first.stop()
            self.deployment.start(first, *([f"--set=log.retention.hours={hours}"] if hours else []))
            self.deployment.await_ready()
            for node in self.nodes:
                self.await_equal(
                    lambda node=node: self.config(node, "orders", "retention.ms"), expected
                )  # type: ignore[misc]


class ClusterTest(StandaloneTest):
    size = 3
