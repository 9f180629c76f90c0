// SPDX-License-Identifier: Apache-2.0
// Partitions are moved away from a disk that begins to fail. What cannot be read there must not be
// erased there.
#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <functional>
#include <future>
#include <limits>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "engine/move/copy_check.h"
#include "engine/rocks_engine.h"
#include "engine/testing/batches.h"
#include "engine/testing/captured_errors.h"
#include "engine/testing/temp_dir.h"
#include "engine/testing/unreadable_files.h"

namespace gneiss::engine {
namespace {

constexpr int kSourceFiles = 40;
constexpr std::size_t kValueBytes = 10'000;

class UnreadableSourceTest : public ::testing::Test {
 protected:
  // Files that housekeeping neither joins nor takes apart.
  UnreadableSourceTest() {
    config_.segment_bytes = static_cast<std::int64_t>(kValueBytes) * 7 / 5;
    config_.retention_ms = -1;
    Open();
    for (int i = 0; i < kSourceFiles; ++i) {
      Append(i);
      const auto family = Source();
      EXPECT_TRUE(family->db().Flush(rocksdb::FlushOptions(), family->handle()).ok());
    }
    WaitUntil([&] { return FilesBelow().size() >= kSourceFiles - 1; });
  }
  ~UnreadableSourceTest() override { Close(); }

  void Open() {
    EngineOptions options;
    options.data_dirs = {dir_ / "one", dir_ / "two"};
    options.metadata_dir = dir_ / "meta";
    options.segments.busy_bytes = 0;
    options.cleaner.enabled = false;
    auto engine = RocksEngine::Open(std::move(options), disk_);
    ASSERT_TRUE(engine) << engine.error().detail;
    engine_ = std::move(*engine);
    engine_->SetMovePace({.bytes_per_second = 1e9, .retry_after = std::chrono::milliseconds(10)});
    auto log = engine_->OpenPartition(tp_, topic_id_, config_);
    ASSERT_TRUE(log) << log.error().detail;
    log_ = *log;
    engine_->DropRemoved([](const Uuid&) { return false; });
  }
  void Close() {
    log_.reset();
    if (engine_ != nullptr) EXPECT_TRUE(engine_->Close());
    engine_.reset();
  }

  void Append(int i) { ASSERT_TRUE(testing::AppendAndWait(*log_, testing::BatchOf({ValueAt(i)}))); }
  static std::string ValueAt(int i) { return std::to_string(i) + std::string(kValueBytes, '.'); }
  static void WaitUntil(const std::function<bool()>& done) {
    while (!done()) std::this_thread::yield();
  }

  std::shared_ptr<Family> Source() const {
    for (const auto& store : engine_->stores()) {
      if (auto family = store->FindFamily({topic_id_, tp_.partition})) return family;
    }
    return nullptr;
  }
  // Those of level 1, oldest first.
  std::vector<std::string> FilesBelow() const {
    rocksdb::ColumnFamilyMetaData listing;
    const auto family = Source();
    family->db().GetColumnFamilyMetaData(family->handle(), &listing);
    std::vector<std::string> names;
    for (const rocksdb::SstFileMetaData& file : listing.levels.at(1).files) {
      names.push_back(std::filesystem::path(file.name).filename());
    }
    return names;
  }
  // One inside of the log that RocksDB has to open when it is read. The engine looks at files in
  // the background: it may take more than one start to find one.
  std::string RefuseAFile() {
    while (true) {
      disk_->ForgetOpened();
      Close();
      Open();
      const std::vector<std::string> names = FilesBelow();
      for (std::size_t i = 1; i + 2 < names.size(); ++i) {
        disk_->Refuse(names[i]);
        if (!disk_->WasOpened(names[i])) return names[i];
      }
      disk_->Refuse("");
    }
  }

  testing::TempDir dir_;
  const std::shared_ptr<testing::UnreadableFiles> disk_ =
      std::make_shared<testing::UnreadableFiles>();
  const TopicPartition tp_{"orders", PartitionId(0)};
  const Uuid topic_id_ = Uuid::Random();
  LogConfig config_;
  std::unique_ptr<RocksEngine> engine_;
  std::shared_ptr<PartitionLog> log_;
};

// The copy lacked all from that file on, took the partition's place, and the source was erased.
TEST_F(UnreadableSourceTest, AMoveWaitsUntilAllOfThePartitionCanBeRead) {
  const std::string file = RefuseAFile();
  Append(kSourceFiles);
  const int here = log_->log_dir_index();
  const testing::CapturedErrors errors;
  const PartitionPlaces::PartitionToMove to{tp_, topic_id_, static_cast<std::size_t>(1 - here)};
  ASSERT_TRUE(engine_->MovePartitions({&to, 1}).front());
  WaitUntil([&] {
    return errors.Count("move to another log directory failed") > 0 ||
           log_->log_dir_index() != here;
  });
  EXPECT_EQ(log_->log_dir_index(), here);
  EXPECT_EQ(errors.Count(file), 1) << "it is tried again and again, and told once";

  disk_->Refuse("");
  WaitUntil([&] { return engine_->Moves().empty(); });
  EXPECT_NE(log_->log_dir_index(), here);
  const auto view = log_->Read(Offset(0), {.bytes_max = std::numeric_limits<std::size_t>::max(),
                                           .upper_bound = log_->offsets().log_end});
  ASSERT_TRUE(view) << view.error().detail;
  const testing::Values values = testing::ValuesOf(*view);
  ASSERT_EQ(values.size(), static_cast<std::size_t>(kSourceFiles + 1));
  for (int i = 0; i <= kSourceFiles; ++i) {
    EXPECT_EQ(values[static_cast<std::size_t>(i)], ValueAt(i));
  }
}

// Whatever was left out or changed on the way, the source is not erased.
TEST_F(UnreadableSourceTest, ACopyIsComparedWithItsSource) {
  const auto source = Source();
  const ReadLimits some{.bytes_max = 5 * kValueBytes, .upper_bound = Offset(kSourceFiles)};
  const auto read = ReadBatches(source, Offset(0), some);
  ASSERT_TRUE(read);
  CopyCheck check;
  check.Add(*read);
  EXPECT_TRUE(check.ReadBack(source));
  const auto next = ReadBatches(source, read->end + 1, some);
  ASSERT_TRUE(next);
  check.Add(*next);
  EXPECT_EQ(check.ReadBack(source).error().code, Errc::kCorrupt) << "a batch was left out";

  EXPECT_TRUE(CopyCheck::FindEachFile(*source, source, Offset(0), Offset(kSourceFiles)));
  std::promise<std::shared_ptr<Family>> made;
  engine_->stores().front()->MakeFamily({"other", PartitionId(0)}, Uuid::Random(),
                                        [&](auto family) { made.set_value(*family); });
  const std::shared_ptr<Family> empty = made.get_future().get();
  EXPECT_EQ(CopyCheck::FindEachFile(*source, empty, Offset(0), Offset(kSourceFiles)).error().code,
            Errc::kCorrupt);
}

}  // namespace
}  // namespace gneiss::engine
