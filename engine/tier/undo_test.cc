// SPDX-License-Identifier: Apache-2.0
// What a copy from the bucket inherits, and what it leaves of the backup.

#include <gtest/gtest.h>

#include "engine/log/inherited_producers.h"
#include "engine/testing/tier_fixture.h"

namespace gneiss::engine {
namespace {

using testing::BatchOf;
using testing::From;
using testing::Values;

class UndoTest : public testing::TierFixture {
 protected:
  UndoTest() { BackUp(false); }

  void BackUp(bool is_compacted) {
    UseAsBackup(is_compacted);
    copy_.UseAsBackup(is_compacted);
  }
  void Import() {
    const UndoSource source{tp_.topic, {topic_id_}};
    copy_.partition_->SetPolicy(
        {.is_listed = false, .source = std::make_shared<UndoSource>(source)});
    copy_.Follow(5);
    EXPECT_FALSE(copy_.log()->CheckAgainstTier(copy_.epoch()));
    EXPECT_TRUE(testing::ComesTrue(
        [this] { return copy_.TryTier() && copy_.log()->CheckAgainstTier(copy_.epoch()); }));
    copy_.Lead(5);
  }
  // Each step waits longer than for a marker.
  Status Upload(BackupRequest::Unstable unstable) {
    Tier();
    const BackupRequest request{.kind = BackupRequest::Kind::kUpload, .unstable = unstable};
    for (tier::TieredPartition::Cursor cursor;; clock_.Advance(300'000)) {
      GNEISS_ASSIGN_OR_RETURN(const bool done, partition_->Serve(request, cursor, clock_.WallMs()));
      if (done) return {};
    }
  }
  void AppendBehindOpenTransaction() {
    Append({"before"});
    Append({"open"}, open_);
    Append({"behind"});
    const From other{.producer_id = 8, .transactional = true};
    Append({"committed"}, other);
    Append(testing::MarkerOf(records::ControlType::kCommit, other));
  }
  // The copy becomes the owner while the middle object is away, and uploads what it has.
  std::filesystem::path RestoreWithGap() {
    AppendTiered({"a", "b", "c"});
    const std::filesystem::path lost = Objects()[1];
    std::filesystem::rename(lost, away_ / "object");
    EXPECT_EQ(copy_.Restore(true).value().gaps.size(), 1U);
    copy_.membership_.owner->generation = 1;
    EXPECT_TRUE(copy_.owner_->Follow(copy_.membership_));
    copy_.Lead(5);
    for (int turn = 0; turn < 3; ++turn) std::ignore = copy_.TryTier();
    return lost;
  }
  Values RestoreAgain(const std::filesystem::path& lost) {
    std::filesystem::rename(away_ / "object", lost);
    testing::TierReplica third(*this);
    third.UseAsBackup(config_.cleanup_compact);
    EXPECT_TRUE(third.Restore(false));
    return third.ReadBothTiers();
  }

  const From open_{.producer_id = 7, .transactional = true};
  testing::TempDir away_;
  testing::TierReplica copy_{*this};
};

TEST_F(UndoTest, AProducerOfTheSourceStartsAtSequenceZero) {
  Append({"old"}, {.producer_id = 7});
  Tier();
  Import();
  EXPECT_EQ(copy_.Append({"new"}, {.producer_id = 7}), Offset(1));
  EXPECT_EQ(copy_.ReadBothTiers(), (Values{"old", "new"}));
  EXPECT_EQ(InheritedProducerId(InheritedProducerId(ProducerId(7))),
            InheritedProducerId(ProducerId(7)));
}

TEST_F(UndoTest, RecordsBehindAnOpenTransactionReturnAndItIsAborted) {
  AppendBehindOpenTransaction();
  ASSERT_TRUE(Upload(BackupRequest::Unstable::kUploaded));
  Import();
  EXPECT_EQ(copy_.ReadCommitted(), (Values{"before", "behind", "committed"}));
  EXPECT_EQ(copy_.log()->offsets().last_stable, copy_.log()->offsets().log_end);
}

TEST_F(UndoTest, IfTheTopicStaysItsOpenTransactionCanStillCommit) {
  AppendBehindOpenTransaction();
  ASSERT_TRUE(Upload(BackupRequest::Unstable::kUploaded));
  Append(testing::MarkerOf(records::ControlType::kCommit, open_));
  Tier();
  Import();
  EXPECT_EQ(copy_.ReadCommitted(), (Values{"before", "open", "behind", "committed"}));
}

TEST_F(UndoTest, AnUploadThatNeedsAllRecordsFailsBehindAnOpenTransaction) {
  AppendBehindOpenTransaction();
  EXPECT_TRUE(Upload(BackupRequest::Unstable::kSkipped));
  EXPECT_FALSE(Upload(BackupRequest::Unstable::kAwaited));
}

TEST_F(UndoTest, BeforeADeletionOnlyRetriesAndMarkersAreAccepted) {
  Append({"open"}, open_);
  RefuseAppendsUntil(*log_, TimePoint::max());
  EXPECT_EQ(TryAppend(BatchOf({"late"})).error().code, Errc::kNotLeader);
  EXPECT_EQ(Append({"open"}, open_), Offset(0));
  EXPECT_EQ(Append(testing::MarkerOf(records::ControlType::kCommit, open_)), Offset(1));
  RefuseAppendsUntil(*log_, TimePoint::min());
  EXPECT_EQ(Append({"afterwards"}), Offset(2));
}

TEST_F(UndoTest, ARestoreDoesNotWriteItsGapIntoTheBackup) {
  const std::filesystem::path lost = RestoreWithGap();
  EXPECT_EQ(copy_.Verify().gaps.size(), 1U);
  EXPECT_EQ(RestoreAgain(lost), (Values{"a", "b", "c"}));
}

TEST_F(UndoTest, NorDoesItReplaceTheBackupOfACompactedLog) {
  BackUp(true);
  EXPECT_EQ(RestoreAgain(RestoreWithGap()), (Values{"a", "b", "c"}));
}

TEST_F(UndoTest, ARestoreThatRefusesLossesCanBeRepeated) {
  AppendTiered({"a", "b", "c"});
  BucketRestore restore = BucketRestore::Open(bucket_, "url").value();
  BucketRestore::Partition partition{.log = copy_.log(),
                                     .backup = {tp_, {topic_id_}, RemoteUse::kBackup},
                                     .skips_lost_objects = false};
  for (const std::filesystem::path& lost : {Objects()[1], ManifestPath()}) {
    std::filesystem::rename(lost, away_ / "object");
    EXPECT_FALSE(restore.Restore({&partition, 1})) << lost;
    std::filesystem::rename(away_ / "object", lost);
  }
  EXPECT_TRUE(restore.Restore({&partition, 1}));
  EXPECT_EQ(copy_.ReadBothTiers(), (Values{"a", "b", "c"}));
}

TEST_F(UndoTest, AnUploadOutlastsTheTransactionsThatAreOpenAtItsStart) {
  AppendBehindOpenTransaction();
  Tier();
  const BackupRequest request{.kind = BackupRequest::Kind::kUpload,
                              .unstable = BackupRequest::Unstable::kAwaited};
  tier::TieredPartition::Cursor cursor;
  EXPECT_FALSE(partition_->Serve(request, cursor, clock_.WallMs()).value());
  clock_.Advance(120'000);
  EXPECT_FALSE(partition_->Serve(request, cursor, clock_.WallMs()).value());
  Append({"overlaps"}, {.producer_id = 9, .transactional = true});
  Append(testing::MarkerOf(records::ControlType::kCommit, open_));
  EXPECT_TRUE(partition_->Serve(request, cursor, clock_.WallMs()).value());
}

TEST_F(UndoTest, OnlyTheLastUploadOfADelayTopicDoesNotWaitForItsTarget) {
  partition_.emplace(
      tier::TieredPartition::Services{.store = bucket_,
                                      .cache = cache_,
                                      .owner = *owner_,
                                      .clock = clock_,
                                      .upload_interval = upload_interval_,
                                      .upload_topic = [](const std::string&) -> Status {
                                        return Fail(Errc::kStorage, "it is offline");
                                      }},
      log(), tier::RemoteRoleOf(*log(), log()->GetTierView()));
  partition_->SetPolicy({.delay_target = "jobs"});
  Append({"timer"});
  EXPECT_FALSE(TryTier());
  EXPECT_EQ(partition_->Describe().stored.end, Offset(0));
  const BackupRequest last{.kind = BackupRequest::Kind::kUpload,
                           .unstable = BackupRequest::Unstable::kUploaded};
  EXPECT_EQ(Serve(last).stored.end, Offset(1));
}

TEST_F(UndoTest, ARestoreOfADeletedTopicIsComparedWithItsDeletionNote) {
  AppendTiered({"a"});
  update_.content.topics.at({topic_id_}).is_live = false;
  ASSERT_TRUE(Publish());
  EXPECT_NE(copy_.Restore(false).value().problem, "");
  ASSERT_TRUE(WriteDeletionNote(*bucket_, tp_.topic, {topic_id_}, BrokerId(1),
                                {.log_ends = {{tp_.partition, Offset(3)}}}));
  const PartitionBackup restored = copy_.Restore(false).value();
  EXPECT_EQ(restored.problem, "");
  const std::vector<MissingRange> missing = CompareWithSource(restored);
  ASSERT_EQ(missing.size(), 1U);
  EXPECT_EQ(missing[0], (BackupRange{Offset(1), Offset(3)}));
  EXPECT_FALSE(missing[0].was_uploaded);
}

}  // namespace
}  // namespace gneiss::engine
