# SPDX-License-Identifier: Apache-2.0
"""The coordinators' memory limit: new entries are refused, and existing ones keep working."""

import os
from unittest import mock

from coordinator_case import (
    GROUP_MAX_SIZE_REACHED,
    INVALID_COMMIT_OFFSET_SIZE,
    PARTITIONS,
    POLICY_VIOLATION,
    CoordinatorCase,
    CoordinatorClusterCase,
    long_name,
)
from harness import share
from harness.control import why_not_ready
from standalone_case import TOPIC, StandaloneCase, beyond_kafka


@beyond_kafka
class StateLimitTest(StandaloneCase, CoordinatorCase):
    launcher = ("prlimit", f"--rss={128 << 20}")
    settings = StandaloneCase.settings | {
        f"group.{kind}.{limit}session.timeout.ms": 600_000  # an expired member may be replaced
        for kind in ("consumer", "share", "streams")
        for limit in ("", "max.")
    }

    def setUp(self) -> None:
        super().setUp()
        share.create_topic(self.call, TOPIC, PARTITIONS)
        self.create_internal_topics()

    def test_groups_and_members(self) -> None:
        joins = (self.join_classic, self.join_consumer, self.join_share, self.join_streams)
        for join in joins:
            self.assertEqual(join(join.__name__), 0)
        self.assertEqual(self.commit("old"), 0)
        self.assertGreater(self.fill(self.commit, INVALID_COMMIT_OFFSET_SIZE), 400)
        for join in joins:
            self.assertEqual(join("new"), GROUP_MAX_SIZE_REACHED)
        self.assertEqual(self.commit("old", 1), 0)
        members = self.fill(lambda name: self.join_consumer("old", name), GROUP_MAX_SIZE_REACHED)
        self.assertGreater(members, 20)
        self.assertEqual(self.commit(long_name(0), 1), INVALID_COMMIT_OFFSET_SIZE)
        self.assertEqual(self.commit(long_name(0), 0, "x" * 1000), INVALID_COMMIT_OFFSET_SIZE)
        self.assertEqual(self.commit(long_name(0), 0, "short"), 0)
        for join in joins:
            self.assertEqual(join(join.__name__, "new"), GROUP_MAX_SIZE_REACHED)
        self.assertEqual(self.join_classic("join_classic"), 0)
        self.assertEqual(self.join_consumer("join_consumer"), 0)
        self.call(
            "ConsumerGroupHeartbeat", 1, GroupId="join_consumer", MemberId="m", MemberEpoch=-1
        )
        self.assertEqual(self.join_consumer("join_consumer", "restarted"), 0)
        self.assertEqual(self.init("another kind"), 0)
        self.assertEqual((self.folder / "broker.log").read_text().count("memory limit reached"), 1)

        self.crash()
        self.assertEqual(self.error("ListGroups", 4, StatesFilter=["Dead"]), 0)
        self.assertEqual(self.commit("new"), INVALID_COMMIT_OFFSET_SIZE)
        self.assertEqual(self.commit(long_name(0)), 0)
        self.call("DeleteGroups", 2, GroupsNames=[long_name(number) for number in range(100)])
        self.assertEqual(self.commit("new"), 0)

    def test_transactional_ids(self) -> None:
        self.assertGreater(self.fill(self.init, POLICY_VIOLATION), 400)
        self.crash()
        self.assertEqual(self.error("ListTransactions", 0, StateFilters=["Ongoing"]), 0)
        self.assertEqual(self.init("new"), POLICY_VIOLATION)
        self.assertEqual(self.init(long_name(0)), 0)
        self.assertEqual(self.commit("another kind"), 0)

    def test_share_partitions(self) -> None:
        groups = self.fill(lambda name: self.alter_share(name, 1), GROUP_MAX_SIZE_REACHED)
        self.assertLess(self.fill(self.alter_share, POLICY_VIOLATION), groups)
        self.crash()
        self.assertEqual(self.alter_share(long_name(0)), 0)


@beyond_kafka
class FailoverTest(CoordinatorClusterCase):
    """Each node admits 51 MB and loads 77 MB. A long name counts as 120 KB."""

    def setUp(self) -> None:
        limited = f"prlimit --rss={128 << 20} {os.environ['COMPAT_BROKER']}"
        with mock.patch.dict(os.environ, COMPAT_BROKER=limited):
            self.start_own_cluster({"auto.leader.rebalance.enable": "false"}, 3, "combined")
        self.addCleanup(self.doClassCleanups)
        super().setUp()
        self.nodes = list(self.cluster.brokers.values())
        share.create_topic(self.call, TOPIC, 1)
        self.create_internal_topics()
        self.cluster.wait_until_complete()

    def test_three_nodes_admit_what_one_can_hold(self) -> None:
        names = [name for name in map(long_name, range(600)) if self.commit(name) == 0]
        self.assertIn(len(names), range(400, 460))
        self.cluster.move_leader("__consumer_offsets", [1, 2, 3])
        self.assertEqual({self.commit(name) for name in names[:30]}, {0})
        self.assertEqual(self.commit("new"), INVALID_COMMIT_OFFSET_SIZE)

    def test_state_beyond_the_limit_waits_until_it_fits(self) -> None:
        self.restart(f"--set=gneiss.coordinator.memory.max.bytes={1 << 30}")
        names = list(map(long_name, range(1000)))
        self.assertEqual({*map(self.commit, names), *map(self.init, names[:500])}, {0})
        self.restart()
        self.assertTrue(any("does not fit" in node.log.read_text() for node in self.nodes))
        self.wait_until(lambda: not any(map(why_not_ready, self.nodes)), "the handback")
        self.assertEqual({*map(self.commit, names[:30]), *map(self.init, names[:30])}, {0})
        self.assertEqual(self.commit("new"), INVALID_COMMIT_OFFSET_SIZE)

    def restart(self, *flags: str) -> None:
        for node in self.nodes:
            node.stop()
            node.start(*flags)
            self.cluster.wait_until_complete()
