// SPDX-License-Identifier: Apache-2.0
#include "server/share/partition/share_partition.h"

#include <limits>
#include <string>

#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

using protocol::ErrorCode;
using std::chrono::seconds;

class SharePartitionTest : public ::testing::Test {
 protected:
  using Batches = std::vector<ShareStateBatch>;
  static constexpr std::int8_t kAccept = 1;
  static constexpr std::int8_t kRelease = 2;
  static constexpr std::int8_t kReject = 3;
  static constexpr std::int8_t kRenew = 4;

  SharePartitionTest() { FillLog(10); }

  void FillLog(std::int64_t size) {
    log_.clear();
    for (std::int64_t i = 0; i < 20; ++i) log_.push_back({i * size, ((i + 1) * size) - 1});
  }
  // Returns "first-last/delivery count" of each acquired range.
  std::string Fetch(std::string_view member, int max, bool limit = false, int batch_size = 500) {
    std::string text;
    for (const AcquiredRange& range :
         partition_.Acquire({member, max, batch_size, limit}, 0, log_, now_)) {
      if (!text.empty()) text += ' ';
      text += std::to_string(range.first) + '-' + std::to_string(range.last) + '/' +
              std::to_string(range.delivery_count);
    }
    return text;
  }
  ErrorCode Ack(std::string_view member, const std::vector<ShareAcknowledgement>& batches) {
    return partition_.Acknowledge(member, batches, true, now_).error;
  }
  ShareState Write(bool success = true) {
    ShareState state = partition_.TakeWrite(now_).value();
    partition_.CompleteWrite(success, now_);
    return state;
  }
  ShareState Settle(std::int64_t first, std::int64_t last, std::int8_t type) {
    EXPECT_EQ(Ack("a", {{first, last, {type}}}), ErrorCode::kNone);
    return Write();
  }
  void Advance(seconds time) {
    now_ += time;
    partition_.Tick(now_);
  }

  std::vector<ShareLogBatch> log_;
  SharePartition::TimePoint now_;
  SharePartition partition_{ShareState{.start_offset = 0}, SharePartitionConfig()};
};

TEST_F(SharePartitionTest, AcquiresWholeBatchesOrExactCounts) {
  EXPECT_EQ(Fetch("a", 0), "");
  EXPECT_EQ(Fetch("a", 15), "0-19/1");
  EXPECT_EQ(Fetch("a", 30, false, 15), "20-39/1 40-49/1");
  EXPECT_EQ(Fetch("a", 4, true), "50-53/1");
  EXPECT_EQ(Fetch("b", 12, true), "54-59/1 60-65/1");
  EXPECT_EQ(partition_.Counts(200).held, 66);
  EXPECT_EQ(partition_.Counts(200).waiting, 134);
}

TEST_F(SharePartitionTest, OneSlowRecordStallsTheWindowUnlessItIsSparse) {
  FillLog(30);
  partition_.SetConfig({.max_record_locks = 100});
  EXPECT_EQ(Fetch("a", 500), "0-119/1");
  Settle(1, 119, kAccept);
  EXPECT_FALSE(partition_.NextFetchOffset());
  EXPECT_EQ(Fetch("a", 500), "");
  partition_.SetConfig({.max_record_locks = 100, .sparse_window = true});
  EXPECT_EQ(Fetch("a", 500), "120-239/1");
  EXPECT_FALSE(partition_.NextFetchOffset());
}

