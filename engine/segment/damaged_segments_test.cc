// SPDX-License-Identifier: Apache-2.0
//
// Segments of a killed broker on a disk that has damaged them.
#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <vector>

#include "engine/files/manifest_scan.h"
#include "engine/segment/segment_rewrite.h"
#include "engine/testing/damage.h"
#include "engine/testing/segmented_fixture.h"

namespace gneiss::engine {
namespace {

using testing::Values;

class DamagedSegmentsTest : public testing::SegmentedFixture {
 protected:
  static constexpr int kRecords = 200;
  static constexpr std::size_t kRecordBytes = 1000;

  DamagedSegmentsTest() {
    config_.segment_bytes = 60'000;
    log_->SetConfig(config_);
  }

  void Write(int from, int to) {
    for (int i = from; i < to; ++i) Next(ValueAt(i));
  }
  static std::string ValueAt(int record) {
    return std::to_string(record) + std::string(kRecordBytes, '.');
  }
  // Every batch is a block of its own.
  std::vector<std::filesystem::path> OpenSegments() const {
    return testing::FilesWith(SegmentsDir(), ".open");
  }
  void AbandonAndLoseLogs() {
    Abandon();
    for (const auto& log : testing::FilesWith(dir_ / "store-00", ".log")) {
      std::filesystem::remove(log);
    }
  }
  // All but `lost`, and the producer goes on.
  void ExpectHolds(const std::vector<int>& lost) {
    Values expected;
    for (int i = 0; i < kRecords; ++i) {
      if (std::ranges::find(lost, i) == lost.end()) expected.push_back(ValueAt(i));
    }
    EXPECT_EQ(log_->offsets().log_end, Offset(kRecords));
    EXPECT_EQ(ReadAll(), expected);
  }
};

TEST_F(DamagedSegmentsTest, ADamagedBlockCostsItselfAndNotWhatIsBehindIt) {
  engine_options_.skips_lost_records = true;
  Write(0, kRecords);
  const auto segments = OpenSegments();
  ASSERT_GE(segments.size(), 3u);
  Abandon();
  testing::FlipByteAt(segments[1], 20 * 1200);
  const auto begin = SegmentFile::Parse(segments[1].filename().string())->begin;
  Open();
  const Values left = ReadAll();
  ASSERT_EQ(left.size(), static_cast<std::size_t>(kRecords - 1));
  int lost = 0;
  while (left[static_cast<std::size_t>(lost)] == ValueAt(lost)) ++lost;
  EXPECT_GT(Offset(lost), begin);
  ExpectHolds({lost});
  EXPECT_TRUE(std::filesystem::exists(dir_ / "store-00" / "damaged" / segments[1].filename()));
  ExpectSequenceGoesOn(ValueAt(kRecords - 1));
  TakeOver();  // RocksDB takes them as they are now
  EXPECT_EQ(Segments(), 0u);
  Reopen();
  EXPECT_EQ(ReadAll().size(), left.size() + 1);
}

// RocksDB would abort.
TEST_F(DamagedSegmentsTest, OneWhoseLastBlockIsDamagedIsNotIngested) {
  Write(0, 3);
  testing::FlipByteAt(OpenSegments().back(),
                      std::filesystem::file_size(OpenSegments().back()) - 100);
  EXPECT_EQ(TryTakeOver().error().code, Errc::kCorrupt);
  EXPECT_FALSE(store().FindDamage());
  EXPECT_FALSE(engine_->Close());
}

TEST_F(DamagedSegmentsTest, ASegmentThatIsGoneIsAGapAndNotAnEnd) {
  Write(0, kRecords);
  const auto segments = OpenSegments();
  ASSERT_GE(segments.size(), 3u);
  Abandon();
  std::filesystem::remove(segments[1]);
  Open();
  std::vector<int> lost;
  const auto from = SegmentFile::Parse(segments[1].filename().string())->begin.value();
  const auto to = SegmentFile::Parse(segments[2].filename().string())->begin.value();
  for (auto i = from; i < to; ++i) lost.push_back(static_cast<int>(i));
  ExpectHolds(lost);
}

TEST_F(DamagedSegmentsTest, AMirroredLogEndsAtASegmentThatIsGone) {
  Write(0, kRecords);
  const auto segments = OpenSegments();
  ASSERT_GE(segments.size(), 3u);
  Abandon();
  std::filesystem::remove(segments[1]);
  config_.is_mirrored = true;
  Open();
  EXPECT_EQ(log_->offsets().log_end, SegmentFile::Parse(segments[1].filename().string())->begin);
}

// Whose family it is, and that it has segments, stands in the first record of RocksDB's log, and
// nowhere else yet.
TEST_F(DamagedSegmentsTest, ADamagedLogDoesNotTakeThemAlong) {
  Write(0, kRecords);
  ASSERT_TRUE(AdvanceLogStart(Offset(1)).has_value());  // another record in the log
  const std::filesystem::path log = testing::FilesWith(dir_ / "store-00", ".log").back();
  Abandon();
  testing::FlipByteAt(log, 20);
  Open();
  ExpectHolds({0});
  Reopen();
  EXPECT_EQ(ReadAll().size(), static_cast<std::size_t>(kRecords - 1));
}

TEST_F(DamagedSegmentsTest, NorDoesALogThatIsGone) {
  Write(0, kRecords);
  AbandonAndLoseLogs();
  Open();
  ExpectHolds({});
  Reopen();
  EXPECT_EQ(ReadAll().size(), static_cast<std::size_t>(kRecords));
}

TEST_F(DamagedSegmentsTest, NorDoesAStartThatHadNoRoomToMendIt) {
  Write(0, kRecords);
  AbandonAndLoseLogs();
  OpenEngine();
  disk().FailWalWrites(rocksdb::IOStatus::NoSpace("full"));
  EXPECT_FALSE(engine_->OpenPartition(tp_, topic_id_, config_).has_value());
  engine_->DropRemoved([](const Uuid&) { return false; });
  Abandon();
  disk().FailWalWrites(rocksdb::IOStatus::OK());
  Open();
  ExpectHolds({});
}

// The log that took the place of the damaged one shows no damage.
TEST_F(DamagedSegmentsTest, NorDoesAStartThatWasKilledHalfway) {
  Write(0, kRecords);
  ASSERT_TRUE(AdvanceLogStart(Offset(1)).has_value());  // another record in the log
  const std::filesystem::path log = testing::FilesWith(dir_ / "store-00", ".log").back();
  Abandon();
  testing::FlipByteAt(log, 20);
  OpenEngine();  // no partition of it
  Abandon();
  Open();
  ExpectHolds({0});
}

// RocksDB would open the store as it was before it took them over, and delete them.
TEST_F(DamagedSegmentsTest, AManifestThatWasCutShortCostsNoneThatWasTakenOver) {
  Write(0, kRecords);
  const std::filesystem::path manifest = ManifestsOf(dir_ / "store-00").value().back();
  const std::uintmax_t before = std::filesystem::file_size(manifest);
  TakeOver();
  Abandon();
  ASSERT_GT(std::filesystem::file_size(manifest), before + 5);
  std::filesystem::resize_file(manifest, before + 5);
  Open();
  ExpectHolds({});
}

// The same with the family: RocksDB would not know whose they are.
TEST_F(DamagedSegmentsTest, NorAnyOfAPartitionOfWhichItAloneHasTold) {
  const std::filesystem::path manifest = ManifestsOf(dir_ / "store-00").value().back();
  const std::uintmax_t before = std::filesystem::file_size(manifest);
  Write(0, kRecords);
  Abandon();
  ASSERT_GT(std::filesystem::file_size(manifest), before + 5);
  std::filesystem::resize_file(manifest, before + 5);
  Open();
  ExpectHolds({});
}

// As for RocksDB's log: see LeftFilesTest.
TEST_F(DamagedSegmentsTest, AfterAFailedFsyncAndARestartAPowerCutTakesNothingThatWasPromised) {
  SetFlushMessages(1);
  Next("a");
  SetFlushMessages(1'000'000);
  Next("b");
  SetFlushMessages(1);
  disk().FailSyncs(On::kSegments, rocksdb::IOStatus::IOError("a bad sector"));
  EXPECT_EQ(TryAppend(NextBatch("refused")).error().code, Errc::kStorage);
  disk().FailSyncs(On::kSegments, rocksdb::IOStatus::OK());
  Abandon();
  Open();  // the broker is restarted, not the machine
  const Values found = ReadAll();
  ASSERT_GE(found.size(), 2u);
  sequence_ = static_cast<std::int32_t>(found.size());
  Next("c");
  const Values all = ReadAll();
  LosePower();
  EXPECT_EQ(ReadAll(), all);
  EXPECT_EQ(all.back(), "c");
}

TEST_F(DamagedSegmentsTest, OneThatFindsNoRoomToBeWrittenAnewLeavesNoCopy) {
  Write(0, kRecords);
  Abandon();
  const auto count_files = [this] {
    return std::ranges::count(std::filesystem::recursive_directory_iterator(SegmentsDir()), ".open",
                              [](const auto& file) { return file.path().extension(); });
  };
  const auto before = count_files();
  disk().FailSyncs(testing::FaultFileSystem::On::kOthers, rocksdb::IOStatus::NoSpace("full"));
  ASSERT_FALSE(RewriteOpenSegments(SegmentsDir(), file_system_).has_value());
  EXPECT_EQ(count_files(), before);
}

TEST_F(DamagedSegmentsTest, OneThatIsCutShortUnderTheEngineCostsAnAnswer) {
  Write(0, kRecords);
  const std::filesystem::path segment = OpenSegments().front();
  std::filesystem::resize_file(segment, std::filesystem::file_size(segment) / 2);
  const ReadLimits one{.bytes_max = 1, .upper_bound = Offset(kRecords)};
  const auto next = SegmentFile::Parse(OpenSegments()[1].filename().string())->begin;
  EXPECT_FALSE(Read(next - 1, one).has_value());
  const auto before = Read(Offset(0), one), behind = Read(next, one);
  ASSERT_TRUE(before.has_value() && behind.has_value());
  EXPECT_EQ(testing::ValuesOf(*before), Values{ValueAt(0)});
  EXPECT_EQ(testing::ValuesOf(*behind), Values{ValueAt(static_cast<int>(next.value()))});
  Abandon();
  Open();
  EXPECT_EQ(log_->offsets().log_end, Offset(kRecords));
  EXPECT_LT(ReadAll().size(), static_cast<std::size_t>(kRecords));
}

}  // namespace
}  // namespace gneiss::engine
