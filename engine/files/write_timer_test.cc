// SPDX-License-Identifier: Apache-2.0
#include "engine/files/write_timer.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <functional>
#include <thread>

#include "engine/base/descriptor.h"
#include "engine/files/passing_errors.h"
#include "engine/files/rocks_file_system.h"
#include "engine/files/timed_write.h"
#include "engine/testing/comes_true.h"
#include "engine/testing/temp_dir.h"

namespace gneiss::engine {
namespace {

class WriteTimerTest : public ::testing::Test {
 protected:
  // Calls `hook` in place of a change of names.
  struct HookedNames : rocksdb::FileSystemWrapper {
    HookedNames() : FileSystemWrapper(rocksdb::FileSystem::Default()) {}
    const char* Name() const override { return "HookedNames"; }
    rocksdb::IOStatus DeleteFile(const std::string&, const rocksdb::IOOptions&,
                                 rocksdb::IODebugContext*) override {
      return Call();
    }
    rocksdb::IOStatus RenameFile(const std::string&, const std::string&, const rocksdb::IOOptions&,
                                 rocksdb::IODebugContext*) override {
      return Call();
    }
    rocksdb::IOStatus LinkFile(const std::string&, const std::string&, const rocksdb::IOOptions&,
                               rocksdb::IODebugContext*) override {
      return Call();
    }
    rocksdb::IOStatus Call() const {
      hook();
      return rocksdb::IOStatus::OK();
    }
    std::function<void()> hook;
  };

  bool IsStalled(std::size_t directory) const { return timer_->Stalls()[directory].count() > 0; }
  void ExpectStallOfFirst() const {
    EXPECT_TRUE(testing::ComesTrue([this] { return IsStalled(0); }));
    EXPECT_FALSE(IsStalled(1));
  }

  const testing::TempDir first_, second_;
  const std::shared_ptr<HookedNames> names_ = std::make_shared<HookedNames>();
  const std::shared_ptr<WriteTimer> timer_ =
      std::make_shared<WriteTimer>(names_, std::vector{first_.path(), second_.path()});
  RocksFileSystem files_{std::make_shared<PassingErrors>(timer_)};
};

TEST_F(WriteTimerTest, AChangeOfNamesThatHasNotReturnedIsAStallOfItsDirectory) {
  int calls = 0;
  names_->hook = [&] {
    ++calls;
    ExpectStallOfFirst();
  };
  EXPECT_TRUE(timer_->LinkFile(first_ / "a", first_ / "b", {}, nullptr).ok());
  EXPECT_TRUE(timer_->RenameFile(first_ / "b", first_ / "c", {}, nullptr).ok());
  EXPECT_TRUE(timer_->DeleteFile(first_ / "c", {}, nullptr).ok());
  EXPECT_EQ(calls, 3);
  EXPECT_FALSE(IsStalled(0));
}

TEST_F(WriteTimerTest, AWriteOfTheSyncedFileThatHangsIsAStall) {
  const std::filesystem::path synced = first_ / kSyncedSizesFile;
  ASSERT_EQ(::mkfifo(synced.c_str(), 0600), 0);  // opening it waits for a reader
  std::thread writer([this] { files_.synced_sizes().Start(first_.path(), {}); });
  ExpectStallOfFirst();
  const Descriptor reader(synced, O_RDONLY);
  writer.join();
  EXPECT_FALSE(IsStalled(0));
}

TEST_F(WriteTimerTest, AWriteRunsWithoutATimerToo) {
  bool has_run = false;
  RunTimedWrite(*names_, first_ / "a", [&] { has_run = true; });
  EXPECT_TRUE(has_run);
}

}  // namespace
}  // namespace gneiss::engine
