// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/guarded_clock.h"

#include <limits>
#include <optional>

#include <gtest/gtest.h>

namespace gneiss {
namespace {

constexpr std::int64_t kMinuteMs = 60'000, kDayMs = 24 * 60 * kMinuteMs, kYearMs = 365 * kDayMs;

class GuardedClockTest : public ::testing::Test, private Clock {
 protected:
  GuardedClockTest() { clock_.emplace(static_cast<const Clock&>(*this)); }

  void Run(std::int64_t ms) {
    wall_ += ms;
    monotonic_ += std::chrono::milliseconds(ms);
  }
  void RestartAfter(std::int64_t ms) {
    const ClockState saved = clock_->Save();
    wall_ += ms;
    clock_.emplace(static_cast<const Clock&>(*this));
    clock_->Restore(saved);
  }
  bool IsOlder(TimestampMs stamp, std::int64_t age_ms) const {
    return clock_->GuardedMs(age_ms) - stamp > age_ms;
  }

  TimestampMs wall_ = 1'700'000'000'000;
  std::optional<GuardedClock> clock_;

 private:
  TimestampMs WallMs() const override { return wall_; }
  TimePoint Now() const override { return monotonic_; }

  TimePoint monotonic_;
};

TEST_F(GuardedClockTest, WithoutGapsItIsTheWallClock) {
  Run(kYearMs);
  EXPECT_EQ(clock_->GuardedMs(kDayMs), wall_);
  EXPECT_EQ(clock_->GuardedMs(std::numeric_limits<std::int64_t>::max()), wall_);
  EXPECT_EQ(clock_->SettledMs(), wall_);
}

TEST_F(GuardedClockTest, AfterAStepOrARestartAgesGrowAtMostTwiceAsFast) {
  for (const bool restarts : {false, true}) {
    const TimestampMs stamp = wall_;
    Run(5 * kDayMs);
    restarts ? RestartAfter(kYearMs) : void(wall_ += kYearMs);
    EXPECT_FALSE(IsOlder(stamp, 7 * kDayMs));
    Run(kDayMs);
    EXPECT_FALSE(IsOlder(stamp, 7 * kDayMs));
    Run(kMinuteMs);
    EXPECT_TRUE(IsOlder(stamp, 7 * kDayMs));
    Run(kYearMs);
    EXPECT_EQ(clock_->GuardedMs(10 * kYearMs), wall_) << "it has caught up";
  }
}

TEST_F(GuardedClockTest, WhatComesAfterAGapAgesInRealTime) {
  RestartAfter(kYearMs);
  const TimestampMs stamp = wall_;
  Run(kMinuteMs);
  EXPECT_FALSE(IsOlder(stamp, kMinuteMs));
  Run(1);
  EXPECT_TRUE(IsOlder(stamp, kMinuteMs));
}

// Another broker has stored it while this one was down.
TEST_F(GuardedClockTest, ATimeWithinAGapIsProtectedToo) {
  const TimestampMs stamp = wall_ + kDayMs;
  RestartAfter(kYearMs);
  EXPECT_FALSE(IsOlder(stamp, 7 * kDayMs));
}

TEST_F(GuardedClockTest, AGapOutlivesRestarts) {
  const TimestampMs stamp = wall_;
  RestartAfter(kYearMs);
  for (int i = 0; i < 100; ++i) {
    Run(1000);
    RestartAfter(kMinuteMs);
    EXPECT_FALSE(IsOlder(stamp, 4 * kMinuteMs));
  }
  EXPECT_LE(clock_->Save().gaps.size(), 16U);
}

TEST_F(GuardedClockTest, ACorrectionWithdrawsTheGap) {
  for (const bool restarts : {false, true}) {
    wall_ += kYearMs;
    Run(kMinuteMs);
    EXPECT_LT(clock_->SettledMs(), wall_ - kYearMs + kDayMs);
    restarts ? RestartAfter(-kYearMs) : void(wall_ -= kYearMs);
    EXPECT_EQ(clock_->SettledMs(), wall_);
    Run(kMinuteMs);
    EXPECT_EQ(clock_->GuardedMs(7 * kDayMs), wall_);
  }
}

TEST_F(GuardedClockTest, ABootIn1970NeitherStopsNorHastensExpiry) {
  const TimestampMs before = wall_;
  Run(6 * kDayMs);
  const TimestampMs stopped = wall_;
  RestartAfter(-wall_);
  Run(kMinuteMs);
  const TimestampMs meanwhile = clock_->WallMs();
  EXPECT_EQ(meanwhile, stopped + kMinuteMs);
  wall_ = stopped + 10 * kMinuteMs;
  EXPECT_FALSE(IsOlder(before, 7 * kDayMs));
  Run(kDayMs);
  EXPECT_TRUE(IsOlder(before, 7 * kDayMs));
  EXPECT_FALSE(IsOlder(meanwhile, 7 * kDayMs));
}

TEST_F(GuardedClockTest, DeadlinesWaitOnlyAfterALargeGap) {
  RestartAfter(7 * kDayMs);
  EXPECT_EQ(clock_->SettledMs(), wall_);
  RestartAfter(kYearMs);
  Run(9 * kMinuteMs);
  EXPECT_EQ(clock_->SettledMs(), wall_ - kYearMs);
  Run(kMinuteMs);
  EXPECT_EQ(clock_->SettledMs(), wall_);
}

}  // namespace
}  // namespace gneiss
