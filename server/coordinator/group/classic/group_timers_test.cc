// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/classic/group_timers.h"

#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

TimePoint Second(int seconds) { return TimePoint(std::chrono::seconds(seconds)); }

TEST(GroupTimersTest, NothingRunsAtFirst) {
  GroupTimers timers;
  EXPECT_EQ(timers.next(), std::nullopt);
  EXPECT_EQ(timers.PopDue(Second(100)), std::nullopt);
}

TEST(GroupTimersTest, PopsInTheOrderOfDeadlines) {
  GroupTimers timers;
  timers.SetSession("late", Second(9));
  timers.SetJoinPhase(Second(5));
  timers.SetSession("early", Second(3));
  EXPECT_EQ(timers.next(), Second(3));
  EXPECT_EQ(timers.PopDue(Second(2)), std::nullopt);
  EXPECT_EQ(timers.PopDue(Second(9))->member, "early");
  EXPECT_EQ(timers.PopDue(Second(9))->kind, GroupTimer::Kind::kJoinPhase);
  EXPECT_EQ(timers.PopDue(Second(9))->member, "late");
  EXPECT_EQ(timers.PopDue(Second(9)), std::nullopt);
}

TEST(GroupTimersTest, SettingAgainMovesTheDeadline) {
  GroupTimers timers;
  timers.SetSession("a", Second(3));
  timers.SetSession("a", Second(8));
  EXPECT_EQ(timers.next(), Second(8));
  EXPECT_EQ(timers.PopDue(Second(7)), std::nullopt);
  EXPECT_TRUE(timers.PopDue(Second(8)).has_value());
  EXPECT_EQ(timers.next(), std::nullopt);
}

TEST(GroupTimersTest, CancelledTimersDoNotFire) {
  GroupTimers timers;
  timers.SetSession("a", Second(3));
  timers.SetSyncPhase(Second(4));
  timers.CancelSession("a");
  timers.CancelSession("never set");
  timers.CancelSyncPhase();
  EXPECT_EQ(timers.PopDue(Second(10)), std::nullopt);
  timers.SetJoinPhase(Second(5));
  timers.Clear();
  EXPECT_EQ(timers.next(), std::nullopt);
}

}  // namespace
}  // namespace gneiss::server
