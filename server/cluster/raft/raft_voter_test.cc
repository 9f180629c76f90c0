// SPDX-License-Identifier: Apache-2.0
#include <random>
#include <set>

#include "server/cluster/raft/committed_log.h"
#include "server/cluster/raft/raft_peers.h"
#include "server/cluster/raft/testing/raft_fixture.h"
#include "server/cluster/raft/voters_records.h"

namespace gneiss::server {
namespace {

using namespace std::chrono_literals;
using protocol::ErrorCode;
using ::testing::ElementsAre;

class RaftVoterTest : public RaftFixture {
 protected:
  void SetUp() override { StartAll(); }

  ErrorCode AddVoter(int node, Uuid directory_id = {}) {
    protocol::AddRaftVoterRequest request;
    request.cluster_id = StatusOf(leader()).cluster_id;
    request.timeout_ms = 3000;
    request.voter_id = node;
    request.voter_directory_id = directory_id;
    request.listeners.emplace_back().name = "CONTROLLER";
    return protocol::ErrorCodeFromWire(
        Call<protocol::AddRaftVoterResponse>(leader(), request).error_code);
  }
  ErrorCode RemoveVoter(int node, Uuid directory_id = {}) {
    const protocol::RemoveRaftVoterRequest request{std::nullopt, node, directory_id};
    return protocol::ErrorCodeFromWire(
        Call<protocol::RemoveRaftVoterResponse>(leader(), request).error_code);
  }
};

TEST_F(RaftVoterTest, AppendsOfOneFlushShareOneSync) {
  const int before = cluster_.store(follower()).sync_count;
  const std::vector<std::string> values{"a", "b"};
  for (int i = 0; i < 50; ++i) ASSERT_TRUE(cluster_.voter(leader()).Append(values));
  cluster_.Settle();
  EXPECT_EQ(ValuesOf(follower()).size(), 100U);
  EXPECT_EQ(cluster_.store(follower()).sync_count, before + 1);
  EXPECT_EQ(cluster_.voter(leader()).uncommitted_bytes(), 0U);
  EXPECT_EQ(cluster_.voter(follower()).Append(values).error().code, Errc::kNotLeader);
}

TEST_F(RaftVoterTest, ACopyOfAVoterAtAnotherAddressDoesNotVoteForIt) {
  constexpr int kCopy = 9;
  const int active = leader();
  cluster_.Run(1s);
  cluster_.store(kCopy) = cluster_.store(follower());
  cluster_.options(kCopy) = cluster_.options(follower());
  ASSERT_TRUE(cluster_.Start(kCopy));
  cluster_.Run(2s);
  EXPECT_THAT(StatusOf(kCopy).waiting_for, ::testing::HasSubstr("to reach this node at"));
  cluster_.Kill(active % 3 + 1);
  cluster_.Kill(active);
  EXPECT_FALSE(cluster_.RunUntil([&] { return cluster_.leader().has_value(); }));
}

TEST_F(RaftVoterTest, AKilledLeaderIsReplacedWithoutAnElectionTimeout) {
  for (int round = 0; round < 10; ++round) {
    const int killed = leader();
    cluster_.Kill(killed);
    ASSERT_TRUE(AwaitReady(400ms));
    EXPECT_TRUE(StatusOf(leader()).nodes.at(static_cast<std::size_t>(killed - 1)).is_refusing);
    const RaftLeader elected = StatusOf(leader()).leader;
    StartAll();
    cluster_.Run(2s);
    EXPECT_EQ(StatusOf(leader()).leader, elected);
  }
}

TEST_F(RaftVoterTest, AClosedConnectionIsEnoughUnlessItComesBack) {
  const int old = leader();
  const auto report = [&](RaftLinkEvent event) {
    for (const int node : {old % 3 + 1, (old + 1) % 3 + 1}) {
      cluster_.voter(node).OnLinkEvent(RaftTestCluster::AddressOf(old), event, "");
    }
  };
  report(RaftLinkEvent::kClosed);
  cluster_.Run(40ms);
  report(RaftLinkEvent::kConnected);
  cluster_.Run(2s);
  EXPECT_EQ(leader(), old);
  cluster_.Isolate(old);
  cluster_.Kill(old);
  report(RaftLinkEvent::kClosed);
  EXPECT_TRUE(AwaitReady(400ms));
}

TEST_F(RaftVoterTest, ReplacesConnectionsThatAStaleNameLedToAnotherNodeOrCluster) {
  constexpr int kForeign = 9;
  cluster_.options(kForeign).node_id = BrokerId(2);
  cluster_.options(kForeign).voters = {{BrokerId(2), RaftTestCluster::AddressOf(kForeign)}};
  for (const std::map<int, int>& names : {std::map<int, int>{{2, 3}, {3, 2}}, {{2, kForeign}}}) {
    for (const int node : {1, 2, 3}) cluster_.Kill(node);
    Restart(kForeign);
    cluster_.network().stale_names = names;
    ASSERT_TRUE(cluster_.StartAll());
    EXPECT_FALSE(AwaitReady(3s));
    cluster_.network().stale_names.clear();
    EXPECT_TRUE(AwaitReady());
  }
}

TEST_F(RaftVoterTest, ALeaderThatNoVoterCanConnectToHandsOverOnce) {
  const int old = leader();
  for (const int node : {1, 2, 3}) cluster_.network().firewalled.insert({node, old});
  cluster_.Run(3s);
  EXPECT_NE(leader(), old);
  const RaftLeader elected = StatusOf(leader()).leader;
  cluster_.Run(20s);
  EXPECT_EQ(StatusOf(leader()).leader, elected);
  EXPECT_FALSE(StatusOf(old).is_ready);
}

TEST_F(RaftVoterTest, LeadershipMovesToTheVoterThatAllReach) {
  const int third = follower() % 3 + 1;
  cluster_.network().firewalled = {{follower(), leader()}};
  cluster_.Run(3s);
  EXPECT_EQ(leader(), third);
  EXPECT_TRUE(AwaitReady());
}

TEST_F(RaftVoterTest, LeadershipDoesNotCircleInARingOfOneWayLinks) {
  cluster_.network().firewalled = {{2, 1}, {3, 2}, {1, 3}};
  cluster_.Run(5s);
  const RaftLeader elected = StatusOf(leader()).leader;
  cluster_.Run(20s);
  EXPECT_EQ(StatusOf(leader()).leader, elected);
}

TEST(RaftPeersTest, StopsAdvertisingABootstrapAddressWhereAnotherNodeResponds) {
  RaftOptions options;
  options.node_id = BrokerId(1);
  options.address = {"pod", 9093};
  options.bootstrap_servers = {{"one", 9093}, {"two", 9093}};
  RaftPeers peers(options);
  peers.UpdateLinks({});
  RaftSender sender;
  for (const int responder : {1, 2}) {
    sender.node_id = responder;
    peers.NoteResponse({"two", 9093}, sender);
    EXPECT_EQ(peers.own_address().host, responder == 1 ? "two" : "pod");
  }
}

TEST_F(RaftVoterTest, AVoterThatReachesNobodyIsNotMadeTheLeader) {
  const RaftLeader elected = StatusOf(leader()).leader;
  for (const int node : {1, 2, 3}) cluster_.network().firewalled.insert({follower(), node});
  cluster_.Run(20s);
  EXPECT_EQ(StatusOf(leader()).leader, elected);
}

TEST_F(RaftVoterTest, TransfersLeadershipAtShutdown) {
  const int old = leader();
  cluster_.voter(old).BeginShutdown();
  EXPECT_TRUE(cluster_.voter(old).is_transferring_leadership());
  cluster_.Settle();
  EXPECT_NE(leader(), old);
  EXPECT_FALSE(cluster_.voter(old).is_transferring_leadership());
}

TEST_F(RaftVoterTest, BoundsWhatALeaderWithoutAMajorityHolds) {
  RaftVoter& voter = cluster_.voter(leader());
  cluster_.Isolate(leader());
  const std::vector<std::string> large(9, std::string(1 << 20, 'x'));
  EXPECT_EQ(voter.Append(large).error().code, Errc::kMessageTooLarge);
  for (int i = 0; i < 63; ++i) {
    ASSERT_TRUE(voter.Append({large.data(), 1}));
    voter.Flush();
  }
  EXPECT_EQ(voter.Append({large.data(), 1}).error().code, Errc::kResourceExhausted);
  cluster_.Run(3s);
  EXPECT_EQ(voter.uncommitted_bytes(), 0U);
}

TEST_F(RaftVoterTest, AWipedVoterReturnsThroughASnapshotUnderANewDirectoryId) {
  for (int i = 0; i < 5; ++i) Commit(std::string(1 << 20, 'x'));
  EXPECT_LE(cluster_.store(leader()).written.entries.size(), 1U);
  const int wiped = follower();
  const Uuid before = StatusOf(wiped).directory_id;
  const MemoryQuorumStore old_disk = cluster_.store(wiped);
  Wipe(wiped);
  ASSERT_TRUE(AwaitReady(1s));
  EXPECT_EQ(StatusOf(wiped).role, RaftRole::kFollower);
  EXPECT_NE(StatusOf(wiped).directory_id, before);
  EXPECT_EQ(ValuesOf(wiped).size(), 5U);

  cluster_.store(wiped) = old_disk;
  Restart(wiped);
  cluster_.Run(3s);
  cluster_.Kill(leader());
  EXPECT_TRUE(AwaitReady());
}

TEST_F(RaftVoterTest, ARolledBackStoreIsSetAside) {
  const int node = follower();
  const MemoryQuorumStore image = cluster_.store(node);
  Commit("a");
  cluster_.store(node) = image;
  Restart(node);
  ASSERT_TRUE(AwaitReady());
  EXPECT_TRUE(cluster_.store(node).was_set_aside);
  EXPECT_THAT(ValuesOf(node), ElementsAre("a"));
}

TEST_F(RaftVoterTest, RecoversFromAFullDiskButNotFromAFailedSync) {
  const int node = follower();
  cluster_.store(node).is_full = true;
  Commit("a");
  cluster_.Run(3s);
  EXPECT_EQ(StatusOf(node).role, RaftRole::kOffline);
  cluster_.store(node).is_full = false;
  ASSERT_TRUE(AwaitReady());
  EXPECT_THAT(ValuesOf(node), ElementsAre("a"));
  cluster_.store(node).fails_sync = true;
  Commit("b");
  cluster_.store(node).fails_sync = false;
  EXPECT_FALSE(AwaitReady());
  EXPECT_TRUE(cluster_.voter(node).failure());
}

TEST_F(RaftVoterTest, AnErrorOfTheListenerStopsTheVoterAndKeepsItsStore) {
  const int node = follower();
  lists_[node]->on_commit = [](const RaftBatch&) -> Status { return Fail(Errc::kCorrupt, "why"); };
  Commit("a");
  EXPECT_EQ(cluster_.voter(node).failure().value().detail, "why");
  EXPECT_FALSE(cluster_.store(node).was_set_aside);
}

TEST_F(RaftVoterTest, AVoterThatJoinedByItselfCanBeAddedOnce) {
  cluster_.options(4).auto_join = true;
  ASSERT_TRUE(cluster_.Start(4));
  ASSERT_TRUE(AwaitReady());
  ASSERT_THAT(Voters(), ElementsAre(1, 2, 3, 4));
  EXPECT_EQ(AddVoter(4, StatusOf(1).directory_id), ErrorCode::kDuplicateVoter);
  EXPECT_EQ(AddVoter(4, StatusOf(4).directory_id), ErrorCode::kNone);
  EXPECT_EQ(AddVoter(4), ErrorCode::kDuplicateVoter);
}

TEST_F(RaftVoterTest, AFoundingVoterWithAutoJoinIsADuplicate) {
  const int node = leader() % 3 + 1;
  cluster_.Kill(node);
  cluster_.options(node).auto_join = true;
  ASSERT_TRUE(cluster_.Start(node));
  ASSERT_TRUE(AwaitReady());
  EXPECT_EQ(AddVoter(node), ErrorCode::kDuplicateVoter);
}

TEST_F(RaftVoterTest, AddsAndRemovesVoters) {
  EXPECT_EQ(AddVoter(4), ErrorCode::kRequestTimedOut);
  EXPECT_EQ(AddVoter(2), ErrorCode::kDuplicateVoter);
  ASSERT_TRUE(cluster_.Start(4));
  ASSERT_TRUE(AwaitReady());
  EXPECT_EQ(StatusOf(4).role, RaftRole::kObserver);
  EXPECT_EQ(RemoveVoter(4), ErrorCode::kVoterNotFound);
  EXPECT_EQ(AddVoter(4), ErrorCode::kNone);
  EXPECT_THAT(Voters(), ElementsAre(1, 2, 3, 4));

  const int removed = leader();
  EXPECT_EQ(RemoveVoter(removed, StatusOf(4).directory_id), ErrorCode::kVoterNotFound);
  EXPECT_EQ(RemoveVoter(removed, StatusOf(removed).directory_id), ErrorCode::kNone);
  cluster_.Run(3s);
  EXPECT_EQ(StatusOf(removed).role, RaftRole::kObserver);
  EXPECT_EQ(Voters().size(), 3U);
  cluster_.Kill(removed);
  cluster_.Run(301s);
  EXPECT_EQ(StatusOf(leader()).nodes.size(), 3U);
  ASSERT_TRUE(cluster_.Start(removed));
  EXPECT_FALSE(AwaitReady());
  EXPECT_THAT(StatusOf(removed).waiting_for, ::testing::HasSubstr("was removed from the quorum"));
  EXPECT_EQ(AddVoter(removed), ErrorCode::kNone);
  EXPECT_TRUE(AwaitReady());
}

std::vector<std::set<int>> VoterSetsIn(const SharedBytes& batches) {
  std::vector<std::set<int>> sets;
  for (const protocol::VotersRecord& record : VotersRecordsIn(batches)) {
    sets.emplace_back();
    for (const auto& voter : record.voters) sets.back().insert(voter.voter_id);
  }
  return sets;
}

TEST_F(RaftVoterTest, ANewLeaderWritesTheVoterSetOneChangeAtATime) {
  const int old = leader();
  const int kept = follower();
  Wipe(kept);
  for (const int node : {4, 5}) {
    ASSERT_TRUE(cluster_.Start(node));
    ASSERT_TRUE(AwaitReady());
    ASSERT_EQ(AddVoter(node), ErrorCode::kNone);
  }
  ASSERT_EQ(RemoveVoter(kept % 3 + 1), ErrorCode::kNone);
  SharedBytes written;
  lists_[4]->on_commit = [&](const RaftBatch& batch) {
    written = batch.data;
    return Status();
  };
  ASSERT_EQ(RemoveVoter(old), ErrorCode::kNone);
  cluster_.Run(3s);
  ASSERT_THAT(VoterSetsIn(written),
              ElementsAre(std::set{1, 2, 3}, std::set{1, 2, 3, 4}, std::set{1, 2, 3, 4, 5},
                          ::testing::SizeIs(4), std::set{kept, 4, 5}));
  const auto voters = VotersRecordsIn(written).back().voters;
  EXPECT_EQ(voters[0].voter_directory_id, StatusOf(kept).directory_id);
  EXPECT_EQ(voters[2].endpoints.at(0).name, "CONTROLLER");
  EXPECT_EQ(RaftAddressOf(voters[2].endpoints.at(0)), RaftTestCluster::AddressOf(5));
}

TEST_F(RaftVoterTest, AllVotersSnapshotTheLastVoterSetOfTheLog) {
  cluster_.options(4).listener_name = "OTHER";
  ASSERT_TRUE(cluster_.Start(4));
  ASSERT_TRUE(AwaitReady());
  Restart(follower());
  ASSERT_TRUE(AwaitReady());
  Commit("a");
  ASSERT_EQ(AddVoter(4), ErrorCode::kNone);
  cluster_.Run(1s);
  const SharedBytes snapshot = cluster_.store(1).written.snapshot.value().data;
  EXPECT_THAT(RecordValuesIn(snapshot), ElementsAre("a"));
  EXPECT_THAT(VoterSetsIn(snapshot), ElementsAre(std::set{1, 2, 3}));
  for (const int node : {2, 3, 4})
    EXPECT_EQ(cluster_.store(node).written.snapshot.value().data, snapshot);
}

TEST_F(RaftVoterTest, RefusesARemovalThatLeavesNoRunningMajority) {
  const int dead = follower();
  cluster_.Kill(dead);
  cluster_.Run(100ms);
  EXPECT_EQ(RemoveVoter(leader()), ErrorCode::kInvalidRequest);
  EXPECT_EQ(RemoveVoter(dead), ErrorCode::kNone);
  const int removed = leader();
  EXPECT_EQ(RemoveVoter(removed), ErrorCode::kNone);
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.leader().value_or(removed) != removed; }));
  EXPECT_EQ(RemoveVoter(leader()), ErrorCode::kInvalidRequest);
}

