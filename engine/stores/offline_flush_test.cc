// SPDX-License-Identifier: Apache-2.0
#include "engine/stores/offline_flush.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "engine/segment/segment_scan.h"
#include "engine/testing/comes_true.h"
#include "engine/testing/segmented_fixture.h"
#include "engine/testing/unlistable_directory.h"

namespace gneiss::engine {
namespace {

class OfflineFlushTest : public testing::SegmentedFixture {
 protected:
  Status FlushStopped() { return FlushStoppedStores({dir_.path()}, dir_.path()); }
  std::vector<SegmentFile> Left() const {
    return ListSegments(SegmentsDir().parent_path()).value();
  }
  std::filesystem::path OnlySegment() const { return SegmentsDir() / Left().at(0).Name(); }
};

TEST_F(OfflineFlushTest, AKilledBrokersSegmentsAreIngestedWithTheirProducerState) {
  for (const char* value : {"a", "b"}) Next(value);
  Abandon();
  ASSERT_EQ(Left().size(), 1U);
  const Status flushed = FlushStopped();
  ASSERT_TRUE(flushed) << flushed.error().detail;
  EXPECT_THAT(Left(), ::testing::IsEmpty());
  EXPECT_TRUE(FlushStopped());
  Open();
  EXPECT_EQ(ReadAll(), (testing::Values{"a", "b"}));
  ExpectSequenceGoesOn("b");
}

TEST_F(OfflineFlushTest, ADirectoryInUseOrMissingIsAnError) {
  Next("a");
  EXPECT_EQ(FlushStopped().error().code, Errc::kAlreadyExists);
  EXPECT_EQ(FlushStoppedStores({dir_ / "none"}, dir_ / "none").error().code, Errc::kNotFound);
  EXPECT_FALSE(std::filesystem::exists(dir_ / "none"));
}

TEST_F(OfflineFlushTest, SegmentsThatCannotBeListedAreAnError) {
  Next("a");
  Abandon();
  const testing::UnlistableDirectory unlistable(SegmentsDir());
  EXPECT_FALSE(FlushStopped());
}

TEST_F(OfflineFlushTest, ADamagedSegmentIsLeftToTheBroker) {
  for (int i = 0; i < 5; ++i) Next(std::string(20'000, 'x'));
  Abandon();
  const std::filesystem::path segment = OnlySegment();
  std::fstream(segment, std::ios::in | std::ios::out | std::ios::binary).seekp(30'000) << "damage";
  const std::uintmax_t size = std::filesystem::file_size(segment);
  EXPECT_THAT(FlushStopped().error().detail, ::testing::HasSubstr("orders-0: records are lost"));
  EXPECT_EQ(OnlySegment(), segment);
  EXPECT_EQ(std::filesystem::file_size(segment), size);
}

TEST_F(OfflineFlushTest, SoIsOneThatHasLostItsEnd) {
  engine_options_.segments.close_time_max = std::chrono::milliseconds(0);
  Reopen();
  for (int i = 0; i < 5; ++i) Next(std::string(20'000, 'x'));
  Close();  // checkpoints the log end offset
  std::filesystem::remove(SegmentIndexPath(OnlySegment()));
  std::filesystem::resize_file(OnlySegment(), 50'000);
  EXPECT_THAT(FlushStopped().error().detail, ::testing::HasSubstr("records are lost"));
  EXPECT_EQ(Left().size(), 1U);
}

TEST_F(OfflineFlushTest, AFullDiskLosesNothing) {
  Next("a");
  Abandon();
  disk().FailWrites(On::kOthers, rocksdb::IOStatus::NoSpace());
  EXPECT_FALSE(FlushStoppedStores({dir_.path()}, dir_.path(), file_system_));
  disk().FailWrites(On::kOthers, rocksdb::IOStatus::OK());
  EXPECT_TRUE(FlushStopped());
  Open();
  EXPECT_EQ(ReadAll(), testing::Values{"a"});
}

class IdleIngestionTest : public testing::SegmentedFixture {
 protected:
  void SetIdleTime(std::chrono::milliseconds time) {
    engine_options_.segments.idle_time = time;
    Reopen();
  }
};

TEST_F(IdleIngestionTest, EachPauseEndsWithAllBatchesInRocksDb) {
  SetIdleTime(std::chrono::milliseconds(50));
  testing::Values written;
  for (const char* value : {"a", "b", "c"}) {
    Next(written.emplace_back(value));
    ASSERT_TRUE(testing::ComesTrue([&] { return Segments() == 0; }));
    EXPECT_TRUE(Partition()->segments().segmented());  // the next burst needs no memtable
  }
  Abandon();
  Open();
  EXPECT_EQ(ReadAll(), written);
  ExpectSequenceGoesOn("c");
}

}  // namespace
}  // namespace gneiss::engine
