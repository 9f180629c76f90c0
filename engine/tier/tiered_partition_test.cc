// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/tiered_partition.h"

#include <gtest/gtest.h>

#include <random>

#include "engine/testing/tier_fixture.h"

namespace gneiss::engine {
namespace {

using TieredPartitionTest = testing::TierFixture;
using testing::Values;

TEST_F(TieredPartitionTest, LocalRetentionKeepsTheLogStartAndItsEpochs) {
  AppendTiered({"a"});
  RestartAfterPowerCut();
  AppendTiered({"b"});
  RestartAfterPowerCut();
  EXPECT_EQ(TryAppend(testing::BatchOf({"c"})).value().log_start_offset, Offset(0));
  EXPECT_EQ(log_->offsets().local_start, Offset(2));
  EXPECT_EQ(ReadBothTiers(), (Values{"a", "b", "c"}));
  EXPECT_EQ(log_->EpochAt(Offset(0)), LeaderEpoch(1));
}

TEST_F(TieredPartitionTest, AnIdlePartitionMakesNoRequest) {
  AppendTiered({"a"});
  const int before = bucket_->requests;
  Tier();
  EXPECT_EQ(bucket_->requests, before);
}

TEST_F(TieredPartitionTest, AnOpenTransactionIsNotUploaded) {
  Append({"a"});
  Append({"open"}, {.producer_id = 7, .transactional = true});
  Tier();
  EXPECT_EQ(log_->offsets().tiered_end, Offset(1));
}

TEST_F(TieredPartitionTest, NothingIsDroppedWhileTheStoreRefusesWrites) {
  AppendTiered({"a"});
  bucket_->next_fault = [] { return Fault::kRefused; };
  Append({"b"});
  Flush();
  EXPECT_FALSE(TryTier());
  EXPECT_EQ(log_->offsets().local_start, Offset(1));
}

TEST_F(TieredPartitionTest, APowerCutKeepsWhatTheManifestNames) {
  AppendTiered({"a"});
  Append({"b"});
  bucket_->next_fault = [n = 0]() mutable {
    return ++n == 2 ? Fault::kResponseLost : Fault::kNone;
  };
  EXPECT_FALSE(TryTier());
  RestartAfterPowerCut();
  AppendTiered({"c"});
  EXPECT_EQ(ReadBothTiers(), (Values{"a", "b", "c"}));
}

TEST_F(TieredPartitionTest, RetentionCountsEachOffsetOnceFromTheLogStart) {
  config_.local_retention_bytes = -1;  // so all is in both tiers
  config_.segment_ms = 0;              // and no object is replaced
  log_->SetConfig(config_);
  AppendTiered({"a", "b", "c", "d", "e"});
  config_.retention_bytes = log_->size_bytes() * 3 / 5;
  ASSERT_TRUE(AdvanceLogStart(Offset(1)));
  log_->SetConfig(config_);
  Tier();
  EXPECT_EQ(ReadBothTiers(), (Values{"c", "d", "e"}));
  EXPECT_EQ(Objects().size(), 3U);
  config_.retention_ms = 1;
  log_->SetConfig(config_);
  clock_.Advance(Clock::System().WallMs() + 1000 - clock_.WallMs());  // they have just arrived
  Tier();
  EXPECT_EQ(Objects().size(), 0U);
  EXPECT_EQ(ReadAt(Offset(4)).error().code, Errc::kOutOfRange);
}

TEST_F(TieredPartitionTest, DisablingDeletesOnlyWhatIsNotLocal) {
  AppendTiered({"a"});
  Append({"b"});
  ++config_.tier_epoch;
  Configure();
  EXPECT_EQ(log_->offsets().tiered_end, kNoOffset);
  ASSERT_TRUE(Publish() && writer_->Purge(clock_));
  EXPECT_EQ(Objects().size(), 1U);
  clock_.Advance(10'000);
  ASSERT_TRUE(writer_->Purge(clock_));
  EXPECT_EQ(Objects().size(), 0U);
  AppendTiered({"c"});
  EXPECT_EQ(ReadBothTiers(), (Values{"b", "c"}));
}

TEST_F(TieredPartitionTest, AMissingOrOlderManifestIsRebuilt) {
  AppendTiered({"a"});
  std::filesystem::copy(ManifestPath(), remote_ / "older");
  AppendTiered({"b"});
  std::filesystem::remove(ManifestPath());
  RestartAfterPowerCut();
  EXPECT_EQ(ReadAt(Offset(0)).error().code, Errc::kStorage);
  Tier();
  EXPECT_EQ(ReadBothTiers(), (Values{"a", "b"}));
  std::filesystem::rename(remote_ / "older", ManifestPath());
  RestartAfterPowerCut();
  Tier();
  EXPECT_EQ(ReadBothTiers(), (Values{"a", "b"}));
  EXPECT_EQ(Objects().size(), 2U);
}

TEST_F(TieredPartitionTest, AManifestOfALaterLeaderOrAnotherHistoryStopsIt) {
  AppendTiered({"a"});
  const std::string key = tier::ManifestKey(prefix_);
  tier::Manifest later = tier::DecodeManifest(bucket_->Get(key, {}).value().bytes).value();
  tier::Manifest diverged = later;
  later.leader_epoch = LeaderEpoch(9);
  diverged.objects.push_back({.begin = Offset(1), .end = Offset(2), .tail_bytes = 1});
  diverged.epochs.push_back({LeaderEpoch(2), Offset(1)});
  Append({"b"});
  for (const tier::Manifest& other : {later, diverged}) {
    ASSERT_TRUE(bucket_->Put(key, BodyOf(EncodeManifest(other))));
    EXPECT_FALSE(TryTier());
    EXPECT_FALSE(TryTier());
    EXPECT_EQ(log_->offsets().local_start, Offset(1));
  }
}

TEST_F(TieredPartitionTest, ALostStateEntryDoesNotExpireTheHistory) {
  AppendTiered({"a", "b"});
  ASSERT_TRUE(
      store().db().Delete({}, store().state().handle(), format::TierKey(log()->ref())).ok());
  ASSERT_TRUE(store().db().FlushWAL(true).ok());
  RestartAfterPowerCut();
  Tier();
  EXPECT_EQ(ReadBothTiers(), (Values{"a", "b"}));
}

TEST_F(TieredPartitionTest, WhatTheLocalLogHasLostComesFromTheBucket) {
  config_.local_retention_bytes = -1;
  log_->SetConfig(config_);
  AppendTiered({"a", "b", "c", "d"});
  for (const Offset lost : {Offset(1), Offset(3)}) {
    const format::BatchKey key = format::EncodeBatchKey(lost);
    ASSERT_TRUE(store().db().Delete({}, family(), {key.data(), key.size()}).ok());
  }
  Flush();
  RestartAfterPowerCut();
  EXPECT_EQ(Append({"e"}), Offset(4));
  EXPECT_EQ(ReadBothTiers(), (Values{"a", "b", "c", "d", "e"}));
}

TEST_F(TieredPartitionTest, ASmallLastObjectIsReplacedWithinAPartOfTheRetention) {
  config_.local_retention_bytes = -1;
  config_.segment_ms = 1000;
  Configure();
  AppendTiered({"a", "b", "c"});
  EXPECT_EQ(Objects().size(), 1U);
  clock_.Advance(1000);
  AppendTiered({"d"});
  EXPECT_EQ(Objects().size(), 2U);
  testing::TierReplica other(*this);
  other.Adopt();
  EXPECT_EQ(other.ReadBothTiers(), (Values{"a", "b", "c", "d"}));
}

TEST_F(TieredPartitionTest, ARecordWaitsForTheUploadIntervalButNotAgainAfterARestart) {
  config_.local_retention_bytes = -1;
  upload_interval_ = std::chrono::seconds(5);
  SetFlushMessages(1);
  Configure();
  AppendTiered({"a"});
  EXPECT_EQ(log_->offsets().tiered_end, Offset(0));
  clock_.Advance(5000);
  AppendTiered({"b", "c"});
  EXPECT_EQ(log_->offsets().tiered_end, Offset(2));
  RestartAfterPowerCut();
  Tier();
  EXPECT_EQ(log_->offsets().tiered_end, Offset(3));
}

TEST_F(TieredPartitionTest, EitherCopyLagReleasesRecords) {
  Append({"a"});
  config_.copy_lag_bytes = 2 * log_->size_bytes();
  config_.copy_lag_ms = INT64_MAX;
  Configure();
  AppendTiered({"b", "c", "d"});
  EXPECT_EQ(log_->offsets().tiered_end, Offset(2));
  config_.copy_lag_ms = 1;
  Configure();
  Tier();
  EXPECT_EQ(log_->offsets().tiered_end, Offset(4));
}

class TieredFaultsTest : public testing::TierFixture,
                         public ::testing::WithParamInterface<unsigned> {};

TEST_P(TieredFaultsTest, LostAndLateWritesAndPowerCutsLoseAndLeakNothing) {
  std::mt19937 random(GetParam());
  engine_options_.segments.busy_bytes = GetParam() % 2;
  SetFlushMessages(1);
  bucket_->next_fault = [&] {
    if (random() % 4 == 0) bucket_->DeliverLateWrites();
    return random() % 6 == 0 ? static_cast<Fault>(1 + random() % 3) : Fault::kNone;
  };
  Values expected;
  for (int step = 0; step < 80; ++step) {
    Append({expected.emplace_back(std::to_string(step))});
    if (random() % 12 == 0) RestartAfterPowerCut();
    if (random() % 10 == 0) {
      const auto count = static_cast<std::int64_t>(1 + random() % expected.size());
      ASSERT_TRUE(AdvanceLogStart(log_->offsets().log_start + count));
      expected.erase(expected.begin(), expected.begin() + count);
    }
    std::ignore = TryTier();
    clock_.Advance(100'000);
    cache_->EvictIdle();
    ASSERT_EQ(ReadBothTiers(), expected) << "step " << step;
  }
  bucket_->next_fault = [] { return Fault::kNone; };
  bucket_->DeliverLateWrites();
  RestartAfterPowerCut();
  Tier();
  Tier();
  EXPECT_EQ(ReadBothTiers(), expected);
  EXPECT_EQ(log_->offsets().tiered_end, log_->offsets().log_end);
  EXPECT_EQ(Objects().size(), partition_->usage().objects);
}
INSTANTIATE_TEST_SUITE_P(Seeds, TieredFaultsTest, ::testing::Range(0U, 6U));

}  // namespace
}  // namespace gneiss::engine
