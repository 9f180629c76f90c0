// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/overview/group_diagnosis.h"

#include <gtest/gtest.h>

#include "protocol/base/text.h"
#include "server/admin/console/overview/stall_tracker.h"

namespace gneiss::server::console {
namespace {

// One member, which has been at offset 4 of 10 for a second.
class GroupDiagnosisTest : public ::testing::Test {
 protected:
  GroupDiagnosisTest() {
    group.members.push_back(
        {.id = "m", .client_id = "app", .host = "/10.0.0.7", .assignment = {tp}});
    progress = {.members = {0},
                .committed = 4,
                .log = LogBounds{0, 10, 10},
                .lag = 6,
                .lag_seconds = 500,
                .next_record = 4,
                .stalled_seconds = 1};
  }

  std::string Reasons() const {
    return Join(DiagnoseGroup(group, std::nullopt), ",",
                [](const auto& one) { return one.reason; });
  }
  std::string Message() const { return DiagnoseGroup(group, std::nullopt).at(0).message; }

  const TopicPartition tp{"orders", PartitionId(0)};
  GroupView group{.name = "billing", .type = "consumer", .state = "Stable", .is_described = true};
  PartitionProgress& progress = group.partitions[tp];
};

TEST_F(GroupDiagnosisTest, LagIsAProblemOnlyIfTheOffsetStandsStill) {
  EXPECT_EQ(Reasons(), "");
  progress.stalled_seconds = 31;
  EXPECT_EQ(Reasons(), "not_committing");
  EXPECT_TRUE(Message().starts_with("Member app on 10.0.0.7 "));
  group.type = "streams";
  EXPECT_EQ(Reasons(), "");
}

TEST_F(GroupDiagnosisTest, AnOldTransactionIsBlamedOnlyOnceTheGroupHasReachedIt) {
  progress.stalled_seconds = 100;
  progress.log->last_stable = 6;
  EXPECT_EQ(Reasons(), "not_committing");
  progress.log->last_stable = 4;
  progress.transaction = BlockingTransaction{.transactional_id = "pay", .open_seconds = 1};
  EXPECT_EQ(Reasons(), "");
  progress.transaction->open_seconds = 180;
  EXPECT_TRUE(Message().starts_with("The transaction of pay has been open for 3 min"));
  progress.transaction = BlockingTransaction{.producer_id = 7};
  EXPECT_TRUE(Message().starts_with("A transaction of producer 7 is open."));
}

TEST_F(GroupDiagnosisTest, RejoinsAreAProblemWhileTheyRecur) {
  using enum GroupEventKind;
  group.events = {{kRejoined, 400, "m"}};
  EXPECT_EQ(Reasons(), "");
  group.events.push_back({kCommitRejected, 100, "m", "UNKNOWN_MEMBER_ID"});
  group.events.push_back({kRejoined, 100, "m"});
  progress.stalled_seconds = 99;
  EXPECT_EQ(Reasons(), "repeated_rebalances");
  EXPECT_TRUE(Message().ends_with("A commit was rejected once."));
  progress.lag_seconds = 1;
  EXPECT_EQ(Reasons(), "not_committing");
  progress.lag_seconds = 500;
  for (EventView& event : group.events) event.age_seconds += 600;
  EXPECT_EQ(Reasons(), "not_committing");
}

TEST_F(GroupDiagnosisTest, RestartsAreAProblemOnlyWithoutProgress) {
  for (const char* const id : {"a", "b", "m"}) {
    group.clients[id] = {"app"};
    group.events.push_back(
        {GroupEventKind::kJoined, 30.0 - 10.0 * static_cast<double>(group.events.size()), id});
  }
  EXPECT_EQ(Reasons(), "repeated_rebalances");
  group.advance_age_seconds = 25;
  EXPECT_EQ(Reasons(), "");
  group.advance_age_seconds.reset();
  group.members.push_back({.id = "a"});
  EXPECT_EQ(Reasons(), "");
}

TEST_F(GroupDiagnosisTest, OnlyAConsumerThatIsSlowerThanItsProducerFallsBehind) {
  const auto reasons_at = [this](std::int64_t rate) {
    StallTracker stalls;
    std::set<std::string> seen;
    for (std::int64_t second = 0; second < 60; second += 2) {  // it commits every 5 s
      progress.trend = stalls.ObserveLag(
          "g", tp,
          {TimePoint(std::chrono::seconds(second)), second / 5 * 5 * rate, 9000 + second * 100});
      seen.insert(Reasons());
    }
    return Join(seen, "");
  };
  EXPECT_EQ(reasons_at(10), "falling_behind");
  EXPECT_EQ(reasons_at(50), "falling_behind");
  EXPECT_EQ(reasons_at(100), "");
  EXPECT_EQ(reasons_at(150), "");
}

TEST(GroupActivityTest, KnowsAProcessByItsConnectionAndStaysBounded) {
  GroupActivity activity;
  activity.NoteJoin({.member_id = "a", .port = 1}, true, {}, 0);
  activity.NoteJoin({.member_id = "b", .port = 2}, true, {}, 0);
  activity.NoteJoin({.member_id = "a", .port = 1}, false, {}, 0);
  activity.NoteJoin({.member_id = "c", .port = 1}, true, {}, 0);
  ASSERT_EQ(activity.events.size(), 3U);
  EXPECT_EQ(activity.events[1].kind, GroupEventKind::kJoined);
  EXPECT_EQ(activity.events[2].kind, GroupEventKind::kRejoined);
  for (int i = 0; i < 100; ++i) activity.NoteJoin({std::to_string(i)}, true, {}, 0);
  EXPECT_EQ(activity.events.size(), GroupActivity::kEventsMax);
  EXPECT_EQ(activity.clients.size(), GroupActivity::kClientsMax);
}

TEST_F(GroupDiagnosisTest, ARebalanceExplainsUnassignedPartitions) {
  progress.members.clear();
  EXPECT_EQ(Reasons(), "unassigned");
  for (const char* state :
       {"PreparingRebalance", "CompletingRebalance", "Assigning", "Reconciling"}) {
    group.state = state;
    EXPECT_EQ(Reasons(), "rebalancing") << state;
  }
  group.members[0].is_reconciling = true;
  EXPECT_TRUE(Message().contains("waiting for member app"));
}

TEST_F(GroupDiagnosisTest, AnUnreadableAssignmentIsNotAnEmptyOne) {
  group.partitions.clear();
  group.members[0].assignment.clear();
  EXPECT_EQ(Reasons(), "no_assignment");
  group.has_full_assignment = false;
  EXPECT_EQ(Reasons(), "");
  group.state = "NotReady";
  EXPECT_EQ(Reasons(), "not_ready");
}

TEST_F(GroupDiagnosisTest, ProblemsOfTheLogAreReported) {
  progress.log = LogBounds{5, 10, 10};
  EXPECT_EQ(Reasons(), "offset_out_of_range");
  progress.log = LogBounds{0, 3, 3};
  EXPECT_EQ(Reasons(), "offset_out_of_range");
  progress.log.reset();
  EXPECT_EQ(Reasons(), "offline");
}

TEST_F(GroupDiagnosisTest, ProblemsAreMergedByMemberAndLimited) {
  progress.stalled_seconds = 100;
  group.members.resize(50);
  for (int i = 1; i < 100; ++i) {
    PartitionProgress& other = group.partitions[{"orders", PartitionId(i)}] = progress;
    other.members = {static_cast<std::size_t>(i % 50)};
  }
  const auto problems = DiagnoseGroup(group, std::nullopt);
  ASSERT_EQ(problems.size(), 20U);
  for (const GroupProblem& problem : problems) EXPECT_EQ(problem.partitions.size(), 2U);
}

TEST_F(GroupDiagnosisTest, AStallRestartsWhenTheOffsetMoves) {
  StallTracker stalls;
  const auto at = [](int seconds) { return TimePoint() + std::chrono::seconds(seconds); };
  EXPECT_EQ(stalls.Observe("a", tp, 4, at(10)), 0);
  EXPECT_EQ(stalls.Observe("b", tp, 4, at(20)), 0);
  EXPECT_EQ(stalls.Observe("a", tp, 4, at(30)), 20);
  EXPECT_EQ(stalls.Observe("a", tp, 5, at(40)), 0);
}

}  // namespace

}  // namespace gneiss::server::console
