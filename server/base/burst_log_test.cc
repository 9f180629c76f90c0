// SPDX-License-Identifier: Apache-2.0
#include "server/base/burst_log.h"

#include <gtest/gtest.h>

#include "server/testing/captured_log.h"

namespace gneiss::server {
namespace {

TEST(BurstLogTest, ABurstIsSummedUpAndDoesNotHideOtherEvents) {
  const testing::CapturedLog log(google::GLOG_INFO);
  int evaluated = 0;
  for (int i = 0; i < BurstLog::kLinesPerInterval + 1000; ++i) {
    LOG_BURST(INFO, "ISR shrunk") << " partition=" << evaluated++;
  }
  LOG_BURST(INFO, "ISR expanded") << " partition=7";
  BurstLog::FlushAll();
  EXPECT_EQ(evaluated, BurstLog::kLinesPerInterval);
  EXPECT_EQ(log.Count("ISR shrunk partition="), BurstLog::kLinesPerInterval);
  EXPECT_EQ(log.Count("ISR shrunk: 1000 more"), 1);
  EXPECT_EQ(log.Count("ISR expanded"), 1);
}

}  // namespace
}  // namespace gneiss::server
