// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <memory>

#include "engine/api/remote_tier.h"
#include "server/admin/metrics/metric_families.h"
#include "server/cluster/controller/controller.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_source.h"
#include "server/replica/partitions/partition_table.h"

// Connects the engine's RemoteTier to a broker's settings, topics and metrics.
namespace gneiss::server::remote {

// All outlive the tier.
struct TierParts {
  const BrokerConfig& config;
  std::string cluster_id;
  engine::MetadataLog& metadata_log;
  MetadataSource& metadata;
  Controller& controller;
  const PartitionTable& partitions;
  std::function<void()> on_checked;  // see TierHost
  std::function<Status(const std::set<ProducerId>&)> upload_transactions;
  std::function<Status(const std::string&)> upload_topic;
  std::size_t cache_bytes = 0;
};
// Errors are sentences for an operator.
Result<std::unique_ptr<engine::RemoteTier>> OpenTieredStorage(const TierParts& parts);

// Sets the owner's generation in the metadata. Blocks.
Status SetRemoteOwner(Controller& controller, const engine::RemoteOwner& owner);

// `tier` is null if tiered storage is off.
void AddTieredStorageMetrics(const engine::RemoteTier* tier, MetricFamilies& out);

}  // namespace gneiss::server::remote
