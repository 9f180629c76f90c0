// SPDX-License-Identifier: Apache-2.0
#include "engine/store/burst_limit.h"

#include <gtest/gtest.h>

#include <thread>

namespace gneiss::engine {
namespace {

using std::chrono::milliseconds;

constexpr TimePoint kBegin{};

bool IsSlowAfterSleeping(BurstLimit::Timer& timer, TimePoint began, milliseconds took) {
  timer.Start(began);
  for (int i = 0; i < 10; ++i) std::this_thread::sleep_for(milliseconds(1));
  return timer.IsSlow(began + took);
}

TEST(BurstLimitTest, TheSecondWriteInAMinuteThatSleptIsSlowFromFiveMilliseconds) {
  BurstLimit::Timer timer;
  EXPECT_FALSE(IsSlowAfterSleeping(timer, kBegin, milliseconds(5)));
  EXPECT_FALSE(IsSlowAfterSleeping(timer, kBegin + milliseconds(10), milliseconds(4)));
  EXPECT_TRUE(IsSlowAfterSleeping(timer, kBegin + milliseconds(20), milliseconds(5)));
  EXPECT_FALSE(IsSlowAfterSleeping(timer, kBegin + milliseconds(61'000), milliseconds(5)));
}

TEST(BurstLimitTest, OneThatOnlyLackedACpuIsSlowMuchLater) {
  BurstLimit::Timer timer;
  timer.Start(kBegin);
  EXPECT_TRUE(timer.IsSlow(kBegin + milliseconds(50)));
  int slow = 0;  // a page fault may put this thread to sleep
  for (int i = 0; i < 100; ++i) {
    timer.Start(kBegin);
    slow += timer.IsSlow(kBegin + milliseconds(49)) ? 1 : 0;
  }
  EXPECT_LT(slow, 50);
}

}  // namespace
}  // namespace gneiss::engine
