// SPDX-License-Identifier: Apache-2.0
//
// The program gneiss-ldb on a partition that has batches in an SST and in an open segment.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>

#include "engine/segment/segment_scan.h"
#include "engine/testing/log_fixture.h"
#include "engine/testing/unlistable_directory.h"

namespace gneiss::engine {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

class GneissLdbTest : public testing::LogFixture {
 protected:
  GneissLdbTest() {
    engine_options_.segments.busy_bytes = 1;
    engine_options_.segments.look_interval = std::chrono::hours(1);
    Reopen();
    Append({"in-sst"});
    Flush();
    Append({"second", std::string(100'000, 'x')});
    Append({"newest"}, {.producer_id = 4711});
    EXPECT_FALSE(ListSegments(path_).value().empty());
  }

  std::string Ldb(const std::string& arguments) const {
    const std::string command = "'" GNEISS_LDB "' --db='" + path_.string() + "' " + arguments;
    std::FILE* const pipe = ::popen(command.c_str(), "r");
    std::string output;
    for (int c = 0; (c = std::fgetc(pipe)) != EOF;) output += static_cast<char>(c);
    EXPECT_EQ(::pclose(pipe), 0) << command;
    return output;
  }

  void ExpectEveryRecord() const {
    const auto orders = [this](const std::string& arguments) {
      return Ldb("--column_family=orders-0 " + arguments);
    };
    for (const std::string command : {"scan", "dump", "idump"}) {
      EXPECT_THAT(orders(command + " --decode"),
                  AllOf(HasSubstr("in-sst"), HasSubstr("second"), HasSubstr("newest")));
    }
    for (const std::string command : {"get 1", "scan --from=1 --to=3"}) {
      EXPECT_THAT(orders(command + " --decode"),
                  AllOf(Not(HasSubstr("in-sst")), HasSubstr("second"), Not(HasSubstr("newest"))));
    }
    EXPECT_THAT(orders("dump --count_only"), HasSubstr("Keys in range: 3"));
    const std::string newest_in_hex = "6E6577657374";
    EXPECT_THAT(orders("--hex get 0x0000000000000003"), HasSubstr(newest_in_hex));
    EXPECT_THAT(Ldb("dump_live_files"), HasSubstr(newest_in_hex));
    EXPECT_THAT(Ldb("--partition=orders-0 scan"), HasSubstr("=4711 "));
    EXPECT_THAT(Ldb("--column_family=state scan"), HasSubstr("=4711 "));
  }

  std::map<std::filesystem::path, std::int64_t> WriteTimes() const {
    std::map<std::filesystem::path, std::int64_t> times;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(dir_.path())) {
      times[entry.path()] = entry.last_write_time().time_since_epoch().count();
    }
    return times;
  }

  const std::filesystem::path path_ = dir_ / "store-00";
};

TEST_F(GneissLdbTest, ShowsEveryRecordBesideARunningBroker) { ExpectEveryRecord(); }

TEST_F(GneissLdbTest, ShowsEveryRecordAfterAKillAndChangesNothing) {
  Abandon();
  for (const auto& [file, time] : WriteTimes()) {
    const bool is_appended_to = file.extension() == ".log" || file.extension() == ".open";
    if (is_appended_to) std::ofstream(file, std::ios::app) << "torn";
  }
  const auto before = WriteTimes();
  ExpectEveryRecord();
  EXPECT_EQ(WriteTimes(), before);
}

TEST_F(GneissLdbTest, AfterAFlushRocksDbHasEveryRecord) {
  ASSERT_TRUE(engine_->FlushSegments());
  EXPECT_TRUE(ListSegments(path_).value().empty());
  EXPECT_THAT(Ldb("--column_family=orders-0 dump --count_only"), HasSubstr("Keys in range: 3"));
}

TEST_F(GneissLdbTest, FailsIfTheSegmentsCannotBeListed) {
  Abandon();
  const testing::UnlistableDirectory unlistable(path_ / format::kSegmentsDirectory);
  for (const std::string command : {"dump_live_files", "list_column_families"})
    EXPECT_THAT(Ldb(command + " 2>&1; test $? = 1"), HasSubstr("segments: Too many levels"));
}

TEST_F(GneissLdbTest, ShowsBatchesThatOnlyTheJournalHas) {
  config_.flush_messages = 1;
  log_->SetConfig(config_);
  for (const char* const value : {"synced", "journaled-1", "journaled-2"}) Append({value});
  const std::string scan = "--column_family=orders-0 scan --decode";
  EXPECT_THAT(Ldb(scan), AllOf(HasSubstr("journaled-1"), HasSubstr("journaled-2")));
  Abandon();
  EXPECT_THAT(Ldb(scan), AllOf(HasSubstr("journaled-1"), HasSubstr("journaled-2")));
}

TEST_F(GneissLdbTest, WarnsOfAJournalThatNoBrokerHasReplayed) {
  const auto output = [this] { return Ldb("list_column_families 2>&1"); };
  const std::filesystem::path journal = path_ / format::kSegmentsDirectory / "99.journal";
  std::ofstream(journal).flush();
  EXPECT_THAT(output(), Not(HasSubstr("start the broker once")));
  Close();
  EXPECT_THAT(output(), HasSubstr("start the broker once"));
  std::filesystem::remove(journal);
  EXPECT_THAT(output(), Not(HasSubstr("start the broker once")));
}

}  // namespace
}  // namespace gneiss::engine
