# SPDX-License-Identifier: Apache-2.0
"""Three combined nodes lose processes, links and disks under acks=all load."""

import contextlib
import os
import pathlib
import shutil
import tempfile
import time
from collections.abc import Callable, Collection

from harness.cluster import SETTLE_SECONDS, Cluster, links
from harness.cluster_case import ClusterCase
from harness.control import why_not_ready
from harness.disks import State
from harness.nodes import Node, kill_together, stop_together
from operations import create_with_retries, delete_with_retries
from test_failover import FailoverCase

ENDLESS_SESSION_MS = 10 * SETTLE_SECONDS * 1000
ELECTION_SECONDS = 2.5  # longer than any election timeout


class QuorumCase(FailoverCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.start_own_cluster({}, 3, "combined", kinds=[])

    def active_first(self) -> list[Node]:
        active = self.cluster.active_controller()
        return sorted(self.cluster.everyone(), key=lambda node: node.id != active)

    def voter_directories(self) -> dict[int, str]:
        voters = self.cluster.describe_quorum()["CurrentVoters"]
        return {one["ReplicaId"]: one["ReplicaDirectoryId"] for one in voters}

    def assert_serves(self, through: Collection[Node] = ()) -> str:
        """The quorum commits and records are acknowledged. Returns a new topic."""
        topic = self.unique(f"topic-{time.monotonic_ns()}")
        create_with_retries(self.cluster, topic, through)
        self.records.wait_for_progress()
        return topic

    def assert_recovers(self, *topics: str) -> None:
        """Once the fault is over all nodes vote, are in sync and know these topics."""
        self.cluster.mend()
        self.assert_serves()
        self.cluster.wait_until_complete()
        for node in self.cluster.brokers:
            known = {one["Name"] for one in self.cluster.metadata(node)["Topics"]}
            self.assertLessEqual(set(topics), known)

    def assert_stays(self, condition: Callable[[], object]) -> None:
        end = time.monotonic() + ELECTION_SECONDS
        while time.monotonic() < end:
            self.assertTrue(condition())
            time.sleep(0.1)


class FencingTest(QuorumCase):
    """No session expires in these tests."""

    @classmethod
    def setUpClass(cls) -> None:
        cls.start_own_cluster({"broker.session.timeout.ms": ENDLESS_SESSION_MS}, 3, "combined", [])

    def test_a_killed_node_is_fenced_at_once_whether_or_not_it_was_the_active_one(self) -> None:
        for position in (0, 1):
            node = self.active_first()[position]
            node.kill()
            self.say(f"node {node.id} killed, went on in {self.records.wait_for_progress():.1f} s")
            self.assert_recovers(self.assert_serves())
        self.finish()

    def test_a_pause_within_the_session_fences_nobody(self) -> None:
        def fencings() -> list[int]:
            return [one.log.read_bytes().count(b"broker fenced") for one in self.cluster.everyone()]

        before = fencings()
        for position in (0, 1):
            self.active_first()[position].sleep()
            time.sleep(ELECTION_SECONDS)  # the fault
            self.assert_recovers()
        self.assertEqual(fencings(), before)
        self.finish()


class ProcessesTest(QuorumCase):
    def test_each_node_is_killed_in_turn(self) -> None:
        for node in self.active_first():
            node.kill()
            self.assert_recovers(self.assert_serves())
        self.finish()

    def test_all_are_killed_at_once(self) -> None:
        topic = self.assert_serves()
        kill_together(self.cluster.everyone())
        self.assert_recovers(topic)
        self.finish()

    def test_all_are_stopped_at_once(self) -> None:
        topic, began = self.assert_serves(), time.monotonic()
        stop_together(self.cluster.everyone())
        self.say(f"all had stopped after {time.monotonic() - began:.1f} s")
        self.assert_recovers(topic)
        self.finish()

    def test_a_paused_active_controller_is_replaced_and_follows_when_it_resumes(self) -> None:
        paused, *others = self.active_first()
        paused.sleep()
        self.assert_recovers(self.assert_serves(others))
        self.finish()


class LinksTest(QuorumCase):
    def test_an_isolated_active_controller_commits_nothing(self) -> None:
        isolated, *others = self.active_first()
        self.cluster.network.cut(links(isolated.id, self.cluster.controllers))
        lost = {"Name": self.unique("lost"), "NumPartitions": 1, "ReplicationFactor": 1}
        with contextlib.suppress(ConnectionError):
            response = self.cluster.ask_controller("CreateTopics", 7, isolated.id, Topics=[lost])
            self.assertNotEqual(response["Topics"][0]["ErrorCode"], 0)
        self.assert_recovers(self.assert_serves(others))
        self.assertEqual(self.cluster.partitions(str(lost["Name"]), isolated.id), {})
        self.finish()

    def test_an_isolated_follower_causes_no_election_when_it_returns(self) -> None:
        *others, isolated = self.active_first()
        epoch = self.cluster.describe_quorum()["LeaderEpoch"]
        self.cluster.network.cut(links(isolated.id, self.cluster.controllers))
        self.assert_recovers(self.assert_serves(others))
        self.assertEqual(self.cluster.describe_quorum()["LeaderEpoch"], epoch)
        self.finish()

    def test_an_active_controller_that_sends_but_does_not_receive_is_replaced(self) -> None:
        active, *others = self.active_first()
        self.cluster.network.cut([(one.id, active.id) for one in others])
        self.assert_recovers(self.assert_serves(others))
        self.finish()

    def test_one_cut_link_leaves_a_majority(self) -> None:
        active, connected, other = self.active_first()
        self.cluster.network.cut(links(active.id, [other.id]))
        self.assert_recovers(self.assert_serves([connected]))
        self.finish()


class DisksTest(QuorumCase):
    def test_each_node_in_turn_gets_an_empty_disk_and_votes_again(self) -> None:
        topic = self.assert_serves()
        for node in self.active_first():
            before = self.voter_directories()
            node.kill()
            self.cluster.replace_disk(node)
            self.assert_recovers(topic)
            after = self.voter_directories()
            self.assertNotEqual(after.pop(node.id), before.pop(node.id))
            self.assertEqual(after, before)
        self.finish()

    def test_all_are_killed_and_the_leader_returns_empty_first_or_last(self) -> None:
        for is_first in (True, False):
            empty = self.cluster.brokers[self.cluster.leader(self.records.topic)]
            one, other = (node for node in self.cluster.everyone() if node is not empty)
            kill_together(self.cluster.everyone())
            self.cluster.replace_disk(empty)
            if is_first:
                empty.start()
            one.start()
            self.cluster.start_and_wait(other)
            self.assert_recovers()
        self.finish()

    def test_the_old_disk_of_a_replaced_voter_is_mounted_again(self) -> None:
        self.return_with_old_data(shutil.move)

    def test_a_voter_is_rolled_back_to_a_copy_of_its_volume(self) -> None:
        self.return_with_old_data(shutil.copytree)

    def return_with_old_data(self, keep: Callable[[pathlib.Path, pathlib.Path], object]) -> None:
        node = self.active_first()[0]
        data, old = node.place.folder / "data", node.place.folder / "old-disk"
        node.stop()
        keep(data, old)
        self.assert_recovers()
        topic = self.assert_serves()
        node.kill()
        self.cluster.replace_disk(node)
        old.rename(data)
        self.assert_recovers(topic)
        next(one for one in self.active_first() if one is not node).kill()  # its vote is needed
        self.assert_recovers(self.assert_serves())
        self.finish()


class FullDisksTest(QuorumCase):
    def fill_disks(self, state: State) -> contextlib.ExitStack:
        disks = [self.cluster.fit_disk(node) for node in self.cluster.everyone()]
        self.topic = self.assert_serves()
        full = contextlib.ExitStack()
        for disk in disks:
            full.enter_context(disk.being(state))
        return full

    def test_a_topic_can_be_deleted_when_all_disks_are_full(self) -> None:
        with self.fill_disks(State.FULL_UNTIL_FREED):
            delete_with_retries(self.cluster, self.topic)
        self.assert_recovers()
        self.finish()

    def test_voters_that_cannot_write_commit_nothing_and_resume_without_a_restart(self) -> None:
        with self.fill_disks(State.FULL), contextlib.suppress(ConnectionError):
            active = self.cluster.active_controller()
            response = self.cluster.ask_controller(
                "DeleteTopics", 5, active, TopicNames=[self.topic], TimeoutMs=2000
            )
            self.assertNotEqual(response["Responses"][0]["ErrorCode"], 0)
        self.assertTrue(all(node.running for node in self.cluster.everyone()))
        self.assert_recovers()
        self.finish()


class LostMajorityTest(QuorumCase):
    def test_two_empty_nodes_form_no_quorum_until_the_survivor_starts_one(self) -> None:
        topic = self.assert_serves()
        survivor, *wiped = self.active_first()
        kill_together(wiped)
        for node in wiped:
            self.cluster.replace_disk(node)
            node.start()
        self.cluster.wait_for(lambda: not self.cluster.has_active_controller(), "a resignation")
        self.assert_stays(lambda: not self.cluster.has_active_controller())
        self.assertTrue(all(why_not_ready(node) for node in wiped))
        kill_together(self.cluster.everyone())
        survivor.start("--found")
        self.assert_recovers(topic)
        self.finish()


class BootstrapTest(ClusterCase):
    def setUp(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"]))
        self.cluster = Cluster(
            pathlib.Path(folder), [], cluster_id=None, controller_kind="combined"
        )
        self.addCleanup(self.cluster.end)

    def test_two_of_three_say_whom_they_wait_for(self) -> None:
        *early, late = self.cluster.everyone()
        late.place.set_up(False)
        for node in early:
            node.start()

        def all_name_it() -> bool:
            self.assertTrue(all(node.running for node in early))
            return all(
                any(
                    "waiting for" in line and late.place.controller.relay in line
                    for line in node.log.read_text().splitlines()
                )
                for node in early
            )

        self.cluster.wait_for(all_name_it, lambda: f"a log line: {early[0].log_tail()}")
        self.assertFalse(self.cluster.has_active_controller())
        self.assertIn("waiting for", why_not_ready(early[0]))
        early[0].stop()
        self.cluster.mend()
        self.cluster.wait_until_complete()
        ids = {self.cluster.metadata(node)["ClusterId"] for node in self.cluster.brokers}
        self.assertEqual(len(ids), 1)
