// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/clean_stop.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "engine/api/engine.h"
#include "engine/testing/batches.h"
#include "engine/testing/damage.h"
#include "engine/testing/temp_dir.h"
#include "engine/testing/unlistable_directory.h"

namespace gneiss::server {
namespace {

// Two log directories. One store has records, which are in its write-ahead log alone.
class CleanStopTest : public ::testing::Test {
 protected:
  CleanStopTest() {
    auto engine = OpenEngine();
    const auto log = *engine->OpenPartition({"orders", PartitionId(0)}, Uuid::Random(), {});
    for (int i = 0; i < 20; ++i) {
      auto batch = engine::testing::BatchOf({std::string(1000, '.')});
      EXPECT_TRUE(engine::testing::AppendAndWait(*log, std::move(batch)));
    }
    store_ = std::ranges::max(engine->Stats(0).stores, {}, &engine::StoreStats::partitions).path;
    log_ = engine::testing::FilesWith(store_, ".log").back();
    EXPECT_TRUE(engine->Close());
    EXPECT_TRUE(NoteCleanStop(directories_, 42));
  }

  std::unique_ptr<engine::Engine> OpenEngine() const {
    engine::EngineOptions options;
    options.data_dirs = directories_;
    options.metadata_dir = directories_.front();
    options.segments.close_time_max = std::chrono::milliseconds(0);
    return engine::Engine::Open(std::move(options)).value();
  }
  // Another clean shutdown, which has no time to ingest the segment that is returned.
  std::filesystem::path StopWithSegment() const {
    auto engine = OpenEngine();
    const auto log = *engine->OpenPartition({"busy", PartitionId(0)}, Uuid::Random(), {});
    for (int i = 0; i < 8; ++i) {
      auto batch = engine::testing::BatchOf({std::string(200'000, '.')});
      EXPECT_TRUE(engine::testing::AppendAndWait(*log, std::move(batch)));
    }
    EXPECT_TRUE(engine->Close());
    EXPECT_TRUE(NoteCleanStop(directories_, 43));
    for (const auto& file : std::filesystem::recursive_directory_iterator(root_.path())) {
      if (file.path().extension() == ".open") return file.path();
    }
    ADD_FAILURE() << "no segment is left";
    return {};
  }
  // As far as a start gets that the controllers refuse.
  std::optional<std::int64_t> Start() const {
    const std::optional<std::int64_t> taken = TakeCleanStop(directories_);
    return ConfirmCleanStop(directories_, taken, OpenEngine()->Stats(0).stores);
  }

  const engine::testing::TempDir root_;
  const std::vector<std::filesystem::path> directories_{root_.path() / "a", root_.path() / "b"};
  std::filesystem::path store_, log_;
};

// A marker without the sizes of the logs would pass whatever is truncated later.
TEST_F(CleanStopTest, IsNotProvedForAStoreThatCouldNotBeListed) {
  for (const auto& store : std::filesystem::directory_iterator(store_.parent_path())) {
    if (store.is_directory() && store.path() != store_) std::filesystem::remove_all(store);
  }
  {
    const engine::testing::UnlistableDirectory unlistable(store_);
    EXPECT_TRUE(NoteCleanStop(directories_, 43));
  }
  EXPECT_FALSE(TakeCleanStop(directories_));
}

TEST_F(CleanStopTest, HoldsUntilTheBrokerHasRegistered) {
  EXPECT_EQ(Start(), 42);
  EXPECT_EQ(Start(), 42);
  EXPECT_EQ(TakeCleanStop(directories_), 42);
  EXPECT_EQ(Start(), std::nullopt);
}

TEST_F(CleanStopTest, ADirectoryThatIsNotTheOneOfThenProvesNothing) {
  std::filesystem::remove(directories_[1] / ".clean-stop");
  EXPECT_EQ(TakeCleanStop(directories_), std::nullopt);
  ASSERT_TRUE(NoteCleanStop(directories_, 42));
  ASSERT_TRUE(NoteCleanStop({&directories_[1], 1}, 41));  // from a backup
  EXPECT_EQ(TakeCleanStop(directories_), std::nullopt);
  ASSERT_TRUE(NoteCleanStop(directories_, 42));
  std::ofstream(directories_[0] / ".clean-stop") << "4x\n";
  EXPECT_EQ(TakeCleanStop(directories_), std::nullopt);
}

TEST_F(CleanStopTest, NorDoesOneWhoseLogWasCut) {
  std::filesystem::resize_file(log_, 0);
  EXPECT_EQ(Start(), std::nullopt);
}

TEST_F(CleanStopTest, NorOneWhoseLogIsDamaged) {
  engine::testing::FlipByteAt(log_, 5000);
  EXPECT_EQ(Start(), std::nullopt);
}

TEST_F(CleanStopTest, NorOneWhoseStoreIsRepairedAtTheStart) {
  for (const auto& file : std::filesystem::directory_iterator(store_)) {
    if (!file.path().filename().string().starts_with("MANIFEST-")) continue;
    engine::testing::FlipByteAt(file.path(), 20);
  }
  EXPECT_EQ(Start(), std::nullopt);
  EXPECT_EQ(Start(), std::nullopt);
}

TEST_F(CleanStopTest, IntactSegmentKeepsTheMarkerValid) {
  StopWithSegment();
  EXPECT_EQ(Start(), 43);
}

TEST_F(CleanStopTest, DamagedLastBlockOfASegmentVoidsTheMarker) {
  const std::filesystem::path segment = StopWithSegment();
  engine::testing::FlipByteAt(segment, std::filesystem::file_size(segment) - 100);
  EXPECT_EQ(Start(), std::nullopt);
}

TEST_F(CleanStopTest, MissingSegmentVoidsTheMarker) {
  std::filesystem::remove(StopWithSegment());
  EXPECT_EQ(Start(), std::nullopt);
}

TEST_F(CleanStopTest, NorOneWhoseStoreIsGone) {
  std::filesystem::remove_all(store_);
  EXPECT_EQ(Start(), std::nullopt);
}

}  // namespace
}  // namespace gneiss::server
