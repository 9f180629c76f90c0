// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "engine/testing/tier_fixture.h"

namespace gneiss::engine {
namespace {

using records::ControlType;
using testing::From;
using testing::Values;

class AdoptionTest : public testing::TierFixture {
 protected:
  // Tiers the first two records, whose markers are beyond the tiered end.
  void TierOpenTransactions() {
    const From aborted{.producer_id = 7, .transactional = true};
    const From committed{.producer_id = 8, .transactional = true};
    Append({"aborted"}, aborted);
    Append({"committed"}, committed);
    Append({"open"}, {.producer_id = 9, .transactional = true});
    Append(testing::MarkerOf(ControlType::kAbort, aborted));
    Append(testing::MarkerOf(ControlType::kCommit, committed));
    Tier();
    ASSERT_EQ(log_->offsets().tiered_end, Offset(2));
  }

  testing::TierReplica other_{*this};
};

TEST_F(AdoptionTest, ANewReplicaCopiesOnlyTheTailAndKnowsEpochsAndProducers) {
  Append({"a"}, {.producer_id = 7});
  Tier();
  RestartAfterPowerCut();
  AppendTiered({"b"});
  Append({"c"});
  other_.Follow(2);
  other_.Adopt();
  other_.RestartAfterPowerCut();
  other_.Follow(2);
  other_.CopyFrom(*this);
  EXPECT_EQ(other_.log()->offsets().local_start, Offset(2));
  other_.Lead(3);
  EXPECT_TRUE(other_.TryAppend(testing::BatchOf({"a"}, {.producer_id = 7})).value().duplicate);
  EXPECT_EQ(other_.log()->EndOffsetForEpoch(LeaderEpoch(1)).end_offset, Offset(1));
  other_.Tier();
  EXPECT_EQ(other_.ReadBothTiers(), (Values{"a", "b", "c"}));
}

TEST_F(AdoptionTest, AFollowerDropsOnlyWhatIsUploadedAndIsThenIdle) {
  AppendTiered({"a"});
  other_.CopyFrom(*this);
  other_.Tier();
  other_.bucket_->requests = 0;
  EXPECT_TRUE(other_.partition_->Run(0));
  EXPECT_EQ(other_.bucket_->requests, 0);
  Append({"b"});
  other_.CopyFrom(*this);
  other_.Tier();
  EXPECT_EQ(other_.log()->offsets().local_start, Offset(1));
}

TEST_F(AdoptionTest, AReplicaWithAnotherHistoryDropsNothing) {
  AppendTiered({"a"});
  other_.Lead(2);
  other_.Append({"x"});
  other_.Follow(3);
  EXPECT_FALSE(other_.TryTier());
  EXPECT_EQ(other_.ReadBothTiers(), Values{"x"});
}

TEST_F(AdoptionTest, ADeposedLeaderCommitsNothingAndLeavesNoObject) {
  AppendTiered({"a"});
  other_.CopyFrom(*this);
  other_.Lead(2);
  other_.Tier();
  Append({"zombie"});
  EXPECT_FALSE(TryTier());
  EXPECT_FALSE(TryTier());
  EXPECT_EQ(Objects().size(), 1U);
  other_.AppendTiered({"b"});
  EXPECT_EQ(other_.ReadBothTiers(), (Values{"a", "b"}));
}

TEST_F(AdoptionTest, AnUploadIsDiscardedWhenTheLeaderEpochEnds) {
  AppendTiered({"a"});
  bucket_->next_fault = [this] {
    EXPECT_TRUE(log_->BecomeFollower(LeaderEpoch(2)));
    return Fault::kNone;
  };
  AppendTiered({"b"});
  EXPECT_EQ(Objects().size(), 1U);
}

TEST_F(AdoptionTest, AnUncleanLeaderWithAnotherHistoryAdopts) {
  AppendTiered({"a"});
  other_.Lead(2);
  other_.Append({"x", "y"});
  other_.LeadUncleanly(3);
  other_.AppendTiered({"b"});
  EXPECT_EQ(other_.ReadBothTiers(), (Values{"a", "b"}));
}

TEST_F(AdoptionTest, AnUncleanLeaderWaitsForTheBucket) {
  AppendTiered({"a"});
  other_.Tier();
  std::filesystem::rename(remote_ / "topics", remote_ / "unmounted");
  std::filesystem::remove(remote_ / tier::kCatalogKey);
  other_.Follow(2);
  EXPECT_FALSE(other_.log()->CheckAgainstTier(LeaderEpoch(2)));
  EXPECT_FALSE(other_.partition_->Run(0));
  EXPECT_FALSE(other_.log()->CheckAgainstTier(LeaderEpoch(2)));
}

TEST_F(AdoptionTest, AnUncleanLeaderDoesNotReuseExpiredOffsets) {
  AppendTiered({"a", "b"});
  ASSERT_TRUE(AdvanceLogStart(Offset(2)));
  Tier();
  other_.LeadUncleanly(2);
  EXPECT_EQ(other_.Append({"c"}), Offset(2));
}

TEST_F(AdoptionTest, AnUncleanLeaderEndsTransactionsAsTheyHadEnded) {
  TierOpenTransactions();
  other_.LeadUncleanly(2);
  other_.AppendTiered({"new"});
  EXPECT_EQ(other_.ReadCommitted(), (Values{"committed", "new"}));
  ASSERT_TRUE(testing::ComesTrue(
      [this] { return other_.TryTier() && other_.log()->offsets().local_start > Offset(2); }));
  EXPECT_EQ(other_.ReadAt(Offset(2)).value().aborted.value().at(0).producer_id, ProducerId(7));
}

TEST_F(AdoptionTest, AFollowerGoesOnWithOpenTransactions) {
  TierOpenTransactions();
  other_.Adopt();
  other_.CopyFrom(*this);
  EXPECT_EQ(other_.log()->AbortedTransactions(Offset(2), Offset(5)).at(0).first_offset, Offset(0));
}

TEST_F(AdoptionTest, ATruncationKeepsProducersOfTieredRecords) {
  Append({"a"}, {.producer_id = 7});
  Tier();
  other_.CopyFrom(*this);
  other_.Tier();
  Append({"b"}, {.producer_id = 7, .sequence = 1});
  other_.CopyFrom(*this);
  ASSERT_TRUE(other_.Truncate(Offset(1)));
  other_.Lead(2);
  EXPECT_TRUE(other_.TryAppend(testing::BatchOf({"a"}, {.producer_id = 7})).value().duplicate);
}

TEST_F(AdoptionTest, ATruncationBelowTheLocalStartDoesNotMoveTheLogStart) {
  AppendTiered({"a", "b"});
  other_.Adopt();
  ASSERT_TRUE(other_.Truncate(Offset(1)));
  EXPECT_EQ(other_.log()->offsets().log_start, Offset(0));
}

TEST_F(AdoptionTest, AReplicaAboveTheTierDoesNotOfferWhatItLacks) {
  config_.local_retention_bytes = -1;
  Configure();
  AppendTiered({"a", "b", "c"});
  other_.Adopt();
  config_.tier_epoch = other_.config_.tier_epoch = 1;
  config_.copy_lag_ms = -1;
  other_.Configure();
  Append({"d"});
  config_.copy_lag_bytes = log_->size_bytes() * 3 / 4;
  Configure();
  Tier();
  ASSERT_EQ(log_->offsets().tiered_end, Offset(1));
  other_.CopyFrom(*this);
  other_.Tier();
  EXPECT_EQ(other_.log()->offsets().log_start, Offset(3));
}

TEST_F(AdoptionTest, ALateAdoptionLeavesAReplicaAloneThatHasCaughtUp) {
  AppendTiered({"a"});
  other_.bucket_->on_get = [this](const std::string& key) {
    if (!key.ends_with(".sst")) return;
    EXPECT_TRUE(AwaitLog([&](auto done) {
      other_.log()->TruncateFullyAndStartAt(other_.epoch(), Offset(5), std::move(done));
    }));
  };
  other_.Adopt();
  EXPECT_EQ(other_.log()->offsets().log_end, Offset(5));
}

TEST_F(AdoptionTest, ALostObjectDoesNotKeepThePartitionOffline) {
  AppendTiered({"a", "b"});
  std::filesystem::remove(Objects().back());
  other_.LeadUncleanly(2);
  other_.AppendTiered({"c"});
  EXPECT_EQ(other_.log()->offsets().tiered_end, Offset(3));
  EXPECT_EQ(other_.ReadAt(Offset(1)).error().code, Errc::kStorage);
}

TEST_F(AdoptionTest, TheLeaderHoldsItsLocalStartForAFollowerThatAdopts) {
  log_->HoldLocalStart();
  AppendTiered({"a"});
  EXPECT_EQ(log_->offsets().local_start, Offset(0));
}

}  // namespace
}  // namespace gneiss::engine
