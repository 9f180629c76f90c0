// SPDX-License-Identifier: Apache-2.0
#include "engine/api/set_aside.h"
#include <gtest/gtest.h>
#include <fstream>
#include "engine/testing/damage.h"
#include "engine/testing/log_fixture.h"
#include "engine/testing/replicated_log.h"
#include "engine/testing/set_aside.h"
#include "engine/testing/unlistable_directory.h"

namespace gneiss::engine {
namespace {

// The parameter says whether batches go into segments.
class SetAsideTest : public testing::LogFixture, public ::testing::WithParamInterface<bool> {
 protected:
  using Values = testing::Values;

  // "0" to "5" in epoch 1, of which three are below the high watermark.
  SetAsideTest() {
    engine_options_.segments.busy_bytes = GetParam() ? 1 : 0;
    engine_options_.segments.look_interval = std::chrono::hours(1);
    Reopen();
    Lead({"0", "1", "2", "3", "4", "5"});
    log_->ReplicatedTo(epoch_, Offset(3));
  }

  void Lead(const Values& values) {
    ASSERT_TRUE(log_->BecomeLeader(++epoch_, Replication::kReplicated));
    for (const std::string& value : values) Append({value});
  }
  Status TruncateTo(int offset) {
    GNEISS_RETURN_IF_ERROR(log_->BecomeFollower(++epoch_));
    return testing::TruncateAndWait(*log_, epoch_, Offset(offset));
  }
  Status ResetTo(int offset) {
    GNEISS_RETURN_IF_ERROR(log_->BecomeFollower(++epoch_));
    return testing::RestartAndWait(*log_, epoch_, Offset(offset));
  }
  SetAsideEntry SetAllAside() {
    return engine_->SetAside({topic_id_, tp_.partition}, SetAsideReason::kOutdated).value().value();
  }
  std::vector<SetAsideEntry> Entries() const { return ListSetAside(dir_.path()).value(); }
  Values Kept() const { return testing::SetAsideValues(dir_.path()); }

