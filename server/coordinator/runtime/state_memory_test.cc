// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/runtime/state_memory.h"

#include <gtest/gtest.h>

#include "server/coordinator/runtime/deferred_loads.h"
#include "server/coordinator/runtime/shard_replay.h"
#include "server/testing/fake_partition_log.h"

namespace gneiss::server {
namespace {

TEST(StateMemoryTest, ALeaderOfAThirdAdmitsAThird) {
  CoordinatorPartitions partitions(StateKind::kGroups);
  StateCharge<StateKind::kMembers> members;
  members.Set(StateBytesMax() / 2);
  partitions.Set(4, 12);
  EXPECT_FALSE(AdmitState(StateKind::kMembers, StateGrowth::kExistingGroup, "g"));
  EXPECT_TRUE(AdmitState(StateKind::kMembers, StateGrowth::kReplacedMember, "g"));
  EXPECT_TRUE(AdmitState(StateKind::kTransactions, StateGrowth::kNewEntry, "t"));
  partitions.Set(12, 12);
  EXPECT_TRUE(AdmitState(StateKind::kMembers, StateGrowth::kNewEntry, "g"));
  partitions.Set(1, 50);
  EXPECT_EQ(FailoverStateBytes(), 10 * members.bytes());
}

TEST(StateMemoryTest, ATopicThatOthersLeadKeepsItsShareOfTheLimit) {
  CoordinatorPartitions offsets(StateKind::kGroups), transactions(StateKind::kTransactions);
  StateCharge<StateKind::kGroups> groups;
  groups.Set(StateBytesMax() / 2 + 1);
  offsets.Set(3, 3);
  EXPECT_TRUE(AdmitState(StateKind::kGroups, StateGrowth::kNewEntry, "g"));
  transactions.Set(0, 3);
  EXPECT_FALSE(AdmitState(StateKind::kGroups, StateGrowth::kNewEntry, "g"));
  offsets.Set(1, 4);
  transactions.Set(3, 3);  // not replicated
  EXPECT_EQ(FailoverStateBytes(), 4 * groups.bytes());
}

TEST(StateMemoryTest, AReplayBeyondTheLimitIsDroppedUnlessItsKindHasLittle) {
  testing::FakePartitionLog log(TopicPartition{"__state", PartitionId(0)});
  log.Put();
  const auto loads = [&log](StateKind kind, std::size_t bytes) {
    bool is_finished = false;
    const bool fits = ReplayIfItFits(
        log, {.kind = kind,
              .is_loading = [] { return true; },
              .add = [](const auto&) { return Status(); },
              .measure = [bytes] { return bytes; },
              .finish = [&](const Status& read) { is_finished = read.has_value(); }});
    EXPECT_EQ(fits, is_finished);
    return fits;
  };
  EXPECT_FALSE(loads(StateKind::kGroups, LoadedStateBytesMax()));
  EXPECT_TRUE(loads(StateKind::kGroups, LoadedStateBytesMax() - 1));
  StateCharge<StateKind::kGroups> groups;
  groups.Set(LoadedStateBytesMax());
  EXPECT_FALSE(loads(StateKind::kGroups, 1));
  EXPECT_TRUE(loads(StateKind::kTransactions, 1));
}

TEST(StateMemoryTest, ADeferredLoadIsRepeatedForFreedMemoryABackoffOrAClosedShard) {
  StateCharge<StateKind::kGroups> groups;
  groups.Set(LoadedStateBytesMax());
  DeferredLoads loads;
  bool is_loading = true;
  int attempts = 0;
  EXPECT_TRUE(loads.Add({[&] { return is_loading; },
                         [&] {
                           ++attempts;
                           return !is_loading;
                         }}));
  const TimePoint now = Clock::System().Now();
  EXPECT_TRUE(loads.Retry(now));
  EXPECT_TRUE(loads.Retry(now));
  EXPECT_EQ(attempts, 1);
  groups.Set(0);
  EXPECT_TRUE(loads.Retry(now));
  EXPECT_TRUE(loads.Retry(now + std::chrono::minutes(5)));
  EXPECT_EQ(attempts, 3);
  is_loading = false;
  EXPECT_FALSE(loads.Retry(now));
}

}  // namespace
}  // namespace gneiss::server
