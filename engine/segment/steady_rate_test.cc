// SPDX-License-Identifier: Apache-2.0
#include "engine/segment/steady_rate.h"

#include <gtest/gtest.h>

namespace gneiss::engine {
namespace {

class SteadyRateTest : public ::testing::Test {
 protected:
  // Writes `bytes` once in `every` seconds. Returns for how many of the seconds it was steady.
  int Write(std::size_t bytes, int every, int seconds) {
    int steady = 0;
    for (int i = 0; i < seconds; ++i, ++second_) {
      const TimePoint now{std::chrono::seconds(second_)};
      if (bytes > 0 && i % every == 0) rate_.Add(bytes, now, kTerms);
      if (second_ % 10 == 0) rate_.Check();
      steady += rate_.is_steady() ? 1 : 0;
    }
    return steady;
  }

  static constexpr SteadyRate::Terms kTerms{32'000, std::chrono::seconds(10), 250'000};
  SteadyRate rate_;
  int second_ = 1;
};

TEST_F(SteadyRateTest, ItBeginsAfterEightSecondsAndEndsAMinuteAfterTheLastWrite) {
  EXPECT_EQ(Write(5000, 1, 8), 1);
  EXPECT_EQ(Write(0, 1, 60), 60);
  EXPECT_LT(Write(0, 1, 600), 10);
}

TEST_F(SteadyRateTest, NotIfTheProcessIsIdleBetweenItsWrites) {
  for (int second = 1; second < 600; second += 3) {
    const TimePoint now{std::chrono::seconds(second)};
    ASSERT_FALSE(rate_.Add(5000, now, kTerms, /*idle_at=*/now));
  }
}

TEST_F(SteadyRateTest, BurstsAreNotSteady) { EXPECT_EQ(Write(1'000'000, 15, 600), 0); }

TEST_F(SteadyRateTest, ARateThatIsTooLowToBeginIsEnoughToStay) {
  EXPECT_EQ(Write(1000, 5, 600), 0);
  EXPECT_GT(Write(1000, 1, 100), 0);
  EXPECT_EQ(Write(1000, 5, 600), 600);
  EXPECT_LT(Write(100, 1, 600), 140);
}

TEST_F(SteadyRateTest, AHighRateBeginsWithABusySecondAndLastsAtLess) {
  const auto high_seconds = [&](std::size_t bytes, bool is_busy, int seconds) {
    int high = 0;
    for (int i = 0; i < seconds; ++i)
      high +=
          rate_.AddHigh(bytes, is_busy, TimePoint(std::chrono::seconds(++second_)), kTerms) ? 1 : 0;
    return high;
  };
  EXPECT_EQ(high_seconds(40'000, false, 100), 0);
  EXPECT_EQ(high_seconds(70'000, true, 1), 1);
  EXPECT_EQ(high_seconds(40'000, false, 100), 100);
  EXPECT_LT(high_seconds(20'000, false, 100), 20);
}

TEST_F(SteadyRateTest, OnlyAFrequentFsyncExcludes) {
  for (const int seconds : {600, 61, 59}) {
    Write(5000, 1, seconds);
    rate_.NoteSync(TimePoint(std::chrono::seconds(second_)), kTerms);
    EXPECT_EQ(rate_.is_steady(), seconds > 60);
  }
}

TEST_F(SteadyRateTest, AnExclusionLastsTenMinutes) {
  Write(5000, 1, 20);
  rate_.Exclude(TimePoint(std::chrono::seconds(second_)), kTerms);
  EXPECT_EQ(Write(5000, 1, 600), 0);
  EXPECT_EQ(Write(5000, 1, 8), 1);
}

}  // namespace
}  // namespace gneiss::engine
