// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <cstdlib>
#include <functional>
#include <iostream>
#include <numeric>
#include <random>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace gneiss::server::testing {

// The seeds of a simulation are 1 to `count`. The environment changes that:
// `prefix`_SEED is the first seed and `prefix`_SEEDS their number;
// GNEISS_FRESH_SEEDS=N, as in `make soak`, takes N times as many from a random first one.
inline std::vector<std::uint32_t> SimulationSeeds(const std::string& prefix, std::uint32_t count) {
  const auto number = [](const std::string& name, std::uint32_t otherwise) {
    const char* const text = std::getenv(name.c_str());
    return text == nullptr ? otherwise : static_cast<std::uint32_t>(std::stoul(text));
  };
  const std::uint32_t fresh = number("GNEISS_FRESH_SEEDS", 0);
  const std::uint32_t first = number(prefix + "_SEED", fresh > 0 ? std::random_device()() : 1);
  const std::uint32_t runs = number(prefix + "_SEEDS", fresh > 0 ? fresh * count : count);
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

}  // namespace gneiss::server::testing
