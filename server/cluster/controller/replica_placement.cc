// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/replica_placement.h"

#include <algorithm>
#include <string>
#include <utility>

#include "server/config/log_dirs.h"

namespace gneiss::server {

std::expected<std::vector<ReplicaList>, Refusal> PlaceReplicas(const MetadataImage& image,
                                                               const BrokerConfig& config,
                                                               std::int32_t first_partition,
                                                               std::int32_t count,
                                                               std::int16_t replication_factor) {
  std::vector<std::int32_t> brokers;
  const bool self_is_cordoned = AllDirsAreCordoned(config, image);
  for (const auto& [id, broker] : image.brokers()) {
    const bool cordoned = self_is_cordoned && id == config.node_id;
    if (!broker.fenced && !cordoned) brokers.push_back(id.value());
  }
  const auto wanted = static_cast<std::size_t>(replication_factor);
  if (wanted > brokers.size()) {
    const std::string factor = std::to_string(replication_factor);
    const std::string why =
        brokers.empty()
            ? "All brokers are currently fenced, or have all their log directories cordoned."
            : "The target replication factor of " + factor + " cannot be reached because only " +
                  std::to_string(brokers.size()) +
                  " broker(s) are registered or some brokers have all their log directories "
                  "cordoned.";
    return std::unexpected(
        Refusal{ErrorCode::kInvalidReplicationFactor,
                "Unable to replicate the partition " + factor + " time(s): " + why});
  }
  std::vector<ReplicaList> placed(static_cast<std::size_t>(count));
  for (std::size_t p = 0; p < placed.size(); ++p) {
    placed[p].reserve(wanted);
    for (std::size_t r = 0; r < wanted; ++r) {
      const std::size_t at = static_cast<std::size_t>(first_partition) + p + r;
      placed[p].push_back(brokers[at % brokers.size()]);
    }
  }
  return placed;
}

std::optional<Refusal> CheckAssignment(const MetadataImage& image, const BrokerConfig& config,
                                       const ReplicaList& replicas,
                                       std::optional<std::size_t> replication_factor) {
  const auto refuse = [](std::string why) {
    return Refusal{ErrorCode::kInvalidReplicaAssignment,
                   "The manual partition assignment includes " + std::move(why)};
  };
  if (replicas.empty()) return refuse("an empty replica list.");
  for (std::size_t i = 0; i < replicas.size(); ++i) {
    const std::int32_t id = replicas[i];
    if (!image.brokers().contains(BrokerId(id))) {
      return refuse("broker " + std::to_string(id) + ", but no such broker is registered.");
    }
    if (id == config.node_id.value() && AllDirsAreCordoned(config, image)) {
      return refuse("broker " + std::to_string(id) + ", but all its log directories are cordoned.");
    }
    if (std::find(replicas.begin(), replicas.begin() + static_cast<std::ptrdiff_t>(i), id) !=
        replicas.begin() + static_cast<std::ptrdiff_t>(i)) {
      return refuse("the broker " + std::to_string(id) + " more than once.");
    }
  }
  if (replication_factor && replicas.size() != *replication_factor) {
    return refuse("a partition with " + std::to_string(replicas.size()) +
                  " replica(s), but this is not consistent with previous partitions, which have " +
                  std::to_string(*replication_factor) + " replica(s).");
  }
  return std::nullopt;
}

protocol::PartitionRecord NewPartition(const Uuid& topic_id, std::int32_t partition,
                                       const ReplicaList& replicas, const PlanContext& context) {
  protocol::PartitionRecord record;
  record.partition_id = partition;
  record.topic_id = topic_id;
  record.replicas = replicas;
  record.isr = replicas;
  record.leader = replicas.front();
  record.leader_epoch = context.leader_epoch.value();
  record.partition_epoch = 0;
  record.directories.assign(replicas.size(), context.directory_id);
  return record;
}

}  // namespace gneiss::server
