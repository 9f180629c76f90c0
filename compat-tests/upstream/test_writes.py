# SPDX-License-Identifier: Apache-2.0
"""Writes under limits: a full disk here; quotas, request sizes and slow partitions upstream."""

import contextlib
import select
from typing import Any

from confluent_kafka import KafkaError

from brokers import Broker, gneiss_command
from endpoint import Endpoint, send
from harness.case import DEADLINE_SECONDS
from harness.cluster import Cluster
from harness.disks import Disk, State
from harness.records import batch
from harness.seeds import random_bytes
from harness.wire import WireClient, decode
from upstream_case import UpstreamCase

FULL = KafkaError.KAFKA_STORAGE_ERROR


def request(topic: str, batches: list[bytes], timeout_ms: int = 30_000) -> dict[str, Any]:
    """A Produce with one batch for each partition."""
    data = [{"Index": index, "Records": one} for index, one in enumerate(batches)]
    topics = [{"Name": topic, "PartitionData": data}]
    return {"Acks": -1, "TimeoutMs": timeout_ms, "TopicData": topics}


def errors(response: Any) -> set[int]:
    return {one["ErrorCode"] for one in response["Responses"][0]["PartitionResponses"]}


def pipelined_response(client: WireClient) -> Any:
    return decode("ProduceResponse", 9, client.read_frame()[5:])  # after the header


class FullDiskTest(UpstreamCase):
    def start_on_disk(self, mode: str | None) -> tuple[Broker, Disk]:
        local = self.start(mode, {"offsets.topic.num.partitions": 1})
        local.stop()
        disk = Disk(local.folder)
        local.command[:0] = ["env", *map("=".join, disk.environment.items())]
        local.start()
        return local, disk

    def test_a_transaction_ends_and_is_forwarded(self) -> None:
        self.create_upstream()
        local, disk = self.start_on_disk("forward")
        local.create(self.topic)
        producer = local.producer({"transactional.id": "id"})
        producer.init_transactions(DEADLINE_SECONDS)
        producer.begin_transaction()
        send(producer, self.topic, [b"open"])
        local.write(self.topic, [b"behind"])
        with disk.being(State.LOW):
            self.wait_until(lambda: local.log_lines("disk is low"), "a full disk")
            producer.commit_transaction(DEADLINE_SECONDS)
            self.await_equal(lambda: self.upstream.values(self.topic), [b"open", b"behind"])

    def test_forwarding_drains_also_after_a_restart(self) -> None:
        self.create_upstream()
        self.relay.down()
        local, disk = self.start_on_disk("forward")
        local.create(self.topic)
        local.write(self.topic, [random_bytes(10_000) for _ in range(100)])
        with disk.being(State.LOW):
            local.kill()
            local.start()
            self.assertEqual(local.produce(self.topic, batch([b"refused"]))[0], FULL)
            self.relay.up()
            self.assert_forwarded(local)

    def test_forwarding_drains_if_all_replicas_are_full(self) -> None:
        self.create_upstream()
        self.relay.down()
        link = {"upstream.bootstrap.servers": self.relay.address, "upstream.forward.topics": ".*"}
        cluster = self.enterContext(
            Cluster(
                self.folder, ["gneiss"] * 3, 3, link, cluster_id=None, controller_kind="combined"
            )
        )
        disks = [cluster.fit_disk(node) for node in cluster.brokers.values()]
        local = Endpoint(cluster.bootstrap)
        local.create(self.topic)
        values = [random_bytes(10_000) for _ in range(100)]
        send(local.producer(), self.topic, values)
        with contextlib.ExitStack() as stack:
            for disk in disks:
                stack.enter_context(disk.being(State.LOW))
            self.wait_until(lambda: len(cluster.partitions(self.topic)[0]["IsrNodes"]) < 3, "ISR")
            self.relay.up()
            self.await_equal(lambda: self.upstream.offset(self.topic), len(values))
        self.assertEqual(self.upstream.values(self.topic), values)