// Raft does not tolerate a peer that lies, so only survival is checked.
TEST_F(RaftVoterTest, SurvivesDamagedPackets) {
  std::vector<std::pair<int, SharedBytes>> packets;
  cluster_.network().rewrite = [&](int, int to, SharedBytes& packet) {
    if (DecodeRaftData<RaftPacket>(packet)->recipient != 0) packets.emplace_back(to, packet);
  };
  Commit("a");
  Wipe(leader());
  ASSERT_TRUE(AwaitReady());
  Commit("b");
  cluster_.network().rewrite = nullptr;
  const std::vector images{cluster_.store(1), cluster_.store(2), cluster_.store(3)};
  std::mt19937 random(1);
  for (int round = 0; round < 100; ++round) {
    for (const auto& [to, packet] : packets) {
      std::string bytes(packet.text());
      bytes[bytes.size() - 1 - random() % (round % 2 == 0 ? 40 : bytes.size())] ^=
          static_cast<char>(1 << random() % 8);
      const auto response = Send<protocol::RaftExchangeResponse>(
          to, protocol::RaftExchangeRequest{.packets = {SharedBytes::Own(bytes)}});
      cluster_.voter(to).Flush();
      ASSERT_TRUE(response->has_value());
      ASSERT_FALSE(cluster_.voter(to).failure()) << StatusOf(to).waiting_for;
    }
    for (const int node : {1, 2, 3}) cluster_.Kill(node);
    cluster_.Settle();
    for (const int node : {1, 2, 3}) cluster_.store(node) = images[static_cast<unsigned>(node - 1)];
    StartAll();
  }
}

