// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "engine/store/segment_indexer.h"
#include "engine/testing/segmented_fixture.h"
#include "protocol/base/page_tables.h"

namespace gneiss::engine {
namespace {

using testing::BatchOf;

// Two indexed batches of one producer.
class SegmentIndexTest : public testing::SegmentedFixture {
 protected:
  SegmentIndexTest() {
    engine_options_.segments.close_time_max = std::chrono::milliseconds(0);
    Reopen();
    Next("a");
    Next("b");
    EXPECT_TRUE(First()->WriteIndex());
    path_ = SegmentsDir() / First()->file().Name();
  }
  std::shared_ptr<Segment> First() const { return Partition()->segments().segments()->front(); }
  static void Overwrite(const std::filesystem::path& path, std::streamoff at) {
    std::fstream(path, std::ios::in | std::ios::out).seekp(at).put('\x55');
  }

  std::filesystem::path path_;
};

TEST_F(SegmentIndexTest, IndexedBatchesAndTheirProducerSurviveAPowerCut) {
  const auto marks = First()->time_marks();
  ASSERT_TRUE(Partition()->db().SyncWAL().ok());
  LosePower();
  EXPECT_EQ(First()->unindexed_bytes(), 0U);
  EXPECT_EQ(format::EncodeTimeMarks(First()->time_marks()), format::EncodeTimeMarks(marks));
  ExpectSequenceGoesOn("b");
  TakeOver();
  EXPECT_EQ(ReadAll(), (testing::Values{"a", "b", "after"}));
  EXPECT_FALSE(std::filesystem::exists(SegmentIndexPath(path_)));
}

TEST_F(SegmentIndexTest, LaterBatchesAreReplayedOnTopOfIt) {
  Next("c");
  const std::uint64_t tail = First()->unindexed_bytes();
  Reopen();
  EXPECT_EQ(First()->unindexed_bytes(), tail);
  EXPECT_TRUE(TryAppend(BatchOf({"a"}, {.producer_id = 7, .sequence = 0})).value().duplicate);
  ExpectSequenceGoesOn("c");
}

TEST_F(SegmentIndexTest, ADamagedIndexIsIgnored) {
  Close();
  Overwrite(SegmentIndexPath(path_), 20);
  Open();
  EXPECT_EQ(First()->unindexed_bytes(), First()->file_bytes());
  ExpectSequenceGoesOn("b");
}

TEST_F(SegmentIndexTest, TheIndexOfAFileThatLostItsEndIsIgnored) {
  engine_options_.skips_lost_records = true;
  Close();
  const auto size = std::filesystem::file_size(path_);
  std::filesystem::resize_file(path_, size - 10);
  std::filesystem::resize_file(path_, size);
  Open();
  EXPECT_EQ(ReadAll(), testing::Values{"a"});
  EXPECT_FALSE(TryAppend(BatchOf({"b"}, {.producer_id = 7, .sequence = 1})).value().duplicate);
}

TEST_F(SegmentIndexTest, DamageThatAStartSkipsIsNotServed) {
  engine_options_.skips_lost_records = true;
  Close();
  Overwrite(path_, 85);
  Open();
  for (const ReadTier tier : {ReadTier::kAll, ReadTier::kMemory}) {
    EXPECT_FALSE(
        log_->Read(Offset(0), {.bytes_max = 1000, .upper_bound = Offset(2), .tier = tier}));
  }
  Reopen();  // this start reads it all
  EXPECT_EQ(ReadAll(), testing::Values{"b"});
}

TEST_F(SegmentIndexTest, RetentionDoesNotReadTheBatchesOfAnOpenSegment) {
  config_.retention_ms = 1;
  Reopen();
  Next("c");
  const auto open = Partition()->segments().segments()->back();
  constexpr std::streamoff kMaxTimestampAt = 35;
  Overwrite(SegmentsDir() / open->file().Name(),
            static_cast<std::streamoff>(open->At(0).value()->at) + kMaxTimestampAt);
  shifted_clock_.ahead_ms = 1000;
  engine_->housekeeper().LookAtAll();
  EXPECT_EQ(log_->offsets().log_start, Offset(3));
}

TEST_F(SegmentIndexTest, WriteBehindCoversWholeUnitsOnceAndIsNoFsync) {
  const std::uint64_t synced = First()->file_bytes();
  Next(std::string(Segment::kWritebackBytes, 'x'));
  WriteBehind({Partition()});
  Next("c");
  WriteBehind({Partition()});
  EXPECT_EQ(disk().segment_writeback_bytes(), Segment::kWritebackBytes - synced);
  disk().FailSyncs(On::kSegments, rocksdb::IOStatus::IOError("injected"));
  EXPECT_FALSE(First()->WriteIndex());
  Abandon();  // no clean shutdown follows a failed fsync
}

TEST_F(SegmentIndexTest, FreeingPageTablesKeepsMappingsReadable) {
  constexpr std::size_t kBytes = std::size_t{256} << 20, kStep = std::size_t{2} << 20;
  const std::filesystem::path path = dir_ / "sparse";
  std::ofstream(path) << 'x';
  std::filesystem::resize_file(path, kBytes);
  const auto mapping = FileMapping::OpenWhole(path).value();
  for (std::size_t at = 0; at < kBytes; at += kStep) ASSERT_TRUE(mapping->Load(at, 1));
  std::filesystem::remove(path);
  const std::size_t before = PageTableBytes();
  FreePageTables();
  const std::size_t after = PageTableBytes();
  EXPECT_EQ(AsText(mapping->Slice(0, 1)), "x");
  if (std::getenv("QEMU_LD_PREFIX") != nullptr) GTEST_SKIP() << "qemu-user cannot copy a mapping";
  EXPECT_LT(after, before);
}

TEST(WriteDelayTest, RisesTowardsTheLimitAndIsBounded) {
  EXPECT_EQ(WriteDelay(0.7, 1000).count(), 0);
  EXPECT_LT(10 * WriteDelay(0.9, 1000), WriteDelay(0.99, 1000));
  EXPECT_LT(WriteDelay(9, SIZE_MAX), std::chrono::seconds(1));
}

}  // namespace
}  // namespace gneiss::engine
