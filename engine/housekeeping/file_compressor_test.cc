// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>
#include <algorithm>
#include <random>

#include "engine/housekeeping/log_files.h"
#include "engine/repair/table_scan.h"
#include "engine/testing/cleaner_fixture.h"
#include "engine/testing/comes_true.h"
#include "engine/testing/damage.h"
#include "engine/testing/replicated_log.h"

namespace gneiss::engine {
namespace {

class FileCompressorTest : public testing::CleanerFixture {
 protected:
  FileCompressorTest() { SetLag(0); }
  ~FileCompressorTest() override { Abandon(); }  // before the clock goes

  void SetLag(std::optional<std::int64_t> lag_ms) {
    config_.compression_lag_ms = lag_ms;
    log_->SetConfig(config_);
  }
  void WriteFile(int keys = 100) {
    for (int i = 0; i < keys; ++i) Put({{std::to_string(i), std::string(300, 'v')}});
    Flush();
  }
  std::vector<LogFile> Files() const {
    LogFiles files;
    EXPECT_TRUE(files.Refresh(store().FindFamily({topic_id_, tp_.partition})));
    return files.files();
  }
  std::ptrdiff_t CountUncompressed() const {
    return std::ranges::count(Files(), false, &LogFile::is_compressed);
  }
  // RocksDB may be moving a file to the last level.
  bool Await(const std::function<bool()>& condition) {
    return testing::ComesTrue([&] {
      engine_->housekeeper().LookAtAll();
      return condition();
    });
  }
  void Compress(std::ptrdiff_t left = 0) {
    ASSERT_TRUE(Await([&] { return CountUncompressed() == left; }));
    engine_->housekeeper().LookAtAll();  // waits until the compressor has released the files
  }
  std::string Bytes() const {
    std::string bytes;
    for (const SharedBytes& batch : testing::Fetch(*log_, Offset(0), log_->offsets().log_end))
      bytes += batch.text();
    return bytes;
  }
};

TEST_F(FileCompressorTest, OnlyTheSizeOnDiskChanges) {
  SetLag(std::nullopt);
  WriteFile(1000);
  const std::string bytes = Bytes();
  engine_->housekeeper().LookAtAll();
  EXPECT_GT(log_->DiskBytes(), bytes.size());
  SetLag(0);
  Compress();
  ReopenAll();
  EXPECT_LT(log_->DiskBytes(), bytes.size() / 10);
  EXPECT_EQ(log_->size_bytes(), std::ssize(bytes));
  EXPECT_TRUE(Bytes() == bytes);
}

TEST_F(FileCompressorTest, AFileWaitsForTheLag) {
  SetLag(3'600'000);
  WriteFile();
  engine_->housekeeper().LookAtAll();
  EXPECT_EQ(CountUncompressed(), 1);
  clock_.Advance(3'600'000);
  Compress();
}

TEST_F(FileCompressorTest, FilesThatWouldNotShrinkOrAreDamagedAreLeftAlone) {
  SetLag(std::nullopt);
  std::mt19937 random(1);
  std::string noise(50'000, '\0');
  for (char& c : noise) c = static_cast<char>(random());
  WriteFile();  // to be damaged: the compressor gets to it last, and then pauses
  Put({{"noise", noise}});
  Flush();
  WriteFile();
  ASSERT_TRUE(testing::ComesTrue([this] { return Files()[1].level > 0; }));
  const std::vector<LogFile> before = Files();
  testing::FlipByteAt(store().path() / before[0].name, 20'000);
  SetLag(0);
  Compress(2);
  EXPECT_EQ(Files()[0].name, before[0].name);
  EXPECT_EQ(Files()[1].name, before[1].name);
  EXPECT_EQ(store().health(), StoreHealth::kWritable);
}

TEST_F(FileCompressorTest, LogCompactionKeepsFilesCompressed) {
  for (int i = 0; i < 2; ++i) WriteFile();
  Compress();
  SetLag(std::nullopt);
  ASSERT_TRUE(CleanFiles());
  EXPECT_EQ(Contents().size(), 100U);
  EXPECT_EQ(CountUncompressed(), 0);
}

TEST_F(FileCompressorTest, AMergeKeepsFilesCompressed) {
  for (int i = 0; i < 7; ++i) WriteFile();
  Compress();
  SetLag(std::nullopt);
  for (int i = 0; i < 2; ++i) WriteFile();
  ASSERT_TRUE(Await([this] { return Files().size() < 9; }));
  EXPECT_TRUE(Files().front().is_compressed);
  EXPECT_EQ(Contents().size(), 900U);
}

TEST_F(FileCompressorTest, ItsBatchesAreSalvagedWithoutTheIndex) {
  WriteFile(1000);
  Compress();
  const std::string bytes = Bytes();
  const std::filesystem::path file = store().path() / Files().at(0).name;
  Close();
  std::filesystem::resize_file(file, std::filesystem::file_size(file) - 100);
  std::string salvaged;
  SalvageTable(file, {}, [&](std::string_view, std::string_view batch) { salvaged += batch; });
  EXPECT_TRUE(salvaged == bytes);
}

TEST_F(FileCompressorTest, RetentionBytesCountsTheBatches) {
  for (int i = 0; i < 3; ++i) WriteFile();
  Compress();
  config_.cleanup_delete = true;
  config_.retention_bytes = log_->size_bytes() / 2;
  log_->SetConfig(config_);
  ASSERT_TRUE(Await([this] { return Files().size() == 2; }));
  EXPECT_EQ(log_->offsets().log_start, Offset(100));
}

TEST_F(FileCompressorTest, ALogIsTruncatedWithinACompressedFile) {
  WriteFile();
  Compress();
  std::vector<std::string> expected = Contents();
  const LeaderEpoch epoch = log_->leader_epoch() + 1;
  ASSERT_TRUE(log_->BecomeFollower(epoch));
  ASSERT_TRUE(testing::TruncateAndWait(*log_, epoch, Offset(60)));
  ASSERT_TRUE(log_->BecomeLeader(epoch + 1));
  Put({{"after", "it"}});
  expected.resize(60);
  expected.emplace_back("60 after=it");
  EXPECT_EQ(Contents(), expected);
  ASSERT_TRUE(Await([this] { return rocks_log().GetView() && Files().front().is_compressed; }));
  ReopenAll();
  EXPECT_EQ(Contents(), expected);
}

}  // namespace
}  // namespace gneiss::engine
