// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <cstdlib>
#include <functional>
#include <iostream>
#include <random>
#include <string>

#include <gtest/gtest.h>

namespace gneiss::server::testing {

// Runs a simulation with the seeds 1 to `count`, up to the first that fails the test. The
// environment changes that: `prefix`_SEED is the first seed and `prefix`_SEEDS their number;
// GNEISS_FRESH_SEEDS=N, as in `make soak`, takes N times as many from a random first one.
inline void ForEachSeed(const std::string& prefix, std::uint32_t count,
                        const std::function<void(std::uint32_t)>& simulate) {
  const auto number = [](const std::string& name, std::uint32_t otherwise) {
    const char* const text = std::getenv(name.c_str());
    return text == nullptr ? otherwise : static_cast<std::uint32_t>(std::stoul(text));
  };
  const std::uint32_t fresh = number("GNEISS_FRESH_SEEDS", 0);
  const std::uint32_t first = number(prefix + "_SEED", fresh > 0 ? std::random_device()() : 1);
  const std::uint32_t runs = number(prefix + "_SEEDS", fresh > 0 ? fresh * count : count);
  std::cout << prefix << "_SEED=" << first << ' ' << prefix << "_SEEDS=" << runs << std::endl;
  for (std::uint32_t run = 0; run < runs && !::testing::Test::HasFailure(); ++run) {
    const std::uint32_t seed = first + run;
    SCOPED_TRACE(prefix + "_SEED=" + std::to_string(seed));
    simulate(seed);
  }
}

}  // namespace gneiss::server::testing
