// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/share/share_group.h"

#include <gtest/gtest.h>

#include "server/coordinator/group/testing/share_shard_harness.h"

namespace gneiss::server {
namespace {

using namespace std::chrono_literals;

class ShareGroupTest : public ShareShardHarness {
 protected:
  // Member "a" has both partitions of "logs" at epoch 3.
  void Settle() {
    Join("a");
    persister_.CompleteAll();
    ASSERT_EQ(Heartbeat("a", 2).assignment, both_);
  }
  std::vector<std::int64_t> StartOffsets() const {
    std::vector<std::int64_t> offsets;
    for (const auto& request : persister_.requests()) offsets.push_back(request.state.start_offset);
    return offsets;
  }

  const PartitionsByTopic both_ = {{TopicId(2), {0, 1}}};
};

TEST_F(ShareGroupTest, AMemberPollsQuicklyUntilItsPartitionsAreInitialized) {
  const ShareHeartbeatResult joined = Join("a");
  EXPECT_EQ(joined.member_epoch, 2);
  EXPECT_EQ(joined.assignment, PartitionsByTopic());
  EXPECT_EQ(joined.heartbeat_interval, 20ms);
  Pass(400ms);
  EXPECT_EQ(Heartbeat("a", 2).heartbeat_interval, 120ms);
  EXPECT_EQ(StartOffsets(), (std::vector<std::int64_t>{-1, -1}));
  persister_.CompleteAll();
  const ShareHeartbeatResult assigned = Heartbeat("a", 2);
  EXPECT_EQ(assigned.member_epoch, 3);
  EXPECT_EQ(assigned.assignment, both_);
  EXPECT_EQ(assigned.heartbeat_interval, 5s);
  EXPECT_EQ(Join("b").assignment.value().size(), 1U);
}

TEST_F(ShareGroupTest, NothingIsSentBeforeTheIntentIsDurable) {
  SetAppends(testing::FakePartitionLog::Appends::kHeld);
  const auto joined =
      SendHeartbeat({.member_id = "a", .topic_names = std::vector<std::string>{"logs"}});
  EXPECT_FALSE(joined->has_value());
  EXPECT_TRUE(persister_.requests().empty());
  FinishAppends();
  EXPECT_TRUE(joined->has_value());
  EXPECT_EQ(persister_.requests().size(), 2U);
}

TEST_F(ShareGroupTest, EpochsAndMembersAreChecked) {
  EXPECT_EQ(Heartbeat("a", 1).error, ErrorCode::kGroupIdNotFound);
  Settle();
  EXPECT_FALSE(Heartbeat("a", 3).assignment.has_value());
  EXPECT_EQ(Heartbeat("a", 2).assignment, both_);  // the response was lost
  EXPECT_EQ(Heartbeat("a", 4).error, ErrorCode::kFencedMemberEpoch);
  config_.size_max = 1;
  EXPECT_EQ(Join("b").error, ErrorCode::kGroupMaxSizeReached);
  Pass(config_.session_timeout);
  EXPECT_EQ(Heartbeat("a", 3).error, ErrorCode::kUnknownMemberId);
}

TEST_F(ShareGroupTest, OtherGroupTypesAreKeptApart) {
  Commit("g", kLogs0, 1);
  EXPECT_EQ(Join("a").error, ErrorCode::kGroupIdNotFound);
  ASSERT_EQ(Delete("g"), ErrorCode::kNone);
  Settle();
  EXPECT_EQ(Commit("g", kLogs0, 1).at(0), ErrorCode::kGroupIdNotFound);
  EXPECT_EQ(SendJoin("g", "")->value().error, ErrorCode::kInconsistentGroupProtocol);
}

TEST_F(ShareGroupTest, AMemberThatNoRecordCanHoldCreatesNoGroup) {
  EXPECT_EQ(Join(std::string(40'000, 'm')).error, ErrorCode::kUnknownServerError);
  EXPECT_TRUE(Groups().empty());
}

TEST_F(ShareGroupTest, LostStateIsInitializedAgainButUnknownStateIsNot) {
  Settle();
  persister_.summary = {ErrorCode::kCoordinatorNotAvailable};
  Pass(10s);
  Heartbeat("a", 3);
  EXPECT_TRUE(persister_.requests().empty());
  persister_.summary = {};
  Pass(10s);
  Heartbeat("a", 3);
  ASSERT_EQ(StartOffsets(), (std::vector<std::int64_t>{0, 0}));
  EXPECT_EQ(persister_.requests().front().state.state_epoch, 1);
}

TEST_F(ShareGroupTest, AddedPartitionsStartAtZero) {
  Settle();
  topics_->Set("logs", 2, 3);
  Heartbeat("a", 3);
  EXPECT_EQ(StartOffsets(), std::vector<std::int64_t>{0});
}

TEST_F(ShareGroupTest, AnAwaitedTopicStartsAtZeroAfterItsMembersLeftAndAFailover) {
  Heartbeat("a", Join("a", "jobs").member_epoch);
  Heartbeat("a", kLeaveEpoch);
  Reload();
  topics_->Set("jobs", 7, 2);
  Join("b", "jobs");
  EXPECT_EQ(StartOffsets(), (std::vector<std::int64_t>{0, 0}));
  Reload();
  persister_.CompleteAll();
  Join("b", "jobs");
  EXPECT_EQ(StartOffsets(), (std::vector<std::int64_t>{0, 0}));
}

TEST_F(ShareGroupTest, ATopicThatIsCreatedAgainStartsAtZero) {
  Settle();
  Heartbeat("a", kLeaveEpoch);
  topics_->Set("logs", 7, 1);
  Reload();
  Join("b");
  EXPECT_EQ(StartOffsets(), std::vector<std::int64_t>{0});
}

TEST_F(ShareGroupTest, AwaitedTopicsWithoutSubscribersAreBounded) {
  for (int i = 0; i < 1100; ++i) Join("a", "gone-" + std::to_string(i));
  Join("a", "a-topic");
  EXPECT_EQ(DecodeShareGroup(ReadLog().value().at("g").raw_records)->partitions.awaited.size(),
            1000U);
  topics_->Set("a-topic", 7, 1);
  Join("a", "a-topic");
  EXPECT_EQ(StartOffsets(), std::vector<std::int64_t>{0});
}

TEST_F(ShareGroupTest, APartlyInitializedTopicIsRetriedWholeWithAHigherEpoch) {
  Join("a");
  persister_.CompleteOldest();
  persister_.CompleteOldest(ErrorCode::kCoordinatorNotAvailable);
  Pass(1s);
  Heartbeat("a", 2);
  ASSERT_EQ(StartOffsets(), (std::vector<std::int64_t>{-1, -1}));
  EXPECT_EQ(persister_.requests().front().state.state_epoch, 3);
}

TEST_F(ShareGroupTest, AFailedAlterDoesNotResetThePartitionAtTheNextJoin) {
  Settle();
  EXPECT_EQ(Alter(0, 7)->value().error, ErrorCode::kNonEmptyGroup);
  Heartbeat("a", kLeaveEpoch);
  const auto altered = Alter(0, 7);
  EXPECT_EQ(StartOffsets(), std::vector<std::int64_t>{7});
  EXPECT_EQ(Join("a").error, ErrorCode::kCoordinatorLoadInProgress);
  persister_.CompleteAll(ErrorCode::kCoordinatorNotAvailable);
  EXPECT_EQ(altered->value().failed.size(), 1U);
  EXPECT_EQ(Join("a").assignment, both_);
  EXPECT_TRUE(persister_.requests().empty());
}

TEST_F(ShareGroupTest, AGroupRemainsUntilItsStateIsDeleted) {
  Settle();
  Heartbeat("a", kLeaveEpoch);
  shard_->ExpireOffsets();
  const auto failed = SendDelete();
  persister_.CompleteAll(ErrorCode::kCoordinatorNotAvailable);
  EXPECT_EQ(*failed, ErrorCode::kCoordinatorNotAvailable);
  Reload();
  const auto deleted = SendDelete();
  EXPECT_EQ(persister_.requests().size(), 2U);
  persister_.CompleteAll();
  EXPECT_EQ(*deleted, ErrorCode::kNone);
  EXPECT_TRUE(ReadLog().value().empty());
}

TEST(ShareGroupRecordsTest, RecordsAreInTheOrderThatKafkaLoads) {
  ShareGroupSnapshot group;
  group.members["a"].epoch = 2;
  const auto types = [&group](const ShareGroupSnapshot* state) {
    const EncodedChanges encoded = EncodeShareGroup("g", state, AllShareRecordKeys(group), 1000);
    std::vector<int> result;
    for (const CoordinatorRecord& record : encoded.records) result.push_back(record.key.at(1));
    return result;
  };
  EXPECT_EQ(types(&group), (std::vector{10, 11, 13, 12, 14, 15}));
  EXPECT_EQ(types(nullptr), (std::vector{14, 13, 10, 12, 15, 11}));
}

}  // namespace

}  // namespace gneiss::server
