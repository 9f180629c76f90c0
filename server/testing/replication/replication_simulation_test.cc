// SPDX-License-Identifier: Apache-2.0
#include <cstdint>
#include <utility>

#include <gtest/gtest.h>

#include "protocol/base/testing/simulation_seeds.h"
#include "server/testing/replication/simulation.h"

// mutations.py checks that the simulation notices faults.

namespace gneiss::server::replication_simulation {
namespace {

#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
constexpr std::uint32_t kSeeds = 300;
#else
constexpr std::uint32_t kSeeds = 5000;
#endif

TEST(ReplicationSimulationTest, NothingIsLostTornOrDoubledWhateverFails) {
  const bool is_traced = FromEnvironment("GNEISS_REPLICATION_TRACE", 0U) != 0;
  Coverage reached;
  std::int64_t runs = 0;
  ForEachSeed("GNEISS_REPLICATION", kSeeds, [&](std::uint32_t seed) {
    EXPECT_EQ(Simulate({.seed = seed, .is_traced = is_traced}, reached), "");
    ++runs;
  });
  if (HasFailure() || runs < 1000) return;
  // About half of what is usual.
  EXPECT_GT(reached.acknowledged, 15 * runs);
  EXPECT_GT(reached.duplicates, 5 * runs);
  EXPECT_GT(reached.appends_across_epochs, runs);
  EXPECT_GT(reached.transactions, runs);
  EXPECT_GT(reached.follower_reads, 15 * runs);
  EXPECT_GT(reached.truncations, runs);
  EXPECT_GT(reached.elections_while_truncating, runs / 10);
  EXPECT_GT(reached.holes, runs / 5);
  EXPECT_GT(reached.replacements, runs / 10);
}

TEST(ReplicationSimulationTest, ASeedRepeatsItsRun) {
  const auto trace = [](std::uint64_t seed) {
    Coverage reached;
    ::testing::internal::CaptureStdout();
    Simulate({.seed = seed, .is_traced = true}, reached);
    return ::testing::internal::GetCapturedStdout();
  };
  for (std::uint64_t seed = 1; seed <= 5; ++seed) EXPECT_TRUE(trace(seed) == trace(seed)) << seed;
  EXPECT_FALSE(trace(1) == trace(2));
}

}  // namespace
}  // namespace gneiss::server::replication_simulation
