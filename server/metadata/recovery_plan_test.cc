// SPDX-License-Identifier: Apache-2.0
#include "server/metadata/recovery_plan.h"

#include <vector>

#include <gtest/gtest.h>

#include "server/metadata/lost_replicas.h"
#include "server/testing/fake_metadata.h"

namespace gneiss::server {
namespace {

// An offline partition on brokers 1 to 3. Broker 1, its last leader, has a new disk.
class RecoveryPlanTest : public ::testing::Test {
 protected:
  RecoveryPlanTest() {
    for (const int id : {1, 2, 3}) {
      partition_.replicas.emplace_back(id);
      partition_.directories.push_back(metadata_.RegisterWithNewDisk(id));
    }
    partition_.last_known_elr = {BrokerId(1)};
    metadata_.RegisterWithNewDisk(1);
  }

  // {last epoch or -1, log end offset} of each replica.
  int Longest(const std::vector<std::pair<int, int>>& ends) const {
    std::vector<ReplicaLogEnd> logs;
    for (const auto& [epoch, end] : ends) {
      logs.push_back({partition_.replicas[logs.size()], Offset(end),
                      epoch < 0 ? std::nullopt : std::optional(LeaderEpoch(epoch))});
    }
    return LongestLog(*metadata_.image(), partition_, logs).value();
  }
  std::optional<BrokerId> Awaited() const { return AwaitedInVain(*metadata_.image(), partition_); }

  testing::FakeMetadata metadata_;
  PartitionImage partition_;
};

TEST_F(RecoveryPlanTest, NothingIsRecoveredWhileAnEligibleReplicaHasItsDisk) {
  EXPECT_EQ(Awaited(), BrokerId(1));
  partition_.eligible_leader_replicas = {BrokerId(1), BrokerId(2)};
  EXPECT_EQ(Awaited(), std::nullopt);
}

TEST_F(RecoveryPlanTest, AnUnassignedOrLostDirectoryIsNotAReplacedOne) {
  for (const Uuid& directory : {Uuid(), kLostDirectory}) {
    partition_.directories[0] = directory;
    EXPECT_EQ(Awaited(), std::nullopt);
  }
}

TEST_F(RecoveryPlanTest, ALaterEpochWinsOverADivergedLogWithMoreRecords) {
  EXPECT_EQ(Longest({{-1, 0}, {4, 900}, {5, 500}}), 3);
  EXPECT_EQ(Longest({{-1, 0}, {5, 499}, {5, 500}}), 3);
}

TEST_F(RecoveryPlanTest, OffsetsDecideWhereABrokerReportsNoEpoch) {
  EXPECT_EQ(Longest({{-1, 0}, {5, 499}, {-1, 500}}), 3);
  EXPECT_EQ(Longest({{-1, 100}, {4, 900}, {5, 500}}), 3) << "known epochs still count";
}

TEST_F(RecoveryPlanTest, TheReplacedReplicaActsWhereNoLastLeaderIsKnown) {
  partition_.last_known_elr = {BrokerId(-1)};
  EXPECT_EQ(Awaited(), BrokerId(1));
  partition_.last_known_elr.clear();
  EXPECT_EQ(Awaited(), BrokerId(1));
}

TEST_F(RecoveryPlanTest, ARestoredSnapshotLeadsOnlyIfItIsLongerThanAllOthers) {
  EXPECT_EQ(Longest({{5, 500}, {5, 500}, {5, 500}}), 2);
  EXPECT_EQ(Longest({{5, 501}, {5, 500}, {5, 500}}), 1);
}

}  // namespace
}  // namespace gneiss::server