RaftEntry BatchEntry(std::int64_t base_offset, std::int32_t epoch, std::uint64_t term) {
  records::BatchBuilder builder(
      {.base_offset = Offset(base_offset), .leader_epoch = LeaderEpoch(epoch)});
  builder.Add(std::nullopt, "a", 0);
  return {.term = term, .payload = SharedBytes::Own(*builder.Build())};
}

TEST(CommittedLogTest, SkipsABatchThatWasPlannedOnAnotherState) {
  CommittedLog log;
  EXPECT_TRUE(log.Apply(BatchEntry(0, 2, 2)).batch);
  EXPECT_FALSE(log.Apply(BatchEntry(0, 2, 2)).batch);
  EXPECT_FALSE(log.Apply(BatchEntry(2, 2, 2)).batch);
  EXPECT_FALSE(log.Apply(BatchEntry(1, 2, 3)).batch);
  EXPECT_TRUE(log.Apply(BatchEntry(1, 3, 3)).batch);
  EXPECT_EQ(log.end_offset(), Offset(2));
}

TEST(CommittedLogTest, ChangesOneMemberAtATimeAndKeepsAVoter) {
  CommittedLog log;
  const auto changes_to = [&](const std::vector<int>& voters) {
    RaftMembership next;
    for (const int id : voters) next = WithMember(next, {id, Uuid(), "host", 1, true});
    return log.Apply({.is_membership = true, .payload = EncodeRaftData(next)}).change.has_value();
  };
  EXPECT_TRUE(changes_to({1}));
  EXPECT_FALSE(changes_to({}));
  EXPECT_FALSE(changes_to({2}));
  EXPECT_FALSE(changes_to({1, 2, 3}));
  EXPECT_TRUE(changes_to({1, 2}));
}

}  // namespace
}  // namespace gneiss::server
