// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/store_watch.h"

#include <chrono>
#include <vector>

#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

using engine::StoreHealth;
using std::chrono::seconds;

class StoreWatchTest : public ::testing::Test {
 protected:
  StoreFitness After(seconds time, StoreHealth health) {
    now_ += time;
    watch_.Look(std::vector{StoreHealth::kWritable, health}, now_);
    return watch_.FitnessOf(1);
  }

  StoreWatch watch_;
  TimePoint now_{};
};

TEST_F(StoreWatchTest, AFailedStoreIsOfNoUseAtOnce) {
  EXPECT_EQ(After(seconds(0), StoreHealth::kWritable), StoreFitness::kFit);
  EXPECT_EQ(watch_.changes(), 0U);
  EXPECT_EQ(After(seconds(0), StoreHealth::kFailed), StoreFitness::kFailed);
  EXPECT_EQ(watch_.changes(), 1U);
  EXPECT_EQ(After(seconds(1), StoreHealth::kFailed), StoreFitness::kFailed);
  EXPECT_EQ(watch_.changes(), 1U);
  EXPECT_EQ(watch_.FitnessOf(0), StoreFitness::kFit);
  EXPECT_EQ(watch_.FitnessOf(2), StoreFitness::kFit) << "no look has seen it";
}

TEST_F(StoreWatchTest, OnlyADiskThatStaysFullCounts) {
  EXPECT_EQ(After(seconds(0), StoreHealth::kDiskFull), StoreFitness::kFit);
  EXPECT_EQ(After(seconds(4), StoreHealth::kDiskFull), StoreFitness::kFit);
  EXPECT_EQ(After(seconds(1), StoreHealth::kWritable), StoreFitness::kFit);
  EXPECT_EQ(After(seconds(1), StoreHealth::kDiskFull), StoreFitness::kFit);
  EXPECT_EQ(After(seconds(5), StoreHealth::kDiskFull), StoreFitness::kFull);
  EXPECT_EQ(watch_.changes(), 1U);
  EXPECT_EQ(After(seconds(0), StoreHealth::kDiskFull), StoreFitness::kFull);
  EXPECT_EQ(watch_.changes(), 1U);
  EXPECT_EQ(After(seconds(1), StoreHealth::kDiskFull), StoreFitness::kFull);
  EXPECT_EQ(watch_.changes(), 2U) << "what was given away may have come back";
  EXPECT_EQ(After(seconds(1), StoreHealth::kWritable), StoreFitness::kFit);
  EXPECT_EQ(watch_.changes(), 3U);
}

TEST(StallWatchTest, AHungDiskIsFitOnlyAfterATimeWithoutSlowWrites) {
  StallWatch watch;
  const auto at = [&watch](int now, int stall) {
    watch.Update(seconds(stall), seconds(10), TimePoint(seconds(now)));
    return watch.fitness();
  };
  EXPECT_EQ(at(9, 9), StoreFitness::kFit);
  EXPECT_EQ(at(10, 10), StoreFitness::kHung);
  EXPECT_EQ(at(11, 0), StoreFitness::kRecovering);
  EXPECT_EQ(at(19, 8), StoreFitness::kRecovering);
  EXPECT_EQ(at(28, 0), StoreFitness::kRecovering);
  EXPECT_EQ(at(29, 0), StoreFitness::kFit);
}

}  // namespace
}  // namespace gneiss::server
