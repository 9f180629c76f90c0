// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "protocol/error_codes.h"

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
  bool always_waits = false;             // even behind a slow lookup
};

// Why the names of a lookup may have no copy. LEADER_NOT_AVAILABLE unless upstream has said that
// the topic does not exist, or has denied access.
using TopicErrors = std::map<std::string, protocol::ErrorCode>;

inline protocol::ErrorCode ErrorOfMissingCopy(const TopicErrors& errors, const std::string& name) {
  const auto found = errors.find(name);
  return found == errors.end() ? protocol::ErrorCode::kUnknownTopicOrPartition : found->second;
}

// For the topics of a Metadata or DescribeTopicPartitions response.
template <class Topics>
void ExplainMissingCopies(const TopicErrors& errors, Topics& topics) {
  for (auto& topic : topics) {
    if (!topic.name ||
        protocol::ErrorCode{topic.error_code} != protocol::ErrorCode::kUnknownTopicOrPartition)
      continue;
    topic.error_code = std::to_underlying(ErrorOfMissingCopy(errors, *topic.name));
  }
}

}  // namespace gneiss::server
