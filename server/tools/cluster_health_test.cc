// SPDX-License-Identifier: Apache-2.0
#include "server/tools/cluster_health.h"

#include <gtest/gtest.h>

namespace gneiss::tools {
namespace {

class ClusterHealthTest : public testing::Test {
 protected:
  ClusterHealthTest() {
    for (const std::int32_t id : {1, 2, 3, 4}) state_.brokers[id] = {Liveness::kUp};
    partition_ = {.leader = 1, .replicas = {1, 2, 3}, .isr = {1, 2, 3}, .min_isr = 2};
  }

  std::string Stop(const NodeSet& nodes, Unreplicated unreplicated = Unreplicated::kProtect) {
    return FindingsText(FindStopObstacles(state_, quorum_, nodes, unreplicated));
  }
  std::string Problems() { return FindingsText(FindProblems(state_, quorum_)); }
  std::string Sole(std::int32_t id) { return FindingsText(FindSoleReplicas(state_, id)); }

  ClusterState state_;
  PartitionState& partition_ = state_.partitions[{"t", 0}];
  ControllerQuorum quorum_{7, {7, 8, 9}, {7, 8, 9}};
};

TEST_F(ClusterHealthTest, AStopMustLeaveMinInsyncReplicas) {
  EXPECT_EQ(Stop({1, 4}), "");
  EXPECT_EQ(Stop({1, 2}), "Would be under min.insync.replicas: t-0\n");
  EXPECT_EQ(Stop({1, 2, 3}), "Would be offline: t-0\n");
  partition_.isr = {1, 2};
  EXPECT_NE(Stop({2}, Unreplicated::kIgnore), "");
  EXPECT_EQ(Stop({3}), "");
}

TEST_F(ClusterHealthTest, DamagedAndOfflineReplicasAreProblemsAndProtectNothing) {
  partition_.damaged = {2};
  partition_.offline = {3};
  EXPECT_EQ(Problems(),
            "Damaged replicas on broker 2 (if they stay so, see gneiss repair): t-0\n"
            "Offline replicas on broker 3 (see its log): t-0\n");
  EXPECT_EQ(Stop({1}), "Would be offline: t-0\n");
  EXPECT_EQ(Sole(1), "No other in-sync replica: t-0\n");
}

TEST_F(ClusterHealthTest, AnUnreachableBrokerDoesNotCountAsInSync) {
  state_.brokers[2].liveness = Liveness::kUnreachable;
  EXPECT_NE(Stop({1}), "");
  EXPECT_EQ(Problems(), "Brokers that are unreachable: 2\n");
}

TEST_F(ClusterHealthTest, AStopMustLeaveAMajorityOfVoters) {
  EXPECT_EQ(Stop({7}), "");
  EXPECT_NE(Stop({7, 8}), "");
  quorum_.voters.insert(10);
  EXPECT_EQ(Stop({7}), "The quorum would have no majority without these voters: 7, 10\n");
  EXPECT_EQ(Stop({1, 10}), "");
}

TEST_F(ClusterHealthTest, EveryReplicaOfAnOfflinePartitionIsNeeded) {
  partition_.leader = -1;
  partition_.isr = {1};
  EXPECT_EQ(Problems(), "Offline partitions: t-0\n");
  EXPECT_NE(Stop({3}), "");
  EXPECT_EQ(Sole(3), "No other in-sync replica: t-0\n");
  EXPECT_EQ(Stop({4}) + Sole(4), "");
}

TEST_F(ClusterHealthTest, ASingleReplicaIsHealthyButProtected) {
  EXPECT_EQ(Sole(1), "");
  partition_.replicas = partition_.isr = {1};
  EXPECT_EQ(Problems(), "");
  EXPECT_NE(Stop({1}), "");
  EXPECT_EQ(Stop({1}, Unreplicated::kIgnore), "");
  EXPECT_EQ(Sole(1), "No other replica: t-0\n");
}

TEST_F(ClusterHealthTest, AReplicaThatIsBeingAddedIsNotMissing) {
  partition_.replicas.push_back(4);
  EXPECT_EQ(Problems(), "Under-replicated partitions: t-0\n");
  partition_.adding = {4};
  EXPECT_EQ(Problems(), "");
}

TEST_F(ClusterHealthTest, AMoveIsNotCancelledIfTheIsrNeedsItsNewReplicas) {
  partition_.adding = {4, 5};
  for (const auto& [isr, is_safe] :
       std::map<Replicas, bool>{{{1}, true}, {{1, 2, 4}, true}, {{1, 4}, false}, {{4}, false}}) {
    partition_.isr = isr;
    EXPECT_EQ(IsSafeToCancel(partition_), is_safe) << testing::PrintToString(isr);
  }
  EXPECT_FALSE(IsSafeToCancel({.replicas = {1, 4}, .adding = {4}}));
}

}  // namespace
}  // namespace gneiss::tools
