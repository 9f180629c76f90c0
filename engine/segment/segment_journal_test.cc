// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <fstream>
#include <future>

#include "engine/api/device_scan.h"
#include "engine/repair/repair.h"
#include "engine/segment/segment_journal.h"
#include "engine/snapshot/directory_copy.h"
#include "engine/testing/comes_true.h"
#include "engine/testing/damage.h"
#include "engine/testing/journal_fixture.h"
#include "engine/testing/replicated_log.h"

namespace gneiss::engine {
namespace {

using testing::Values;

class SegmentJournalTest : public testing::JournalFixture {
 protected:
  void TruncateAll() {
    const LeaderEpoch epoch = log_->leader_epoch() + 1;
    ASSERT_TRUE(log_->BecomeFollower(epoch));
    ASSERT_TRUE(testing::TruncateAndWait(*log_, epoch, Offset(0)));
    ASSERT_TRUE(log_->BecomeLeader(epoch + 1));
    ASSERT_TRUE(testing::ComesTrue([this] { return !Partition()->segments().kept_back(); }));
    written_.clear();
  }
  // The partition has to be offline until the loss is accepted.
  void LoseOneOfFourRecords(std::size_t damaged) {
    for (const char filler : {'a', 'b', 'c', 'd'}) Write(1, filler);
    CutPower();
    testing::FlipText(JournalDir(), kJournalExtension, written_[damaged]);
    OpenEngine();
    EXPECT_FALSE(engine_->OpenPartition(tp_, topic_id_, config_));
    engine_options_.skips_lost_records = true;
    Reopen();
  }
  static void Overwrite(const std::filesystem::path& file, const std::string& text) {
    std::ofstream(file, std::ios::binary) << text;
  }
  std::uintmax_t InFile() const { return std::filesystem::file_size(SegmentPath()); }
};

TEST_F(SegmentJournalTest, ItRestoresWhatAPowerCutTakesFromASegment) {
  Write(50);
  CutPower();
  ASSERT_LT(std::filesystem::file_size(SegmentPath()), 1000U);
  Open();
  EXPECT_EQ(ReadAll(), written_);
  EXPECT_TRUE(Journals().empty());
}

TEST_F(SegmentJournalTest, ItRestoresMoreThanAReplayBuffers) {
  for (char filler = 0; filler < 100; ++filler) Append({written_.emplace_back(100'000, filler)});
  CutPower();
  ASSERT_LT(std::filesystem::file_size(SegmentPath()), 1'000'000U);
  Open();
  EXPECT_TRUE(ReadAll() == written_);
}

TEST_F(SegmentJournalTest, ReadersGetTheTailAndTheFileAlike) {
  Write(10);
  EXPECT_LT(InFile(), 1000U);
  const auto early = Read(Offset(0), {.bytes_max = SIZE_MAX, .upper_bound = Offset(10)});
  for (int i = 0; i < 300; ++i) {
    Append({written_.emplace_back(kTailBytesMax / 90, static_cast<char>('a' + (i % 26)))});
    const auto end = Offset(std::ssize(written_));
    const auto view = Read(end - 3, {.bytes_max = SIZE_MAX, .upper_bound = end});
    ASSERT_EQ(testing::ValuesOf(*view), Values(written_.end() - 3, written_.end()));
  }
  EXPECT_TRUE(testing::ComesTrue([this] { return InFile() > 2 * kTailBytesMax; }));
  EXPECT_EQ(ReadAll(), written_);
  EXPECT_EQ(testing::ValuesOf(*early), Values(written_.begin(), written_.begin() + 10));
  TakeOver();
  EXPECT_EQ(ReadAll(), written_);
}

TEST_F(SegmentJournalTest, WithoutMemoryForTailsABatchIsInItsFileWhenItIsAcknowledged) {
  Write(1);
  store().SetBudget({.tail_memory = 0, .all_tail_memory = 0});
  Write(3);
  EXPECT_GT(InFile(), 4U * 700);
  EXPECT_EQ(Journals().size(), 1U);
}

TEST_F(SegmentJournalTest, TheDiskGetsAFullTailBeforeTheCheckpoint) {
  Write(1);
  store().SetBudget({.tail_memory = 20'000, .all_tail_memory = 1'000'000});
  const std::uint64_t before = disk().segment_writeback_bytes();
  Write(30);
  EXPECT_TRUE(
      testing::ComesTrue([&] { return disk().segment_writeback_bytes() > before + 15'000; }));
}

TEST_F(SegmentJournalTest, ASegmentHasDiskSpaceForItsNextTail) {
  for (int i = 0; i < 8; ++i) {
    Append({std::string(100'000, 'v')});
    ASSERT_TRUE(Partition()->segments().segments()->back()->WriteTail());
    struct stat file{};
    ASSERT_EQ(::stat(SegmentPath().c_str(), &file), 0);
    EXPECT_GE(file.st_blocks * 512, InFile() + kTailBytesMax);
  }
}

TEST_F(SegmentJournalTest, ALargeBatchIsWrittenOnceAndBehindTheTail) {
  Write(3);
  Append({written_.emplace_back(200'000, 'L')});
  EXPECT_GT(InFile(), 200'000U + (3 * 700));
  Write(2);
  EXPECT_LT(std::filesystem::file_size(Journals().at(0)), 100'000U);
  LosePower();
  EXPECT_EQ(ReadAll(), written_);
}

TEST_F(SegmentJournalTest, AVerificationCoversTheTail) {
  Write(5);
  std::size_t read = 0;
  const auto count = [&](std::size_t bytes) -> Status {
    read += bytes;
    return {};
  };
  EXPECT_TRUE(VerifyOnDevice(*log_, Offset(0), Offset(5), count, {}));
  EXPECT_GT(read, 5U * 700);
}

TEST_F(SegmentJournalTest, ItFillsPagesThatWereNeverWritten) {
  Write(30);
  ASSERT_TRUE(Partition()->segments().segments()->back()->WriteTail());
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

TEST_F(SegmentJournalTest, AStartSyncsAJournaledSegmentOnce) {
  Write(5);
  Abandon();
  const auto syncs = std::make_shared<std::atomic<int>>(0);
  OpenEngine();
  disk().BeforeSync(On::kSegments, [syncs] { ++*syncs; });
  EXPECT_TRUE(engine_->OpenPartition(tp_, topic_id_, config_));
  EXPECT_EQ(*syncs, 0);
}

TEST_F(SegmentJournalTest, ASyncedWriteCoversTheUnsyncedOnesBeforeIt) {
  Write(2);
  SetFlushMessages(3);
  Write(6);
  LosePower();
  EXPECT_EQ(ReadAll(), written_);
}

TEST_F(SegmentJournalTest, AShutdownDeletesItsFilesAndCheckpointsRecycleThem) {
  Write(3);
  ASSERT_EQ(Journals().size(), 1U);
  Close();
  EXPECT_FALSE(std::filesystem::exists(JournalDir()));
  engine_options_.segments.journal_file_bytes = 1;
  Open();
  EXPECT_TRUE(testing::ComesTrue([this] {
    Write(1);
    return disk().journal_files_reused() > 3;
  }));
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
  const std::filesystem::path path = Journals().at(0);
  const std::string outdated = testing::ContentsOfFile(path);
  TruncateAll();
  Write(2, 'w');
  Abandon();
  Overwrite(path, outdated);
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

// A replay would find a hole where the failed one belongs.
TEST_F(SegmentJournalTest, ARequestBehindAFailedOneIsSyncedInItsSegment) {
  Write(2);
  const auto segment = Partition()->segments().segments()->back();
  const auto journal = SegmentJournal::Open({.store = dir_ / "store-09",
                                             .file_system = file_system_,
                                             .file_bytes = std::size_t{1} << 20})
                           .value();
  journal->NoteFailed({segment});
  std::promise<Status> promise;
  std::future<Status> done = promise.get_future();
  journal->Submit({{segment, {}}}, [kept = std::move(promise)](const Status& ended) mutable {
    kept.set_value(ended);
  });
  EXPECT_TRUE(done.get());
  EXPECT_TRUE(segment->is_synced());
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

TEST_F(SegmentJournalTest, AFailedWriteKeepsTheTailAndLeavesNothingOfItsOwn) {
  Write(2);
  disk().FailWrites(On::kSegments, rocksdb::IOStatus::NoSpace());
  EXPECT_FALSE(TryAppend(testing::BatchOf({std::string(200'000, 'r')})));
  disk().FailWrites(On::kSegments, rocksdb::IOStatus::OK());
  ASSERT_TRUE(
      testing::ComesTrue([this] { return TryAppend(testing::BatchOf({"next"})).has_value(); }));
  written_.emplace_back("next");
  Write(2);
  LosePower();
  EXPECT_EQ(ReadAll(), written_);
}

TEST_F(SegmentJournalTest, ARepairAndACopyOfTheDirectoryTakeItAlong) {
  Write(5);
  ASSERT_TRUE(engine_->log_ends().RecordNow());
  CutPower();
  const testing::TempDir other;
  ASSERT_TRUE(CopyDataDirectories({.data_dirs = {dir_.path()}, .metadata_dir = dir_.path()},
                                  other / "copy"));
  EXPECT_EQ(ListJournal(other / "copy" / kJournalDirectory).value().size(), 1U);
  EXPECT_TRUE(RepairStore({.store = dir_ / "store-00", .dry_run = true}).value().lost.empty());
  ASSERT_TRUE(RepairStore({.store = dir_ / "store-00"}));
  EXPECT_GT(std::filesystem::file_size(SegmentPath()), 5U * 700);
}

// The damages of compat-tests/damage.
TEST_F(SegmentJournalTest, DamageToItLosesNothingThatTheSegmentsHave) {
  const std::function<void(std::string&)> damages[] = {
      [](std::string& text) { text[text.size() / 2] ^= 1; },
      [](std::string& text) { text.replace(1024, 512, 512, '\0'); },
      [](std::string& text) { text.resize(text.size() / 2); },
      [](std::string& text) { text.clear(); }};
  char filler = '0';
  for (const auto& damage : damages) {
    for (int i = 0; i < 6; ++i) Write(1, ++filler);
    ASSERT_TRUE(Partition()->segments().segments()->back()->WriteTail());
    Abandon();
    std::string text = testing::ContentsOfFile(Journals().at(0));
    damage(text);
    Overwrite(Journals().at(0), text);
    Open();
    EXPECT_EQ(ReadAll(), written_);
  }
}

TEST_F(SegmentJournalTest, DamageAndAPowerCutTakeThePartitionOfflineAndSpareTheLaterRecords) {
  LoseOneOfFourRecords(2);
  EXPECT_EQ(ReadAll(), (Values{written_[0], written_[1], written_[3]}));
}

TEST_F(SegmentJournalTest, DamageToTheFirstRecordOfATailSparesTheLaterOnesToo) {
  LoseOneOfFourRecords(1);
  EXPECT_EQ(ReadAll(), (Values{written_[0], written_[2], written_[3]}));
}

TEST_F(SegmentJournalTest, ALossAtItsEndTakesThePartitionOfflineIfTheLogEndWasNoted) {
  for (const char filler : {'a', 'b', 'c'}) Write(1, filler);
  ASSERT_TRUE(engine_->log_ends().RecordNow());
  Abandon();
  testing::FlipText(JournalDir(), kJournalExtension, written_[2]);
  OpenEngine();
  EXPECT_FALSE(engine_->OpenPartition(tp_, topic_id_, config_));
}

TEST_F(SegmentJournalTest, TheJournalOfAnEarlierReleaseIsReplayed) {
  Write(5);
  CutPower();
  const std::filesystem::path journal = Journals().at(0);
  ASSERT_TRUE(WriteStoreJournal(disk(), journal, 0));
  std::filesystem::rename(JournalDir() / "store-00/1.journal", SegmentsDir() / "1.journal");
  std::filesystem::remove_all(JournalDir());
  Open();
  EXPECT_EQ(ReadAll(), written_);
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

TEST_F(SegmentJournalTest, ARestoredFileDoesNotReplaceWhatWasWrittenSince) {
  Write(4);
  CutPower();
  const std::filesystem::path journal = Journals().at(0);
  std::filesystem::rename(journal, dir_ / "ignored");
  Open();
  written_.resize(1);
  Write(1, 'w');
  Abandon();
  std::filesystem::create_directory(JournalDir());
  std::filesystem::rename(dir_ / "ignored", journal);
  Open();
  EXPECT_EQ(ReadAll(), written_);
}

}  // namespace
}  // namespace gneiss::engine
