// SPDX-License-Identifier: Apache-2.0
#include "server/config/tiering_rules.h"

#include <cstdint>
#include <string>
#include <utility>

#include "server/config/config_schema.h"
#include "server/config/effective_config.h"

namespace gneiss::server {
namespace {

bool IsTrueIn(const ConfigMap& configs, const char* name) {
  const auto found = configs.find(name);
  return found != configs.end() && ConfigBoolean(found->second);
}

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

ConfigResult<void> CheckTiering(const ConfigMap& before, const ConfigMap& after,
                                const BrokerConfig& broker) {
  if (!WantsTiering(after)) {
    const bool was_tiered = WantsTiering(before) && HasTieredStorage(broker);
    if (!was_tiered || IsTrueIn(after, "remote.log.delete.on.disable")) return {};
    return RefuseTiering(
        "Disabling remote.storage.enable deletes the remote records: confirm it with "
        "remote.log.delete.on.disable=true, or keep them with remote.log.copy.disable=true");
  }
  if (!HasTieredStorage(broker)) {
    return RefuseTiering(
        "remote.storage.enable needs a standalone broker with "
        "remote.log.storage.system.enable=true");
  }
  const TopicConfig topic = ResolveTopicConfig(broker, MetadataImage(), after);
  if (topic.cleanup_compact) return RefuseTiering("A compacted topic cannot be tiered");
  if (topic.link.IsCopy() || topic.link.IsForward() || IsTrueIn(after, "gneiss.key.index"))
    return RefuseTiering("A tiered topic cannot have gneiss.upstream or gneiss.key.index");
  auto by_size = CheckLocalRetention("retention.bytes", topic.local_retention_bytes,
                                     topic.retention_bytes, topic.remote_copy_disable);
  if (!by_size) return by_size;
  return CheckLocalRetention("retention.ms", topic.local_retention_ms, topic.retention_ms,
                             topic.remote_copy_disable);
}

}  // namespace gneiss::server
