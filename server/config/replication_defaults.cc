// SPDX-License-Identifier: Apache-2.0
#include "server/config/replication_defaults.h"

#include <algorithm>

#include "server/base/internal_topic_names.h"
#include "server/base/text.h"
#include "server/config/config_schema.h"
#include "server/config/properties.h"
#include "server/config/registry_keys.h"
#include "server/metadata/default_replication.h"

namespace gneiss::server {
namespace {

std::string StoredMode(const MetadataImage& image, const std::string& topic) {
  const ConfigMap& configs = image.Configs(ConfigResourceType::kTopic, topic);
  const auto found = configs.find(kReplicationConfig);
  return found == configs.end() ? "" : found->second;
}

}  // namespace

std::optional<InternalTopicSettings> SettingsOfInternalTopic(const BrokerConfig& config,
                                                             const std::string& topic) {
  if (topic == kOffsetsTopic) return {{"offsets.topic.replication.factor"}};
  if (topic == kTransactionTopic)
    return {{"transaction.state.log.replication.factor", "transaction.state.log.min.isr"}};
  if (topic == kShareStateTopic)
    return {{"share.coordinator.state.topic.replication.factor",
             "share.coordinator.state.topic.min.isr"}};
  if (topic == Trim(Properties(config.static_values).Text(kRegistryTopicKey, "_schemas")))
    return {{kRegistryReplicationFactorKey}};
  return std::nullopt;
}

bool TakesReplicationConfig(const BrokerConfig& config, const MetadataImage& image) {
  return !config.quorum || HasDefaultReplication(image);
}

std::size_t GrowthTargetOf(const BrokerConfig& config, const MetadataImage& image,
                           const std::string& topic) {
  const Properties settings(config.static_values);
  const std::string mode = StoredMode(image, topic);
  const auto own = SettingsOfInternalTopic(config, topic);
  if (mode == kFixedReplication || (!own && mode != kAutoReplication)) return 0;
  const auto stated = settings.Find(own ? own->replication_factor : "default.replication.factor");
  return static_cast<std::size_t>(std::min<std::int64_t>(
      stated ? ConfigInteger(*stated) : kDefaultReplicationFactor, kDefaultReplicationFactor));
}

std::string_view ReplicationModeOf(const BrokerConfig& config, const MetadataImage& image,
                                   const std::string& topic) {
  if (StoredMode(image, topic) == kFixedReplication) return kFixedReplication;
  return GrowthTargetOf(config, image, topic) > 1 ? kAutoReplication : kUnconfirmedReplication;
}

}  // namespace gneiss::server
