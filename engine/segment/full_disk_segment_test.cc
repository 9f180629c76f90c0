// SPDX-License-Identifier: Apache-2.0
//
// What of a take-over of segments is left to do when the disk is full in the middle of it.
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <filesystem>
#include <string>

#include "engine/testing/comes_true.h"
#include "engine/testing/fault_file_system.h"
#include "engine/testing/log_fixture.h"

namespace gneiss::engine {
namespace {

using testing::BatchOf;
using testing::ComesTrue;
using testing::Values;

// Is full for RocksDB's log from the moment on in which RocksDB takes a segment over.
class FullAfterTakeOver : public testing::FaultFileSystem {
 public:
  std::atomic<bool> armed = false;

  rocksdb::IOStatus LinkFile(const std::string& from, const std::string& to,
                             const rocksdb::IOOptions& options,
                             rocksdb::IODebugContext* debug) override {
    if (to.ends_with(".sst") && armed.exchange(false)) {
      FailWalWrites(rocksdb::IOStatus::NoSpace("full"));
    }
    return FaultFileSystem::LinkFile(from, to, options, debug);
  }
};

class FullDiskSegmentTest : public testing::LogFixture {
 protected:
  FullDiskSegmentTest() : LogFixture(std::make_shared<FullAfterTakeOver>()) {
    engine_options_.disk_check_interval = std::chrono::milliseconds(1);
    engine_options_.segments = {.busy_bytes = 1,
                                .quiet_bytes = 0,  // nobody goes back because it is quiet
                                .look_interval = std::chrono::milliseconds(5)};
    Reopen();
  }

  FullAfterTakeOver& disk() { return static_cast<FullAfterTakeOver&>(*file_system_); }
  std::shared_ptr<Family> Partition() const {
    return store().FindFamily({topic_id_, tp_.partition});
  }
  bool HasSegmentFiles() const {
    return !std::filesystem::is_empty(store().path() / format::kSegmentsDirectory);
  }
};

TEST_F(FullDiskSegmentTest, FilesThatRocksDbHasTakenOverGiveTheirSpaceBackWhenThereIsRoom) {
  Append({"a"});
  disk().armed = true;
  EXPECT_FALSE(store().TakeSegmentsOver(Partition()).has_value());
  EXPECT_TRUE(HasSegmentFiles());
  disk().FailWalWrites(rocksdb::IOStatus::OK());
  EXPECT_TRUE(ComesTrue([&] { return !HasSegmentFiles(); }));
  EXPECT_EQ(ReadAll(), Values{"a"});
  ASSERT_TRUE(ComesTrue([&] { return TryAppend(BatchOf({"b"})).has_value(); }));
  Abandon();
  Open();
  EXPECT_EQ(ReadAll(), (Values{"a", "b"}));
}

// Retention asks once.
TEST_F(FullDiskSegmentTest, AWishForFilesIsGrantedWhenThereIsRoom) {
  Append({"a"});
  disk().FailWrites(testing::FaultFileSystem::On::kSegments, rocksdb::IOStatus::NoSpace("full"));
  Partition()->segments().AskForFiles();
  ASSERT_TRUE(ComesTrue([&] { return disk().writes_refused() > 0; }));
  disk().FailWrites(testing::FaultFileSystem::On::kSegments, rocksdb::IOStatus::OK());
  EXPECT_TRUE(ComesTrue([&] { return !Partition()->segments().segmented(); }));
  EXPECT_EQ(ReadAll(), Values{"a"});
}

}  // namespace
}  // namespace gneiss::engine
