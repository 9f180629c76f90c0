// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <set>
#include <string>

namespace gneiss::server {

// How long a client's request waits for a lookup before the local metadata answer it.
inline constexpr std::chrono::seconds kTopicLookupWaitMax{2};
// Further names of a request are found by its retry, or by the next refresh.
inline constexpr std::size_t kTopicLookupNamesMax = 200;

// The topics to look for in the upstream cluster.
struct TopicLookup {
  bool all = false;
  std::set<std::string> names = {};
  std::set<std::string> creatable = {};  // those of `names` that upstream may auto-create
};

}  // namespace gneiss::server
