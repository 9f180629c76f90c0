// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/topics/copy_plan.h"

#include <algorithm>
#include <cstddef>

#include "server/config/config_schema.h"

namespace gneiss::server {

ConfigMap CopiedConfigs(const protocol::DescribeConfigsResponse::DescribeConfigsResult& described) {
  constexpr std::size_t kValueBytesMax = 64;
  ConfigMap copied;
  if (described.error_code != 0) return copied;
  for (const auto& config : described.configs) {
    if (std::ranges::count(kCopiedConfigs, config.name) == 0) continue;
    if (!config.value || config.value->size() > kValueBytesMax) continue;
    if (CheckConfigValue(*FindTopicKey(config.name), *config.value)) {
      copied[config.name] = *config.value;
    }
  }
  return copied;
}

ConfigMap ConfigsOfNewCopy(UpstreamMode mode, const client::TopicMetadata& topic,
                           ConfigMap copied) {
  copied.try_emplace("retention.ms", "-1");
  copied.try_emplace("retention.bytes", "-1");
  copied.try_emplace("cleanup.policy", "delete");
  copied[kUpstreamModeConfig] = UpstreamModeName(mode);
  copied[kUpstreamSourceConfig] =
      FormatUpstreamSource({.cluster_id = topic.cluster_id, .topic_id = topic.id});
  return copied;
}

SourceMatch MatchSource(const UpstreamSource& source, const client::TopicMetadata& topic) {
  if (topic.error == protocol::ErrorCode::kUnknownTopicOrPartition) return SourceMatch::kGone;
  if (topic.error != protocol::ErrorCode::kNone) return SourceMatch::kUnknown;
  // An upgrade of upstream gives its topics ids.
  const bool has_ids = !source.topic_id.IsZero() && !topic.id.IsZero();
  const bool differs =
      source.cluster_id != topic.cluster_id || (has_ids && source.topic_id != topic.id);
  return differs ? SourceMatch::kGone : SourceMatch::kSame;
}

}  // namespace gneiss::server
