// SPDX-License-Identifier: Apache-2.0
#include "server/replica/replication/fetched_batches.h"

#include <cstddef>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/records/batch_builder.h"
#include "protocol/records/record_batch.h"

namespace gneiss::server {
namespace {

using ::testing::HasSubstr;

constexpr LeaderEpoch kLeaderEpoch{7};

std::string Batch(std::int64_t base, int epoch, int records = 2) {
  records::BatchBuilder builder({.base_offset = Offset(base), .leader_epoch = LeaderEpoch(epoch)});
  for (int i = 0; i < records; ++i) builder.Add("k", "v", 1000);
  return builder.Build().value();
}

Result<std::vector<SharedBytes>> Check(const std::string& bytes, const LogTail& tail) {
  return CheckFetchedBatches(SharedBytes::CopyOf(bytes), tail, kLeaderEpoch);
}

std::string WhyNot(const std::string& bytes, const LogTail& tail) {
  const auto batches = Check(bytes, tail);
  return batches ? "taken" : batches.error().detail;
}

const LogTail kAt10{.log_end = Offset(10), .last_epoch = LeaderEpoch(5)};

TEST(FetchedBatchesTest, EachBatchComesAsASliceOfItsOwn) {
  const std::string first = Batch(10, 5), second = Batch(12, 7);
  const auto batches = Check(first + second, kAt10);
  ASSERT_TRUE(batches.has_value()) << batches.error().detail;
  ASSERT_EQ(batches->size(), 2U);
  EXPECT_EQ((*batches)[0].text(), first);
  EXPECT_EQ((*batches)[1].text(), second);
}

TEST(FetchedBatchesTest, WhatIsCutShortAtTheEndIsLeftOut) {
  const auto batches = Check(Batch(10, 5) + Batch(12, 5).substr(0, 70), kAt10);
  ASSERT_TRUE(batches.has_value()) << batches.error().detail;
  EXPECT_EQ(batches->size(), 1U);
}

TEST(FetchedBatchesTest, GapsAreWhatCompactionHasLeft) {
  EXPECT_EQ(WhyNot(Batch(15, 5) + Batch(40, 5), kAt10), "taken");
}

TEST(FetchedBatchesTest, ABatchThatTheLogHasIsRefused) {
  EXPECT_THAT(WhyNot(Batch(9, 5), kAt10), HasSubstr("begins at 9"));
  EXPECT_THAT(WhyNot(Batch(10, 5) + Batch(11, 5), kAt10), HasSubstr("begins at 11"));
}

// A leader's log may start within its first batch, and the batch comes whole.
TEST(FetchedBatchesTest, TheFirstBatchOfAnEmptyLogMayBeginBelowIt) {
  const LogTail empty{.log_end = Offset(10), .empty = true};
  EXPECT_EQ(WhyNot(Batch(9, 5) + Batch(11, 5), empty), "taken");
  EXPECT_THAT(WhyNot(Batch(8, 5), empty), HasSubstr("begins at 8"));
}

TEST(FetchedBatchesTest, EpochsNeitherFallNorPassThatOfTheLeader) {
  EXPECT_THAT(WhyNot(Batch(10, 4), kAt10), HasSubstr("of epoch 4"));
  EXPECT_THAT(WhyNot(Batch(10, 6) + Batch(12, 5), kAt10), HasSubstr("of epoch 5"));
  EXPECT_THAT(WhyNot(Batch(10, 8), kAt10), HasSubstr("of epoch 8"));
}

TEST(FetchedBatchesTest, AFlippedBitIsRefused) {
  std::string batch = Batch(10, 5);
  batch.back() = static_cast<char>(batch.back() ^ 1);
  const auto batches = Check(batch, kAt10);
  ASSERT_FALSE(batches.has_value());
  EXPECT_EQ(batches.error().code, Errc::kCorrupt);
}

// ---- What comes by FetchWriteBatches ----

std::vector<engine::ShippedBatch> Shipped(const std::vector<std::string>& batches) {
  std::vector<engine::ShippedBatch> shipped;
  for (const std::string& batch : batches) {
    const auto header = records::BatchHeader::Parse(AsBytes(batch)).value();
    shipped.push_back(
        {.slot = 1, .last_offset = header.last_offset(), .bytes = SharedBytes::CopyOf(batch)});
  }
  return shipped;
}

std::string WhyNot(const std::vector<engine::ShippedBatch>& shipped, Gaps gaps = Gaps::kNone) {
  const auto batches = CheckShippedBatches(shipped, gaps, kAt10, kLeaderEpoch);
  return batches ? "taken" : batches.error().detail;
}

TEST(ShippedBatchesTest, AreTakenAsTheyAre) {
  const std::string first = Batch(10, 5), second = Batch(12, 7);
  const auto batches =
      CheckShippedBatches(Shipped({first, second}), Gaps::kNone, kAt10, kLeaderEpoch);
  ASSERT_TRUE(batches.has_value()) << batches.error().detail;
  ASSERT_EQ(batches->size(), 2U);
  EXPECT_EQ((*batches)[0].text(), first);
  EXPECT_EQ((*batches)[1].text(), second);
}

TEST(ShippedBatchesTest, HaveOnlyTheGapsThatTheLeaderKnowsOf) {
  const auto shipped = Shipped({Batch(10, 5), Batch(20, 5)});
  EXPECT_THAT(WhyNot(shipped), HasSubstr("nothing between 12 and 20"));
  EXPECT_EQ(WhyNot(shipped, Gaps::kSome), "taken");
  EXPECT_THAT(WhyNot(Shipped({Batch(11, 5)})), HasSubstr("nothing between 10 and 11"));
}

TEST(ShippedBatchesTest, KeepToTheRulesOfFetchedOnes) {
  EXPECT_THAT(WhyNot(Shipped({Batch(9, 5)})), HasSubstr("begins at 9"));
  EXPECT_THAT(WhyNot(Shipped({Batch(10, 4)})), HasSubstr("of epoch 4"));
  EXPECT_THAT(WhyNot(Shipped({Batch(10, 8)})), HasSubstr("of epoch 8"));
}

TEST(ShippedBatchesTest, AreOneBatchEach) {
  auto shipped = Shipped({Batch(10, 5)});
  const std::string whole(shipped[0].bytes.text());
  shipped[0].bytes = SharedBytes::CopyOf(whole + Batch(12, 5));
  EXPECT_THAT(WhyNot(shipped), HasSubstr("trailing bytes"));
  shipped[0].bytes = SharedBytes::CopyOf(whole.substr(0, whole.size() - 1));
  EXPECT_THAT(WhyNot(shipped), HasSubstr("truncated"));
}

// Base offset and epoch are not under the CRC: what the leader says besides, and the log, have to
// agree with them. An epoch that the log may have next cannot be told from the right one.
TEST(ShippedBatchesTest, NoFlippedBitIsOverlooked) {
  const std::string batch = Batch(10, 7);
  constexpr std::size_t kEpochBegin = 12, kEpochEnd = 16;
  for (std::size_t bit = 0; bit < batch.size() * 8; ++bit) {
    auto shipped = Shipped({batch});
    std::string flipped = batch;
    flipped[bit / 8] = static_cast<char>(flipped[bit / 8] ^ (1 << bit % 8));
    shipped[0].bytes = SharedBytes::CopyOf(flipped);
    const bool in_epoch = bit / 8 >= kEpochBegin && bit / 8 < kEpochEnd;
    const auto header = records::BatchHeader::Parse(AsBytes(flipped));
    const bool may_be_right = in_epoch && header->leader_epoch >= kAt10.last_epoch &&
                              header->leader_epoch <= kLeaderEpoch;
    EXPECT_EQ(WhyNot(shipped, Gaps::kSome) == "taken", may_be_right) << "bit " << bit;
  }
}

}  // namespace
}  // namespace gneiss::server
