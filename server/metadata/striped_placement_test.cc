// SPDX-License-Identifier: Apache-2.0
#include "server/metadata/striped_placement.h"

#include <map>
#include <set>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

TEST(StripedPlacementTest, BalancesLeadersAndReplicasAcrossRacks) {
  const std::vector<UsableBroker> brokers{{0, "a"}, {1, "a"}, {2, "b"},
                                          {3, "b"}, {4, "c"}, {5, "c"}};
  std::map<std::int32_t, int> led;
  std::map<std::int32_t, int> held;
  for (const auto& replicas : PlaceStriped(brokers, 60, 3, 1)) {
    ++led[replicas.front()];
    std::set<std::int32_t> racks;
    for (const std::int32_t id : replicas) {
      ++held[id];
      racks.insert(id / 2);
    }
    EXPECT_EQ(racks.size(), 3U);
  }
  EXPECT_THAT(led, ::testing::Each(::testing::Pair(::testing::_, 10)));
  EXPECT_THAT(held, ::testing::Each(::testing::Pair(::testing::_, 30)));
}

TEST(StripedPlacementTest, FencedBrokersCountButNeverLead) {
  const std::vector<UsableBroker> brokers{{0, "a", true}, {1, "b", true}, {2, "b", false}};
  EXPECT_THAT(PlaceStriped(brokers, 5, 3, 1), ::testing::Each(::testing::ElementsAre(2, 0, 1)));
}

TEST(StripedPlacementTest, StartsAtAnyBroker) {
  const std::vector<UsableBroker> brokers{{0, {}}, {1, {}}, {2, {}}};
  std::set<std::int32_t> leaders;
  for (std::uint64_t seed = 0; seed < 40; ++seed) {
    leaders.insert(PlaceStriped(brokers, 1, 1, seed).front().front());
  }
  EXPECT_EQ(leaders.size(), 3U);
}

}  // namespace
}  // namespace gneiss::server
