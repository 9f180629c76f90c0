// SPDX-License-Identifier: Apache-2.0
#include "engine/store/burst_limit.h"

#include <gtest/gtest.h>

#include <thread>

namespace gneiss::engine {
namespace {

using std::chrono::milliseconds;

constexpr TimePoint kBegin{};

TEST(BurstLimitTest, AWriteThatSleptIsSlowFromFiveMilliseconds) {
  const BurstLimit::Timer timer(kBegin);
  for (int i = 0; i < 10; ++i) std::this_thread::sleep_for(milliseconds(1));
  EXPECT_FALSE(timer.IsSlow(kBegin + milliseconds(4)));
  EXPECT_TRUE(timer.IsSlow(kBegin + milliseconds(5)));
}

TEST(BurstLimitTest, OneThatOnlyLackedACpuIsSlowMuchLater) {
  int slow = 0;  // a page fault may put this thread to sleep
  for (int i = 0; i < 100; ++i)
    slow += BurstLimit::Timer(kBegin).IsSlow(kBegin + milliseconds(49)) ? 1 : 0;
  EXPECT_LT(slow, 50);
  EXPECT_TRUE(BurstLimit::Timer(kBegin).IsSlow(kBegin + milliseconds(50)));
}

}  // namespace
}  // namespace gneiss::engine
