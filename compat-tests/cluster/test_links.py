# SPDX-License-Identifier: Apache-2.0
"""By which API records go from broker to broker: each pair takes the best that both have."""

import re

from harness.cluster_case import ClusterCase
from harness.control import page
from harness.nodes import Node
from harness.workload import Records, create_topic, differences

FETCH_WRITE_BATCHES = 20000
LINK = re.compile(r'^gneiss_leader_api\{leader="(\d+)",api="(\w+)"\} 1', re.MULTILINE)


def links(broker: Node) -> dict[int, str]:
    """leader -> API; of one of our brokers."""
    return {int(leader): api for leader, api in LINK.findall(page(broker, "/metrics"))}


class LinksTest(ClusterCase):
    def serves_write_batches(self, broker: int, software: str) -> bool:
        client = {"ClientSoftwareName": software, "ClientSoftwareVersion": "1"}
        served = self.cluster.ask("ApiVersions", 3, broker, **client)["ApiKeys"]
        return FETCH_WRITE_BATCHES in [api["ApiKey"] for api in served]

    def test_brokers_of_ours_fetch_write_batches_from_each_other(self) -> None:
        expected = {}
        for broker in self.cluster.brokers:
            self.assertFalse(self.serves_write_batches(broker, "apache-kafka-java"))
            ours = self.serves_write_batches(broker, "gneiss")
            expected[broker] = "FetchWriteBatches" if ours else "Fetch"
        create_topic(self.bootstrap, self.unique("links"), partitions=2 * len(expected))
        for broker, api in expected.items():
            if api != "FetchWriteBatches":
                continue  # another build, or a Java broker
            others = {leader: by for leader, by in expected.items() if leader != broker}
            self.cluster.wait_for(
                lambda node=self.cluster.brokers[broker], wanted=others: links(node) == wanted,
                f"broker {broker} to fetch by {others}",
            )

    def test_more_links_take_partitions_over_while_records_come(self) -> None:
        records = self.run_beside(Records(self.cluster, self.unique("fetchers")))
        # Of each leader each follower has some for both links.
        create_topic(self.bootstrap, self.unique("many"), partitions=6 * len(self.cluster.brokers))
        alter = ["--entity-type", "brokers", "--entity-default", "--alter"]
        self.run_tool("configs", *alter, "--add-config", "num.replica.fetchers=2")
        wanted = {f"broker-{broker}-fetcher-1" for broker in self.cluster.brokers}
        self.cluster.wait_for(
            lambda: wanted <= self.cluster.network.callers, f"{wanted} to connect"
        )
        records.wait_for_progress()
        self.run_tool("configs", *alter, "--delete-config", "num.replica.fetchers")
        records.wait_for_progress()
        self.assert_nothing_wrong(
            records.stop() + records.check() + differences(self.cluster, [records.topic])
        )
