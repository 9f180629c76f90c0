# SPDX-License-Identifier: Apache-2.0
"""The autoscaling metrics follow records from the group's join to the dead-letter topic."""

import contextlib
import functools
import re
import signal
import urllib.request

from harness import committed, records, share
from harness.cluster_case import ClusterCase
from harness.control import page
from harness.share import ACCEPT, REJECT, RELEASE, ShareMember, checked
from harness.wire import WireClient
from standalone_case import GROUP, LETTERS, TOPIC, RawMemberCase, beyond_kafka
from work_queue import DEAD_LETTER_TOPIC, dead_letters

SERIES = re.compile(rf'^gneiss_share_(\w+)\{{group="{GROUP}".*\}} (\S+)$', re.MULTILINE)
DAY_SECONDS = 86_400
OLD_BATCH = records.batch(3 * [b"job"], records.BEGAN_MS - 1000 * DAY_SECONDS)
# Of OLD_BATCH and two new records.
LAG_BY_RESET = {"latest": 0, "by_duration:PT12H": 2, "by_duration:PT0.001S": 0, "earliest": 5}


def share_metrics(text: str) -> dict[str, float]:
    return {name: float(value) for name, value in SERIES.findall(text)}


@beyond_kafka
class StandaloneTest(RawMemberCase):
    flags = (
        "--http_address=127.0.0.1:0",
        "--set=schema.registry.listeners=http://127.0.0.1:0",
        "--set=errors.deadletterqueue.auto.create.topics.enable=true",
    )

    def expect(self, **wanted: int) -> dict[str, float]:
        def matching() -> dict[str, float]:
            url = f"http://127.0.0.1:{self.broker.http_port}/metrics"
            with urllib.request.urlopen(url, timeout=60) as response:
                found = share_metrics(response.read().decode())
            return found if wanted.items() <= found.items() else {}

        return self.wait_until(matching, str(wanted))

    def test_backlog_is_known_before_the_first_fetch(self) -> None:
        checked(share.produce(self.call, TOPIC, OLD_BATCH))
        self.produce(2)
        share.configure_group(self.call, GROUP, {"share.auto.offset.reset": "earliest"})
        self.join()
        for reset, lag in LAG_BY_RESET.items():
            share.configure_group(self.call, GROUP, {"share.auto.offset.reset": reset})
            found = self.expect(lag_records=lag, available_records=lag, dead_letters_total=0)
        self.assertGreaterEqual(found["lag_seconds"], DAY_SECONDS)

    def test_backlog_without_workers_excludes_deleted_records(self) -> None:
        checked(self.hold(6).acknowledge((0, 0, [ACCEPT])))
        self.crash()
        self.expect(lag_records=5, available_records=5, acquired_records=0)
        topic = {"Name": TOPIC, "Partitions": [{"Offset": 4}]}
        checked(self.call("DeleteRecords", 2, Topics=[topic], TimeoutMs=30_000))
        self.expect(lag_records=2)

    def test_dead_letter_waits_until_its_topic_may_be_created(self) -> None:
        share.create_topic(self.call, "dlq.off", 1)
        share.configure_group(self.call, GROUP, {"errors.deadletterqueue.topic.name": "dlq.off"})
        member = self.hold(5)
        checked(member.acknowledge((0, 2, [ACCEPT, RELEASE, REJECT])))
        self.expect(available_records=1, acquired_records=2, archiving_records=1, lag_records=4)
        self.assertEqual(self.receive(member, 1), {1: 2})
        share.configure_group(self.call, GROUP, {"errors.deadletterqueue.topic.name": LETTERS})
        self.expect(archiving_records=0, dead_letters_total=1, redeliveries_total=1, lag_records=3)
        self.assertEqual(dead_letters(self.bootstrap, LETTERS), {(0, 2): 1})

    def test_record_that_validation_refuses_gets_a_letter_with_headers_only(self) -> None:
        validating = {**DEAD_LETTER_TOPIC, "confluent.value.schema.validation": "true"}
        share.create_topic(self.call, "dlq.validating", 1, validating)
        settings = {
            "errors.deadletterqueue.topic.name": "dlq.validating",
            "errors.deadletterqueue.copy.record.enable": "true",
        }
        share.configure_group(self.call, GROUP, settings)
        checked(self.hold(1).acknowledge((0, 0, [REJECT])))
        self.expect(archiving_records=0, dead_letters_total=1)
        (letter,) = committed.read_all(self.bootstrap, "dlq.validating", 1)
        self.assertIsNone(letter.value())


