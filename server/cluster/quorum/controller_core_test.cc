// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/quorum/controller_core.h"

#include <chrono>
#include <set>

#include <gtest/gtest.h>

#include "server/cluster/member/metadata_batches.h"
#include "server/testing/captured_log.h"
#include "server/testing/fake_node.h"
#include "server/testing/test_quorum.h"

namespace gneiss::server {
namespace {

using namespace std::chrono_literals;

TEST(ProbeByTcpTest, TellsAListenerFromAClosedPort) {
  testing::FakeNode stopped;
  const testing::FakeNode running;
  stopped.Stop();
  EXPECT_TRUE(ProbeByTcp({stopped.address()}).get().is_down);
  const ProbeResult result = ProbeByTcp({stopped.address(), running.address()}).get();
  EXPECT_FALSE(result.is_down);
  EXPECT_EQ(result.accepted_at, running.address());
}

// Three combined nodes, and a partition that broker 1 leads.
class ControllerCoreTest : public ::testing::Test, public TestQuorum {
 protected:
  ControllerCoreTest() : TestQuorum(1) {
    for (int node = 1; node <= 3; ++node) raft.options(node).snapshot_interval_bytes = 4096;
    Start();
    for (int id = 1; id <= 3; ++id) AddBroker(id);
    Call(NewTopic("t", {1, 2, 3}));
    Pass(500ms);
  }

  void Pass(std::chrono::milliseconds time, const std::set<int>& silent = {}) {
    for (; time > 0ms; time -= kRaftTick) {
      raft.Run(kRaftTick);
      for (const auto& [id, broker] : brokers) {
        if (raft.leader() && !silent.contains(id)) Send(leader(), Heartbeat(id));
      }
    }
    raft.Settle();
  }

  bool IsFenced(int id) { return image().FindBroker(BrokerId(id))->fenced; }
  PartitionImage partition() { return image().FindTopic("t")->partitions.front(); }
  int standby() const { return leader() % 3 + 1; }

  void RestartAllBrokers() {
    for (int id = 1; id <= 3; ++id) KillBroker(id);
    Pass(1s, {1, 2, 3});
    for (int id = 1; id <= 3; ++id) AddBroker(id);
  }

  void Report(int id, std::int64_t end, std::int32_t last_epoch = 0) {
    protocol::ReportLogEndsRequest request;
    request.broker_id = id;
    request.broker_epoch = brokers[id].epoch;
    request.partitions.push_back({image().FindTopic("t")->id, 0, partition().leader_epoch.value(),
                                  end > 0 ? last_epoch : -1, end});
    EXPECT_EQ(Call(request).error_code, 0);
  }

