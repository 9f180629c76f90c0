// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string_view>

#include "protocol/messages/describe_configs.h"
#include "server/metadata/topic_config.h"
#include "server/metadata/topic_link.h"
#include "server/net/client/metadata_cache.h"

namespace gneiss::server {

inline constexpr std::string_view kCopiedConfigs[] = {
    "cleanup.policy",        "delete.retention.ms", "max.message.bytes", "message.timestamp.type",
    "min.compaction.lag.ms", "retention.bytes",     "retention.ms"};

// Those of kCopiedConfigs that upstream has described with a value that is valid here.
ConfigMap CopiedConfigs(const protocol::DescribeConfigsResponse::DescribeConfigsResult& described);

// Retention that upstream does not tell is unlimited, so that it cannot empty a promoted topic.
ConfigMap ConfigsOfNewCopy(UpstreamMode mode, const client::TopicMetadata& topic, ConfigMap copied);

enum class SourceMatch : std::uint8_t {
  kSame,
  kGone,     // deleted, or the name is another topic's
  kUnknown,  // upstream responded with another error
};
SourceMatch MatchSource(const UpstreamSource& source, const client::TopicMetadata& topic);

}  // namespace gneiss::server
