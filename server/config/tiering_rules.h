// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/config/config_change.h"
#include "server/metadata/metadata_image.h"

// Kafka's rules for the configs of a tiered topic (KIP-405, KIP-950). Pure.
namespace gneiss::server {

// remote.log.storage.system.enable
bool HasTieredStorage(const BrokerConfig& broker);

// Whether a topic with these configs of its own has remote.storage.enable=true.
bool WantsTiering(const ConfigMap& configs);

// `before` is empty for a new topic. REQUIRES: each single value is valid.
ConfigResult<void> CheckTiering(const ConfigMap& before, const ConfigMap& after,
                                const BrokerConfig& broker);

// A topic config, and its default for all topics.
inline constexpr char kRemoteBackupConfig[] = "gneiss.remote.backup";
std::int32_t TierEpochOf(const ConfigMap& configs);

// Without an owner, as under Kafka's controllers, no topic's tiering has an effect.
bool HasRemoteOwner(const MetadataImage& image);
bool IsDetachedFromBucket(const MetadataImage& image);
std::optional<std::string> FirstTieredTopic(const MetadataImage& image);
// For who would serve or move only the local records. The error is a sentence for an operator.
Status CheckHasNoTieredTopics(const MetadataImage& image);

}  // namespace gneiss::server
