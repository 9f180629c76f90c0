// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "server/config/broker_config.h"
#include "server/metadata/metadata_image.h"

// Which topics gain replicas by themselves. Threads: any.
namespace gneiss::server {

// The names of the broker's settings for one of its own topics, which include the registry's.
struct InternalTopicSettings {
  const char* replication_factor;
  const char* min_isr = "";
};
std::optional<InternalTopicSettings> SettingsOfInternalTopic(const BrokerConfig& config,
                                                             const std::string& topic);

// Whether a topic may be given kReplicationConfig.
bool TakesReplicationConfig(const BrokerConfig& config, const MetadataImage& image);

// The number of replicas that the controller gives a topic once there are brokers for them; 0 if it
// leaves the topic alone.
std::size_t GrowthTargetOf(const BrokerConfig& config, const MetadataImage& image,
                           const std::string& topic);

// The value of kReplicationConfig that is in force.
std::string_view ReplicationModeOf(const BrokerConfig& config, const MetadataImage& image,
                                   const std::string& topic);

}  // namespace gneiss::server
