// SPDX-License-Identifier: Apache-2.0
#include "server/config/event_topics.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "protocol/base/text.h"
#include "server/base/text.h"
#include "server/config/config_schema.h"
#include "server/config/tiering_rules.h"
#include "server/metadata/remote_configs.h"

namespace gneiss::server {
namespace {

std::unexpected<ConfigError> RefuseEventConfig(std::string message) {
  return RefuseConfig(protocol::ErrorCode::kInvalidConfig, std::move(message));
}

// The broker's default does not count, because it can change.
bool StatesOnlyCompaction(const ConfigMap& configs) {
  const auto found = configs.find("cleanup.policy");
  if (found == configs.end()) return false;
  return SplitList(found->second) == std::vector<std::string_view>{"compact"};
}

}  // namespace

EventConfig ReadEventConfig(const ConfigMap& configs) {
  const auto target = configs.find(kDelayTargetConfig);
  const bool has_conditions =
      target != configs.end() || IsTrueIn(configs, kConditionalAppendConfig);
  EventConfig config{.key_order = IsTrueIn(configs, kShareKeyOrderConfig)};
  config.is_any_set = has_conditions || config.key_order;
  const TopicLink link = ReadTopicLink(configs);
  if (link.IsCopy()) return config;
  // Upstream may act on the headers of a forwarded topic.
  const bool is_strict_by_default = has_conditions || (IsTrueIn(configs, kAutoCreatedConfig) &&
                                                       link.mode != UpstreamMode::kForward);
  config.has_strict_headers = configs.contains(kStrictHeadersConfig)
                                  ? IsTrueIn(configs, kStrictHeadersConfig)
                                  : is_strict_by_default;
  if (!has_conditions) return config;
  config.has_conditions = true;
  if (target != configs.end()) config.delay_target = std::string(Trim(target->second));
  return config;
}

EventConfig ReadEventConfig(const MetadataImage& image, const std::string& topic) {
  return ReadEventConfig(image.Configs(ConfigResourceType::kTopic, topic));
}

std::optional<std::string_view> EventTopicDefault(const ConfigMap& configs, std::string_view name) {
  if (configs.contains(std::string(name))) return std::nullopt;
  // An offset that a power cut frees for another record could match a stale expectation.
  if (name == "flush.messages" && ReadEventConfig(configs).has_conditions) return "1";
  if (name == "retention.bytes" && IsTrueIn(configs, kOwnRetentionConfig)) return "-1";
  if (name == "cleanup.policy" && IsTrueIn(configs, kOwnRetentionConfig)) return "delete";
  return std::nullopt;
}

ConfigMap OverridesThatKeepEvents(const ConfigMap& configs, const TopicConfig& effective) {
  ConfigMap overrides;
  if (!effective.events.has_conditions) return overrides;
  if (effective.cleanup_compact && !configs.contains("cleanup.policy"))
    overrides["cleanup.policy"] = "delete";
  const bool deletes = effective.cleanup_delete || !overrides.empty();
  if (deletes && effective.retention_bytes >= 0 && !configs.contains("retention.bytes"))
    overrides["retention.bytes"] = "-1";
  return overrides;
}

// A delay topic states that it is only compacted. An undo returns a topic as it was.
void CompleteNewEventTopic(ConfigMap& configs) {
  if (IsTrueIn(configs, kConditionalAppendConfig) && !configs.contains(kDelayTargetConfig) &&
      !configs.contains(kRemoteSourceConfig))
    configs.try_emplace(kOwnRetentionConfig, "true");
}

ConfigResult<void> CheckEventConfigs(const ConfigMap& before, const ConfigMap& after) {
  for (const auto& [name, value] : before) {
    if (IsEventConfig(name) && !after.contains(name))
      return RefuseEventConfig(name + " cannot be removed from a topic");
  }
  const EventConfig config = ReadEventConfig(after);
  if (!config.has_conditions) return {};
  const std::string name = config.delay_target ? kDelayTargetConfig : kConditionalAppendConfig;
  if (WantsTiering(after)) return RefuseEventConfig("A tiered topic cannot have " + name);
  if (StatesOnlyCompaction(after)) return {};
  if (config.delay_target)
    return RefuseEventConfig(name + " needs cleanup.policy=compact, so that no timer expires");
  if (after.contains("retention.ms")) return {};
  return RefuseEventConfig(name +
                           " needs retention.ms (-1 keeps all records) or cleanup.policy=compact "
                           "on the topic, because a key that has expired counts as new");
}

// Another delay topic refuses what is delivered, and a cycle would wait for ever.
std::optional<std::string> TargetToCopyLater(const MetadataImage& image, const std::string& topic) {
  const ConfigMap& configs = image.Configs(ConfigResourceType::kTopic, topic);
  const auto found = configs.find(kDelayTargetConfig);
  if (found == configs.end()) return std::nullopt;
  std::string target(Trim(found->second));
  if (image.Configs(ConfigResourceType::kTopic, target).contains(kDelayTargetConfig))
    return std::nullopt;
  return target;
}

std::optional<std::string> FirstEventTopic(const MetadataImage& image) {
  for (const auto& [resource, configs] : image.all_configs()) {
    if (resource.first == ConfigResourceType::kTopic && ReadEventConfig(configs).is_any_set)
      return resource.second;
  }
  return std::nullopt;
}

}  // namespace gneiss::server
