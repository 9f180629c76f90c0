// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/tools/topic_calls.h"

namespace gneiss::tools {

// The input of the plans and checks of `gneiss cluster`.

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
  std::map<TopicPartition, PartitionState> partitions;
  std::size_t reassignments = 0;
};

struct ControllerQuorum {
  std::int32_t leader = -1;
  NodeSet voters{};
  NodeSet caught_up{};  // the voters that respond and have the committed log
  NodeSet observers{};
};

// Both throw Failure, also if ACLs hide a topic. No `topics`: all.
ClusterState ReadClusterState(Cluster& cluster, const std::vector<std::string>& topics = {});
ControllerQuorum ReadControllerQuorum(Cluster& cluster);

// Enough for FindSoleReplicas, with fewer permissions, from older brokers, or from controllers.
// Asking controllers, it takes all members of an ISR to be up.
// If ACLs hide partitions, it is empty provided that the cluster confirms that none needs `broker`.
ClusterState ReadReplicasOn(Cluster& cluster, std::int32_t broker);

// Fills in `damaged` and `offline` for one broker. Only Gneiss 0.5.0 and later report them.
void ReadDamage(Cluster& cluster, std::int32_t broker,
                std::map<TopicPartition, PartitionState>& partitions);

// Without sizes and `adding`. Topics that no longer exist are left out.
std::map<TopicPartition, PartitionState> ReadPartitions(Cluster& cluster,
                                                        const std::vector<std::string>& topics);

}  // namespace gneiss::tools
