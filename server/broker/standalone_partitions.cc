// SPDX-License-Identifier: Apache-2.0
#include "server/broker/standalone_partitions.h"

#include <vector>

namespace gneiss::server {
namespace {

std::vector<engine::PartitionToClone> PartitionsOf(const TopicClone& clone) {
  std::vector<engine::PartitionToClone> partitions;
  for (std::int32_t p = 0; p < clone.partitions; ++p) {
    partitions.push_back({.source = {clone.source, PartitionId(p)},
                          .source_id = clone.source_id,
                          .target = {clone.target, PartitionId(p)},
                          .target_id = clone.target_id,
                          .at = clone.at});
  }
  return partitions;
}

}  // namespace

std::unique_ptr<PartitionTable> OpenStandalonePartitions(engine::Engine& engine,
                                                         LocalController& controller,
                                                         const BrokerConfig& config) {
  std::unique_ptr<PartitionTable> partitions = PartitionTable::Open(engine, controller, config);
  engine.DropRemoved([&](const Uuid& topic_id) { return controller.IsRemoved(topic_id); });
  controller.SetMayHold([&engine](const Uuid& topic_id) { return engine.MayHold(topic_id); });
  controller.SetCloner(
      [&engine](const TopicClone& clone) { return engine.ClonePartitions(PartitionsOf(clone)); });
  return partitions;
}

}  // namespace gneiss::server
