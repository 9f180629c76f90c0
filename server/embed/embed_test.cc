// SPDX-License-Identifier: Apache-2.0
#include <atomic>
#include <thread>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/api/engine.h"
#include "engine/testing/batches.h"
#include "engine/testing/comes_true.h"
#include "engine/testing/temp_dir.h"
#include "gneiss/database.h"

namespace gneiss::embed {
namespace {

using enum Status::Code;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class EmbedTest : public ::testing::Test {
 protected:
  EmbedTest() {
    OpenDatabase();
    EXPECT_EQ(database_->CreateTopic("t", 1, {}).message, "");
    OpenLog();
  }
  void OpenDatabase() {
    const Settings eager{{"log.retention.check.interval.ms", "10"},
                         {"log.cleaner.backoff.ms", "10"},
                         {"gneiss.memory.max.bytes", "268435456"}};
    EXPECT_EQ(Database::Open(directory_.path(), eager, &database_).message, "");
  }
  void OpenLog() { EXPECT_EQ(database_->OpenLog("t", 0, &log_).message, ""); }
  void Append(const Record& record) { EXPECT_EQ(log_->Append({record}).message, ""); }

  OffsetRange Offsets() const {
    OffsetRange offsets;
    EXPECT_TRUE(log_->GetOffsets(&offsets).ok());
    return offsets;
  }
  std::vector<std::string> Values(std::size_t max_bytes = 1 << 20) const {
    std::vector<std::string> values;
    for (ReadResult read; read.next_offset < Offsets().end;) {
      if (!log_->Read(read.next_offset, max_bytes, &read).ok()) return {"unreadable"};
      for (const Record& record : read.records) values.push_back(*record.value);
    }
    return values;
  }

  const engine::testing::TempDir directory_;
  std::unique_ptr<Database> database_;
  std::unique_ptr<Log> log_;
};

TEST_F(EmbedTest, AllFieldsOfARecordSurviveCompressionAndReopening) {
  ASSERT_TRUE(
      database_->AlterTopic("t", {{"compression.type", "zstd"}, {"retention.ms", "-1"}}).ok());
  std::int64_t first = -1;
  ASSERT_TRUE(log_->Append({{"a", "1"}, {"b", std::nullopt, {{"h", "v"}}, 42}}, &first).ok());
  EXPECT_EQ(first, 0);
  ASSERT_TRUE(database_->Close().ok());
  OpenDatabase();
  OpenLog();
  ReadResult read;
  ASSERT_TRUE(log_->Read(1, 0, &read).ok());
  using ::testing::FieldsAre;
  EXPECT_THAT(read.records,
              ElementsAre(FieldsAre("b", std::nullopt, ElementsAre(FieldsAre("h", "v")), 42, 1)));
  EXPECT_EQ(read.next_offset, 2);
  EXPECT_EQ(log_->Read(3, 0, &read).code, kOutOfRange);
}

TEST_F(EmbedTest, RetentionDeletesExpiredRecords) {
  Append({"k", "old"});
  ASSERT_TRUE(database_->AlterTopic("t", {{"retention.ms", "1"}}).ok());
  EXPECT_TRUE(engine::testing::ComesTrue([&] { return Offsets().start == 1; }));
}

TEST_F(EmbedTest, OldRecordsStayUnlessRetentionIsSet) {
  Append({.value = "of 1970", .timestamp_ms = 42});
  ASSERT_TRUE(database_->CreateTopic("brief", 1, {{"retention.ms", "1"}}).ok());
  ASSERT_TRUE(database_->OpenLog("brief", 0, &log_).ok());
  for (const std::int64_t start : {1, 2}) {  // retention has run twice
    Append({"k", "v"});
    ASSERT_TRUE(engine::testing::ComesTrue([&] { return Offsets().start == start; }));
  }
  OpenLog();
  EXPECT_THAT(Values(), ElementsAre("of 1970"));
}

TEST_F(EmbedTest, CompactionKeepsTheNewestRecordOfAKey) {
  const Settings compacted{{"cleanup.policy", "compact"}, {"max.compaction.lag.ms", "1"}};
  ASSERT_TRUE(database_->AlterTopic("t", compacted).ok());
  EXPECT_EQ(log_->Append({Record{.value = "no key"}}).code, kInvalidArgument);
  Append({"k", "old"});
  Append({"k", "new"});
  EXPECT_TRUE(engine::testing::ComesTrue([&] { return Values().size() == 1; }));
  EXPECT_THAT(Values(), ElementsAre("new"));
}

TEST_F(EmbedTest, AbortedAndOpenTransactionsAreNotRead) {
  Append({"k", "plain"});
  ASSERT_TRUE(database_->Close().ok());
  {
    engine::EngineOptions options;
    options.data_dirs = {options.metadata_dir = directory_.path()};
    const auto stored = engine::Engine::Open(options).value();
    const auto log =
        stored->OpenPartition({"t", PartitionId(0)}, stored->Unclaimed().at(0).topic_id, {})
            .value();
    const auto append = [&](records::ValidatedBatch batch) {
      EXPECT_TRUE(engine::testing::AppendAndWait(*log, std::move(batch)));
    };
    engine::testing::From producer{.producer_id = 7, .transactional = true};
    append(engine::testing::BatchOf({"aborted"}, producer));
    append(engine::testing::MarkerOf(records::ControlType::kAbort, producer));
    ++producer.sequence;
    append(engine::testing::BatchOf({"committed"}, producer));
    append(engine::testing::MarkerOf(records::ControlType::kCommit, producer));
    ++producer.sequence;
    append(engine::testing::BatchOf({"open"}, producer));
    ASSERT_TRUE(stored->Close());
  }
  OpenDatabase();
  OpenLog();
  EXPECT_THAT(Values(), ElementsAre("plain", "committed"));
  EXPECT_THAT(Values(/*max_bytes=*/1), ElementsAre("plain", "committed"));
}

TEST_F(EmbedTest, BadInputIsRefusedWithAReason) {
  EXPECT_THAT(database_->AlterTopic("t", {{"retention.ms", "7d"}}).message, HasSubstr("7d"));
  EXPECT_EQ(database_->CreateTopic("../t", 1, {}).code, kInvalidArgument);
  EXPECT_EQ(database_->CreateTopic("__consumer_offsets", 1, {}).code, kInvalidArgument);
  EXPECT_EQ(database_->CreateTopic("t", 1, {}).code, kAlreadyExists);
  EXPECT_EQ(database_->OpenLog("t", 1, &log_).code, kNotFound);
  EXPECT_EQ(log_->Append({}).code, kInvalidArgument);
  EXPECT_THAT(log_->Append({Record{"k", std::string(2 << 20, 'v')}}).message,
              HasSubstr("max.message.bytes"));
  std::unique_ptr<Database> second;
  EXPECT_FALSE(Database::Open(directory_.path(), {}, &second).ok());
  EXPECT_THAT(Database::Open(directory_ / "new", {{"retention.ms", "-1"}}, &second).message,
              HasSubstr("not a broker setting"));
}

TEST_F(EmbedTest, ALogDoesNotFollowARecreatedTopic) {
  ASSERT_TRUE(database_->DeleteTopic("t").ok());
  ASSERT_TRUE(database_->CreateTopic("t", 3, {}).ok());
  EXPECT_EQ(log_->Append({Record{"k", "v"}}).code, kNotFound);
  std::map<std::string, std::int32_t> topics;
  ASSERT_TRUE(database_->ListTopics(&topics).ok());
  EXPECT_THAT(topics, ElementsAre(::testing::Pair("t", 3)));
}

TEST_F(EmbedTest, ClosingUnderWritersKeepsEveryAcknowledgedRecord) {
  std::atomic<std::size_t> acknowledged = 0;
  const auto write = [&] {
    Status status;
    while ((status = log_->Append({Record{"k", "v"}})).ok()) ++acknowledged;
    EXPECT_EQ(status.code, kClosed);
  };
  {
    const std::jthread one(write), two(write);
    EXPECT_TRUE(engine::testing::ComesTrue([&] { return acknowledged > 100; }));
    database_.reset();
  }
  OpenDatabase();
  OpenLog();
  EXPECT_EQ(Values().size(), acknowledged);
}

// Destroyed after main: the exit code of this program is part of the test.
std::optional<engine::testing::TempDir> global_directory;
std::unique_ptr<Database> global_database;

TEST(EmbedExitTest, DatabaseInAGlobalVariableIsClosedAtExit) {
  ASSERT_TRUE(Database::Open(global_directory.emplace().path(), {}, &global_database).ok());
  ASSERT_TRUE(global_database->CreateTopic("t", 1, {}).ok());
  std::unique_ptr<Log> log;
  ASSERT_TRUE(global_database->OpenLog("t", 0, &log).ok());
  for (int i = 0; i < 4; ++i)
    EXPECT_TRUE(log->Append({Record{"k", std::string(200'000, 'v')}}).ok());
}

}  // namespace
}  // namespace gneiss::embed