@beyond_kafka
class ClusterTest(ClusterCase):
    """Broker 1 coordinates the group, 2 leads its topic, and 3 leads the dead-letter topic."""

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.start_own_cluster({}, controller_kind="gneiss", kinds=3 * ["gneiss"])

    def expect(self, node: int, **wanted: int) -> None:
        def read() -> dict[str, float]:
            return share_metrics(page(self.cluster.brokers[node], "/metrics"))

        self.cluster.wait_for(lambda: wanted.items() <= read().items(), str(wanted))

    def test_lag_and_dead_letters_cross_brokers(self) -> None:
        cluster = self.cluster
        share.configure_group(cluster.ask, GROUP, {"errors.deadletterqueue.topic.name": LETTERS})
        share.configure_group(cluster.ask, GROUP, {"share.auto.offset.reset": "earliest"})
        topic_id = share.create_topic(cluster.ask, TOPIC, 1)
        share.create_topic(cluster.ask, LETTERS, 1, DEAD_LETTER_TOPIC)
        find = functools.partial(cluster.ask, "FindCoordinator", 6, CoordinatorKeys=[GROUP])
        cluster.wait_for(lambda: not share.errors(find()), "a coordinator")
        cluster.move_leader("__consumer_offsets", [1, 2, 3])
        cluster.move_leader(TOPIC, [2, 3, 1])
        cluster.move_leader(LETTERS, [3, 1, 2])
        address = cluster.brokers[2].place.address
        leader = self.enterContext(contextlib.closing(WireClient(address, "test"))).call
        cluster.wait_for(
            lambda: not share.errors(share.produce(leader, TOPIC, OLD_BATCH)), "the leader"
        )
        checked(share.produce(leader, TOPIC, records.batch(2 * [b"job"])))
        member = ShareMember(functools.partial(cluster.ask, node=1), GROUP, "m", topic_id)
        cluster.wait_for(lambda: member.poll_assignment(TOPIC), "an assignment")
        for reset, lag in LAG_BY_RESET.items():
            share.configure_group(leader, GROUP, {"share.auto.offset.reset": reset})
            self.expect(1, lag_records=lag)
        # Metadata arrive in order, so the leader then has the last setting too.
        share.create_topic(leader, "later", 1)
        cluster.wait_for(lambda: cluster.partitions("later", 2), "the leader's metadata")

        worker = ShareMember(leader, GROUP, "m", topic_id)
        cluster.wait_for(lambda: share.acquired(worker.fetch()), "records")
        checked(worker.acknowledge((0, 2, [REJECT, ACCEPT, REJECT])))
        self.expect(2, dead_letters_total=2, archiving_records=0)
        self.expect(1, lag_records=2)
        self.assertEqual(dead_letters(self.bootstrap, LETTERS), {(0, 0): 1, (0, 2): 1})
        self.reject_during_controlled_shutdown(leader, worker)

    def reject_during_controlled_shutdown(self, leader: share.Call, worker: ShareMember) -> None:
        """Broker 2 leads both topics, and waits for a controller that hangs."""
        cluster = self.cluster
        cluster.move_leader(LETTERS, [2, 3, 1])
        end = [{"Name": LETTERS, "Partitions": [{"Timestamp": -1}]}]

        def has_letters(count: int) -> bool:
            (topic,) = leader("ListOffsets", 7, ReplicaId=-1, Topics=end)["Topics"]
            return bool(topic["Partitions"][0]["Offset"] == count)

        cluster.wait_for(lambda: has_letters(2), "the new leader")
        checked(share.produce(leader, TOPIC, records.batch([b"job"])))
        cluster.wait_for(lambda: 5 in share.delivery_counts(worker.fetch()), "the record")
        for controller in cluster.controllers.values():
            controller.sleep()
            self.addCleanup(controller.wake)
        cluster.brokers[2].send_signal(signal.SIGTERM)
        self.await_log(cluster.brokers[2], "stopping signal=")
        checked(worker.acknowledge((5, 5, [REJECT])))
        cluster.wait_for(lambda: has_letters(3), "a dead letter")
