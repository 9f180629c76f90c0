// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/mutex.h"

#include <chrono>
#include <thread>

#include <gtest/gtest.h>

namespace gneiss {
namespace {

using std::chrono::nanoseconds;

// Read on the system clock, a deadline of the monotonic clock would have passed long ago.
TEST(CondVarTest, ATimeoutPassesOnTheMonotonicClock) {
  constexpr std::chrono::milliseconds kTimeout{20};
  Mutex mutex;
  CondVar condition;
  const MutexLock lock(mutex);
  const auto began = std::chrono::steady_clock::now();
  while (condition.WaitFor(mutex, kTimeout)) continue;
  EXPECT_GE(std::chrono::steady_clock::now() - began, kTimeout);
}

TEST(CondVarTest, ExtremeTimeoutsDoNotOverflow) {
  Mutex mutex;
  CondVar condition;
  std::jthread notifier;
  const MutexLock lock(mutex);
  EXPECT_FALSE(condition.WaitFor(mutex, nanoseconds::min()));
  notifier = std::jthread([&] {
    const MutexLock once_it_waits(mutex);
    condition.NotifyOne();
  });
  EXPECT_TRUE(condition.WaitFor(mutex, nanoseconds::max()));
}

}  // namespace
}  // namespace gneiss
