// SPDX-License-Identifier: Apache-2.0
#include "server/admin/history/broker_turns.h"

#include <future>

#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

TEST(BrokerTurnsTest, ASilentBrokerGetsOnlySomeOfTheThreads) {
  BrokerTurns turns(std::chrono::milliseconds(1));
  for (int i = 0; i < BrokerTurns::kCallsMax; ++i) EXPECT_TRUE(turns.Begin(BrokerId(1)));
  EXPECT_FALSE(turns.Begin(BrokerId(1)));
  EXPECT_TRUE(turns.Begin(BrokerId(2)));
}

TEST(BrokerTurnsTest, ABusyBrokerIsWaitedFor) {
  BrokerTurns turns(std::chrono::minutes(10));
  for (int i = 0; i < BrokerTurns::kCallsMax; ++i) EXPECT_TRUE(turns.Begin(BrokerId(1)));
  std::future<bool> next = std::async(std::launch::async, [&] { return turns.Begin(BrokerId(1)); });
  turns.End(BrokerId(1));
  EXPECT_TRUE(next.get());
}

}  // namespace
}  // namespace gneiss::server
