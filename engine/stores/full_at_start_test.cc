// SPDX-License-Identifier: Apache-2.0
// A start on a disk that has no room for what RocksDB writes when it opens.
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <filesystem>
#include <functional>
#include <iterator>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "engine/testing/comes_true.h"
#include "engine/testing/log_fixture.h"

namespace gneiss::engine {
namespace {

using testing::BatchOf;
using testing::ComesTrue;
using testing::Values;

// Says that it has room all the while, as with a quota.
class DiskWithoutRoom : public rocksdb::FileSystemWrapper {
 public:
  DiskWithoutRoom() : FileSystemWrapper(rocksdb::FileSystem::Default()) {}
  const char* Name() const override { return "DiskWithoutRoom"; }

  rocksdb::IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* file,
                                    rocksdb::IODebugContext* debug) override {
    return is_refused(name) ? refusal : target()->NewWritableFile(name, options, file, debug);
  }

  // Set while no engine is open.
  std::function<bool(const std::string&)> is_refused = [](const std::string&) { return false; };
  rocksdb::IOStatus refusal = rocksdb::IOStatus::NoSpace("full");
};

class FullAtStartTest : public testing::LogFixture {
 protected:
  FullAtStartTest() : LogFixture(std::make_shared<DiskWithoutRoom>()) {
    engine_options_.disk_check_interval = std::chrono::milliseconds(1);
    engine_options_.on_wait_for_room = [this] { ++waits_; };
    Append({"a"});
    EXPECT_TRUE(ComesTrue([&] { return std::filesystem::exists(reserve()); }));
    Abandon();
  }

  void TearDown() override { Close(); }  // which asks `is_refused`, and that asks the test

  DiskWithoutRoom& disk() { return static_cast<DiskWithoutRoom&>(*file_system_); }
  std::filesystem::path reserve() const { return dir_ / format::kReserveFile; }

  Result<std::unique_ptr<RocksEngine>> OpenOn(std::vector<std::filesystem::path> data_dirs) {
    EngineOptions options = engine_options_;
    options.data_dirs = std::move(data_dirs);
    options.metadata_dir = dir_.path();
    return RocksEngine::Open(std::move(options), file_system_);
  }
  void ExpectAllIsWell() {
    ASSERT_NE(log_, nullptr);
    EXPECT_EQ(ReadAll(), Values{"a"});
    EXPECT_TRUE(ComesTrue([&] { return TryAppend(BatchOf({"b"})).has_value(); }));
  }

  std::atomic<int> waits_ = 0;
};

// What lacks room, by a part of its path.
class FullAtStartOfTest : public FullAtStartTest,
                          public ::testing::WithParamInterface<const char*> {};
INSTANTIATE_TEST_SUITE_P(Databases, FullAtStartOfTest, ::testing::Values("/store-", "/metadata/"));

TEST_P(FullAtStartOfTest, TheStartWaitsUntilThereIsRoom) {
  disk().is_refused = [this, part = GetParam()](const std::string& name) {
    return name.contains(part) && waits_ < 10;
  };
  Open();
  EXPECT_EQ(waits_, 10);
  ExpectAllIsWell();
}

TEST_P(FullAtStartOfTest, TheReserveIsGivenUpForIt) {
  disk().refusal = rocksdb::IOStatus::IOError("While opening a file", "Disk quota exceeded");
  const auto given_up = std::make_shared<std::atomic<bool>>(false);
  disk().is_refused = [given_up, part = GetParam()](const std::string& name) {
    return name.contains(part) && !*given_up;
  };
  // Another one is made at once, so only a second name tells that the first one is gone.
  std::filesystem::create_hard_link(reserve(), dir_ / "first-reserve");
  const std::jthread watch([&] {
    EXPECT_TRUE(
        ComesTrue([&] { return std::filesystem::hard_link_count(dir_ / "first-reserve") == 1; }));
    *given_up = true;
  });
  Open();
  ExpectAllIsWell();
}

TEST_F(FullAtStartTest, AnAttemptLeavesNoFiles) {
  const std::filesystem::path store = dir_ / format::StoreDirectory(0);
  const auto count_files = [&] {
    return std::ranges::distance(std::filesystem::directory_iterator(store));
  };
  const auto before = count_files();
  engine_options_.on_wait_for_room = [&] {
    EXPECT_EQ(count_files(), before);
    ++waits_;
  };
  // The last that it makes, behind a log and a MANIFEST, is what becomes CURRENT.
  disk().is_refused = [this, store](const std::string& name) {
    return name.starts_with(store.native()) && name.ends_with(".dbtmp") && waits_ < 3;
  };
  Open();
  EXPECT_EQ(waits_, 3);
  ExpectAllIsWell();
}

// RocksDB would begin a new database there.
TEST_F(FullAtStartTest, ALostCurrentIsWrittenAnewBeforeAnythingElse) {
  Open();
  Flush();
  Close();
  const std::filesystem::path store = dir_ / format::StoreDirectory(0);
  ASSERT_TRUE(std::filesystem::remove(store / "CURRENT"));
  const auto refused = std::make_shared<std::atomic<bool>>(false);
  disk().is_refused = [store, refused](const std::string& name) {
    return name.starts_with(store.native()) && !refused->exchange(true);
  };
  Open();
  ExpectAllIsWell();
}

TEST_F(FullAtStartTest, OtherDisksAreServedWithoutTheFullOne) {
  const testing::TempDir second;
  ASSERT_TRUE(OpenOn({dir_.path(), second.path()}).has_value());
  disk().is_refused = [full = second.path().string()](const std::string& name) {
    return name.starts_with(full);
  };
  const auto engine = OpenOn({dir_.path(), second.path()});
  ASSERT_TRUE(engine.has_value()) << engine.error().detail;
  EXPECT_GT(waits_, 0);
  const auto log = (*engine)->OpenPartition(tp_, topic_id_, config_);
  ASSERT_TRUE(log.has_value()) << log.error().detail;
  EXPECT_EQ((*log)->offsets().log_end, Offset(1));
}

// Nobody gives any back to a process that has only just begun.
TEST_F(FullAtStartTest, TheStartDoesNotWaitForDescriptors) {
  disk().refusal = rocksdb::IOStatus::IOError("While opening a file", "Too many open files");
  disk().is_refused = [](const std::string& name) { return name.contains("/MANIFEST-"); };
  EXPECT_FALSE(OpenOn({dir_.path()}).has_value());
  EXPECT_EQ(waits_, 0);
}

}  // namespace
}  // namespace gneiss::engine
