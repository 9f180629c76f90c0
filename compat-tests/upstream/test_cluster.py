# SPDX-License-Identifier: Apache-2.0
"""Three combined nodes in front of upstream: the link moves with each partition's leader."""

import functools

from endpoint import Endpoint, send
from harness import nodes
from harness.case import DEADLINE_SECONDS
from harness.cluster import Cluster, links
from harness.relay import FETCH, PRODUCE
from harness.writers import Writer
from upstream_case import MODE, UpstreamCase

MODES = ("forward", "mirror", "cache")
PARTITIONS = 3  # so that each node leads one at first


class ClusterTest(UpstreamCase):
    def setUp(self) -> None:
        super().setUp()
        self.topics = {mode: self.unique(mode) for mode in MODES}
        settings = {
            "upstream.bootstrap.servers": self.relay.address,
            "upstream.refresh.ms": 500,
            **{f"upstream.{mode}.topics": topic for mode, topic in self.topics.items()},
        }
        cluster = Cluster(
            self.folder, ["gneiss"] * 3, 3, settings, cluster_id=None, controller_kind="combined"
        )
        self.cluster = self.enterContext(cluster)
        self.local = Endpoint(cluster.bootstrap)

    def node(self, node: int) -> Endpoint:
        return Endpoint(self.cluster.brokers[node].place.address)

    def leader(self, topic: str, partition: int = 0) -> Endpoint:
        return self.node(self.cluster.leader(topic, partition))

    def create(self, mode: str, partitions: int) -> None:
        """It becomes self.topic."""
        self.topic = self.topics[mode]
        self.create_upstream(partitions)
        if mode == "forward":
            self.local.create(self.topic, partitions)
        for node in self.cluster.brokers:
            self.await_mode(self.node(node), mode)

    def start_load(self) -> dict[str, list[Writer]]:
        """By mode. Copies are written on both sides."""
        load = {}
        for mode in MODES:
            self.create(mode, PARTITIONS)
            load[mode] = [self.start_writer(self.local, "local", PARTITIONS)]
            if mode != "forward":
                load[mode].append(self.start_writer(self.upstream, "direct", PARTITIONS))
        for partition in range(PARTITIONS):
            asked = [{"Topic": self.topics["cache"], "Partitions": [{"Partition": partition}]}]
            self.leader(self.topics["cache"], partition).call("Fetch", 12, Topics=asked)
        self.await_load(load)
        return load

    def await_load(self, load: dict[str, list[Writer]]) -> None:
        """Until each partition has acknowledged, or forwarded, a record that is not yet sent."""
        forwarded = functools.partial(self.upstream.offset, self.topics["forward"])
        targets = [
            (mode, partition, sent)
            for mode, writers in load.items()
            for partition, sent in enumerate(writers[0].sent)
        ]

        def has_passed(mode: str, partition: int, sent: int) -> bool:
            if mode == "forward":
                return forwarded(partition) > sent
            return sent in load[mode][0].acknowledged[partition]

        self.await_equal(lambda: [one for one in targets if not has_passed(*one)], [])

    def assert_load_stored(self, load: dict[str, list[Writer]]) -> None:
        self.relay.reset()
        self.stop_writers([writer for writers in load.values() for writer in writers])
        self.cluster.wait_until_complete()
        for mode, topic in self.topics.items():
            self.assert_written(self.local, load[mode], topic)
            for partition in range(PARTITIONS):
                if mode == "forward":
                    self.assert_forwarded(self.leader(topic, partition), partition, topic)
                    continue
                for node in self.cluster.brokers:
                    self.assert_copied(self.node(node), partition, topic)

    def test_each_node_is_killed_and_then_all_while_responses_are_lost(self) -> None:
        load = self.start_load()
        self.relay.lose_every = {PRODUCE: 50, FETCH: 50}
        for node in self.cluster.brokers.values():
            node.kill()
            self.await_load(load)
            node.start()
            self.cluster.wait_until_complete()
        nodes.kill_together(self.cluster.everyone())
        self.cluster.mend()
        self.await_load(load)
        self.assertGreater(self.relay.lost, 0)
        self.assert_load_stored(load)

    def test_deposed_leader_that_still_reaches_upstream_duplicates_nothing(self) -> None:
        """It is left with a backlog to forward, which its successor has too."""
        load = self.start_load()
        topic = self.topics["forward"]
        deposed = self.cluster.leader(topic)
        other = deposed % 3 + 1
        self.relay.stall()
        self.await_progress(*[load["forward"][0].acknowledged_count] * 10)
        self.cluster.network.cut(links(deposed, self.cluster.brokers))
        self.wait_until(
            lambda: self.cluster.partitions(topic, other)[0]["LeaderId"] not in (deposed, -1),
            "another leader",
        )
        self.relay.up()
        backlog_end = self.node(other).offset(topic)
        self.wait_until(lambda: self.upstream.offset(topic) >= backlog_end, "the backlog upstream")
        self.cluster.mend()
        self.await_load(load)
        self.assert_load_stored(load)

    def test_new_leader_finds_the_batch_whose_response_the_old_one_lost(self) -> None:
        self.create("forward", 1)
        self.relay.lose_every, self.relay.outage_after_loss = {PRODUCE: 1}, True
        self.local.write(self.topic, [b"unconfirmed"])
        self.await_equal(lambda: self.relay.lost, 1)
        self.local.write(self.topic, [b"unsent"])
        self.cluster.brokers[self.cluster.leader(self.topic)].kill()
        self.relay.reset()
        self.local.write(self.topic, [b"after the failover"])
        self.assert_forwarded(self.leader(self.topic))
        self.assertEqual(self.upstream.offset(self.topic), 3)

    def test_promotion_under_load_survives_the_node_that_began_it(self) -> None:
        group = self.unique("group")
        self.create("mirror", PARTITIONS)
        moved = self.start_writer(self.local, "moved", PARTITIONS)
        direct = self.start_writer(self.upstream, "direct", PARTITIONS)
        self.await_progress(moved.acknowledged_count, direct.acknowledged_count)
        self.relay.stall()
        self.await_progress(*[direct.acknowledged_count] * 5)
        self.stop_writers([direct])
        self.upstream.commit(group, self.topic, 3)
        self.local.alter(self.topic, MODE, "promote")
        self.await_mode(self.node(1), "promote")
        self.cluster.brokers[1].kill()
        self.relay.up()
        self.await_mode(self.node(2), "none")
        self.relay.down()
        self.await_progress(moved.acknowledged_count)
        self.stop_writers([moved])
        self.assert_written(self.node(2), [moved, direct])
        self.assertEqual(self.node(2).committed(group, self.topic), 3)

    def test_standby_is_cut_over_without_upstream_and_without_its_leader(self) -> None:
        self.create("mirror", 1)
        self.local.write(self.topic, [b"passed through"])
        producer = self.upstream.producer({"transactional.id": self.topic})
        producer.init_transactions(DEADLINE_SECONDS)
        producer.begin_transaction()
        send(producer, self.topic, [b"never committed"])
        for node in self.cluster.brokers:
            self.assert_copied(self.node(node))
        self.relay.down()
        self.cluster.brokers[self.cluster.leader(self.topic)].kill()
        leader = self.leader(self.topic)
        leader.alter(self.topic, MODE, "none")
        leader.write(self.topic, [b"local"])
        self.assertEqual(leader.values(self.topic), [b"passed through", b"local"])
