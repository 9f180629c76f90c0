// SPDX-License-Identifier: Apache-2.0
// Cursors of forwarded partitions, and offsets copied from the upstream cluster.
#include <chrono>
#include <cstdint>
#include <string>

#include <gtest/gtest.h>

#include "server/coordinator/group/offsets/upstream_group.h"
#include "server/coordinator/group/testing/group_shard_harness.h"

namespace gneiss::server {
namespace {

class GroupShardUpstreamTest : public GroupShardHarness {
 protected:
  CommitRequest CursorOf(std::int64_t serial, std::int64_t offset) {
    CommitRequest request = CommitOf({{kOrders0, offset}});
    request.items[0].metadata = FormatCursorMetadata({serial, Offset(offset), "state"});
    return request;
  }
  ErrorCode CommitCursor(std::int64_t serial, std::int64_t offset) {
    return Send(kUpstreamGroup, CursorOf(serial, offset))->value().at(0);
  }
  ErrorCode Copy(std::int64_t offset) {
    CommitRequest request = CommitOf({{kOrders0, offset}});
    request.is_copied = true;
    return Send("g", request)->value().at(0);
  }
  CommittedOffset Stored(const std::string& group) {
    return shard_->Fetch(group, {kOrders0}, {}).offsets.at(0).offset.value();
  }
};

TEST_F(GroupShardUpstreamTest, OnlyTheNextSerialIsAccepted) {
  EXPECT_EQ(CommitCursor(2, 10), kStaleCursorError);
  EXPECT_EQ(CommitCursor(1, 10), ErrorCode::kNone);
  Restart();
  EXPECT_EQ(CommitCursor(1, 20), kStaleCursorError);
  EXPECT_EQ(Fetch(kUpstreamGroup, kOrders0), 10);
  EXPECT_EQ(CommitCursor(2, 20), ErrorCode::kNone);
}

TEST_F(GroupShardUpstreamTest, ASerialInFlightIsNotAcceptedAgain) {
  SetAppends(testing::FakePartitionLog::Appends::kHeld);
  const auto first = Send(kUpstreamGroup, CursorOf(1, 10));
  EXPECT_EQ(CommitCursor(1, 20), ErrorCode::kCoordinatorLoadInProgress);
  FinishAppends();
  EXPECT_EQ(first->value().at(0), ErrorCode::kNone);
  EXPECT_EQ(Fetch(kUpstreamGroup, kOrders0), 10);
}

TEST_F(GroupShardUpstreamTest, AResetKeepsTheStateAndFencesTheSender) {
  ASSERT_EQ(CommitCursor(1, 10), ErrorCode::kNone);
  EXPECT_EQ(Commit(kUpstreamGroup, kOrders0, -1).at(0), ErrorCode::kOffsetOutOfRange);
  ASSERT_EQ(Commit(kUpstreamGroup, kOrders0, 15).at(0), ErrorCode::kNone);
  EXPECT_EQ(CommitCursor(2, 11), kStaleCursorError);
  EXPECT_EQ(Stored(kUpstreamGroup).offset, Offset(15));
  EXPECT_EQ(Stored(kUpstreamGroup).metadata, "serial=2 offset=10 state");
}

TEST_F(GroupShardUpstreamTest, CursorsNeverExpire) {
  ASSERT_EQ(CommitCursor(1, 10), ErrorCode::kNone);
  Commit("g", kOrders0, 10);
  clock_.Advance(std::chrono::hours(2));
  shard_->ExpireOffsets();
  EXPECT_EQ(Fetch("g", kOrders0), -1);
  EXPECT_EQ(Fetch(kUpstreamGroup, kOrders0), 10);
}

TEST_F(GroupShardUpstreamTest, CopyingEndsWithTheGroupsOwnCommit) {
  ASSERT_EQ(Copy(5), ErrorCode::kNone);
  Restart();
  EXPECT_TRUE(Stored("g").is_copied);
  ASSERT_EQ(Copy(6), ErrorCode::kNone);
  EXPECT_EQ(Fetch("g", kOrders0), 6);
  Commit("g", kOrders0, 3);
  Restart();
  EXPECT_EQ(Copy(7), ErrorCode::kNone);
  EXPECT_EQ(Fetch("g", kOrders0), 3);
  EXPECT_FALSE(Stored("g").is_copied);
}

TEST_F(GroupShardUpstreamTest, OffsetsAreCopiedForAGroupWithMembers) {
  MakeStable("g");
  EXPECT_EQ(Copy(5), ErrorCode::kNone);
  EXPECT_EQ(Fetch("g", kOrders0), 5);
}

// librdkafka may rejoin before its application has given up the old position.
TEST_F(GroupShardUpstreamTest, AMemberCannotCommitOverARestoredOffsetThatNobodyHasFetched) {
  const JoinResult member = MakeStable("g");
  CommitRequest own = CommitOf({{kOrders0, 132}});
  own.caller = {{member.member_id, std::nullopt}, member.generation};
  CommitRequest restored = CommitOf({{kOrders0, 4}});
  restored.is_copied = true;
  restored.caller.identity.member_id = kRestoredOffsetsMemberId;
  ASSERT_EQ(Send("g", restored)->value().at(0), ErrorCode::kNone);
  EXPECT_EQ(Send("g", own)->value().at(0), ErrorCode::kRebalanceInProgress);
  EXPECT_EQ(Fetch("g", kOrders0), 4);
  EXPECT_EQ(Send("g", own)->value().at(0), ErrorCode::kNone);
}

TEST_F(GroupShardUpstreamTest, ACopyOvertakesNeitherACommitInFlightNorItsTransaction) {
  SetAppends(testing::FakePartitionLog::Appends::kHeld);
  CommitRequest request = CommitOf({{kOrders0, 3}});
  request.transaction = CommitTransaction{ProducerId(1), 0, std::nullopt};
  Send("g", request);
  EXPECT_EQ(Copy(7), ErrorCode::kCoordinatorLoadInProgress);
  FinishAppends();
  EXPECT_EQ(Copy(7), ErrorCode::kNone);
  shard_->EndTransaction(ProducerId(1), TransactionEnd::kCommit);
  EXPECT_EQ(Fetch("g", kOrders0), 3);
}

TEST_F(GroupShardUpstreamTest, AnUnchangedCopyIsRewrittenOnlyToKeepItFromExpiring) {
  Copy(5);
  Copy(5);
  EXPECT_EQ(Batches().size(), 1U);
  clock_.Advance(std::chrono::minutes(40));
  Copy(5);
  clock_.Advance(std::chrono::minutes(40));
  shard_->ExpireOffsets();
  EXPECT_EQ(Fetch("g", kOrders0), 5);
}

}  // namespace
}  // namespace gneiss::server
