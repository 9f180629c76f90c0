# SPDX-License-Identifier: Apache-2.0
"""A standalone broker takes its share groups into a cluster with --join."""

import functools
import os
import shutil
from unittest import mock

from harness import share
from harness.cluster import Cluster, broker_kinds
from harness.share import ACCEPT, REJECT, RELEASE, ShareMember, checked
from harness.wire import WireClient
from standalone_case import GROUP, TOPIC, RawMemberCase, beyond_kafka
from work_queue import SETTINGS


@beyond_kafka
class JoiningTest(RawMemberCase):
    def test_record_states_delivery_counts_and_group_configs_are_kept(self) -> None:
        share.configure_group(self.call, GROUP, {"share.record.lock.duration.ms": "59000"})
        checked(self.hold(4).acknowledge((0, 3, [ACCEPT, RELEASE, REJECT, RELEASE])))
        self.wait_until(lambda: share.lags(self.call, GROUP) == [2], "the dead letter")
        self.produce(1)
        self.assertEqual(self.broker.stop(), 0)
        cluster = self.enterContext(Cluster(self.folder, broker_kinds(), 1, SETTINGS))
        with mock.patch.dict(os.environ, COMPAT_BROKER=f"{os.environ['COMPAT_BROKER']} --join"):
            joining = cluster.add("gneiss")
        shutil.move(self.folder / "data", joining.place.folder / "data")
        joining.start()
        self.wait_until(lambda: "ready listeners" in joining.log.read_text(), "the join")

        def lags() -> list[list[int]]:
            calls = [functools.partial(cluster.ask, node=node) for node in cluster.brokers]
            return [share.lags(call, GROUP) for call in calls]

        cluster.wait_for(lambda: [3] in lags(), lambda: f"a lag of 3, not {lags()}")
        (topic,) = (one for one in cluster.metadata()["Topics"] if one["Name"] == TOPIC)
        client = WireClient(joining.place.address, "test")
        self.addCleanup(client.close)
        member = ShareMember(client.call, GROUP, "member", topic["TopicId"])
        self.assertEqual(self.receive(member, 3), {1: 2, 3: 2, 4: 1})
        self.assertEqual(member.fetch()["AcquisitionLockTimeoutMs"], 59_000)
