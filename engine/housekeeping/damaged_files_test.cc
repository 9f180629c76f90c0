// SPDX-License-Identifier: Apache-2.0
//
// Housekeeping around damaged files. RocksDB would refuse all writes to the store, again after each
// restart, as soon as it met one while it rewrites files.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <string>
#include <thread>
#include <vector>

#include "engine/housekeeping/file_check.h"
#include "engine/housekeeping/log_files.h"
#include "engine/testing/damage.h"
#include "engine/testing/log_fixture.h"

namespace gneiss::engine {
namespace {

class DamagedFilesTest : public testing::LogFixture {
 protected:
  static constexpr int kFiles = 12;
  static constexpr std::chrono::hours kOld{2};

  // Small files of the last level, which want to be joined; the timestamps are old.
  DamagedFilesTest() {
    const TimestampMs time = Clock::System().WallMs() - std::chrono::milliseconds(kOld).count();
    for (int i = 0; i < kFiles; ++i) {
      for (int k = 0; k < 3; ++k) {
        AppendAt(time, std::string(1000, 'x'));
      }
      Flush();
    }
    while (FilesInLevel0() > 1) std::this_thread::yield();
  }

  std::ptrdiff_t FilesInLevel0() const {
    const std::vector<LogFile> files = Files();
    return std::ranges::count(files, 0, &LogFile::level);
  }

  std::vector<LogFile> Files() const {
    LogFiles files;
    EXPECT_TRUE(files.Refresh(store().FindFamily({topic_id_, tp_.partition})));
    return files.files();
  }
  // RocksDB has it open, and does not read it again by itself.
  std::string DamageFile(std::size_t index, std::uintmax_t at) {
    const std::string name = Files().at(index).name;
    testing::FlipByteAt(store().path() / name, at);
    return name;
  }
  bool IsThere(const std::string& name) const {
    const std::vector<LogFile> files = Files();
    return std::ranges::find(files, name, &LogFile::name) != files.end();
  }
  // Again while RocksDB is moving the files that are looked at.
  void LookAtAll() {
    std::uint64_t postponed = 0;
    do {
      postponed = engine_->housekeeper().stats().postponed;
      engine_->housekeeper().LookAtAll();
    } while (engine_->housekeeper().stats().postponed != postponed);
  }
};

TEST_F(DamagedFilesTest, ADamagedFileIsNotJoinedAndTheStoreGoesOn) {
  const std::string damaged = DamageFile(2, 500);
  LookAtAll();
  EXPECT_TRUE(IsThere(damaged));
  EXPECT_GT(engine_->housekeeper().stats().merges, 0u) << "the others are";
  Append({"more"});
  Flush();
  Append({"more"});
  Reopen();
  LookAtAll();
  Append({"more"});
}

// By somebody else, while RocksDB counts on it.
TEST_F(DamagedFilesTest, AFileThatWasRemovedCountsAsDamaged) {
  const std::vector<LogFile> files = Files();
  const std::string removed = files.at(2).name;
  ASSERT_TRUE(std::filesystem::remove(store().path() / removed));
  const auto family = store().FindFamily({topic_id_, tp_.partition});
  EXPECT_EQ(FindDamaged(*family, files, FileCheck::kWhole), std::vector{removed});
}

TEST_F(DamagedFilesTest, AnExpiredFileGoesThoughItCannotBeRead) {
  const std::string damaged = DamageFile(0, 500);
  config_.retention_ms = 1000;
  log_->SetConfig(config_);
  LookAtAll();
  EXPECT_GE(log_->offsets().log_start, Offset(3 * (kFiles - 1)));
  EXPECT_FALSE(IsThere(damaged));
  Append({"more"});
}

TEST_F(DamagedFilesTest, RetentionPassesAFileThatDoesNotSayWhatItHolds) {
  const std::string damaged = Files().at(1).name;
  const std::filesystem::path path = store().path() / damaged;
  Close();
  testing::FlipByteAt(path, std::filesystem::file_size(path) - 10);
  Open();
  config_.retention_ms = 0;
  log_->SetConfig(config_);
  LookAtAll();
  EXPECT_GE(log_->offsets().log_start, Offset(3 * (kFiles - 1)));
  EXPECT_FALSE(IsThere(damaged));
  Append({"more"});
}

}  // namespace
}  // namespace gneiss::engine