  ErrorCode RegisterSuccessor(int id, std::int64_t previous_epoch = -1,
                              const std::string& host = "simulated") {
    auto request = Registration(id);
    request.incarnation_id = Uuid::Random();
    request.previous_broker_epoch = previous_epoch;
    request.listeners.front().host = host;
    return protocol::ErrorCodeFromWire(Call(request).error_code);
  }
};

TEST_F(ControllerCoreTest, AStandbyReplaysTheLogAndServesNothing) {
  const MetadataImagePtr replayed = core(standby()).image();
  EXPECT_EQ(replayed->brokers(), image().brokers());
  EXPECT_EQ(replayed->Configs(ConfigResourceType::kBroker, "").at("min.insync.replicas"), "2");
  EXPECT_EQ(Send(standby(), Heartbeat(1))->value().error_code, ToWire(ErrorCode::kNotController));
}

TEST_F(ControllerCoreTest, KraftVersionIsOneAndNoFeatureLevelRecord) {
  EXPECT_EQ(image().FeatureLevel("kraft.version"), 1);
  SnapshotBuilder snapshot(Offset(1), LeaderEpoch(1), 0);
  ASSERT_TRUE(core(leader()).WriteSnapshot(snapshot));
  MetadataFold fold;
  ASSERT_TRUE(ApplyBatches(snapshot.Finish().data.view(), Offset(1000), fold, nullptr));
  EXPECT_EQ(fold.image().FeatureLevel("group.version"), 1);
  EXPECT_EQ(fold.image().FeatureLevel("kraft.version"), 0);
}

TEST_F(ControllerCoreTest, ARejectionWaitsForTheRecordsThatItRestsOn) {
  const auto first = Send(leader(), NewTopic("u", {1}));
  const auto second = Send(leader(), NewTopic("u", {1}));
  EXPECT_FALSE(first->has_value() || second->has_value());
  raft.Settle();
  EXPECT_EQ(first->value().topics[0].error_code, 0);
  EXPECT_EQ(second->value().topics[0].error_code, ToWire(ErrorCode::kTopicAlreadyExists));
}

TEST_F(ControllerCoreTest, ADeposedControllerFailsItsPendingRequests) {
  raft.Isolate(leader());
  const auto response = Send(leader(), NewTopic("u", {1}));
  Pass(6s);
  EXPECT_EQ(response->value().topics[0].error_code, ToWire(ErrorCode::kNotController));
  EXPECT_EQ(image().FindTopic("u"), nullptr);
}

TEST_F(ControllerCoreTest, InvalidRecordsAreRolledBackAndEarlierOnesKept) {
  Send(leader(), NewTopic("kept", {1}));
  const auto invalid = Send(leader(), ScriptedRequest{[](ControllerTerm& term) {
                              auto records =
                                  PlanRequest(term, {}, NewTopic("dropped", {1})).records;
                              records.emplace_back(protocol::PartitionChangeRecord());
                              return records;
                            }});
  EXPECT_EQ(invalid->value().error_code, ToWire(ErrorCode::kUnknownServerError));
  EXPECT_EQ(Call(NewTopic("kept", {1})).topics[0].error_code,
            ToWire(ErrorCode::kTopicAlreadyExists));
  EXPECT_EQ(Call(NewTopic("dropped", {1})).topics[0].error_code, 0);
}

TEST_F(ControllerCoreTest, AWipedVoterGetsTheSameImageFromASnapshot) {
  for (int i = 0; i < 100; ++i) Call(NewTopic("u" + std::to_string(i), {2, 3}));
  const int wiped = standby();
  raft.Kill(wiped);
  raft.store(wiped).Wipe();
  ASSERT_TRUE(raft.Start(wiped).has_value());
  Pass(5s);
  const MetadataImagePtr loaded = core(wiped).image();
  EXPECT_GT(raft.voter(wiped).status().snapshot_end_offset, Offset(0));
  EXPECT_EQ(loaded->offset(), image().offset());
  EXPECT_EQ(loaded->brokers(), image().brokers());
  ASSERT_EQ(loaded->topics().size(), 101U);
  EXPECT_EQ(*loaded->FindTopic("u7"), *image().FindTopic("u7"));
}

TEST_F(ControllerCoreTest, AKilledBrokerIsFencedAtOnce) {
  KillBroker(1);
  Pass(500ms, {1});
  EXPECT_TRUE(IsFenced(1));
  EXPECT_EQ(partition().leader, BrokerId(2));
  EXPECT_EQ(core(leader()).stats().dead_brokers, 1);
}

TEST_F(ControllerCoreTest, SoIsTheBrokerOfTheActiveControllersNode) {
  const int killed = leader();
  raft.Kill(killed);
  KillBroker(killed);
  Pass(1s, {1, 2, 3});
  for (int id = 1; id <= 3; ++id) EXPECT_EQ(IsFenced(id), id == killed);
}

TEST_F(ControllerCoreTest, WithoutAllEvidenceABrokerHasItsWholeSession) {
  AddBroker(4);
  KillBroker(4);  // no probe has ever reached it
  brokers[2].connection.reset();
  brokers[3].accepts_connections = false;
  Pass(8800ms, {1, 2, 3, 4});
  for (int id = 1; id <= 4; ++id) EXPECT_FALSE(IsFenced(id)) << id;
  Pass(400ms, {1, 2, 3, 4});
  for (int id = 1; id <= 4; ++id) EXPECT_TRUE(IsFenced(id)) << id;
}

TEST_F(ControllerCoreTest, AnUnreachableBrokerThatReconnectsIsNotFenced) {
  KillBroker(1);
  Pass(200ms, {1});
  brokers[1].connection = std::make_shared<int>();
  Call(Heartbeat(1));
  Pass(2s, {1});
  EXPECT_EQ(partition().leader, BrokerId(1));
}

TEST_F(ControllerCoreTest, ASuccessorWaitsUnlessTheRegisteredProcessHasEnded) {
  EXPECT_EQ(RegisterSuccessor(1, brokers[1].epoch), ErrorCode::kDuplicateBrokerRegistration);
  brokers[1].connection.reset();
  brokers[2].connection.reset();
  EXPECT_EQ(RegisterSuccessor(1), ErrorCode::kDuplicateBrokerRegistration);
  EXPECT_EQ(RegisterSuccessor(2, brokers[2].epoch), ErrorCode::kNone);
  Pass(500ms, {1, 2});
  EXPECT_EQ(RegisterSuccessor(1, -1, "elsewhere"), ErrorCode::kDuplicateBrokerRegistration);
  EXPECT_EQ(RegisterSuccessor(1), ErrorCode::kNone);
}

TEST_F(ControllerCoreTest, AControlledShutdownEndsWhenTheOthersHaveSeenIt) {
  ReceivedHeartbeat leaving = Heartbeat(1);
  leaving.request.want_shut_down = true;
  for (const int other : {2, 3}) {
    EXPECT_FALSE(Call(leaving).should_shut_down);
    ReceivedHeartbeat heartbeat = Heartbeat(other);
    heartbeat.request.current_metadata_offset = image().offset().value();
    Call(heartbeat);
  }
  EXPECT_TRUE(Call(leaving).should_shut_down);
  EXPECT_EQ(RegisterSuccessor(1), ErrorCode::kNone);
}

TEST_F(ControllerCoreTest, PreferredLeadersAreElectedPeriodically) {
  protocol::AlterPartitionReassignmentsRequest request;
  request.topics.push_back({"t", {{0, std::vector{2, 1, 3}}}});
  Call(request);
  config.controller->leader_imbalance_check_interval = 5s;
  Pass(3s);
  EXPECT_EQ(partition().leader, BrokerId(1));
  Pass(3s);
  EXPECT_EQ(partition().leader, BrokerId(2));
}

TEST_F(ControllerCoreTest, TheLongestLogIsElectedOnceAllHaveReported) {
  RestartAllBrokers();
  Report(1, 5);
  Report(2, 9);
  testing::CapturedLog log;
  Pass(5s);
  EXPECT_EQ(log.Count("partition=t-0 broker=3 offline=1"), 1);
  EXPECT_EQ(partition().leader, BrokerId(-1));
  Report(3, 0);
  EXPECT_EQ(partition().leader, BrokerId(2));
}

TEST_F(ControllerCoreTest, ALogThatRetentionHasEmptiedCountsByItsEndOffset) {
  RestartAllBrokers();
  Report(1, 500);
  Report(2, 0);
  Report(3, 1000, -1);
  EXPECT_EQ(partition().leader, BrokerId(3));
}

TEST_F(ControllerCoreTest, FewerLogsThanMinInsyncReplicasMayBeMissing) {
  RestartAllBrokers();
  ASSERT_EQ(partition().last_known_elr, ToBrokerIds({2, 3}));
  Report(1, 4);
  Report(2, -1);
  Report(3, -1);
  EXPECT_EQ(partition().leader, BrokerId(-1));
  Report(2, 9);
  EXPECT_EQ(partition().leader, BrokerId(2));
}

TEST_F(ControllerCoreTest, AReplicaFromOutsideTheLastIsrIsAwaitedWhileItsBrokerRuns) {
  RestartAllBrokers();
  Report(2, 9);
  Report(3, 8);
  Pass(6s);
  Report(3, 8);
  EXPECT_EQ(partition().leader, BrokerId(-1));
  KillBroker(1);
  Pass(1s, {1});
  Report(3, 8);
  EXPECT_EQ(partition().leader, BrokerId(2));
}

}  // namespace
}  // namespace gneiss::server
