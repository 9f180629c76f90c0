// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "protocol/messages/describe_configs.h"

// Which configs the copy of a topic gets: by an undo, a mirror or an export (docs/copies.md). Pure.
namespace gneiss::server {

enum class ConfigScope : std::uint8_t {
  kRecords,   // holds for any copy
  kBackup,    // needs a bucket
  kTier,      // refers to objects in its cluster's bucket
  kOneTopic,  // refers to the topic's own replicas, origin or link
};
ConfigScope ScopeOfTopicConfig(std::string_view name);

using DescribedConfig = protocol::DescribeConfigsResponse::DescribeConfigsResourceResult;

// Replaces message.timestamp.difference.max.ms, which Kafka 4 has removed, by its two successors.
// For a broker's configs the names have the `prefix` "log.".
void TranslateTimestampLimits(std::vector<DescribedConfig>& configs, std::string_view prefix = "");

// Whether Kafka 4.4 knows the topic config, and would have another value by default. Older versions
// have other defaults, so its source does not tell.
bool DiffersFromDefault(const DescribedConfig& config);

}  // namespace gneiss::server
