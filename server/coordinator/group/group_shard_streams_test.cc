// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/streams/streams_group_type.h"
#include "server/coordinator/group/testing/consumer_shard_harness.h"
#include "server/coordinator/group/testing/streams_requests.h"

namespace gneiss::server {
namespace {

class StreamsShardTest : public ConsumerShardHarness {
 protected:
  StreamsShardTest() { AddStreamsType(); }

  void AddStreamsType() {
    shard_->AddType<StreamsGroupType>(
        StreamsGroupSources{.topics = [this] { return topics_; },
                            .config = [](const std::string&) { return StreamsGroupConfig(); }});
  }
  void Reload() {
    shard_->Close(ErrorCode::kNotCoordinator);
    NewShard();
    AddStreamsType();
    shard_->Load([this] { return ReadLog(); }, [](const auto&, const auto&) { return false; });
  }
  ErrorCode SendStreams(const StreamsHeartbeatRequest& request) {
    ErrorCode error = ErrorCode::kUnknownServerError;
    const auto event = [&](GroupShard::State& state, Deliveries& out) {
      state.groups.type<StreamsGroupType>().Heartbeat(
          request, [&error](const StreamsHeartbeatResult& result) { error = result.error; }, out);
    };
    EXPECT_EQ(shard_->Write(event), ErrorCode::kNone);
    return error;
  }
};

TEST_F(StreamsShardTest, EmptyGroupsMigrateBothWaysAndKeepTheirOffsets) {
  Commit("g", kOrders0, 7);
  const JoinResult classic = MakeStable("g");
  EXPECT_EQ(SendStreams(StreamsJoin("a", "p")), ErrorCode::kGroupIdNotFound);
  SendLeave("g", {classic.member_id});
  EXPECT_EQ(SendStreams(StreamsJoin("a", "p")), ErrorCode::kNone);
  Reload();
  EXPECT_EQ(shard_->List().groups.at(0).type, "streams");
  EXPECT_EQ(SendJoin("g", "")->value().error, ErrorCode::kInconsistentGroupProtocol);
  EXPECT_EQ(SendStreams(StreamsBeat("a", kLeaveEpoch)), ErrorCode::kNone);
  EXPECT_EQ(Enter("g", "consumer").error, ErrorCode::kGroupIdNotFound);
  MakeStable("g");
  Reload();
  EXPECT_EQ(shard_->List().groups.at(0).type, "classic");
  EXPECT_EQ(Fetch("g", kOrders0), 7);
}

TEST_F(StreamsShardTest, FailedWriteIsRepeatedBeforeTheNextResponse) {
  SetAppends(testing::FakePartitionLog::Appends::kRefused);
  EXPECT_EQ(SendStreams(StreamsJoin("a", "p")), ErrorCode::kNotCoordinator);
  SetAppends(testing::FakePartitionLog::Appends::kTaken);
  EXPECT_EQ(SendStreams(StreamsJoin("a", "p")), ErrorCode::kNone);
  Reload();
  EXPECT_EQ(SendStreams(StreamsBeat("a", 1)), ErrorCode::kNone);
}

TEST_F(StreamsShardTest, DeletionLeavesNoRecord) {
  SendStreams(StreamsJoin("a", "p"));
  EXPECT_EQ(Delete("g"), ErrorCode::kNonEmptyGroup);
  clock_.Advance(std::chrono::seconds(45));
  shard_->Tick();
  EXPECT_EQ(Delete("g"), ErrorCode::kNone);
  EXPECT_TRUE(ReadLog().value().empty());
}

}  // namespace

}  // namespace gneiss::server
