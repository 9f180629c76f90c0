// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/bucket_owner.h"

#include <gtest/gtest.h>

#include "engine/testing/tier_fixture.h"

namespace gneiss::engine {
namespace {

using BucketOwnerTest = testing::TierFixture;

TEST_F(BucketOwnerTest, AStoreThatIgnoresConditionsIsNotUsed) {
  bucket_->ignores_conditions = true;
  EXPECT_FALSE(owner_->Attach());
}

TEST_F(BucketOwnerTest, SomebodyElsesBucketIsNotWrittenTo) {
  ASSERT_TRUE(bucket_->PutIf(tier::kCatalogKey, tier::EncodeCatalog({Uuid::Random(), 1}), ""));
  bucket_->requests = 0;
  const Status attached = owner_->Attach();
  ASSERT_FALSE(attached);
  EXPECT_EQ(attached.error().code, Errc::kInvalidArgument);
  EXPECT_EQ(bucket_->requests, 1);
}

TEST_F(BucketOwnerTest, AnUnmountedVolumeIsNotANewBucket) {
  Tier();
  std::filesystem::remove(remote_ / tier::kCatalogKey);
  Append({"a"});
  EXPECT_FALSE(TryTier());
  RestartAfterPowerCut();
  EXPECT_FALSE(TryTier());
  EXPECT_TRUE(std::filesystem::is_empty(remote_.path()));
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

}  // namespace
}  // namespace gneiss::engine
