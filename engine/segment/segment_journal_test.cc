// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>
#include <fstream>

#include "engine/repair/repair.h"
#include "engine/segment/segment_journal.h"
#include "engine/snapshot/directory_copy.h"
#include "engine/testing/comes_true.h"
#include "engine/testing/damage.h"
#include "engine/testing/replicated_log.h"
#include "engine/testing/segmented_fixture.h"

namespace gneiss::engine {
namespace {

using testing::Values;

class SegmentJournalTest : public testing::SegmentedFixture {
 protected:
  SegmentJournalTest() {
    engine_options_.segments.journal_segments_min = 1;
    config_.flush_messages = 1;
    Reopen();
  }

  // Each in a write of its own. The first of a segment is not journaled.
  void Write(int count, char filler = 'v') {
    for (int i = 0; i < count; ++i) Append({written_.emplace_back(700, filler)});
  }
  std::vector<std::filesystem::path> Journals() const {
    return testing::FilesWith(SegmentsDir(), kJournalExtension);
  }
  std::filesystem::path SegmentPath() const {
    return testing::FilesWith(SegmentsDir(), ".open").at(0);
  }
  void CutPower() {
    disk().CutPower();
    Abandon();
    disk().DropUnsynced();
  }
  void TruncateAll() {
    const LeaderEpoch epoch = log_->leader_epoch() + 1;
    ASSERT_TRUE(log_->BecomeFollower(epoch));
    ASSERT_TRUE(testing::TruncateAndWait(*log_, epoch, Offset(0)));
    ASSERT_TRUE(log_->BecomeLeader(epoch + 1));
    ASSERT_TRUE(testing::ComesTrue([this] { return !Partition()->segments().kept_back(); }));
    written_.clear();
  }
  static void Overwrite(const std::filesystem::path& file, const std::string& text) {
    std::ofstream(file, std::ios::binary) << text;
  }

