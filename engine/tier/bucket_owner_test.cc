// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/bucket_owner.h"

#include <gtest/gtest.h>

#include "engine/testing/tier_fixture.h"

namespace gneiss::engine {
namespace {

using BucketOwnerTest = testing::TierFixture;

TEST_F(BucketOwnerTest, AStoreThatIgnoresConditionsIsNotUsed) {
  bucket_->ignores_conditions = true;
  EXPECT_FALSE(Publish());
}

TEST_F(BucketOwnerTest, SomebodyElsesBucketIsNotWrittenTo) {
  ASSERT_TRUE(bucket_->PutIf(tier::kCatalogKey, tier::EncodeCatalog({{{Uuid::Random()}, 1}}), ""));
  bucket_->requests = 0;
  const Status attached = Publish();
  ASSERT_FALSE(attached);
  EXPECT_EQ(attached.error().code, Errc::kInvalidArgument);
  EXPECT_EQ(bucket_->requests, 1);
}

TEST_F(BucketOwnerTest, AnUnmountedVolumeIsNotANewBucket) {
  Tier();
  std::filesystem::remove(remote_ / tier::kCatalogKey);
  std::filesystem::remove(remote_ / tier::kCatalogCopyKey);
  Append({"a"});
  EXPECT_FALSE(TryTier());
  RestartAfterPowerCut();
  EXPECT_FALSE(TryTier());
  EXPECT_TRUE(std::filesystem::is_empty(remote_.path()));
}

TEST_F(BucketOwnerTest, ALostCatalogIsWrittenAgainBesideItsCopyOrAReport) {
  AppendTiered({"a"});
  update_.content.topics.clear();  // only the catalog knows the topic now
  ASSERT_TRUE(Publish());
  const BrokerReport report{owner_->catalog()->catalog.head};
  ASSERT_TRUE(tier::Overwrite(*bucket_, "brokers/1", tier::EncodeBrokerReport(report)));
  for (const bool loses_copy : {false, true}) {
    std::filesystem::remove(remote_ / tier::kCatalogKey);
    if (loses_copy) std::filesystem::remove(remote_ / tier::kCatalogCopyKey);
    writer_->Invalidate();
    ASSERT_TRUE(Publish());
    const tier::StoredCatalog stored = tier::ReadCatalog(*bucket_, "url").value();
    EXPECT_FALSE(stored.is_lost);
    EXPECT_EQ(stored.catalog.content.topics.size(), 1U);
  }
}

TEST_F(BucketOwnerTest, AnOlderCopyOfTheDataDirectoryOnlyReads) {
  AppendTiered({"a", "b"});
  std::filesystem::copy(dir_ / kRemoteOwnerFile, dir_ / "older");
  RestartAfterPowerCut();
  Tier();
  std::filesystem::rename(dir_ / "older", dir_ / kRemoteOwnerFile);
  RestartAfterPowerCut();
  EXPECT_FALSE(TryTier());
  ASSERT_TRUE(AdvanceLogStart(Offset(1)));
  const auto before = Objects();
  AppendTiered({"c"});
  EXPECT_EQ(ReadBothTiers(), (testing::Values{"b", "c"}));
  EXPECT_EQ(Objects(), before);
}

TEST_F(BucketOwnerTest, ASnapshotAndAReadOnlyBrokerOnlyRead) {
  AppendTiered({"a"});
  for (const bool is_snapshot : {false, true}) {
    is_read_only_ = !is_snapshot;
    if (is_snapshot) std::filesystem::remove(dir_ / kRemoteOwnerFile);
    RestartAfterPowerCut();
    AppendTiered({"b"});
    EXPECT_EQ(Objects().size(), 1U);
  }
}

TEST_F(BucketOwnerTest, AWipedNodeDoesNotCreateItsClustersCatalogAgain) {
  membership_.has_catalog = true;
  EXPECT_FALSE(testing::TierReplica(*this).Publish());
  EXPECT_TRUE(std::filesystem::is_empty(remote_.path()));
}

TEST_F(BucketOwnerTest, NothingIsUploadedBeforeTheCatalogListsTheTopic) {
  update_.content.topics.clear();
  AppendTiered({"a"});
  EXPECT_TRUE(Objects().empty());
}

TEST_F(BucketOwnerTest, OlderMetadataDoNotReplaceTheCatalog) {
  update_.metadata_offset = Offset(5);
  ASSERT_TRUE(Publish());
  update_ = {.metadata_offset = Offset(4)};
  EXPECT_FALSE(Publish());
}

TEST_F(BucketOwnerTest, OnlyARecordedDeletionPurgesAndOnlyAfterTheDelay) {
  AppendTiered({"a"});
  const auto objects_after = [this](std::int64_t ms) {
    EXPECT_TRUE(Publish());
    clock_.Advance(ms);
    EXPECT_TRUE(writer_->Purge(clock_));
    return Objects().size();
  };
  update_.content.topics.clear();
  EXPECT_EQ(objects_after(100'000), 1U);
  update_.deleted = {topic_id_};
  EXPECT_EQ(objects_after(9999), 1U);
  update_.deleted.clear();
  for (int turn = 0; turn < 3; ++turn) EXPECT_EQ(objects_after(1), 0U);
  EXPECT_TRUE(owner_->catalog()->catalog.content.topics.empty());
}

}  // namespace
}  // namespace gneiss::engine