  LeaderEpoch epoch_{0};
};

INSTANTIATE_TEST_SUITE_P(Segments, SetAsideTest, ::testing::Bool());

TEST_P(SetAsideTest, ATruncationBelowTheHighWatermarkKeepsTheRecordsUntilAPurge) {
  ASSERT_TRUE(TruncateTo(2));
  Lead({"other"});
  Reopen();
  EXPECT_EQ(ReadAll(), (Values{"0", "1", "other"}));
  EXPECT_EQ(Kept(), (Values{"2", "3", "4", "5"}));
  const SetAsideEntry entry = Entries().at(0);
  EXPECT_EQ(entry.tp, tp_);
  EXPECT_EQ(entry.end, Offset(6));
  EXPECT_EQ(entry.reason, "truncated");
  ASSERT_TRUE(PurgeSetAside(entry));
  EXPECT_TRUE(Entries().empty());
}

TEST_P(SetAsideTest, ATailIsKeptOnlyAfterAnUncleanElection) {
  config_.clean_since = LeaderEpoch(1);
  log_->SetConfig(config_);
  ASSERT_TRUE(TruncateTo(5));
  EXPECT_TRUE(Entries().empty());
  config_.clean_since = LeaderEpoch(2);
  log_->SetConfig(config_);
  ASSERT_TRUE(TruncateTo(3));
  EXPECT_EQ(Kept(), (Values{"3", "4"}));
}

TEST_P(SetAsideTest, AResetToAnEarlierOffsetKeepsAllThatWasNotDeleted) {
  ASSERT_TRUE(AdvanceLogStart(Offset(2)));
  ASSERT_TRUE(ResetTo(0));
  EXPECT_EQ(Kept(), (Values{"2", "3", "4", "5"}));
}

TEST_P(SetAsideTest, AResetToTheLeadersLaterLogStartKeepsNothing) {
  ASSERT_TRUE(ResetTo(100));
  EXPECT_TRUE(Entries().empty());
}

TEST_P(SetAsideTest, NothingIsTruncatedIfItCannotBeSetAside) {
  std::ofstream(dir_ / "set-aside") << "in the way";
  EXPECT_FALSE(TruncateTo(0));
  EXPECT_FALSE(ResetTo(0));
  EXPECT_EQ(log_->offsets().log_end, Offset(6));
  std::filesystem::remove(dir_ / "set-aside");
  ASSERT_TRUE(TruncateTo(0));
  EXPECT_EQ(Kept().size(), 6U);
}

TEST_P(SetAsideTest, FilesAreLinkedAndASecondAttemptFindsTheFirst) {
  const SetAsideEntry entry = SetAllAside();
  EXPECT_GT(std::filesystem::hard_link_count(entry.path / "00000000.sst"), 1U);
  EXPECT_EQ(SetAllAside().id, entry.id);
  EXPECT_EQ(Entries().size(), 1U);
}

TEST_P(SetAsideTest, APartitionThatWasNotOpenedAfterACrashOutlivesItsDrop) {
  Abandon();
  OpenEngine();
  EXPECT_EQ(engine_->DescribeUnclaimed().value().at(0).end, Offset(6));
  SetAllAside();
  engine_->DropPartition(tp_, topic_id_);
  Reopen();
  EXPECT_EQ(Kept(), (Values{"0", "1", "2", "3", "4", "5"}));
}

TEST_P(SetAsideTest, NoEntryIsMadeWhileTheSegmentsCannotBeListed) {
  Abandon();
  OpenEngine();
  std::filesystem::create_directory(dir_ / "store-00/segments");
  {
    const testing::UnlistableDirectory unlistable(dir_ / "store-00/segments");
    EXPECT_FALSE(engine_->SetAside({topic_id_, tp_.partition}, SetAsideReason::kOutdated));
    EXPECT_TRUE(Entries().empty());
  }
  SetAllAside();
  EXPECT_EQ(Kept().size(), 6U);
}

TEST_P(SetAsideTest, DamageIsSkippedAndReported) {
  Lead(Values(20, std::string(100'000, 'x')));
  const SetAsideEntry entry = SetAllAside();
  Close();
  EXPECT_TRUE(FindDamagedFiles(entry).value().empty());
  testing::FlipByteAt(testing::FilesWith(entry.path, ".sst").back(), 1'000'000);
  EXPECT_EQ(FindDamagedFiles(entry).value().size(), 1U);
  EXPECT_GE(Kept().size(), 22U);
  EXPECT_LT(Kept().size(), 26U);
  std::ofstream(entry.path / "ENTRY") << "topic";
  EXPECT_EQ(Entries().at(0).reason, "unreadable");
  EXPECT_FALSE(ListSetAside(dir_ / "unmounted"));
}

TEST_P(SetAsideTest, ADivergedTailThatIsDamagedIsSetAsideWithTheWholeLog) {
  Lead(Values(20, std::string(100'000, 'x')));
  const SetAsideEntry linked = SetAllAside();
  Close();
  testing::FlipByteAt(testing::FilesWith(linked.path, ".sst").back(), 1'000'000);
  ASSERT_TRUE(PurgeSetAside(linked));
  config_.clean_since = LeaderEpoch(3);
  Open();
  ASSERT_TRUE(TruncateTo(3));
  EXPECT_GE(Kept().size(), 22U);
  Lead({"new"});
  EXPECT_EQ(ReadAll(), Values{"new"});
}

// A restore purges the entry that it has made of a stray, which may be assigned again meanwhile.
TEST_P(SetAsideTest, PurgingAnEntryLeavesOneOfTheSameRecordsWithAnotherReason) {
  const auto stray = engine_->SetAside({topic_id_, tp_.partition}, SetAsideReason::kStray);
  SetAllAside();
  ASSERT_TRUE(PurgeSetAside(stray.value().value()));
  EXPECT_EQ(Kept().size(), 6U);
}

TEST_P(SetAsideTest, RecordsAfterATruncationInADamagedFileAreSetAside) {
  Lead(Values(20, std::string(100'000, 'x')));
  const SetAsideEntry linked = SetAllAside();
  testing::FlipByteAt(testing::FilesWith(linked.path, ".sst").back(), 1'000'000);
  ASSERT_TRUE(TruncateTo(25));
  Lead({"a", "b", "last"});
  testing::FlipByteAt(testing::FilesWith(linked.path, ".sst").back(), 1'850'000);
  ASSERT_TRUE(PurgeSetAside(linked));
  EXPECT_EQ(SetAllAside().end, Offset(28));
  EXPECT_TRUE(Kept().back() == "last");
}

}  // namespace
}  // namespace gneiss::engine