  Values written_;
};

TEST_F(SegmentJournalTest, ItRestoresWhatAPowerCutTakesFromASegment) {
  Write(50);
  CutPower();
  ASSERT_LT(std::filesystem::file_size(SegmentPath()), 1000U);
  Open();
  EXPECT_EQ(ReadAll(), written_);
  EXPECT_TRUE(Journals().empty());
}

TEST_F(SegmentJournalTest, ItFillsPagesThatWereNeverWritten) {
  Write(30);
  Abandon();
  Overwrite(SegmentPath(), testing::ContentsOfFile(SegmentPath()).replace(4096, 8192, 8192, '\0'));
  Open();
  EXPECT_EQ(ReadAll(), written_);
}

TEST_F(SegmentJournalTest, AStartAfterAKillSyncsTheSegmentsBeforeItDeletesTheJournal) {
  Write(5);
  Abandon();
  Open();
  LosePower();
  EXPECT_EQ(ReadAll(), written_);
}

TEST_F(SegmentJournalTest, ASyncedWriteCoversTheUnsyncedOnesBeforeIt) {
  Write(2);
  SetFlushMessages(3);
  Write(6);
  LosePower();
  EXPECT_EQ(ReadAll(), written_);
}

TEST_F(SegmentJournalTest, CheckpointsAndAShutdownDeleteItsFiles) {
  Write(3);
  ASSERT_EQ(Journals().size(), 1U);
  Close();
  EXPECT_TRUE(Journals().empty());
  engine_options_.segments.journal_file_bytes = 1;
  Open();
  Write(20);
  EXPECT_TRUE(testing::ComesTrue([this] { return Journals().empty(); }));
  LosePower();
  EXPECT_EQ(ReadAll(), written_);
}

TEST_F(SegmentJournalTest, ASegmentThatReusesANameEndsTheCopiesOfTheEarlierOne) {
  Write(5);
  TruncateAll();
  Write(1, 'w');
  EXPECT_TRUE(Journals().empty());
  Write(1, 'w');
  LosePower();
  EXPECT_EQ(ReadAll(), written_);
}

TEST_F(SegmentJournalTest, AnOutdatedJournalChangesNothing) {
  Write(5);
  const std::string outdated = testing::ContentsOfFile(Journals().at(0));
  TruncateAll();
  Write(2, 'w');
  Abandon();
  Overwrite(Journals().at(0), outdated);
  Open();
  EXPECT_EQ(ReadAll(), written_);
}

TEST_F(SegmentJournalTest, IfItCannotBeWrittenTheSegmentsAreSynced) {
  Write(3);
  for (const auto fail :
       {&testing::FaultFileSystem::FailWrites, &testing::FaultFileSystem::FailSyncs}) {
    (disk().*fail)(On::kJournal, rocksdb::IOStatus::NoSpace());
    Write(8);
    (disk().*fail)(On::kJournal, rocksdb::IOStatus::OK());
    LosePower();
    EXPECT_EQ(ReadAll(), written_);
  }
}

TEST_F(SegmentJournalTest, AFailedCheckpointFailsTheStoreAndKeepsTheJournal) {
  engine_options_.segments.journal_file_bytes = 1;
  Reopen();
  Write(1);
  disk().FailSyncs(On::kSegments, rocksdb::IOStatus::IOError("injected"));
  std::ignore = TryAppend(testing::BatchOf({"second"}));  // the failure may overtake it
  ASSERT_TRUE(testing::ComesTrue([this] { return store().health() == StoreHealth::kFailed; }));
  disk().FailSyncs(On::kSegments, rocksdb::IOStatus::OK());
  LosePower();
  EXPECT_EQ(ReadAll().back(), "second");
}

TEST_F(SegmentJournalTest, AFailedWriteIsNotJournaled) {
  Write(2);
  disk().FailWrites(On::kSegments, rocksdb::IOStatus::NoSpace());
  EXPECT_FALSE(TryAppend(testing::BatchOf({"refused"})));
  disk().FailWrites(On::kSegments, rocksdb::IOStatus::OK());
  ASSERT_TRUE(
      testing::ComesTrue([this] { return TryAppend(testing::BatchOf({"next"})).has_value(); }));
  written_.emplace_back("next");
  LosePower();
  EXPECT_EQ(ReadAll(), written_);
}

TEST_F(SegmentJournalTest, ARepairAndACopyOfTheDirectoryTakeItAlong) {
  Write(5);
  CutPower();
  const testing::TempDir other;
  ASSERT_TRUE(CopyDataDirectories({.data_dirs = {dir_.path()}, .metadata_dir = dir_.path()},
                                  other / "copy"));
  EXPECT_TRUE(std::filesystem::exists(other / "copy/store-00/segments/1.journal"));
  ASSERT_TRUE(RepairStore({.store = dir_ / "store-00"}));
  EXPECT_GT(std::filesystem::file_size(SegmentPath()), 5U * 700);
}

// The damages of compat-tests/damage. After a kill the segment still has everything.
TEST_F(SegmentJournalTest, DamageToItLosesNothingUnlessThePowerIsCutToo) {
  const std::function<void(std::string&)> damages[] = {
      [](std::string& text) { text[text.size() / 2] ^= 1; },
      [](std::string& text) { text.replace(1024, 512, 512, '\0'); },
      [](std::string& text) { text.resize(text.size() / 2); },
      [](std::string& text) { text.clear(); }};
  char filler = '0';
  for (const auto& damage : damages) {
    for (int i = 0; i < 6; ++i) Write(1, ++filler);
    Abandon();
    std::string text = testing::ContentsOfFile(Journals().at(0));
    damage(text);
    Overwrite(Journals().at(0), text);
    Open();
    EXPECT_EQ(ReadAll(), written_);
  }
}

TEST_F(SegmentJournalTest, DamageAndAPowerCutTakeThePartitionOfflineAndSpareTheLaterRecords) {
  for (const char filler : {'a', 'b', 'c', 'd'}) Write(1, filler);
  CutPower();
  testing::FlipText(SegmentsDir(), kJournalExtension, written_[2]);
  OpenEngine();
  EXPECT_FALSE(engine_->OpenPartition(tp_, topic_id_, config_));
  engine_options_.skips_lost_records = true;
  Reopen();
  EXPECT_EQ(ReadAll(), (Values{written_[0], written_[1], written_[3]}));
}

TEST_F(SegmentJournalTest, ARetryThatIsAcknowledgedAfterAKillIsDurable) {
  config_.flush_messages = 1000;  // stands for a kill between the write and its fsync
  Reopen();
  Next("a");
  const records::ValidatedBatch retry = NextBatch("b");
  Next("b");
  Abandon();
  config_.flush_messages = 1;
  Open();
  EXPECT_TRUE(TryAppend(retry)->duplicate);
  CutPower();
  Open();
  EXPECT_EQ(ReadAll(), (Values{"a", "b"}));
}

TEST_F(SegmentJournalTest, ItDoesNotReplaceWhatAnOlderReleaseHasWrittenSince) {
  Write(4);
  CutPower();
  std::filesystem::rename(Journals().at(0), dir_ / "ignored");
  Open();
  written_.resize(1);
  Write(1, 'w');
  Abandon();
  std::filesystem::rename(dir_ / "ignored", SegmentsDir() / "1.journal");
  Open();
  EXPECT_EQ(ReadAll(), written_);
}

}  // namespace
}  // namespace gneiss::engine
