// SPDX-License-Identifier: Apache-2.0
// A file whose end was damaged while the broker did not run.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <string>
#include <thread>

#include "engine/files/unreadable_table.h"
#include "engine/housekeeping/log_files.h"
#include "engine/testing/log_fixture.h"

namespace gneiss::engine {
namespace {

// Whether the files were written by RocksDB or taken over as segments: in the latter all sequence
// numbers are 0, which RocksDB's iterators treat differently.
class DamagedFooterTest : public testing::LogFixture, public ::testing::WithParamInterface<bool> {
 protected:
  // A batch in each file.
  DamagedFooterTest() {
    engine_options_.segments.busy_bytes = GetParam() ? 1 : 0;
    engine_options_.segments.look_interval = std::chrono::hours(1);
    Reopen();
    for (int i = 0; i < 6; ++i) {
      Append({std::to_string(i)});
      Flush();
    }
    WaitForLevel0(1);
  }

  std::vector<LogFile> Files() const {
    LogFiles files;
    EXPECT_TRUE(files.Refresh(store().FindFamily({topic_id_, tp_.partition})).has_value());
    return files.files();
  }
  // Until RocksDB has moved all but so many files down.
  void WaitForLevel0(std::ptrdiff_t files) const {
    while (std::ranges::count(Files(), 0, &LogFile::level) > files) std::this_thread::yield();
  }

  void DamageWhileClosed(std::size_t index) {
    const std::filesystem::path file = store().path() / Files().at(index).name;
    Close();
    {
      std::fstream bytes(file, std::ios::in | std::ios::out | std::ios::binary);
      bytes.seekp(-8, std::ios::end);
      bytes.put('?');
    }
    Open();
  }
};

TEST_P(DamagedFooterTest, CostsWhatIsInTheFile) {
  DamageWhileClosed(2);
  EXPECT_EQ(ReadFrom(Offset(0)), (testing::Values{"0", "1"}));
  EXPECT_FALSE(Read(Offset(2), {.bytes_max = 1, .upper_bound = Offset(6)}).has_value());
  EXPECT_EQ(ReadFrom(Offset(3)), (testing::Values{"3", "4", "5"}));
  EXPECT_EQ(Append({"6"}), Offset(6));
  EXPECT_EQ(ReadFrom(Offset(0)), (testing::Values{"0", "1"}));
}

TEST_P(DamagedFooterTest, OfTheNewestFileHidesNoOther) {
  DamageWhileClosed(5);
  EXPECT_EQ(Append({"6"}), Offset(6));
  WaitForLevel0(0);
  EXPECT_EQ(ReadFrom(Offset(0)), (testing::Values{"0", "1", "2", "3", "4"}));
  EXPECT_FALSE(Read(Offset(5), {.bytes_max = 1, .upper_bound = Offset(6)}).has_value());
  EXPECT_EQ(ReadFrom(Offset(6)), (testing::Values{"6"}));
}

TEST_P(DamagedFooterTest, ADamagedRestartCountOfThePropertiesCostsOnlyItsFile) {
  const std::filesystem::path file = store().path() / Files().at(2).name;
  Close();
  const std::uint64_t last_byte = FooterOf(file)->meta_index.at - sst::kTrailerBytes - 1;
  std::fstream(file, std::ios::in | std::ios::out | std::ios::binary)
      .seekp(static_cast<std::streamoff>(last_byte))
      .put('\x80');  // announces a hash index
  Open();
  EXPECT_FALSE(Read(Offset(2), {.bytes_max = 1, .upper_bound = Offset(6)}).has_value());
  EXPECT_EQ(ReadFrom(Offset(3)), (testing::Values{"3", "4", "5"}));
}

INSTANTIATE_TEST_SUITE_P(OfFlushesAndOfSegments, DamagedFooterTest, ::testing::Bool());

}  // namespace
}  // namespace gneiss::engine
