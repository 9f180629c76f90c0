// SPDX-License-Identifier: Apache-2.0
#include "server/config/tiering_rules.h"

#include <cstdint>
#include <string>
#include <utility>

#include "server/config/config_schema.h"
#include "server/config/effective_config.h"
#include "server/metadata/remote_configs.h"

namespace gneiss::server {
namespace {

std::unexpected<ConfigError> RefuseTiering(std::string message) {
  return RefuseConfig(protocol::ErrorCode::kInvalidConfig, std::move(message));
}

ConfigResult<void> CheckLocalRetention(const std::string& name, std::int64_t local,
                                       std::int64_t total, bool is_copy_disabled) {
  const std::string values = " (" + std::to_string(local) + ", " + std::to_string(total) + ")";
  if (total >= 0 && (local < 0 || local > total))
    return RefuseTiering("local." + name + " must not be above " + name + values);
  if (!is_copy_disabled || local == total) return {};
  return RefuseTiering("With remote.log.copy.disable=true, local." + name +
                       " must be -2 or equal " + name + values);
}

}  // namespace

bool HasTieredStorage(const BrokerConfig& broker) {
  return IsTrueIn(broker.static_values, "remote.log.storage.system.enable");
}

bool WantsTiering(const ConfigMap& configs) { return IsTrueIn(configs, "remote.storage.enable"); }

std::int32_t TierEpochOf(const ConfigMap& configs) {
  const auto found = configs.find(kRemoteEpochConfig);
  return found == configs.end() ? 0 : static_cast<std::int32_t>(ConfigInteger(found->second));
}

bool HasRemoteOwner(const MetadataImage& image) {
  return image.Configs(ConfigResourceType::kBroker, "").contains(kRemoteOwnerConfig);
}

bool IsDetachedFromBucket(const MetadataImage& image) {
  return image.Configs(ConfigResourceType::kBroker, "").contains(kRemoteDetachedConfig);
}

std::optional<std::string> FirstTieredTopic(const MetadataImage& image) {
  for (const auto& [resource, configs] : image.all_configs()) {
    const auto& [type, name] = resource;
    if (type == ConfigResourceType::kTopic && WantsTiering(configs) && !IsInternalTopic(name))
      return name;
  }
  return std::nullopt;
}

Status CheckHasNoTieredTopics(const MetadataImage& image) {
  const auto topic = HasRemoteOwner(image) ? FirstTieredTopic(image) : std::nullopt;
  if (!topic) return {};
  return Fail(Errc::kInvalidArgument,
              "topic " + *topic +
                  " is tiered: run its own broker or cluster with "
                  "remote.log.storage.system.enable=true, or first disable its tiering there");
}

ConfigResult<void> CheckTiering(const ConfigMap& before, const ConfigMap& after,
                                const BrokerConfig& broker) {
  // A quorum goes by the registrations of its brokers.
  const bool may_tier = HasTieredStorage(broker) || broker.controller;
  if (!WantsTiering(after)) {
    const bool was_tiered = WantsTiering(before) && may_tier;
    if (!was_tiered || IsTrueIn(after, "remote.log.delete.on.disable")) return {};
    return RefuseTiering(
        "Disabling remote.storage.enable deletes the remote records: confirm it with "
        "remote.log.delete.on.disable=true, or keep them with remote.log.copy.disable=true");
  }
  if (!may_tier)
    return RefuseTiering("remote.storage.enable needs remote.log.storage.system.enable=true");
  const TopicConfig topic = ResolveTopicConfig(broker, MetadataImage(), after);
  if (topic.cleanup_compact) return RefuseTiering("A compacted topic cannot be tiered");
  if (topic.link.IsCopy() || topic.link.IsForward() || IsTrueIn(after, "gneiss.key.index"))
    return RefuseTiering("A tiered topic cannot have gneiss.upstream or gneiss.key.index");
  const auto exceeds = [](std::int64_t lag, std::int64_t local) {
    return local >= 0 && lag > local;
  };
  if (exceeds(topic.copy_lag_ms, topic.local_retention_ms) ||
      exceeds(topic.copy_lag_bytes, topic.local_retention_bytes))
    return RefuseTiering(
        "remote.copy.lag.ms and remote.copy.lag.bytes must not exceed the local retention");
  auto by_size = CheckLocalRetention("retention.bytes", topic.local_retention_bytes,
                                     topic.retention_bytes, topic.remote_copy_disable);
  if (!by_size) return by_size;
  return CheckLocalRetention("retention.ms", topic.local_retention_ms, topic.retention_ms,
                             topic.remote_copy_disable);
}

}  // namespace gneiss::server
