// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/replica_placement.h"

#include <algorithm>
#include <functional>
#include <string>

#include "server/cluster/controller/features.h"
#include "server/config/log_dirs.h"
#include "server/metadata/default_replication.h"
#include "server/metadata/lost_replicas.h"
#include "server/metadata/metadata_version.h"
#include "server/metadata/recovery_plan.h"
#include "server/metadata/striped_placement.h"

namespace gneiss::server {
namespace {

// The voters that will be brokers too, and have not registered as such.
void AddStartingBrokers(const MetadataImage& image, const PlanContext& context,
                        std::vector<UsableBroker>& brokers) {
  for (const BrokerId id : context.voters) {
    if (std::ssize(brokers) >= kDefaultReplicationFactor) return;
    const auto voter = image.controllers().find(id);
    const bool is_broker = voter == image.controllers().end()
                               ? context.config.has_broker_role
                               : SupportedRange(voter->second, kBrokerRoleFeature).max > 0;
    if (is_broker && image.FindBroker(id) == nullptr)
      brokers.push_back({.id = id.value(), .rack = std::nullopt, .fenced = true});
  }
}

ReplicaList InitialIsr(const MetadataImage& image, ReplicaList replicas) {
  std::erase_if(replicas, [&](std::int32_t id) { return !IsUnfenced(image, BrokerId(id)); });
  return replicas;
}

Refusal AssignmentIncludes(const std::string& what) {
  return {ErrorCode::kInvalidReplicaAssignment, "The manual partition assignment includes " + what};
}

}  // namespace

bool IsFullyCordoned(const MetadataImage& image, const PlanContext& context,
                     const BrokerImage& broker) {
  if (!context.IsQuorum()) {
    return broker.id == context.config.node_id && AllDirsAreCordoned(context.config, image);
  }
  return !broker.log_dirs.empty() && std::ranges::all_of(broker.log_dirs, [&](const Uuid& id) {
    return std::ranges::count(broker.cordoned_log_dirs, id) > 0;
  });
}

Checked<std::vector<ReplicaList>> PlaceReplicas(const MetadataImage& image,
                                                const PlanContext& context,
                                                const std::string& topic, std::int32_t count,
                                                std::optional<std::int16_t> replication_factor) {
  std::vector<UsableBroker> brokers;
  for (const auto& [id, broker] : image.brokers()) {
    const bool is_leaving = broker.in_controlled_shutdown && !broker.fenced;
    if ((is_leaving && replication_factor) || IsFullyCordoned(image, context, broker)) continue;
    brokers.push_back(
        {.id = id.value(), .rack = broker.rack, .fenced = broker.fenced || is_leaving});
  }
  if (!replication_factor) AddStartingBrokers(image, context, brokers);
  const std::size_t wanted =
      replication_factor ? static_cast<std::size_t>(*replication_factor)
                         : std::clamp<std::size_t>(brokers.size(), 1, kDefaultReplicationFactor);
  const bool all_fenced = std::ranges::all_of(brokers, &UsableBroker::fenced);
  if (all_fenced || wanted > brokers.size()) {
    const std::string factor = std::to_string(wanted);
    const std::string why =
        all_fenced ? "All brokers are currently fenced, or have all their log directories cordoned."
                   : "The target replication factor of " + factor +
                         " cannot be reached because only " + std::to_string(brokers.size()) +
                         " broker(s) are registered or some brokers have all their log directories "
                         "cordoned.";
    return std::unexpected(
        Refusal{ErrorCode::kInvalidReplicationFactor,
                "Unable to replicate the partition " + factor + " time(s): " + why});
  }
  return PlaceStriped(brokers, static_cast<std::size_t>(count), wanted,
                      context.seed + std::hash<std::string>()(topic));
}

std::optional<Refusal> CheckAssignment(const MetadataImage& image, const PlanContext& context,
                                       const ReplicaList& replicas) {
  if (replicas.empty()) return AssignmentIncludes("an empty replica list.");
  for (auto id = replicas.begin(); id != replicas.end(); ++id) {
    const std::string name = "broker " + std::to_string(*id);
    const BrokerImage* const broker = image.FindBroker(BrokerId(*id));
    if (broker == nullptr) return AssignmentIncludes(name + ", but no such broker is registered.");
    if (IsFullyCordoned(image, context, *broker)) {
      return AssignmentIncludes(name + ", but all its log directories are cordoned.");
    }
    if (std::find(replicas.begin(), id, *id) != id) {
      return AssignmentIncludes("the " + name + " more than once.");
    }
  }
  return std::nullopt;
}

std::optional<Refusal> CheckNewAssignment(const MetadataImage& image, const PlanContext& context,
                                          const ReplicaList& replicas,
                                          std::optional<std::size_t> replication_factor) {
  if (auto refusal = CheckAssignment(image, context, replicas)) return refusal;
  if (replication_factor && replicas.size() != *replication_factor) {
    return AssignmentIncludes(
        "a partition with " + std::to_string(replicas.size()) +
        " replica(s), but this is not consistent with previous partitions, which have " +
        std::to_string(*replication_factor) + " replica(s).");
  }
  if (InitialIsr(image, replicas).empty()) {
    return AssignmentIncludes("a partition whose brokers are fenced or in controlled shutdown.");
  }
  return std::nullopt;
}

protocol::PartitionRecord NewPartition(const MetadataImage& image, const PlanContext& context,
                                       const Uuid& topic_id, std::int32_t partition,
                                       const ReplicaList& replicas) {
  protocol::PartitionRecord record;
  record.partition_id = partition;
  record.topic_id = topic_id;
  record.replicas = replicas;
  record.isr = InitialIsr(image, replicas);
  record.leader = record.isr.front();
  record.leader_epoch = context.leader_epoch.value();
  record.partition_epoch = 0;
  if (!context.IsQuorum()) {
    record.directories.assign(replicas.size(), context.directory_id);
  } else if (image.metadata_version() >= kDirectoryAssignmentSince) {
    for (const std::int32_t id : replicas) {
      record.directories.push_back(DefaultDirectory(image, BrokerId(id)));
    }
  }
  return record;
}

}  // namespace gneiss::server
