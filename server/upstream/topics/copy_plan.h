// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "protocol/messages/describe_configs.h"
#include "server/metadata/topic_config.h"
#include "server/metadata/topic_link.h"
#include "server/net/client/metadata_cache.h"

namespace gneiss::server {

// The names and values that a copy has from upstream, or is about to get.
using CopiedValues = std::set<std::pair<std::string, std::string>>;

// Takes the configs that were set locally out of `wanted`, except those that are always copied,
// and returns their names. Updates `copied`.
std::set<std::string> KeepLocalConfigs(const ConfigMap& current, ConfigMap& wanted,
                                       CopiedValues& copied);

struct ConfigCopy {
  ConfigMap copied;
  std::set<std::string> skipped;  // set on upstream's topic, but not valid here
};

// The configs of a copy that has so many replicas.
ConfigCopy CopiedConfigs(const protocol::DescribeConfigsResponse::DescribeConfigsResult& described,
                         std::size_t replicas, bool has_bucket = false);

// Retention that upstream does not tell is unlimited, so that it cannot empty a promoted topic.
ConfigMap ConfigsOfNewCopy(UpstreamMode mode, const client::TopicMetadata& topic, ConfigMap copied);

enum class SourceMatch : std::uint8_t {
  kSame,
  kGone,     // deleted, or the name is another topic's
  kUnknown,  // upstream responded with another error
};
SourceMatch MatchSource(const UpstreamSource& source, const client::TopicMetadata& topic);

}  // namespace gneiss::server
