// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/topics/copy_plan.h"

#include <algorithm>
#include <cstddef>
#include <span>
#include <utility>

#include "server/base/text.h"
#include "server/config/config_schema.h"
#include "server/config/copied_configs.h"
#include "server/config/effective_config.h"
#include "server/config/event_topics.h"

namespace gneiss::server {
namespace {

constexpr std::string_view kAlwaysCopiedConfigs[] = {
    "cleanup.policy",        "delete.retention.ms", "max.message.bytes", "message.timestamp.type",
    "min.compaction.lag.ms", "retention.bytes",     "retention.ms"};
// These decide what consumers read, so upstream's broker settings for them count too.
bool IsInheritedConfig(std::string_view name) {
  return StartsWithAny(name, {"compression.", "max.", "message.", "min.cleanable."});
}

// These refer to upstream's schema registry and files.
bool IsForeignConfig(std::string_view name) {
  return StartsWithAny(name, {"confluent.", "internal."});
}

bool IsAlwaysCopied(std::string_view config) {
  return std::ranges::count(kAlwaysCopiedConfigs, config) > 0;
}

bool IsValidForCopy(const std::string& name, const std::string& value, std::size_t replicas,
                    bool has_bucket) {
  constexpr std::size_t kValueBytesMax = 64, kTopicNameBytesMax = 249;
  const ConfigKey* const key = FindTopicKey(name);
  if (key == nullptr || IsForeignConfig(name)) return false;
  const ConfigScope scope = ScopeOfTopicConfig(name);
  if (scope != ConfigScope::kRecords && (scope != ConfigScope::kBackup || !has_bucket))
    return false;
  const std::size_t bytes_max = name == kDelayTargetConfig ? kTopicNameBytesMax : kValueBytesMax;
  if (value.size() > bytes_max || !CheckConfigValue(*key, value)) return false;
  // The copy must still take writes with one replica down.
  return name != "min.insync.replicas" || ConfigInteger(value) == 1 ||
         std::cmp_less(ConfigInteger(value), replicas);
}

}  // namespace

std::set<std::string> KeepLocalConfigs(const ConfigMap& current, ConfigMap& wanted,
                                       CopiedValues& copied) {
  std::erase_if(copied, [&current](const auto& config) {
    const auto found = current.find(config.first);
    return found == current.end() || found->second != config.second;
  });
  std::set<std::string> kept;
  for (const auto& [name, value] : wanted) {
    if (IsAlwaysCopied(name)) continue;
    const auto found = current.find(name);
    if (found == current.end() || found->second == value || copied.contains(*found)) {
      copied.emplace(name, value);
    } else {
      kept.insert(name);
    }
  }
  for (const std::string& name : kept) wanted.erase(name);
  return kept;
}

ConfigCopy CopiedConfigs(const protocol::DescribeConfigsResponse::DescribeConfigsResult& described,
                         std::size_t replicas, bool has_bucket) {
  ConfigCopy copy;
  if (described.error_code != 0) return copy;
  std::vector<DescribedConfig> configs = described.configs;
  TranslateTimestampLimits(configs);
  for (const DescribedConfig& config : configs) {
    const auto source = static_cast<ConfigSource>(config.config_source);
    const bool is_inherited = (source != ConfigSource::kDefault || DiffersFromDefault(config)) &&
                              IsInheritedConfig(config.name);
    if (source != ConfigSource::kTopic && !is_inherited && !IsAlwaysCopied(config.name)) continue;
    if (config.value && IsValidForCopy(config.name, *config.value, replicas, has_bucket)) {
      copy.copied[config.name] = *config.value;
    } else if (source == ConfigSource::kTopic &&
               (!config.name.starts_with("gneiss.") ||
                ScopeOfTopicConfig(config.name) == ConfigScope::kBackup)) {
      copy.skipped.insert(config.name);
    }
  }
  return copy;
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
