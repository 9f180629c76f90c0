// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <iostream>
#include <numeric>
#include <random>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "protocol/base/testing/environment.h"

namespace gneiss {

// The seeds of a simulation are 1 to `count`. The environment changes that:
// `prefix`_SEED, or else GNEISS_TEST_SEED, is the first seed and `prefix`_SEEDS their number;
// GNEISS_FRESH_SEEDS=N, as in `make soak`, takes N times as many, by default from a random one.
inline std::vector<std::uint32_t> SimulationSeeds(const std::string& prefix, std::uint32_t count) {
  const std::uint32_t fresh = FromEnvironment("GNEISS_FRESH_SEEDS", 0U);
  const std::uint32_t first =
      FromEnvironment(prefix + "_SEED", DefaultTestSeed(fresh > 0 ? std::random_device()() : 1));
  const std::uint32_t runs = FromEnvironment(prefix + "_SEEDS", fresh > 0 ? fresh * count : count);
  std::cout << prefix << "_SEED=" << first << ' ' << prefix << "_SEEDS=" << runs << std::endl;
  std::vector<std::uint32_t> seeds(runs);
  std::iota(seeds.begin(), seeds.end(), first);
  return seeds;
}

// Runs `simulate` with each of those seeds, until one fails.
inline void ForEachSeed(const std::string& prefix, std::uint32_t count,
                        const std::function<void(std::uint32_t)>& simulate) {
  for (const std::uint32_t seed : SimulationSeeds(prefix, count)) {
    if (::testing::Test::HasFailure()) return;
    SCOPED_TRACE(prefix + "_SEED=" + std::to_string(seed));
    simulate(seed);
  }
}

}  // namespace gneiss
