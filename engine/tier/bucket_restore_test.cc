// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "engine/testing/tier_fixture.h"

namespace gneiss::engine {
namespace {

using testing::Values;

class BucketRestoreTest : public testing::TierFixture {
 protected:
  void BackUp(bool is_compacted) {
    UseAsBackup(is_compacted);
    other_.UseAsBackup(is_compacted);
  }
  Result<PartitionBackup> Restore(bool takes_over) { return other_.Restore(takes_over); }

  static std::vector<BackupRange> Gap(int begin, int end) { return {{Offset(begin), Offset(end)}}; }

  testing::TierReplica other_{*this};
};

TEST_F(BucketRestoreTest, ItDetachesTheFormerOwner) {
  AppendTiered({"a"});
  ASSERT_TRUE(Restore(true));
  Append({"late"});
  EXPECT_FALSE(TryTier());
  EXPECT_FALSE(TryTier());
  EXPECT_TRUE(owner_->is_detached());
  EXPECT_EQ(Objects().size(), 1U);
  EXPECT_EQ(other_.ReadBothTiers(), Values{"a"});
}

TEST_F(BucketRestoreTest, ANewOwnerWithoutAReportIsWaitedFor) {
  AppendTiered({"a"});
  const auto report = [this](const CatalogHead& head, TimestampMs at) {
    return tier::Overwrite(*bucket_, "brokers/1", tier::EncodeBrokerReport({head, at, 1000}));
  };
  ASSERT_TRUE(report(owner_->catalog()->catalog.head, 1));
  ASSERT_TRUE(Restore(true));
  const BucketRestore seen = BucketRestore::Open(bucket_, "url").value();
  ASSERT_TRUE(report(seen.catalog().head, 2));
  EXPECT_TRUE(seen.IsOwnerAlive().value());
}

TEST_F(BucketRestoreTest, ABackupFollowsTheLogStartAndIsReadWithoutAWrite) {
  BackUp(false);
  AppendTiered({"a", "b", "c"});
  const auto kept = Objects().back();
  ASSERT_TRUE(AdvanceLogStart(Offset(2)));
  AppendTiered({"d"});
  EXPECT_EQ(Objects().front(), kept);
  other_.bucket_->next_fault = [] { return Fault::kRefused; };
  for (int run = 0; run < 2; ++run) ASSERT_TRUE(Restore(false));
  EXPECT_EQ(other_.log()->offsets().local_start, Offset(2));
  EXPECT_EQ(other_.ReadBothTiers(), (Values{"c", "d"}));
}

TEST_F(BucketRestoreTest, ACompactedLogIsUploadedInIncrementsWhileItsCleanerPauses) {
  BackUp(true);
  AppendTiered({"a"});
  bucket_->next_fault = [this] {
    EXPECT_EQ(log()->cleaning_view().family, nullptr);
    return Fault::kNone;
  };
  AppendTiered({"b"});
  EXPECT_NE(log()->cleaning_view().family, nullptr);
  EXPECT_EQ(Objects().size(), 2U);
  ASSERT_TRUE(Restore(true));
  EXPECT_EQ(other_.ReadBothTiers(), (Values{"a", "b"}));
}

TEST_F(BucketRestoreTest, ALogThatHasLostRecordsDoesNotReplaceTheBackup) {
  BackUp(false);
  AppendTiered({"a", "b"});
  const auto before = Objects();
  other_.Lead(2);
  for (const char* const value : {"x", "y", "z"}) {
    other_.Append({value});
    EXPECT_FALSE(other_.TryTier());
  }
  EXPECT_EQ(Objects(), before);
}

TEST_F(BucketRestoreTest, DamageAtTheLogStartDoesNotExpireTheBackup) {
  BackUp(false);
  AppendTiered({"a", "b"});
  const format::BatchKey key = format::EncodeBatchKey(Offset(0));
  ASSERT_TRUE(store().db().Delete({}, family(), {key.data(), key.size()}).ok());
  Flush();
  RestartAfterPowerCut();
  ASSERT_EQ(log_->offsets().log_start, Offset(1));
  AppendTiered({"c"});
  ASSERT_TRUE(Restore(false));
  EXPECT_EQ(other_.ReadBothTiers(), (Values{"a", "b", "c"}));
}

TEST_F(BucketRestoreTest, WhatCompactionErasesLeavesAQuietBackupDespiteTheDelay) {
  policy_.delete_delay = std::chrono::days(1);
  BackUp(true);
  for (int i = 0; i < 2; ++i) {
    Append({"a"}, {.keyed = true});
    Tier();
  }
  Compact();
  Tier();
  EXPECT_EQ(Objects().size(), 1U);
  ASSERT_TRUE(Restore(true));
  EXPECT_EQ(other_.ReadBothTiers(), Values{"a"});
}

TEST_F(BucketRestoreTest, NeitherCompactionNorDeleteRecordsHidesADivergence) {
  BackUp(true);
  AppendTiered({"a", "b"});
  const auto before = Objects();
  other_.Lead(2);
  for (int i = 0; i < 4; ++i) other_.Append({"x"}, {.keyed = true});
  other_.Compact();
  EXPECT_FALSE(other_.TryTier());
  ASSERT_TRUE(AwaitLog<Offset>(
      [&](auto done) { other_.log()->AdvanceLogStart(Offset(3), std::move(done)); }));
  other_.Configure();
  EXPECT_FALSE(other_.TryTier());
  EXPECT_EQ(Objects(), before);
}

TEST_F(BucketRestoreTest, ALostLastObjectIsAGapWhoseOffsetsAreNotReused) {
  BackUp(false);
  AppendTiered({"a", "b"});
  std::filesystem::remove(Objects().back());
  EXPECT_EQ(Restore(false).value().gaps, Gap(1, 2));
  EXPECT_EQ(other_.Append({"c"}), Offset(2));
  EXPECT_EQ(other_.ReadBothTiers(), (Values{"a", "c"}));
}

TEST_F(BucketRestoreTest, ALostManifestIsRebuiltFromTheObjectsAndNamed) {
  AppendTiered({"a", "b", "c"});
  std::filesystem::remove(Objects()[1]);
  std::filesystem::remove(ManifestPath());
  const PartitionBackup restored = Restore(true).value();
  EXPECT_EQ(restored.gaps, Gap(1, 2));
  EXPECT_TRUE(restored.problem.contains("manifest is lost"));
  EXPECT_EQ(other_.ReadBothTiers(), (Values{"a", "c"}));
}

TEST_F(BucketRestoreTest, AManifestWithAGapDoesNotAdoptALateUploadOfTheFormerOwner) {
  AppendTiered({"a", "b"});
  std::filesystem::remove(Objects().front());
  ASSERT_TRUE(Restore(true));
  Append({"late"});
  EXPECT_FALSE(TryTier());
  other_.membership_.owner->generation = 1;
  ASSERT_TRUE(other_.owner_->Follow(other_.membership_));
  other_.AppendTiered({"c"});
  EXPECT_EQ(other_.ReadBothTiers(), (Values{"b", "c"}));
}

TEST_F(BucketRestoreTest, AnOlderManifestCostsNoNewerObject) {
  AppendTiered({"a"});
  std::filesystem::copy(ManifestPath(), remote_ / "older");
  AppendTiered({"b"});
  std::filesystem::rename(remote_ / "older", ManifestPath());
  ASSERT_TRUE(Restore(true));
  EXPECT_EQ(other_.ReadBothTiers(), (Values{"a", "b"}));
}

TEST_F(BucketRestoreTest, AReplicaThatHasCopiedACompactedLogUploadsItWhole) {
  BackUp(true);
  Append({"a"}, {.keyed = true});
  Tier();
  for (int i = 0; i < 2; ++i) Append({"a"}, {.keyed = true});
  Compact();
  other_.CopyFrom(*this);
  other_.Lead(2);
  other_.Tier();
  testing::TierReplica third(*this);
  ASSERT_TRUE(third.Restore(false));
  EXPECT_EQ(third.ReadBothTiers(), Values{"a"});
}

TEST_F(BucketRestoreTest, TransactionsWhoseMarkersAreLostEndAsTheyHad) {
  using enum records::ControlType;
  BackUp(false);
  config_.segment_bytes = 64;  // an object for each batch
  Configure();
  testing::From first{.producer_id = 7, .transactional = true};
  testing::From second{.producer_id = 8, .transactional = true};
  Append({"aborted"}, first);
  Append({"committed"}, second);
  Append(testing::MarkerOf(kCommit, second));
  Append(testing::MarkerOf(kAbort, first));
  first.sequence = second.sequence = 1;
  Append({"committed later"}, first);
  Append({"aborted later"}, second);
  Append(testing::MarkerOf(kCommit, first));
  Append(testing::MarkerOf(kAbort, second));
  Tier();
  ASSERT_EQ(Objects().size(), 8U);
  for (int i = 0; i < 2; ++i) std::filesystem::remove(Objects()[2]);
  EXPECT_EQ(Restore(false).value().gaps, Gap(2, 4));
  EXPECT_EQ(other_.ReadCommitted(), (Values{"committed", "committed later"}));
}

TEST_F(BucketRestoreTest, ATakeBackReplacesOnlyTheOtherOwnersRecords) {
  policy_.delete_delay = std::chrono::days(1);
  BackUp(false);
  AppendTiered({"a"});
  ASSERT_TRUE(Restore(true));
  other_.membership_.owner->generation = 1;
  ASSERT_TRUE(other_.owner_->Follow(other_.membership_));
  other_.AppendTiered({"drill", "more"});
  membership_.owner->generation = 2;
  RestartAfterPowerCut();  // which gives it the leader epoch of the drill
  AppendTiered({"b"});
  EXPECT_GT(partition_->usage().dropped_bytes, 0U);
  std::filesystem::remove(ManifestPath());
  testing::TierReplica third(*this);
  third.UseAsBackup();
  ASSERT_TRUE(third.Restore(false));
  EXPECT_EQ(third.ReadBothTiers(), (Values{"a", "b"}));
}

// As it is while its first append is in flight.
TEST_F(BucketRestoreTest, AnEmptyLogTakesItsBackupBackToo) {
  policy_.delete_delay = std::chrono::days(1);
  BackUp(false);
  ASSERT_TRUE(Publish());
  Append({"gives it a column family"});
  const LeaderEpoch epoch(++epoch_);
  ASSERT_TRUE(log_->BecomeFollower(epoch));
  ASSERT_TRUE(AwaitLog(
      [&](auto done) { log_->TruncateFullyAndStartAt(epoch, Offset(0), std::move(done)); }));
  ASSERT_TRUE(Restore(true));
  other_.membership_.owner->generation = 1;
  ASSERT_TRUE(other_.owner_->Follow(other_.membership_));
  other_.AppendTiered({"drill", "more"});
  membership_.owner->generation = 2;
  CloseTier();
  OpenTier();
  Tier();
  AppendTiered({"b"});
  testing::TierReplica third(*this);
  third.UseAsBackup();
  ASSERT_TRUE(third.Restore(false));
  EXPECT_EQ(third.ReadBothTiers(), Values{"b"});
}

TEST_F(BucketRestoreTest, AnImportOfExpiredRecordsGoesOnUnderTheNextLeader) {
  policy_.delete_delay = std::chrono::days(1);
  BackUp(false);
  AppendTiered({"a", "b", "c"});
  ASSERT_TRUE(AdvanceLogStart(Offset(2)));
  Tier();
  const UndoSource source{tp_.topic, {topic_id_}, UndoSource::Kind::kExpired, {Offset(2)}};
  other_.partition_->SetPolicy(
      {.is_listed = false, .source = std::make_shared<UndoSource>(source)});
  other_.Follow(5);
  EXPECT_FALSE(other_.log()->CheckAgainstTier(other_.epoch()));
  other_.Tier();
  other_.Follow(6);
  EXPECT_TRUE(testing::ComesTrue(
      [this] { return other_.TryTier() && other_.log()->CheckAgainstTier(other_.epoch()); }));
  EXPECT_EQ(other_.log()->offsets().high_watermark, Offset(0));  // no follower has them yet
  other_.Lead(6);
  EXPECT_EQ(other_.ReadBothTiers(), (Values{"a", "b"}));
  EXPECT_EQ(other_.log()->EndOffsetForEpoch(LeaderEpoch(5)).end_offset, Offset(1));
}

}  // namespace
}  // namespace gneiss::engine
