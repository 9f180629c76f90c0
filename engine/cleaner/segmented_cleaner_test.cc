// SPDX-License-Identifier: Apache-2.0
// Log compaction of a partition whose newest batches are in segments.
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <thread>
#include <vector>

#include "engine/testing/cleaner_fixture.h"

namespace gneiss::engine {
namespace {

class SegmentedCleanerTest : public testing::CleanerFixture {
 protected:
  using Lines = std::vector<std::string>;

  // Each batch goes into a segment, which stays one until a test wants it otherwise.
  SegmentedCleanerTest() {
    engine_options_.segments = {.busy_bytes = 1, .look_interval = std::chrono::hours(1)};
    ReopenAll();
  }

  std::size_t Segments() const {
    const auto segments = store().FindFamily({topic_id_, tp_.partition})->segments().segments();
    return segments == nullptr ? 0 : segments->size();
  }
};

TEST_F(SegmentedCleanerTest, WhatIsInSegmentsCountsAsTheActiveSegment) {
  Put({{"a", "1"}});
  Put({{"b", "1"}});
  Flush();
  Put({{"a", "2"}});
  ASSERT_EQ(Segments(), 1U);
  EXPECT_TRUE(CleanFiles());
  EXPECT_EQ(Contents(), (Lines{"0 a=1", "1 b=1", "2 a=2"}));
  EXPECT_EQ(FirstDirty(), Offset(2));
  EXPECT_TRUE(Clean());
  EXPECT_EQ(Contents(), (Lines{"1 b=1", "2 a=2"}));
}

// A partition that is busy for ever would never have been compacted.
TEST_F(SegmentedCleanerTest, WhatHasBeenInSegmentsForSegmentMsIsCleaned) {
  config_.segment_ms = 1'000;
  log_->SetConfig(config_);
  Put({{"a", "1"}});
  Put({{"a", "2"}});
  clock_.Advance(999);
  EXPECT_FALSE(CleanFiles());
  clock_.Advance(1);
  EXPECT_TRUE(CleanFiles());
  EXPECT_EQ(Contents(), Lines{"1 a=2"});
  Put({{"a", "3"}});
  EXPECT_EQ(Segments(), 1U) << "it is busy still";
  EXPECT_EQ(Contents(), (Lines{"1 a=2", "2 a=3"}));
}

TEST_F(SegmentedCleanerTest, FullSegmentsAreCleanedWhileTheNextIsWritten) {
  engine_options_.segments.full_bytes_max = 0;
  config_.segment_bytes = 100'000;
  ReopenAll();
  const std::string large(60'000, '.');
  for (int i = 0; i < 9; ++i) Put({{"k" + std::to_string(i % 2), large + std::to_string(i)}});
  while (Segments() > 1) std::this_thread::yield();
  ASSERT_TRUE(CleanFiles());
  EXPECT_EQ(FirstDirty(), Offset(8)) << "the last one is in a segment";
  EXPECT_EQ(Contents(),
            (Lines{"6 k0=" + large + "6", "7 k1=" + large + "7", "8 k0=" + large + "8"}));
  ReopenAll();
  EXPECT_EQ(FirstDirty(), Offset(8));
  ASSERT_TRUE(Clean());
  EXPECT_EQ(Contents(), (Lines{"7 k1=" + large + "7", "8 k0=" + large + "8"}));
}

// The facts of a segmented partition are told by its batches until RocksDB has them. An entry that
// came back would hide what the same producer writes next.
TEST_F(SegmentedCleanerTest, AnAbortedTransactionThatWasForgottenStaysSo) {
  config_.delete_retention_ms = 0;
  log_->SetConfig(config_);
  const testing::From producer{.producer_id = 7, .transactional = true, .keyed = true};
  Append({"aborted"}, producer);
  PutMarker(records::ControlType::kAbort, producer);
  Abandon();
  Open();
  SetCleanerOptions({});
  const auto aborted = [&] { return log_->AbortedTransactions(Offset(0), Offset(100)).size(); };
  ASSERT_EQ(aborted(), 1U);
  clock_.Advance(config_.producer_id_expiration_ms);  // or its last batch would stay, empty
  for (int i = 0; i < 3; ++i) {
    Put({{"x", std::to_string(i)}});
    ASSERT_TRUE(Clean());
  }
  EXPECT_EQ(aborted(), 0U);
  Put({{"x", "last"}});
  ReopenAll();
  EXPECT_EQ(aborted(), 0U);
}

}  // namespace
}  // namespace gneiss::engine
