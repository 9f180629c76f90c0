// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>
#include <atomic>
#include <sstream>

#include "engine/testing/comes_true.h"
#include "engine/testing/manual_clock.h"
#include "server/backup/backup_jobs.h"
#include "server/backup/backup_report.h"
#include "server/cluster/controller/undo_source.h"

namespace gneiss::server {
namespace {

using engine::testing::ComesTrue;

TEST(BackupJobsTest, AResultGoesOnceToAPollOfTheSameAction) {
  BackupJobs jobs(Clock::System());
  const auto id = jobs.Start(1, [](const auto&) { return Fail(Errc::kStorage, "result"); }).job;
  EXPECT_TRUE(jobs.Poll(0, id).error_text.contains("expired"));
  EXPECT_TRUE(ComesTrue([&] { return jobs.Poll(1, id).error_text == "result"; }));
  EXPECT_TRUE(jobs.Poll(1, id).error_text.contains("expired"));
}

TEST(BackupJobsTest, JobsAreLimitedAndEndWhenNobodyPolls) {
  engine::testing::ManualClock clock;
  std::atomic<bool> has_ended = false;
  BackupJobs jobs(clock);
  jobs.Start(0, [&](const BackupJobs::GoesOn& goes_on) {
    has_ended = ComesTrue([&] { return !goes_on({}); });
    return protocol::BackupResponse();
  });
  const auto starts = [&] {
    return jobs.Start(0, [](const auto&) { return protocol::BackupResponse(); }).job != 0;
  };
  for (std::size_t i = 1; i < BackupJobs::kJobsMax; ++i) ASSERT_TRUE(starts());
  EXPECT_FALSE(starts());
  clock.Advance(91'000);
  EXPECT_TRUE(ComesTrue([&] { return has_ended && starts(); }));
}

TEST(BackupReportTest, OnlyAKnownWholeAndRecentBackupIsOk) {
  const auto code_of = [](const engine::PartitionBackup& backup,
                          const BackupReportOptions& options = {}) {
    protocol::BackupResponse report;
    AddPartitions({&backup, 1}, report);
    std::ostringstream out;
    return PrintBackupReport(report, options, out);
  };
  engine::PartitionBackup backup{.tp = {"t", PartitionId(0)}, .complete_at = 1000};
  EXPECT_EQ(code_of(backup, {.topics = {"t"}}), 2);
  backup.use = engine::RemoteUse::kBackup;
  EXPECT_EQ(code_of(backup), 2);
  backup.stored = {Offset(0), Offset(5)};
  EXPECT_EQ(code_of(backup), 0);
  EXPECT_EQ(code_of(backup, {.age_max_seconds = 60}), 2);
  EXPECT_EQ(code_of(backup, {.topics = {"other"}}), 2);
  backup.gaps = {{Offset(1), Offset(2)}};
  EXPECT_EQ(code_of(backup), 2);
}

TEST(UndoSourceTest, OnlyItsOwnTextIsParsed) {
  const engine::UndoSource source{
      "a.b", {Uuid::Random(), 2}, engine::UndoSource::Kind::kExpired, {Offset(0), Offset(7)}};
  const std::string text = UndoSourceText(source);
  EXPECT_TRUE(ParseUndoSource(text) == source);
  for (const std::string& bad :
       {"../" + text, text + ",-1", text + ":", std::string("a:b:deleted:")})
    EXPECT_FALSE(ParseUndoSource(bad)) << bad;
}

}  // namespace
}  // namespace gneiss::server
