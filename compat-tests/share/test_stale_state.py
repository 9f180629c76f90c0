# SPDX-License-Identifier: Apache-2.0
"""Share state that no longer fits the log, the stored state or the group."""

import contextlib
import functools

from harness import records, share
from harness.cluster_case import ClusterCase
from harness.share import ACCEPT, ShareMember, checked
from harness.wire import WireClient
from standalone_case import GROUP, TOPIC, RawMemberCase, beyond_kafka


@beyond_kafka
class StaleStateTest(RawMemberCase):
    def reset(self, offset: int) -> None:
        topics = [{"TopicName": TOPIC, "Partitions": [{"StartOffset": offset}]}]
        checked(self.call("AlterShareGroupOffsets", 0, GroupId=GROUP, Topics=topics))

    def hang(self) -> ShareMember:
        """Its membership ends but not its session. It has accepted 0 to 3, and holds 4."""
        member = self.hold(5)
        checked(member.acknowledge((0, 3, [ACCEPT])))
        checked(member.heartbeat(MemberEpoch=-1))
        return member

    def test_reset_beside_a_hung_worker_takes_effect(self) -> None:
        self.hang()
        self.reset(1)
        self.assertEqual(sorted(self.receive(self.join(), 4)), [1, 2, 3, 4])

    def test_reset_reaches_a_worker_that_returns_with_its_session(self) -> None:
        member = self.hang()
        self.reset(1)
        self.assertEqual(sorted(self.receive(member, 4)), [1, 2, 3, 4])

    def test_copy_from_a_deleted_group_is_fenced(self) -> None:
        hung = self.hang()
        checked(self.call("DeleteGroups", 2, GroupsNames=[GROUP]))
        member = self.join()
        self.assertTrue(share.errors(hung.acknowledge((4, 4, [ACCEPT]))))
        self.assertEqual(len(self.receive(member, 5)), 5)

    def test_reset_forward_is_no_truncation(self) -> None:
        self.hang()
        self.crash()
        self.produce(5)
        self.wait_until(lambda: share.lags(self.call, GROUP) == [6], "the coordinators")
        self.reset(8)
        self.crash()
        self.assertEqual(sorted(self.receive(self.join(), 2)), [8, 9])

    def test_lost_state_starts_again_and_is_logged(self) -> None:
        self.hang()
        topics = [{"TopicId": self.topic_id, "Partitions": [{}]}]
        checked(self.call("DeleteShareGroupState", 0, GroupId=GROUP, Topics=topics))
        self.crash()
        self.assertEqual(len(self.receive(self.join(), 5)), 5)
        self.assertRegex(self.broker.log_tail(), f"is lost.* group={GROUP} partition={TOPIC}-0")


@beyond_kafka
class UncleanElectionTest(ClusterCase):
    """Broker 1 has both coordinators; 2 and 3 have the topic."""

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        settings = {"min.insync.replicas": 1, "unclean.leader.election.enable": "true"}
        cls.start_own_cluster(settings, controller_kind="gneiss", kinds=3 * ["gneiss"])

    def produce_on(self, node: int, count: int) -> None:
        call = functools.partial(self.cluster.ask, node=node)
        batch = records.batch(count * [b"job"])
        self.cluster.wait_for(
            lambda: not share.errors(share.produce(call, TOPIC, batch)), "a leader"
        )

    def accept_on(self, node: int, topic_id: str, first: int, last: int) -> None:
        with contextlib.closing(
            WireClient(self.cluster.brokers[node].place.address, "t")
        ) as client:
            member = ShareMember(client.call, GROUP, "m", topic_id)
            found = self.cluster.wait_for(lambda: share.delivery_counts(member.fetch()), "records")
            self.assertEqual(found, dict.fromkeys(range(first, last + 1), 1))
            checked(member.acknowledge((first, last, [ACCEPT])))

    def test_records_at_reused_offsets_count_as_lag_and_are_delivered(self) -> None:
        cluster = self.cluster
        call = functools.partial(cluster.ask, node=1)
        share.configure_group(call, GROUP, {"share.auto.offset.reset": "earliest"})
        for name, nodes in (("__consumer_offsets", [1]), (share.STATE_TOPIC, [1]), (TOPIC, [2, 3])):
            topic = {
                "Name": name,
                "NumPartitions": -1,
                "ReplicationFactor": -1,
                "Assignments": [{"BrokerIds": nodes}],
            }
            topic_id = checked(call("CreateTopics", 7, Topics=[topic]))["Topics"][0]["TopicId"]
        member = ShareMember(call, GROUP, "m", topic_id)
        cluster.wait_for(lambda: member.poll_assignment(TOPIC), "an assignment")
        self.produce_on(2, 10)
        cluster.brokers[3].stop()
        self.produce_on(2, 90)
        self.accept_on(2, topic_id, 0, 99)
        cluster.brokers[2].stop()
        cluster.brokers[3].start()
        self.produce_on(3, 100)
        cluster.wait_for(lambda: share.lags(call, GROUP) == [100], "a lag of 100")
        self.accept_on(3, topic_id, 10, 109)
        self.assertEqual(share.lags(call, GROUP), [0])
