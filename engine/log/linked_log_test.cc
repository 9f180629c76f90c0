// SPDX-License-Identifier: Apache-2.0
// Logs that are mirrored from another cluster, or forwarded to one.
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "engine/testing/cleaner_fixture.h"
#include "engine/testing/replicated_log.h"
#include "engine/testing/segmented_fixture.h"

namespace gneiss::engine {
namespace {

using testing::BatchOf;
using testing::Values;

// The parameter: whether batches go to segment files or to the WAL.
class LinkedLogTest : public testing::SegmentedFixture, public ::testing::WithParamInterface<bool> {
 protected:
  static constexpr LeaderEpoch kEpoch{3};
  static constexpr testing::From kInTransaction{.producer_id = 7, .transactional = true};

  LinkedLogTest() {
    engine_options_.segments.busy_bytes = GetParam() ? 1 : 0;
    config_.is_mirrored = true;
    Reopen();
    EXPECT_TRUE(log_->BecomeLeader(kEpoch));
  }

  static std::string Stamped(records::ValidatedBatch batch, std::int64_t offset,
                             LeaderEpoch epoch) {
    batch.stamped.SetBaseOffset(Offset(offset));
    batch.stamped.SetLeaderEpoch(epoch);
    return std::string(AsText(batch.stamped.bytes())).append(batch.records.text());
  }
  Status Mirror(std::int64_t offset, records::ValidatedBatch batch, LeaderEpoch as = kEpoch) {
    const auto bytes = SharedBytes::Own(Stamped(std::move(batch), offset, LeaderEpoch(99)));
    return testing::WaitFor([&](auto done) { log_->AppendMirrored(as, {bytes}, std::move(done)); });
  }
  Status Sync() {
    return testing::WaitFor([&](auto done) { log_->Sync(std::move(done)); });
  }
};

INSTANTIATE_TEST_SUITE_P(Segments, LinkedLogTest, ::testing::Bool());

TEST_P(LinkedLogTest, AMirroredBatchChangesOnlyItsLeaderEpoch) {
  const records::ValidatedBatch batch = BatchOf({"a", "b"}, {.producer_id = 7});
  ASSERT_TRUE(Mirror(10, batch));
  Reopen();
  EXPECT_EQ(testing::Fetch(*log_, Offset(10), Offset(12)).at(0).text(), Stamped(batch, 10, kEpoch));
  EXPECT_EQ(log_->leader_epoch(), kEpoch);
  EXPECT_EQ(log_->offsets().high_watermark, Offset(12));
  EXPECT_TRUE(TryAppend(batch).value().duplicate);
}

TEST_P(LinkedLogTest, MirroredMarkersEndTransactions) {
  ASSERT_TRUE(Mirror(0, BatchOf({"a"}, kInTransaction)));
  EXPECT_EQ(log_->offsets().last_stable, Offset(0));
  ASSERT_TRUE(Mirror(1, testing::MarkerOf(records::ControlType::kAbort, kInTransaction)));
  EXPECT_EQ(log_->offsets().last_stable, Offset(2));
  EXPECT_EQ(log_->AbortedTransactions(Offset(0), Offset(2)).size(), 1U);
}

TEST_P(LinkedLogTest, ImpossibleOffsetsAreRefused) {
  ASSERT_TRUE(Mirror(0, BatchOf({"a"})));
  for (const std::int64_t offset : {-1L, 0L, 1L << 50, INT64_MAX}) {
    EXPECT_FALSE(Mirror(offset, BatchOf(Values{"b", "c"}))) << offset;
  }
  EXPECT_EQ(log_->offsets().log_end, Offset(1));
}

TEST_P(LinkedLogTest, AnotherEpochAndAPromotionFenceTheFetcher) {
  EXPECT_FALSE(Mirror(0, BatchOf({"a"}), LeaderEpoch(2)));
  EXPECT_FALSE(testing::RestartAndWait(*log_, LeaderEpoch(2), Offset(5)));
  config_.is_mirrored = false;
  log_->SetConfig(config_);
  EXPECT_FALSE(Mirror(0, BatchOf({"a"})));
  EXPECT_FALSE(testing::RestartAndWait(*log_, kEpoch, Offset(5)));
}

TEST_P(LinkedLogTest, ALeaderStartsAnewWithoutItsOpenTransactions) {
  ASSERT_TRUE(Mirror(0, BatchOf({"a"}, kInTransaction)));
  ASSERT_TRUE(testing::RestartAndWait(*log_, kEpoch, Offset(100)));
  ASSERT_TRUE(Mirror(99, BatchOf(Values{"b", "c"})));  // a log may start within a batch
  ASSERT_TRUE(Sync());
  LosePower();
  EXPECT_EQ(log_->offsets().log_start, Offset(100));
  EXPECT_EQ(log_->offsets().last_stable, Offset(101));
  EXPECT_EQ(log_->EpochAt(Offset(100)), kEpoch);
}

TEST_P(LinkedLogTest, WhatAPowerCutTookIsMirroredAgain) {
  ASSERT_TRUE(Mirror(0, BatchOf({"a"})));
  ASSERT_TRUE(Sync());
  ASSERT_TRUE(Mirror(1, BatchOf({"b"})));
  ASSERT_TRUE(engine_->log_ends().RecordNow());
  LosePower();
  ASSERT_TRUE(log_->BecomeLeader(kEpoch));
  ASSERT_TRUE(Mirror(1, BatchOf({"b"})));
  EXPECT_EQ(ReadAll(), (Values{"a", "b"}));
}

TEST_P(LinkedLogTest, SyncCoversAppendsThatAreStillQueued) {
  ASSERT_TRUE(Sync());
  auto queued = StartAppend(BatchOf({"a"}));
  ASSERT_TRUE(Sync());
  EXPECT_TRUE(queued.get());
  LosePower();
  EXPECT_EQ(ReadAll(), Values{"a"});
}

TEST_P(LinkedLogTest, AnAppendMayAskForAnFsync) {
  Append({"a"});
  log_->Append(BatchOf({"b"}), {.sync = true}, [](const Result<AppendResult>&) {});
  Append({"c"});
  LosePower();
  EXPECT_GE(ReadAll().size(), 2U);
}

using ForwardedLogTest = testing::CleanerFixture;

TEST_F(ForwardedLogTest, CompactionStopsBeforeTheBatchThatIsKept) {
  config_.uses_keep_from = true;
  config_.min_cleanable_dirty_ratio = 0;
  log_->SetConfig(config_);
  Put({{"k", "a"}, {"k", "b"}});
  Put({{"k", "c"}, {"k", "d"}, {"k", "e"}});
  EXPECT_FALSE(Clean());
  log_->KeepFrom(Offset(3));
  EXPECT_TRUE(Clean());
  EXPECT_EQ(Contents(), (Values{"1 k=b", "2 k=c", "3 k=d", "4 k=e"}));
  log_->KeepFrom(Offset(5));
  EXPECT_TRUE(Clean());
  EXPECT_EQ(Contents(), Values{"4 k=e"});
}

}  // namespace
}  // namespace gneiss::engine
