// SPDX-License-Identifier: Apache-2.0
#include "server/net/loop_choice.h"

#include <gtest/gtest.h>

#include <vector>

namespace gneiss::server {
namespace {

TEST(LoopChoiceTest, AFewConnectionsGoRoundRobin) {
  const std::vector<std::int64_t> open{2, 0, 1};
  std::size_t next = 1;
  for (const std::size_t expected : {1U, 2U, 0U, 1U}) EXPECT_EQ(ChooseLoop(open, next), expected);
}

TEST(LoopChoiceTest, LastingConnectionsAreSpreadWhateverComesBetweenThem) {
  for (int short_ones = 0; short_ones < 8; ++short_ones) {
    std::vector<std::int64_t> open(4);
    std::size_t next = 0;
    for (int client = 0; client < 100; ++client) {
      for (int i = 0; i < short_ones; ++i) ChooseLoop(open, next);
      ++open[ChooseLoop(open, next)];
    }
    EXPECT_GE(std::ranges::min(open), 22) << short_ones;
  }
}

}  // namespace
}  // namespace gneiss::server
