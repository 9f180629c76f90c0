// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "protocol/base/ids.h"

// What the commands and the console know of a cluster, and the one check of its health.
namespace gneiss::health {

struct PartitionName {
  std::string topic;
  std::int32_t partition = 0;

  auto operator<=>(const PartitionName&) const = default;
  std::string ToString() const { return topic + "-" + std::to_string(partition); }
  gneiss::TopicPartition ForCall() const { return {topic, PartitionId(partition)}; }
};

using NodeSet = std::set<std::int32_t>;
using Replicas = std::vector<std::int32_t>;  // the first is the preferred leader

inline bool HasReplica(const Replicas& replicas, std::int32_t broker) {
  return std::ranges::find(replicas, broker) != replicas.end();
}

enum class Liveness { kUp, kUnreachable, kFenced, kUnregistered };

struct BrokerState {
  Liveness liveness = Liveness::kUnregistered;
  std::string rack{};
  // The rest is known only while it is up.
  bool is_cordoned = false;  // all of its log directories
  std::int64_t bytes = 0;
  std::optional<std::int64_t> free_bytes{};  // in the directories that take new replicas
  std::vector<std::string> offline_dirs{};
  std::optional<std::int64_t> reserved_bytes{};  // of free_bytes, to stay clear of a full disk
  std::int64_t excess_bytes = 0;                 // that have to leave its full directories

  bool is_up() const { return liveness == Liveness::kUp; }
  bool takes_replicas() const { return is_up() && !is_cordoned; }
};

struct PartitionState {
  std::int32_t leader = -1;
  Replicas replicas{};
  Replicas isr{};
  Replicas adding{};  // those of `replicas` that a reassignment is adding
  std::size_t min_isr = 1;
  std::optional<std::int64_t> bytes{};  // of the largest replica, without remote storage
  Replicas damaged{};                   // their broker knows that it cannot read them in full
  Replicas offline{};                   // on a broker that is up
  Replicas full{};                      // in a directory that takes no records
  // Only a comparison of the replicas tells these.
  Replicas differing{};
  bool is_unverifiable = false;
  std::string replication{};  // its topic's gneiss.replication; empty under Kafka's controllers

  bool IsFaulty(std::int32_t id) const {
    return HasReplica(damaged, id) || HasReplica(offline, id) || HasReplica(differing, id);
  }
  bool has_intact_source() const {
    return std::ranges::any_of(isr, [this](std::int32_t id) { return !IsFaulty(id); });
  }
  // As brokers apply it.
  std::size_t effective_min_isr() const { return std::min(min_isr, replicas.size()); }
};

struct ClusterState {
  std::map<std::int32_t, BrokerState> brokers;  // all that are registered or have a replica
  std::map<PartitionName, PartitionState> partitions;
  std::size_t reassignments = 0;
};

struct ControllerQuorum {
  std::int32_t leader = -1;
  NodeSet voters{};
  NodeSet caught_up{};  // the voters that respond and have the committed log
  NodeSet observers{};
};

// `replicas` are those of the broker's response to ListDamagedReplicas.
void NoteDamage(std::int32_t broker, const auto& replicas,
                std::map<PartitionName, PartitionState>& partitions) {
  for (const auto& replica : replicas) {
    const auto found = partitions.find({replica.topic, replica.partition});
    if (found == partitions.end()) continue;
    Replicas& if_online = replica.is_wrong ? found->second.differing : found->second.damaged;
    (replica.is_offline ? found->second.offline : if_online).push_back(broker);
  }
}

// The free space with which a volume stays clear of refusing records.
std::int64_t ReservedBytes(std::int64_t total_bytes);
// What a full volume lacks of that; 0 if it is not full, or if `usable_bytes` is unknown (-1).
std::int64_t ExcessBytes(std::int64_t total_bytes, std::int64_t usable_bytes);

// A phrase, and the partitions or nodes to which it applies.
using Findings = std::map<std::string, std::vector<std::string>>;

std::string LivenessText(Liveness liveness);
// Empty: what `state` and `quorum` cover is healthy.
Findings FindProblems(const ClusterState& state, const ControllerQuorum& quorum);

}  // namespace gneiss::health