class UpstreamLimitsTest(UpstreamCase):
    def start_limited(self, mode: str) -> tuple[Broker, Broker]:
        """An upstream that closes the connection at 100 KB, and a broker in front of it."""
        central = Broker(self.folder, gneiss_command(), {"socket.request.max.bytes": 100_000})
        central.start()
        self.addCleanup(central.stop)
        central.create(self.topic, 8)
        link = {
            "upstream.bootstrap.servers": central.bootstrap,
            "upstream.max.request.size": 100_000,
        }
        return central, self.start(mode, link)

    def test_passed_batches_are_not_merged_beyond_the_request_size(self) -> None:
        _, local = self.start_limited("cache")
        self.await_mode(local, "cache")
        fields = request(self.topic, [batch([b"x" * 40_000])] * 8)
        self.assertEqual(errors(local.call("Produce", 9, **fields)), {0})

    def test_a_record_that_never_fits_stops_only_its_partition(self) -> None:
        central, local = self.start_limited("forward")
        local.create(self.topic, 8)
        local.write(self.topic, [b"x" * 200_000])
        fields = request(self.topic, [batch([b"x" * 40_000])] * 8)
        for _ in range(10):
            self.assertEqual(errors(local.call("Produce", 9, **fields)), {0})
        self.await_equal(lambda: [central.offset(self.topic, p) for p in range(8)], [0] + [10] * 7)
        self.await_equal(lambda: local.metric("stopped_partitions", reason="record_too_large"), 1)

    def test_producers_share_connections_if_upstream_refuses_more(self) -> None:
        central = Broker(self.folder, gneiss_command(), {"max.connections.per.ip": 12})
        central.start()
        self.addCleanup(central.stop)
        central.create(self.topic)
        local = self.start("mirror", {"upstream.bootstrap.servers": central.bootstrap})
        local.write(self.topic, [b"first"])
        clients = [self.enterContext(local.connect()) for _ in range(30)]
        fields = request(self.topic, [batch([b"value"])])
        for _ in range(3):
            central.process.sleep()  # so that all are busy at once
            try:
                for client in clients * 10:
                    client.send("Produce", 9, fields)
            finally:
                central.process.wake()
            for client in clients:
                responses = [pipelined_response(client) for _ in range(10)]
                self.assertEqual([errors(one) for one in responses], [{0}] * 10)
                results = [one["Responses"][0]["PartitionResponses"][0] for one in responses]
                offsets = [one["BaseOffset"] for one in results]
                self.assertEqual(offsets, sorted(offsets))
        self.assertEqual(local.offset(self.topic), 901)
        self.assertTrue(local.log_lines("connection limits"))

    def test_a_quota_throttles_the_client_and_times_nothing_out(self) -> None:
        self.create_upstream()
        local = self.start("cache")
        self.await_mode(local, "cache")
        name = "gneiss-upstream-" + local.call("Metadata", 9, Topics=[])["ClusterId"]
        quota = {
            "Entity": [{"EntityType": "client-id", "EntityName": name}],
            "Ops": [{"Key": "producer_byte_rate", "Value": 10_000}],
        }
        self.upstream.call("AlterClientQuotas", 1, Entries=[quota])
        small = request(self.topic, [batch([b"x" * 4000])])
        self.wait_until(lambda: local.call("Produce", 9, **small)["ThrottleTimeMs"], "a throttle")
        before = self.upstream.offset(self.topic)
        with local.connect() as client:
            for size in (25_000, 10, 10):
                client.send("Produce", 9, request(self.topic, [batch([b"x" * size])], 1500))
            responses = [pipelined_response(client) for _ in range(3)]
        self.assertEqual([errors(one) for one in responses], [{0}] * 3)
        self.assertEqual(self.upstream.offset(self.topic), before + 3)

    def test_a_slow_partition_delays_no_other_client(self) -> None:
        patient = {"replica.lag.time.max.ms": 120_000, "broker.session.timeout.ms": 120_000}
        cluster = self.enterContext(
            Cluster(
                self.folder, ["gneiss"] * 3, 3, patient, cluster_id=None, controller_kind="combined"
            )
        )
        leader = cluster.active_controller()
        follower = leader % 3 + 1
        slow, healthy = self.topic + "slow", self.topic
        for topic, replicas in ((slow, [leader, follower]), (healthy, [leader])):
            placed = {"Assignments": [{"PartitionIndex": 0, "BrokerIds": replicas}]}
            wanted = {"Name": topic, "NumPartitions": -1, "ReplicationFactor": -1, **placed}
            cluster.ask("CreateTopics", 7, TimeoutMs=30_000, Topics=[wanted])
        central = Endpoint(cluster.brokers[leader].place.address)
        local = self.start("cache", {"upstream.bootstrap.servers": central.bootstrap})
        for topic in (slow, healthy):
            local.write(topic, [b"first"])
        cluster.brokers[follower].sleep()
        self.addCleanup(cluster.brokers[follower].wake)
        waiting = [self.enterContext(local.connect()) for _ in range(300)]
        for client in waiting:
            client.send("Produce", 9, request(slow, [batch([b"waits"])]))
        self.wait_until(lambda: central.offset(slow) > 64, "the slow writes")
        self.assertEqual(local.produce(healthy, batch([b"passes"])), (0, 1))
        self.assertEqual(select.select([one.socket for one in waiting], [], [], 0)[0], [])


class PartitionCountTest(UpstreamCase):
    def test_an_auto_created_topic_gets_upstreams_count(self) -> None:
        self.create_upstream(6)
        local = self.start("forward")
        self.assertEqual(
            len(local.producer().list_topics(self.topic).topics[self.topic].partitions), 6
        )
        local.write(self.topic, [b"value"], partition=5)
        self.assert_forwarded(local, 5)

        grown = [{"Name": self.topic, "Count": 7, "Assignments": None}]
        self.upstream.call("CreatePartitions", 3, TimeoutMs=30_000, Topics=grown)
        self.start_writer(local, "writer")
        self.wait_until(lambda: local.log_lines("6 partitions here and 7 upstream"), "a warning")

    def test_more_partitions_upstream_are_not_advised(self) -> None:
        self.create_upstream()
        local = self.start("forward")
        local.create(self.topic, 2)
        local.write(self.topic, [b"value"])
        self.wait_until(lambda: local.log_lines("create the local topic again"), "advice")
