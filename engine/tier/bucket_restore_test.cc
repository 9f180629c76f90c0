// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "engine/testing/tier_fixture.h"

namespace gneiss::engine {
namespace {

using testing::Values;

class BucketRestoreTest : public testing::TierFixture {
 protected:
  void BackUp(bool is_compacted) {
    config_.tiering = Tiering::kOff;
    config_.cleanup_compact = is_compacted;
    other_.config_ = config_;
    Configure();
    other_.Configure();
  }

  Status Restore(bool takes_over) {
    GNEISS_ASSIGN_OR_RETURN(BucketRestore restore, BucketRestore::Open(other_.bucket_, "url"));
    if (takes_over) GNEISS_RETURN_IF_ERROR(restore.TakeOver());
    BucketRestore::Partition partition{other_.log(), {topic_id_}};
    return restore.Restore({&partition, 1});
  }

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

TEST_F(BucketRestoreTest, ACompactedLogIsUploadedWholeWhileItsCleanerPauses) {
  BackUp(true);
  AppendTiered({"a"});
  bucket_->next_fault = [this] {
    EXPECT_EQ(log()->cleaning_view().family, nullptr);
    return Fault::kNone;
  };
  AppendTiered({"b"});
  EXPECT_NE(log()->cleaning_view().family, nullptr);
  EXPECT_EQ(Objects().size(), 1U);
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

TEST_F(BucketRestoreTest, ALostManifestOrObjectIsNotAnEmptyLog) {
  BackUp(false);
  AppendTiered({"a", "b"});
  std::filesystem::remove(Objects().back());
  EXPECT_FALSE(Restore(false));
  std::filesystem::remove(ManifestPath());
  EXPECT_FALSE(Restore(true));
  EXPECT_EQ(Objects().size(), 1U);
}

}  // namespace
}  // namespace gneiss::engine
