// SPDX-License-Identifier: Apache-2.0
//
// Files that are damaged, or cut short, under a running engine and before its start. Touching a
// page behind the end of a mapped file is to the process what a bad sector is.
#include <gtest/gtest.h>
#include <rocksdb/sst_file_reader.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <functional>
#include <limits>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "engine/files/file_mapping.h"
#include "engine/files/manifest_scan.h"
#include "engine/format/format.h"
#include "engine/testing/damage.h"
#include "engine/testing/log_fixture.h"

namespace gneiss::engine {
namespace {

using testing::BatchOf;
using testing::Values;

class UnreadablePagesTest : public testing::LogFixture {
 protected:
  static constexpr int kRecords = 300;
  static constexpr std::size_t kRecordBytes = 1000;

  // orders-0 and others have a file each, with all of their records.
  UnreadablePagesTest() { Fill(*log_); }

  std::shared_ptr<PartitionLog> OpenLog(int partition) {
    auto log = engine_->OpenPartition({"orders", PartitionId(partition)}, topic_id_, config_);
    EXPECT_TRUE(log.has_value()) << log.error().detail;
    return log ? *log : nullptr;
  }

  static std::string ValueAt(int record) {
    return std::to_string(record) + std::string(kRecordBytes, '.');
  }
  std::filesystem::path Fill(PartitionLog& log) {
    for (int i = 0; i < kRecords; ++i) {
      EXPECT_TRUE(testing::AppendAndWait(log, BatchOf({ValueAt(i)})).has_value());
    }
    const auto family = store().FindFamily({topic_id_, log.topic_partition().partition});
    const auto taken_over = store().TakeSegmentsOver(family);
    EXPECT_TRUE(taken_over.has_value());
    EXPECT_TRUE(store().db().Flush(rocksdb::FlushOptions(), family->handle()).ok());
    rocksdb::ColumnFamilyMetaData files;
    store().db().GetColumnFamilyMetaData(family->handle(), &files);
    for (const auto& level : files.levels) {
      for (const auto& file : level.files) {
        return store().path() / std::filesystem::path(file.name).filename();
      }
    }
    return {};
  }

