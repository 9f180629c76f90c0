// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>
#include <fstream>

#include "engine/state/holes.h"
#include "engine/testing/tier_fixture.h"
#include "engine/tier/broker_reports.h"

namespace gneiss::engine {
namespace {

using testing::Values;

class BackupUpkeepTest : public testing::TierFixture {
 protected:
  BackupUpkeepTest() {
    policy_.delete_delay = std::chrono::seconds(10);
    Configure();
  }
  Values Restored() const {
    testing::TierReplica other(*this);
    EXPECT_TRUE(other.Restore(false).value().gaps.empty());
    return other.ReadBothTiers();
  }
  // Restarts as after gneiss repair has given up the batch.
  void LoseBatch(Offset at) {
    const format::BatchKey key = format::EncodeBatchKey(at);
    const auto lost = log()->GetView()->family->name();
    ASSERT_TRUE(store().state().db().Delete({}, family(), {key.data(), key.size()}).ok());
    ASSERT_TRUE(AddDamageNote(store().state(), lost,
                              {.cause = format::LossCause::kAccepted, .lost = {{at, at + 1}}}));
    CloseTier();
    Reopen();
    Reopen();  // the loss has to be known after a further restart too
    OpenTier();
  }
};

TEST_F(BackupUpkeepTest, DroppedObjectsStayForTheDelayAlsoThroughAClaim) {
  AppendTiered({"a", "b"});
  ASSERT_TRUE(AdvanceLogStart(Offset(1)));
  Tier();
  RestartAfterPowerCut();
  clock_.Advance(9999);
  Tier();
  EXPECT_EQ(Objects().size(), 2U);
  EXPECT_EQ(partition_->Describe().expired_from, Offset(0));
  EXPECT_EQ(Restored(), Values{"b"});
  clock_.Advance(1);
  Tier();
  EXPECT_EQ(Objects().size(), 1U);
}

TEST_F(BackupUpkeepTest, TheRegularCheckUploadsWhatIsMissing) {
  UseAsBackup();
  AppendTiered({"a", "b", "c"});
  for (const bool loses_manifest : {false, true}) {
    std::filesystem::remove(Objects().front());
    if (loses_manifest) std::filesystem::remove(ManifestPath());
    clock_.Advance(4 * 3'600'000);
    Tier();
    EXPECT_EQ(Restored(), (Values{"a", "b", "c"}));
  }
}

TEST_F(BackupUpkeepTest, AWipedPrefixIsUploadedAgainWithoutTheInterval) {
  upload_interval_ = std::chrono::hours(1);
  config_.tiering = Tiering::kOff;
  config_.local_retention_bytes = -1;
  Configure();
  AppendTiered({"a"});
  Serve({BackupRequest::Kind::kUpload});
  std::filesystem::remove_all(remote_ / prefix_);
  Verify();
  EXPECT_EQ(Restored(), Values{"a"});
}

TEST_F(BackupUpkeepTest, TheLocalPartOfAWipedTierIsUploadedAgain) {
  AppendTiered({"a"});
  config_.local_retention_bytes = -1;
  Configure();
  AppendTiered({"b"});
  std::filesystem::remove_all(remote_ / prefix_);
  EXPECT_EQ(Verify().gaps, (std::vector<BackupRange>{{Offset(0), Offset(1)}}));
  EXPECT_EQ(Objects().size(), 1U);
}

TEST_F(BackupUpkeepTest, VerifyRepairsDamageAndTruncation) {
  UseAsBackup();
  AppendTiered({"a", "b", "c"});
  std::fstream(Objects()[0]).seekp(40) << "damage";
  std::filesystem::resize_file(Objects()[2], 100);
  EXPECT_EQ(Serve({BackupRequest::Kind::kVerify}).repaired_objects, 1U);
  EXPECT_EQ(Verify().repaired_objects, 2U);
  EXPECT_EQ(Restored(), (Values{"a", "b", "c"}));
}

TEST_F(BackupUpkeepTest, AnObjectThatIsNotLocalIsLostUntilItIsPutBack) {
  AppendTiered({"a", "b"});
  const auto first = Objects().front();
  std::filesystem::rename(first, remote_ / "away");
  EXPECT_EQ(Verify().gaps.size(), 1U);
  AppendTiered({"c"});
  EXPECT_EQ(partition_->usage().lost_objects, 1U);
  EXPECT_EQ(ReadAt(Offset(0)).error().code, Errc::kStorage);
  std::filesystem::rename(remote_ / "away", first);
  EXPECT_TRUE(Verify().gaps.empty());
  EXPECT_EQ(Restored(), (Values{"a", "b", "c"}));
}

TEST_F(BackupUpkeepTest, AnUploadForProducersConcernsOnlyTheirPartitions) {
  upload_interval_ = std::chrono::hours(1);
  config_.tiering = Tiering::kOff;
  config_.local_retention_bytes = -1;
  Configure();
  const testing::From writer{.producer_id = 7, .transactional = true};
  Append({"a"}, writer);
  Append(testing::MarkerOf(records::ControlType::kCommit, writer));
  Tier();
  const auto end_for = [this](int id) {
    return Serve({.kind = BackupRequest::Kind::kUpload, .producers = {ProducerId(id)}}).stored.end;
  };
  EXPECT_EQ(end_for(8), Offset(0));
  EXPECT_EQ(end_for(7), Offset(2));
}

TEST_F(BackupUpkeepTest, RetentionWaitsForTheUploadButNotThroughAnOutage) {
  UseAsBackup();
  AppendTiered({"a"});
  Append({"b"});
  config_.retention_ms = 0;
  log_->SetConfig(config_);
  engine_->housekeeper().LookAtAll();
  EXPECT_LE(log_->offsets().log_start, Offset(1));
  bucket_->next_fault = [] { return Fault::kRefused; };
  EXPECT_FALSE(TryTier());
  EXPECT_EQ(log_->offsets().log_start, Offset(2));
}

TEST_F(BackupUpkeepTest, RecordsThatConfigsHoldBackCountAsLagOfABackup) {
  policy_.is_backed_up = true;
  config_.tiering = Tiering::kNoUploads;
  Configure();
  AppendTiered({"a"});
  clock_.Advance(5000);
  Tier();
  EXPECT_EQ(partition_->usage().lag_seconds, 5U);
}

TEST_F(BackupUpkeepTest, TheBackupOfARepairedCompactedLogStaysForTheDelay) {
  UseAsBackup(true);
  AppendTiered({"a", "b", "c"});
  const auto before = Objects();
  LoseBatch(Offset(1));
  Tier();
  EXPECT_EQ(Restored(), (Values{"a", "c"}));
  Compact();
  clock_.Advance(9999);
  Tier();
  EXPECT_TRUE(std::ranges::includes(Objects(), before));
  clock_.Advance(1);
  Tier();
  EXPECT_EQ(Objects().size(), partition_->usage().objects);
}

TEST_F(BackupUpkeepTest, ASmallObjectIsNotReplacedFromARepairedLog) {
  config_.tiering = Tiering::kOff;
  config_.local_retention_bytes = -1;
  Configure();
  AppendTiered({"a", "b", "c"});
  ASSERT_EQ(Objects().size(), 1U);
  LoseBatch(Offset(1));
  AppendTiered({"d"});
  EXPECT_EQ(Restored(), (Values{"a", "b", "c", "d"}));
}

TEST_F(BackupUpkeepTest, ALeaderOnAnEmptyDiskReportsWhatItHasLost) {
  UseAsBackup();
  AppendTiered({"a"});
  testing::TierReplica other(*this);
  other.UseAsBackup();
  other.Lead(2);
  EXPECT_FALSE(other.TryTier());
  const PartitionBackup backup = other.Verify();
  EXPECT_EQ(backup.stored.end, Offset(1));
  EXPECT_TRUE(backup.problem.contains("has lost"));
}

TEST(BrokerReportsTest, AFollowerOrTheSilenceOfAllReplicasRevealsAStalePartition) {
  PartitionBackup backup{.tp = {"t", PartitionId(0)}, .stored = {Offset(0), Offset(5)}};
  const std::pair key{backup.topic.id, backup.tp.partition};
  BrokerReports reports{{"silent", {{}, 1000, 1000, {{key, Offset(5)}}}},
                        {"other", {{}, 60'000, 1000}}};
  tier::ApplyReports(reports, backup);
  EXPECT_TRUE(std::exchange(backup.problem, "").contains("have not reached the bucket"));
  reports["other"].log_ends[key] = Offset(9);
  tier::ApplyReports(reports, backup);
  EXPECT_EQ(backup.log_end, Offset(9));
  EXPECT_EQ(backup.problem, "");
}

}  // namespace
}  // namespace gneiss::engine
