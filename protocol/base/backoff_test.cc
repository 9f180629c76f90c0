// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/backoff.h"

#include <set>

#include <gtest/gtest.h>

namespace gneiss {
namespace {

using std::chrono::milliseconds;

TEST(BackoffTest, DoublesUpToTheMaximumUntilItIsReset) {
  Backoff backoff(milliseconds(10), milliseconds(50));
  for (const int expected : {10, 20, 40, 50, 50}) {
    EXPECT_EQ(backoff.Next().count(), expected);
    EXPECT_EQ(backoff.is_at_max(), expected == 50);
  }
  backoff.Reset();
  EXPECT_EQ(backoff.delay().count(), 0);
  EXPECT_EQ(backoff.Next().count(), 10);
}

TEST(BackoffTest, ExtremeSettingsNeitherOverflowNorLoop) {
  EXPECT_EQ(Backoff(milliseconds(3), milliseconds::max()).After(INT64_MAX), milliseconds::max());
  EXPECT_EQ(Backoff(milliseconds(0), milliseconds(9)).After(INT64_MAX).count(), 0);
  EXPECT_EQ(Backoff(milliseconds(100), milliseconds(9)).Next().count(), 9);
}

TEST(BackoffTest, JitterShortensByAtMostItsShare) {
  Backoff backoff(milliseconds(1000), milliseconds(1000), 0.2);
  std::set<std::int64_t> delays;
  for (int i = 0; i < 1000; ++i) delays.insert(backoff.Next().count());
  EXPECT_GT(delays.size(), 1U);
  EXPECT_GE(*delays.begin(), 800);
  EXPECT_LE(*delays.rbegin(), 1000);
}

TEST(BackoffTest, DoesNotSleepPastTheDeadline) {
  const TimePoint deadline = Clock::System().Now() + std::chrono::hours(1);
  EXPECT_FALSE(Backoff(milliseconds::max(), milliseconds::max()).Sleep(deadline));
  EXPECT_TRUE(Backoff(milliseconds(1), milliseconds(1)).Sleep(deadline));
}

}  // namespace
}  // namespace gneiss
