# SPDX-License-Identifier: Apache-2.0
"""Gneiss's own settings, changed on a running broker."""

import time

from harness import share
from harness.share import ACCEPT, RELEASE, checked
from standalone_case import GROUP, RawMemberCase, beyond_kafka

BROKER_RESOURCE = 4


@beyond_kafka
class ExtensionsTest(RawMemberCase):
    def configure_brokers(self, name: str, value: str) -> None:
        resource = {"ResourceType": BROKER_RESOURCE, "Configs": [{"Name": name, "Value": value}]}
        checked(self.call("IncrementalAlterConfigs", 1, Resources=[resource]))

    def test_backoff_doubles_and_its_end_wakes_a_parked_fetch(self) -> None:
        self.configure_brokers("gneiss.share.redelivery.backoff.ms", "work*:200")
        member = self.hold(1)
        for count, seconds in ((2, 0.2), (3, 0.4)):
            released = time.monotonic()
            checked(member.acknowledge((0, 0, [RELEASE])))
            # Longer than the client waits for a response.
            self.assertEqual(share.delivery_counts(member.fetch(MaxWaitMs=120_000)), {0: count})
            self.assertGreaterEqual(time.monotonic() - released, seconds)

    def test_sparse_window_moves_past_a_held_record_and_survives_a_crash(self) -> None:
        share.configure_group(self.call, GROUP, {"share.partition.max.record.locks": "100"})
        member = self.hold(100)
        checked(member.acknowledge((1, 99, [ACCEPT])))
        self.produce(2)
        self.assertEqual(share.acquired(checked(member.fetch())), [])
        self.configure_brokers("gneiss.share.sparse.window.groups", GROUP)
        self.assertEqual(self.receive(member, 2), {100: 1, 101: 1})
        checked(member.acknowledge((100, 100, [ACCEPT])))
        self.crash()
        self.assertEqual(self.receive(self.join(), 2), {0: 1, 101: 1})
