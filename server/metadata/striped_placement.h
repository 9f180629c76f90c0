// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace gneiss::server {

struct UsableBroker {
  std::int32_t id = -1;
  std::optional<std::string> rack;
  bool fenced = false;
};

// Rack-aware placement: the replicas of each of `partitions` partitions. Racks take turns, and so
// do the brokers of a rack, from a random start. Fenced brokers come last in their rack and are
// never the first replica.
// REQUIRES: 1 <= replication_factor <= brokers.size(), and one broker is unfenced.
// Threads: any.
std::vector<std::vector<std::int32_t>> PlaceStriped(std::span<const UsableBroker> brokers,
                                                    std::size_t partitions,
                                                    std::size_t replication_factor,
                                                    std::uint64_t seed);

}  // namespace gneiss::server
