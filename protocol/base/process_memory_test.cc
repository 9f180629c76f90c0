// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/process_memory.h"

#include <gtest/gtest.h>

namespace gneiss {
namespace {

class ProcessMemoryTest : public ::testing::Test, private Clock {
 protected:
  std::size_t HeadroomWith(std::size_t used) {
    used_ = used;
    now_ += ProcessMemory::kMeasureInterval;
    return memory_.Headroom();
  }
  TimestampMs WallMs() const override { return {}; }
  TimePoint Now() const override { return now_; }

  TimePoint now_{};
  std::size_t used_ = 0;
  std::size_t kept_by_malloc_ = 0;
  int trims_ = 0;
  ProcessMemory memory_{{.limit = 1000,
                         .measure = [this] { return used_ + kept_by_malloc_; },
                         .trim =
                             [this] {
                               kept_by_malloc_ = 0;
                               ++trims_;
                             },
                         .clock = this}};
};

TEST_F(ProcessMemoryTest, AQuarterIsLeftToTheKernel) {
  EXPECT_EQ(HeadroomWith(300), 450U);
  EXPECT_EQ(HeadroomWith(800), 0U);
  EXPECT_TRUE(memory_.CanSpare(50));
  EXPECT_FALSE(memory_.CanSpare(51));
}

TEST_F(ProcessMemoryTest, WhatMallocKeepsIsTakenBackOnlyNearTheCeiling) {
  kept_by_malloc_ = 200;
  EXPECT_EQ(HeadroomWith(300), 250U);
  EXPECT_EQ(HeadroomWith(600), 150U);
  EXPECT_EQ(trims_, 1);
}

TEST_F(ProcessMemoryTest, AProcessThatStaysFullIsSeldomTrimmed) {
  for (int i = 0; i < 100; ++i) EXPECT_EQ(HeadroomWith(800), 0U);
  EXPECT_EQ(trims_, 1);
  HeadroomWith(840);
  EXPECT_EQ(trims_, 2);
  now_ += std::chrono::minutes(1);
  HeadroomWith(840);
  EXPECT_EQ(trims_, 3);
}

}  // namespace
}  // namespace gneiss
