# SPDX-License-Identifier: Apache-2.0
"""Upstream has three brokers, and the link follows its leaders."""

from endpoint import Endpoint
from harness.cluster import Cluster
from upstream_case import UpstreamCase

PARTITIONS = 3  # so that each broker leads one at first


class UpstreamClusterTest(UpstreamCase):
    def test_each_upstream_broker_is_killed_under_load(self) -> None:
        cluster = self.enterContext(
            Cluster(self.folder, ["gneiss"] * 3, 3, {}, cluster_id=None, controller_kind="combined")
        )
        forwarded = self.unique("forward")
        for topic in (self.topic, forwarded):
            Endpoint(cluster.bootstrap).create(topic, PARTITIONS)
        first = cluster.brokers[1].place.address  # the others are known from Metadata only
        link = {"upstream.bootstrap.servers": first, "upstream.forward.topics": forwarded}
        local = self.start("mirror", link)
        local.create(forwarded, PARTITIONS)
        self.await_mode(local, "mirror")
        passing = self.start_writer(local, "passing", PARTITIONS)
        sending = self.start_writer(local, "sending", PARTITIONS, topic=forwarded)

        for broker in cluster.brokers.values():
            self.await_progress(passing.acknowledged_count, sending.acknowledged_count)
            broker.kill()
            for partition, sent in enumerate(list(passing.sent)):
                self.await_equal(lambda p=partition, n=sent: n in passing.acknowledged[p], True)
            broker.start()
            cluster.wait_until_complete()

        self.stop_writers([passing, sending])
        self.assert_written(local, [passing])
        for topic, check in ((self.topic, self.assert_copied), (forwarded, self.assert_forwarded)):
            for partition in range(PARTITIONS):
                leader = cluster.brokers[cluster.leader(topic, partition)]
                self.upstream = Endpoint(leader.place.address)
                check(local, partition, topic)
