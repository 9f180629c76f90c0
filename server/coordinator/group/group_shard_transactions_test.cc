// SPDX-License-Identifier: Apache-2.0
// Offsets that are part of a producer's transaction.
#include <gtest/gtest.h>

#include "protocol/records/control_record.h"
#include "server/coordinator/group/testing/group_shard_harness.h"

namespace gneiss::server {
namespace {

constexpr ProducerId kProducer(7);

class GroupShardTransactionsTest : public GroupShardHarness {
 protected:
  CommitRequest InTransaction(std::vector<std::pair<TopicPartition, std::int64_t>> offsets) {
    CommitRequest request = CommitOf(std::move(offsets));
    request.transaction =
        CommitTransaction{.producer_id = kProducer, .producer_epoch = 0, .ticket = std::nullopt};
    request.unknown_group = ErrorCode::kIllegalGeneration;
    return request;
  }
  ErrorCode CommitInTransaction(const std::string& group, const TopicPartition& tp,
                                std::int64_t offset) {
    return (**Send(group, InTransaction({{tp, offset}}))).at(0);
  }
  // As the partition's marker does it.
  void End(TransactionEnd end) {
    const bool is_commit = end == TransactionEnd::kCommit;
    const std::string marker = records::BuildMarkerBatch(
        {.type = is_commit ? records::ControlType::kCommit : records::ControlType::kAbort},
        kProducer, 0, 1000);
    const records::ValidationRules rules{.origin = records::AppendOrigin::kCoordinator};
    log_->Append(records::ValidateForAppend(SharedBytes::CopyOf(marker), rules, 1000).value(),
                 [&](const Result<engine::AppendResult>& written) {
                   ASSERT_TRUE(written.has_value());
                   shard_->EndTransaction(kProducer, end);
                 });
  }
  bool IsUnstable(const std::string& group, const TopicPartition& tp) {
    return shard_->Fetch(group, {tp}, {.member_id = {}, .wants_stable = true})
        .offsets.at(0)
        .is_unstable;
  }
};

TEST_F(GroupShardTransactionsTest, OffsetsShowWhenTheTransactionIsCommitted) {
  Commit("g", kOrders0, 5);
  EXPECT_EQ(CommitInTransaction("g", kOrders0, 6), ErrorCode::kNone);
  EXPECT_EQ(Fetch("g", kOrders0), 5);
  EXPECT_TRUE(IsUnstable("g", kOrders0));
  EXPECT_FALSE(IsUnstable("g", kOrders1));
  End(TransactionEnd::kCommit);
  EXPECT_EQ(Fetch("g", kOrders0), 6);
  EXPECT_FALSE(IsUnstable("g", kOrders0));
}

TEST_F(GroupShardTransactionsTest, OffsetsOfAnAbortedTransactionNeverShow) {
  EXPECT_EQ(CommitInTransaction("g", kOrders0, 6), ErrorCode::kNone);
  EXPECT_EQ(CommitInTransaction("h", kLogs0, 6), ErrorCode::kNone);
  End(TransactionEnd::kAbort);
  EXPECT_EQ(Fetch("g", kOrders0), -1);
  EXPECT_EQ(Fetch("h", kLogs0), -1);
  EXPECT_EQ(CommitInTransaction("g", kOrders0, 7), ErrorCode::kNone);
  End(TransactionEnd::kCommit);
  EXPECT_EQ(Fetch("g", kOrders0), 7);
}

TEST_F(GroupShardTransactionsTest, ARestartFindsOpenTransactionsAndEndsThem) {
  EXPECT_EQ(CommitInTransaction("g", kOrders0, 6), ErrorCode::kNone);
  Restart();
  EXPECT_TRUE(IsUnstable("g", kOrders0));
  End(TransactionEnd::kCommit);
  EXPECT_EQ(Fetch("g", kOrders0), 6);
  Restart();
  EXPECT_EQ(Fetch("g", kOrders0), 6);
}

TEST_F(GroupShardTransactionsTest, AMarkerThatComesWhileTheLogIsReadCounts) {
  EXPECT_EQ(CommitInTransaction("g", kOrders0, 6), ErrorCode::kNone);
  shard_->Close(ErrorCode::kNotCoordinator);
  NewShard();
  shard_->Load(
      [this] {
        Result<ReplayedGroups> read = ReadLog();
        End(TransactionEnd::kCommit);
        return read;
      },
      [](const auto&, const auto&) { return false; });
  EXPECT_EQ(Fetch("g", kOrders0), 6);
}

TEST_F(GroupShardTransactionsTest, ADeletedGroupDoesNotComeBackWithTheMarker) {
  EXPECT_EQ(CommitInTransaction("g", kOrders0, 6), ErrorCode::kNone);
  EXPECT_EQ(Delete("g"), ErrorCode::kNone);
  End(TransactionEnd::kCommit);
  EXPECT_EQ(Fetch("g", kOrders0), -1);
  Restart();
  EXPECT_EQ(Fetch("g", kOrders0), -1);
}

// Old clients do not say for whom they commit; the others must be what they say.
TEST_F(GroupShardTransactionsTest, WhoSaysWhoItIsIsChecked) {
  const JoinResult member = MakeStable("g");
  EXPECT_EQ(CommitInTransaction("g", kOrders0, 6), ErrorCode::kNone);
  CommitRequest request = InTransaction({{kOrders0, 7}});
  request.caller = {{member.member_id, std::nullopt}, member.generation};
  EXPECT_EQ((**Send("g", request)).at(0), ErrorCode::kNone);
  request.caller.generation = member.generation + 1;
  EXPECT_EQ((**Send("g", request)).at(0), ErrorCode::kIllegalGeneration);
  request.caller = {{"somebody", std::nullopt}, member.generation};
  EXPECT_EQ((**Send("g", request)).at(0), ErrorCode::kUnknownMemberId);
  EXPECT_EQ((**Send("unknown", request)).at(0), ErrorCode::kIllegalGeneration);
}

}  // namespace
}  // namespace gneiss::server
