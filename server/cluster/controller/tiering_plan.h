// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "engine/api/bucket.h"
#include "server/cluster/controller/plan.h"

// The controller's part in tiered storage (docs/decisions/0050).
namespace gneiss::server {

// Never finalized. A broker with remote.log.storage.system.enable=true registers it.
inline constexpr std::string_view kTieredStorageFeature = "gneiss.tiered.storage";
// Brokers of 0.6.0 take a lower level for a broker that cannot read their manifests.
inline constexpr std::int16_t kTieredStorageLevel = 2;
bool RegistersTiering(const BrokerImage& broker);

// "ID:GENERATION"
std::optional<engine::RemoteOwner> ParseRemoteOwner(std::string_view text);

protocol::ConfigRecord ClusterConfigRecord(std::string name, std::optional<std::string> value);

// For the registration of `broker`, which has tiered storage.
void PlanRemoteOwner(const MetadataImage& image, BrokerId broker,
                     std::vector<MetadataRecord>& records);
// With the removal of a topic.
void PlanPurge(const MetadataImage& image, const PlanContext& context, const Uuid& topic_id,
               std::vector<MetadataRecord>& records);
// Checks the new configs of a resource, and sets those that are the controller's.
Checked<void> PlanRemoteConfigs(const MetadataImage& image, const PlanContext& context,
                                const ConfigResource& resource, ConfigMap& after);

// For a copy of the metadata: its brokers do not write to the bucket.
MetadataImagePtr DetachedFromBucket(const MetadataImagePtr& image);

}  // namespace gneiss::server
