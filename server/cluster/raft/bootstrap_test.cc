// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/offline_store.h"
#include "server/cluster/raft/stored_state.h"
#include "server/cluster/raft/testing/raft_fixture.h"

namespace gneiss::server {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using RaftBootstrapTest = RaftFixture;

TEST_F(RaftBootstrapTest, NeedsAllInitialVotersAndNamesTheMissingOne) {
  ASSERT_TRUE(cluster_.Start(1));
  ASSERT_TRUE(cluster_.Start(2));
  EXPECT_FALSE(AwaitReady());
  EXPECT_THAT(StatusOf(1).waiting_for, HasSubstr("waiting for 3@node-3:3 (Connection refused)"));
  ASSERT_TRUE(cluster_.Start(3));
  ASSERT_TRUE(AwaitReady(200ms));
  EXPECT_TRUE(Uuid::Parse(StatusOf(1).cluster_id));
  EXPECT_EQ(StatusOf(1).cluster_id, StatusOf(3).cluster_id);
}

TEST_F(RaftBootstrapTest, ASoleVoterLeadsAtOnceAndSurvivesAPowerCut) {
  cluster_.options(1).voters = {{BrokerId(1), RaftTestCluster::AddressOf(1)}};
  ASSERT_TRUE(cluster_.Start(1));
  ASSERT_TRUE(AwaitReady(0ms));
  Commit("a");
  cluster_.store(1).CutPower();
  Restart(1);
  ASSERT_TRUE(AwaitReady(0ms));
  EXPECT_THAT(ValuesOf(1), ElementsAre("a"));

  cluster_.Kill(1);
  cluster_.store(1).is_corrupt = true;
  EXPECT_FALSE(cluster_.Start(1));
  EXPECT_FALSE(cluster_.store(1).was_set_aside);
}

TEST_F(RaftBootstrapTest, BootstrapServersStandForTheInitialVoters) {
  for (const int node : {1, 2, 3, 4}) {
    RaftOptions& options = cluster_.options(node);
    for (const auto& [id, address] : std::exchange(options.voters, {})) {
      options.bootstrap_servers.push_back(address);
    }
  }
  StartAll();
  EXPECT_THAT(Voters(), ElementsAre(1, 2, 3));
  cluster_.options(4).bootstrap_servers = {RaftTestCluster::AddressOf(follower())};
  cluster_.options(4).auto_join = true;
  ASSERT_TRUE(cluster_.Start(4));
  ASSERT_TRUE(AwaitReady());
  EXPECT_THAT(Voters(), ElementsAre(1, 2, 3, 4));
}

TEST_F(RaftBootstrapTest, BootstrapServersBecomeVotersOfASeededQuorum) {
  for (const int node : {1, 2, 3}) {
    RaftOptions& options = cluster_.options(node);
    for (const auto& [id, address] : std::exchange(options.voters, {})) {
      options.bootstrap_servers.push_back(address);
    }
  }
  const RaftSnapshot snapshot = SnapshotBuilder(Offset(4), LeaderEpoch(1), 0).Finish();
  ASSERT_TRUE(SeedQuorumStore(cluster_.store(1),
                              {.node_id = BrokerId(1), .cluster_id = "c", .snapshot = snapshot}));
  StartAll();
  EXPECT_THAT(Voters(), ElementsAre(1, 2, 3));
}

TEST_F(RaftBootstrapTest, ABootstrapServerDecidesItselfWhetherItVotes) {
  for (const int node : {1, 2, 3}) {
    RaftOptions& options = cluster_.options(node);
    for (const auto& [id, address] : std::exchange(options.voters, {})) {
      options.bootstrap_servers.push_back(address);
    }
  }
  cluster_.options(3).joins_as_observer = true;
  const RaftSnapshot snapshot = SnapshotBuilder(Offset(4), LeaderEpoch(1), 0).Finish();
  ASSERT_TRUE(SeedQuorumStore(cluster_.store(1),
                              {.node_id = BrokerId(1), .cluster_id = "c", .snapshot = snapshot}));
  StartAll();
  cluster_.Run(std::chrono::seconds(5));
  EXPECT_THAT(Voters(), ElementsAre(1, 2));
}

TEST_F(RaftBootstrapTest, AWipedSoleInitialVoterRejoinsTheGrownQuorum) {
  for (const int node : {1, 2, 3}) {
    RaftOptions& options = cluster_.options(node);
    for (const auto& [id, address] : options.voters) options.bootstrap_servers.push_back(address);
    options.voters = {{BrokerId(1), RaftTestCluster::AddressOf(1)}};
    options.auto_join = true;
  }
  StartAll();
  Commit("a");
  Wipe(1);
  ASSERT_TRUE(AwaitReady());
  EXPECT_THAT(ValuesOf(1), ElementsAre("a"));
}

TEST_F(RaftBootstrapTest, ANameThatMayStandForAllNodesDoesNotBootstrap) {
  cluster_.options(1).voters.clear();
  cluster_.options(1).bootstrap_servers = {RaftTestCluster::AddressOf(1)};
  cluster_.options(1).address.host = "pod-1";
  ASSERT_TRUE(cluster_.Start(1));
  EXPECT_FALSE(AwaitReady());
}

TEST_F(RaftBootstrapTest, OnlyTheNodeWithAnotherClusterIdFails) {
  cluster_.options(1).cluster_id = cluster_.options(2).cluster_id = "ours";
  cluster_.options(3).cluster_id = "other";
  ASSERT_TRUE(cluster_.StartAll());
  EXPECT_FALSE(AwaitReady());
  EXPECT_THAT(cluster_.voter(3).failure().value().detail, HasSubstr("ours, not other"));
  cluster_.options(3).cluster_id = "";
  Restart(3);
  ASSERT_TRUE(AwaitReady());
  EXPECT_EQ(StatusOf(3).cluster_id, "ours");
}

TEST_F(RaftBootstrapTest, RefusesTheStoreOfAnotherNodeOrCluster) {
  StartAll();
  cluster_.Kill(1);
  cluster_.options(1).cluster_id = "other";
  EXPECT_THAT(cluster_.Start(1).error().detail, HasSubstr("belongs to the cluster"));
  cluster_.store(1) = cluster_.store(2);
  EXPECT_THAT(cluster_.Start(1).error().detail, HasSubstr("belongs to node 2"));
}

TEST_F(RaftBootstrapTest, ANodeWithEarlierDataPreventsABootstrap) {
  cluster_.options(2).may_bootstrap = false;
  ASSERT_TRUE(cluster_.StartAll());
  EXPECT_FALSE(AwaitReady());
  cluster_.options(2).may_bootstrap = cluster_.store(2).was_set_aside = true;
  Restart(2);
  EXPECT_FALSE(AwaitReady());
  EXPECT_THAT(StatusOf(2).waiting_for, HasSubstr("--found"));
}

TEST_F(RaftBootstrapTest, APromiseIsNeverChanged) {
  cluster_.network().cut = {{2, 3}, {3, 2}};
  ASSERT_TRUE(cluster_.StartAll());
  cluster_.Run(1s);
  ASSERT_FALSE(LoadStoredState(cluster_.store(1))->identity->quorum_id.IsZero());
  Wipe(3);
  cluster_.network().cut.clear();
  EXPECT_FALSE(AwaitReady());
  EXPECT_TRUE(std::ranges::any_of(std::vector{1, 2, 3}, [&](int node) {
    return cluster_.voter(node).failure() && StatusOf(node).waiting_for.contains("delete quorum/");
  }));
}

TEST_F(RaftBootstrapTest, TwoWipedVotersWaitUntilTheSurvivorIsSeeded) {
  StartAll();
  Commit("a");
  const int survivor = leader();  // the others begin to join before it steps down
  for (const int node : {1, 2, 3}) {
    if (node != survivor) Wipe(node);
  }
  EXPECT_FALSE(AwaitReady());
  EXPECT_THAT(StatusOf(survivor).waiting_for, HasSubstr("lost its metadata log"));

  cluster_.Kill(survivor);
  const StoredQuorum stored = ReadQuorumStore(cluster_.store(survivor)).value().value();
  EXPECT_EQ(stored.high_watermark, Offset(4));
  EXPECT_EQ(stored.voters.size(), 3U);
  SnapshotBuilder snapshot(Offset(4), stored.epoch, 0);
  snapshot.Add(RecordValuesIn(stored.batches.back().data).at(0));
  ASSERT_TRUE(SeedQuorumStore(cluster_.store(survivor), {.node_id = stored.node_id,
                                                         .cluster_id = stored.cluster_id,
                                                         .snapshot = snapshot.Finish(),
                                                         .epoch = stored.epoch + 1000}));
  StartAll();
  EXPECT_THAT(Voters(), ElementsAre(1, 2, 3));
  EXPECT_THAT(ValuesOf(follower()), ElementsAre("a"));
  EXPECT_GT(StatusOf(1).leader.epoch, stored.epoch + 1000);
}

}  // namespace
}  // namespace gneiss::server