TEST_F(SharePartitionTest, ASparseWindowBoundsItsRanges) {
  ShareState stored{.start_offset = 0};
  for (std::int64_t i = 1; stored.batches.size() < SharePartition::kMaxRanges; ++i) {
    stored.batches.push_back({i, i, static_cast<std::int8_t>(2 + (i % 2)), 1});
  }
  partition_ = SharePartition(stored, {.max_record_locks = 10'000, .sparse_window = true});
  EXPECT_EQ(Fetch("a", 1), "0-0/1");
  EXPECT_FALSE(partition_.NextFetchOffset());
}

TEST_F(SharePartitionTest, LateDeliveriesShrinkAndTheLastComesAlone) {
  log_ = {{0, 15}};
  for (const char* expected : {"0-15/1", "0-15/2", "0-15/3", "0-7/4", "0-0/5", "1-1/5"}) {
    EXPECT_EQ(Fetch("a", 500), expected);
    partition_.ReleaseMember("a", now_);
  }
  EXPECT_EQ(partition_.start_offset(), 0);
  EXPECT_EQ(partition_.Counts(16).archiving, 2);
}

TEST_F(SharePartitionTest, InvalidAcknowledgementsChangeNothing) {
  constexpr std::int64_t kHighest = std::numeric_limits<std::int64_t>::max();
  Fetch("a", 10);
  Fetch("b", 10);
  const std::vector<ShareAcknowledgement> invalid = {
      {3, 2, {1}},  {1, 1, {}},   {1, 3, {1, 1}},     {1, 1, {5}},
      {1, 1, {-1}}, {1, 20, {1}}, {1, kHighest, {1}}, {-1, 1, {1}}};
  for (const ShareAcknowledgement& batch : invalid) {
    EXPECT_EQ(Ack("a", {{0, 0, {kAccept}}, batch}), ErrorCode::kInvalidRequest);
  }
  EXPECT_EQ(Ack("a", {{0, 0, {kAccept}}, {9, 10, {kAccept}}}), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(Ack("a", {{0, 1, {kAccept}}, {1, 2, {kAccept}}}), ErrorCode::kInvalidRecordState);
  EXPECT_FALSE(partition_.HasUnwrittenState());
  EXPECT_EQ(Settle(0, 9, kAccept), (ShareState{.start_offset = 10, .delivery_complete_count = 0}));
  EXPECT_EQ(Ack("b", {{0, 9, {kReject}}}), ErrorCode::kNone);
}

TEST_F(SharePartitionTest, AFailedWriteRollsBackOnlyItsOwnAcknowledgements) {
  Fetch("a", 10);
  Ack("a", {{0, 1, {kAccept}}});
  ASSERT_TRUE(partition_.TakeWrite(now_));
  Ack("a", {{2, 3, {kAccept}}});
  Ack("a", {{4, 5, {kAccept, kRelease}}});
  EXPECT_FALSE(partition_.TakeWrite(now_));
  partition_.CompleteWrite(false, now_);
  const ShareState merged = Write();
  EXPECT_EQ(merged.batches, (Batches{{2, 4, 2, 1}, {5, 5, 0, 1}}));
  EXPECT_EQ(merged.delivery_complete_count, 3);
  EXPECT_EQ(Settle(0, 1, kAccept).start_offset, 5);
}

TEST_F(SharePartitionTest, ARollbackAfterTheSessionEndedReleasesTheRecords) {
  Fetch("a", 10);
  Ack("a", {{0, 9, {kAccept}}});
  partition_.ReleaseMember("a", now_);
  Write(false);
  Advance(seconds(0));
  EXPECT_EQ(Fetch("b", 10), "0-9/2");
}

TEST_F(SharePartitionTest, LocksExpireUnlessRenewed) {
  Fetch("a", 10);
  Advance(seconds(29));
  EXPECT_EQ(Ack("a", {{0, 4, {kRenew}}}), ErrorCode::kNone);
  EXPECT_FALSE(partition_.HasUnwrittenState());
  Advance(seconds(1));
  EXPECT_EQ(Fetch("b", 1), "5-9/2");
  EXPECT_FALSE(partition_.TakeWrite(now_));
  partition_.Flush(now_);
  EXPECT_EQ(Write().batches, (Batches{{5, 9, 0, 1}}));
  partition_.SetConfig({.renew_enabled = false});
  EXPECT_EQ(Ack("a", {{0, 4, {kRenew}}}), ErrorCode::kInvalidRecordState);
}

TEST_F(SharePartitionTest, BackoffDoublesUpToItsMaximum) {
  log_ = {{0, 0}};
  partition_.SetConfig({.backoff = seconds(2), .backoff_max = seconds(5)});
  for (const int delay : {2, 4, 5}) {
    EXPECT_NE(Fetch("a", 1), "");
    Settle(0, 0, kRelease);
    EXPECT_TRUE(partition_.NextDeadline() == now_ + seconds(delay));
    Advance(seconds(delay - 1));
    EXPECT_EQ(Fetch("a", 1), "");
    Advance(seconds(1));
  }
}

TEST_F(SharePartitionTest, ADeadLetterHoldsTheStartOffsetAndSurvivesAReload) {
  Fetch("a", 10);
  Ack("a", {{0, 2, {kReject, kAccept, kAccept}}});
  EXPECT_TRUE(partition_.TakeDeadLetters().empty());
  partition_ = SharePartition(Write(), partition_.config());
  EXPECT_EQ(partition_.TakeDeadLetters(), (std::vector<ArchivingRange>{{0, 0, 1, true}}));
  EXPECT_TRUE(partition_.TakeDeadLetters().empty());
  EXPECT_EQ(partition_.start_offset(), 0);
  EXPECT_EQ(Ack("a", {{0, 2, {kReject, kAccept, kAccept}}}), ErrorCode::kNone);
  partition_.CompleteDeadLetters(0, 0, now_);
  EXPECT_EQ(partition_.start_offset(), 3);
  EXPECT_EQ(Fetch("a", 1), "3-9/1");
}

TEST_F(SharePartitionTest, SkipsHolesAbortedBatchesAndDeletedRecords) {
  log_ = {{5, 9}, {10, 19, true}, {30, 39}};
  EXPECT_EQ(Fetch("a", 500), "5-9/1 30-39/1");
  partition_.Skip(0, 99, now_);
  EXPECT_EQ(partition_.NextFetchOffset(), 100);
  EXPECT_EQ(Settle(5, 9, kAccept).start_offset, 30);
  EXPECT_EQ(Settle(30, 39, kAccept).start_offset, 100);
}

TEST_F(SharePartitionTest, AHugeBatchEntersTheWindowInParts) {
  FillLog(20'000);
  EXPECT_EQ(Fetch("a", 100'000), "0-14999/1");
  EXPECT_EQ(Fetch("b", 100'000), "");
  Settle(0, 14'999, kAccept);
  EXPECT_EQ(Fetch("a", 100'000), "15000-19999/1");
}

}  // namespace
}  // namespace gneiss::server