  static Result<ReadView> ReadOne(PartitionLog& log, int offset) {
    return log.Read(Offset(offset), {.bytes_max = 1, .upper_bound = log.offsets().log_end});
  }
  static void ExpectWhole(PartitionLog& log) {
    const auto view = log.Read(Offset(0), {.bytes_max = std::numeric_limits<std::size_t>::max(),
                                           .upper_bound = log.offsets().log_end});
    ASSERT_TRUE(view.has_value()) << view.error().detail;
    EXPECT_EQ(testing::ValuesOf(*view).size(), static_cast<std::size_t>(kRecords));
  }
};

TEST_F(UnreadablePagesTest, AFileThatIsCutShortCostsAnAnswerAndNotTheProcess) {
  const auto log = OpenLog(1);
  const std::filesystem::path file = Fill(*log);
  const auto held = ReadOne(*log, kRecords - 1);  // by a slow socket, say
  ASSERT_TRUE(held.has_value());
  ExpectWhole(*log);
  std::filesystem::resize_file(file, std::filesystem::file_size(file) / 2);
  unsigned sum = 0;
  for (const std::byte byte : held->batches.front().view()) sum += std::to_integer<unsigned>(byte);
  EXPECT_EQ(sum, 0u) << "zeros, which no client's CRC agrees with";
  const auto lost = ReadOne(*log, kRecords - 1);
  ASSERT_FALSE(lost.has_value());
  EXPECT_TRUE(lost.error().code == Errc::kCorrupt || lost.error().code == Errc::kStorage);
  const auto sound = ReadOne(*log, 0);
  ASSERT_TRUE(sound.has_value()) << sound.error().detail;
  EXPECT_EQ(testing::ValuesOf(*sound), Values{ValueAt(0)});
  ExpectWhole(*log_);
  ASSERT_TRUE(testing::AppendAndWait(*log, BatchOf({"more"})).has_value());
}

// The mapping has zeros in its place from then on, and is not asked any more.
TEST_F(UnreadablePagesTest, WhatCanBeReadAgainIsServedAgain) {
  const auto log = OpenLog(1);
  const std::filesystem::path file = Fill(*log), copy = file.string() + ".copy";
  std::filesystem::copy_file(file, copy);
  const std::uintmax_t size = std::filesystem::file_size(file);
  std::filesystem::resize_file(file, size / 2);
  EXPECT_FALSE(ReadOne(*log, kRecords - 1).has_value());
  std::filesystem::copy_file(copy, file, std::filesystem::copy_options::overwrite_existing);
  ExpectWhole(*log);
}

TEST_F(UnreadablePagesTest, AStartServesAllThatIsNotInADamagedFile) {
  const auto shorten = [](const std::filesystem::path& file) {
    std::filesystem::resize_file(file, std::filesystem::file_size(file) - 5000);
  };
  const auto flip_near_end = [](std::uintmax_t back) {
    return [back](const std::filesystem::path& file) {
      testing::FlipByteAt(file, std::filesystem::file_size(file) - back);
    };
  };
  const std::vector<std::function<void(const std::filesystem::path&)>> damages{
      shorten, flip_near_end(1), flip_near_end(50), flip_near_end(300), flip_near_end(1500)};
  std::vector<std::filesystem::path> files;
  for (std::size_t i = 0; i < damages.size(); ++i) {
    files.push_back(Fill(*OpenLog(static_cast<int>(i) + 1)));
  }
  Close();
  for (std::size_t i = 0; i < damages.size(); ++i) damages[i](files[i]);
  Open();
  ExpectWhole(*log_);
  for (std::size_t i = 0; i < damages.size(); ++i) {
    SCOPED_TRACE(i);
    const auto log = engine_->OpenPartition({"orders", PartitionId(static_cast<int>(i) + 1)},
                                            topic_id_, config_);
    if (!log) continue;  // one partition
    const auto read = ReadOne(**log, 0);
    if (read) EXPECT_EQ(testing::ValuesOf(*read), Values{ValueAt(0)});
  }
  Append({"more"});
  Reopen();
  EXPECT_EQ(log_->offsets().log_end, Offset(kRecords + 1));
}

// What is known of all partitions lies in one file.
TEST_F(UnreadablePagesTest, AStoreWithDamagedStateIsRepairedAtTheStart) {
  constexpr int kPartitions = 3;
  for (int i = 1; i < kPartitions; ++i) Fill(*OpenLog(i));
  for (const std::uintmax_t back : {5'000u, 100u, 1u}) {
    SCOPED_TRACE(back);
    Close();
    int damaged = 0;
    for (const auto& file : testing::FilesWith(dir_ / "store-00", ".sst")) {
      rocksdb::SstFileReader reader{rocksdb::Options()};
      if (!reader.Open(file).ok()) continue;
      if (reader.GetTableProperties()->column_family_name != format::kStateFamily) continue;
      const std::uintmax_t size = std::filesystem::file_size(file);
      testing::FlipByteAt(file, size - std::min(back, size));
      ++damaged;
    }
    ASSERT_GT(damaged, 0);
    Open();
    ExpectWhole(*log_);
    for (int i = 1; i < kPartitions; ++i) ExpectWhole(*OpenLog(i));
  }
  Append({"more"});
}

// What is left of the files is worth having.
TEST_F(UnreadablePagesTest, SoIsOneOfWhichEachFileIsDamaged) {
  engine_options_.skips_lost_records = true;
  Close();
  const auto files = testing::FilesWith(dir_ / "store-00", ".sst");
  ASSERT_GT(files.size(), 1u);
  for (const auto& file : files) testing::FlipByteAt(file, 20);
  Open();
  const auto last = ReadOne(*log_, kRecords - 1);
  ASSERT_TRUE(last.has_value()) << last.error().detail;
  EXPECT_EQ(testing::ValuesOf(*last), Values{ValueAt(kRecords - 1)});
}

TEST_F(UnreadablePagesTest, SoIsOneWithADamagedManifest) {
  Fill(*OpenLog(1));
  Close();
  for (const auto& entry : std::filesystem::directory_iterator(dir_ / "store-00")) {
    if (entry.path().filename().string().starts_with("MANIFEST-")) {
      testing::FlipByteAt(entry.path(), 20);
    }
  }
  Open();
  ExpectWhole(*log_);
  ExpectWhole(*OpenLog(1));
  Append({"more"});
}

TEST_F(UnreadablePagesTest, SoIsOneWithoutAManifest) {
  Fill(*OpenLog(1));
  for (const bool is_there : {true, false}) {
    SCOPED_TRACE(is_there);
    Close();
    const auto manifests = ManifestsOf(dir_ / "store-00").value();
    for (const auto& manifest : manifests) {
      std::filesystem::remove(manifest);
      if (is_there) std::ofstream(manifest).close();  // without a word
    }
    Open();
    ExpectWhole(*log_);
    ExpectWhole(*OpenLog(1));
  }
  Append({"more"});
}

// It can have named but one MANIFEST. The metadata has one, too.
TEST_F(UnreadablePagesTest, ALostOrDamagedCurrentCostsNothing) {
  const auto remove = [](const std::filesystem::path& file) { std::filesystem::remove(file); };
  const auto empty = [](const std::filesystem::path& file) {
    std::filesystem::resize_file(file, 0);
  };
  const auto flip_a_digit = [](const std::filesystem::path& file) {
    testing::FlipByteAt(file, std::string_view("MANIFEST-00000").size());
  };
  const std::vector<std::function<void(const std::filesystem::path&)>> damages{remove, empty,
                                                                               flip_a_digit};
  for (std::size_t i = 0; i < damages.size(); ++i) {
    SCOPED_TRACE(i);
    Close();
    for (const char* const database : {"store-00", "metadata"}) {
      damages[i](dir_ / database / "CURRENT");
    }
    Open();
    ExpectWhole(*log_);
  }
  Append({"more"});
}

TEST(FileMappingTest, ShowsZerosBehindTheEndAndSaysSo) {
  const testing::TempDir dir;
  const std::filesystem::path path = dir / "file";
  std::ofstream(path) << std::string(10'000, 'x');
  const auto mapping = FileMapping::Open(path, 100'000);
  ASSERT_TRUE(mapping.has_value());
  EXPECT_EQ((*mapping)->Slice(9'999, 1)[0], std::byte{'x'});
  EXPECT_FALSE((*mapping)->lost());
  const bool has_loaded = (*mapping)->Load(70'000, 1).has_value();  // beyond a 64 KB page too
  EXPECT_EQ((*mapping)->Slice(70'000, 1)[0], std::byte{0});
  EXPECT_TRUE((*mapping)->lost());
  EXPECT_TRUE(LostPages::Overlap((*mapping)->Slice(70'000, 1))) << "nobody is to trust it";
  EXPECT_EQ((*mapping)->Slice(0, 1)[0], std::byte{'x'});
  if (std::getenv("QEMU_LD_PREFIX") != nullptr) GTEST_SKIP() << "qemu-user ignores madvise";
  EXPECT_FALSE(has_loaded);
}

}  // namespace
}  // namespace gneiss::engine
