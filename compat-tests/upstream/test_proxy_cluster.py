# SPDX-License-Identifier: Apache-2.0
"""--proxy in front of a cluster: of Gneiss, or of Kafka with COMPAT_UPSTREAM=kafka."""

from brokers import HOST, IS_KAFKA
from endpoint import Endpoint
from harness.cluster import CLUSTER_ID, Cluster
from harness.records import batch
from harness.writers import Writer
from proxy_case import ProxyCase, nodes_of

KIND = "java" if IS_KAFKA else "gneiss"


class ProxyClusterTest(ProxyCase):
    def await_acknowledged(self, writer: Writer) -> None:
        for partition, sent in enumerate(list(writer.sent)):
            self.await_equal(lambda p=partition, n=sent: n in writer.acknowledged[p], True)

    def test_leaders_move_a_broker_is_added_and_the_proxy_is_killed(self) -> None:
        cluster = self.enterContext(Cluster(self.folder, [KIND] * 3, 1, controller_kind=KIND))
        proxy = self.start_proxy(cluster.brokers[1].place.address, restarts=True)
        proxy.create(self.topic, 3)
        writer = self.start_writer(proxy, "writer", 3)
        self.await_acknowledged(writer)
        cluster.move_leader(self.topic, [2, 3, 1])
        self.await_acknowledged(writer)
        cluster.start_and_wait(cluster.add(KIND))
        cluster.move_leader(self.topic, [4, 2, 3])
        self.await_acknowledged(writer)

        nodes = nodes_of(self.connect(proxy.bootstrap))
        self.assertEqual([address.split(":")[0] for address in nodes.values()], [HOST] * 4)
        self.await_equal(lambda: cluster.partitions(self.topic, 2)[0]["LeaderId"], 4)
        data = [{"Name": self.topic, "PartitionData": [{"Records": batch([b"refused"])}]}]
        refused = Endpoint(nodes[2]).call("Produce", 12, Acks=1, TopicData=data)
        self.assertEqual(
            [f"{one['Host']}:{one['Port']}" for one in refused["NodeEndpoints"]], [nodes[4]]
        )

        proxy.kill()
        proxy.start()
        self.await_acknowledged(writer)
        cluster.brokers[1].stop()  # the only bootstrap server
        self.stop_writers([writer])
        self.assert_written(proxy, [writer])

    def test_connection_ends_when_its_broker_has_a_new_address(self) -> None:
        """Two brokers with the same node id stand for its old and its new address."""
        same = f"--cluster_id={CLUSTER_ID}"
        old = self.start_broker({}, same)
        old.create("only-old")
        new = self.start_broker({"advertised.listeners": f"PLAINTEXT://{old.bootstrap}"}, same)
        proxy = self.start_proxy(new.bootstrap)
        self.await_equal(lambda: proxy.page("/readyz"), "ready\n")
        (address,) = nodes_of(self.connect(proxy.bootstrap)).values()
        client = self.connect(address)
        self.assertIn("only-old", str(client.call("Metadata", 12, Topics=None)))
        proxy.process.sleep()  # or it would fall back to the old one
        new.stop()
        del new.settings["advertised.listeners"]
        new.start()
        proxy.process.wake()
        self.assertEqual([*nodes_of(self.connect(proxy.bootstrap)).values()], [address])
        self.assert_closes(client)
        self.assertNotIn("only-old", str(Endpoint(address).call("Metadata", 12, Topics=None)))
