// SPDX-License-Identifier: Apache-2.0
//
// What a start does about the logs of an earlier process.
#include "engine/database/left_files.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <string>
#include <vector>

#include "engine/files/failed_sync.h"
#include "engine/files/log_frame.h"
#include "engine/files/wal_scan.h"
#include "engine/testing/damage.h"
#include "engine/testing/faulty_disk_fixture.h"

namespace gneiss::engine {
namespace {

using testing::BatchOf;
using testing::Values;

class LeftFilesTest : public testing::FaultyDiskFixture {
 protected:
  static constexpr int kRecords = 600;

  LeftFilesTest() { SetFlushMessages(1); }

  std::filesystem::path StorePath() const { return dir_ / "store-00"; }
  std::filesystem::path NewestLog() const { return testing::FilesWith(StorePath(), ".log").back(); }
  static std::string ValueAt(int record) { return std::to_string(record) + std::string(300, '.'); }
  void Write(int from, int to) {
    for (int i = from; i < to; ++i) Append({ValueAt(i)});
  }
  static std::string Read(const std::filesystem::path& path) {
    std::ifstream file(path, std::ios::binary);
    return {std::istreambuf_iterator<char>(file), {}};
  }
};

// Linux tells of a page that it could not write once, and holds it for written then.
TEST_F(LeftFilesTest, AfterAFailedFsyncAndARestartAPowerCutTakesNothingThatWasPromised) {
  Append({"a"});
  SetFlushMessages(1'000'000);
  Append({"b"});
  SetFlushMessages(1);
  disk().FailWalSyncs(rocksdb::IOStatus::IOError("a bad sector"));
  EXPECT_EQ(TryAppend(BatchOf({"refused"})).error().code, Errc::kStorage);
  disk().FailWalSyncs(rocksdb::IOStatus::OK());
  Abandon();
  Open();  // the broker is restarted, not the machine
  Append({"c"});
  const Values all = ReadAll();
  LosePower();
  EXPECT_EQ(ReadAll(), all);
  EXPECT_EQ(all.back(), "c");
}

TEST_F(LeftFilesTest, TheSameHoldsForMetadata) {
  const std::vector<std::string> record{"a topic"};
  ASSERT_TRUE(engine_->metadata_log().Append(record).has_value());
  disk().FailWalSyncs(rocksdb::IOStatus::IOError("a bad sector"));
  EXPECT_FALSE(engine_->metadata_log().Append(record).has_value());
  disk().FailWalSyncs(rocksdb::IOStatus::OK());
  Abandon();
  Open();
  ASSERT_TRUE(engine_->metadata_log().Append(record).has_value());
  const Offset end = engine_->metadata_log().log_end();
  LosePower();
  EXPECT_EQ(engine_->metadata_log().log_end(), end);
}

TEST_F(LeftFilesTest, ALogThatFindsNoRoomToBeWrittenAnewLeavesNoCopy) {
  Write(0, 1);
  Abandon();
  NoteFailedSync(StorePath());
  disk().FailSyncs(testing::FaultFileSystem::On::kOthers, rocksdb::IOStatus::NoSpace("full"));
  ASSERT_TRUE(PrepareLeftFiles(StorePath(), file_system_).has_value());
  EXPECT_TRUE(HasFailedSync(StorePath()));
  EXPECT_TRUE(testing::FilesWith(StorePath(), ".anew").empty());
}

// RocksDB stops at the damage, and the next flush would delete what lies behind it.
TEST_F(LeftFilesTest, DamageInsideTheNewestLogCostsARecordAndIsKept) {
  engine_options_.skips_lost_records = true;
  Write(0, kRecords);
  const std::filesystem::path log = NewestLog();
  Abandon();
  testing::FlipByteAt(log, std::filesystem::file_size(log) / 3);
  Open();
  EXPECT_EQ(log_->offsets().log_end, Offset(kRecords));
  const Values left = ReadAll();
  EXPECT_EQ(left.size(), static_cast<std::size_t>(kRecords - 1));
  EXPECT_EQ(left.back(), ValueAt(kRecords - 1));
  EXPECT_EQ(engine_->Stats(0).damaged_stores_kept, 1U);
  Write(kRecords, kRecords + 1);
  Flush();
  Reopen();
  EXPECT_EQ(ReadAll().size(), left.size() + 1);
}

TEST_F(LeftFilesTest, SoIsItWithAnOlderLog) {
  engine_options_.skips_lost_records = true;
  Write(0, kRecords);
  const std::filesystem::path log = NewestLog();
  Abandon();
  Open();  // begins another one
  Write(kRecords, 2 * kRecords);
  Abandon();
  testing::FlipByteAt(log, std::filesystem::file_size(log) / 3);
  Open();
  EXPECT_EQ(ReadAll().size(), static_cast<std::size_t>(2 * kRecords - 1));
}

TEST_F(LeftFilesTest, ATornEndIsNoDamage) {
  SetFlushMessages(1'000'000);  // a crash tears only what was not fsynced
  Write(0, kRecords);
  const std::filesystem::path log = NewestLog();
  Abandon();
  std::filesystem::resize_file(log, std::filesystem::file_size(log) - 100);
  Open();
  EXPECT_EQ(ReadAll().size(), static_cast<std::size_t>(kRecords - 1));
  EXPECT_EQ(engine_->Stats(0).damaged_stores_kept, 0U);
}

TEST_F(LeftFilesTest, NorIsItWhereTheNewestLogHasALongerName) {
  Write(0, 10);
  Abandon();
  Open();
  Write(10, 20);
  const auto logs = testing::FilesWith(StorePath(), ".log");
  ASSERT_EQ(logs.size(), 2u);
  Abandon();
  std::filesystem::remove(StorePath() / kSyncedSizesFile);
  std::filesystem::rename(logs[0], StorePath() / "999999.log");
  std::filesystem::rename(logs[1], StorePath() / "1000000.log");
  const std::filesystem::path newest = StorePath() / "1000000.log";
  testing::FlipByteAt(newest, std::filesystem::file_size(newest) - 100);  // in its last record
  Open();
  EXPECT_EQ(ReadAll().size(), 19u);
  EXPECT_EQ(engine_->Stats(0).damaged_stores_kept, 0U);
}

TEST_F(LeftFilesTest, WhatIsWrittenAnewIsWhatRocksWrote) {
  Append({std::string(100'000, 'x')});  // over several blocks
  Write(0, kRecords);
  const std::filesystem::path log = NewestLog();
  Abandon();
  wal::Framer framer;
  std::string text;
  const auto damage = ScanWal(log, [&](std::string_view record) -> Status {
    framer.Add(record, text);
    return {};
  });
  ASSERT_TRUE(damage.has_value() && damage->empty());
  EXPECT_TRUE(Read(log).starts_with(text));
  EXPECT_GT(text.size(), 300'000u);
  Open();
}

}  // namespace
}  // namespace gneiss::engine
