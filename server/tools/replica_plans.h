// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "server/tools/cluster_health.h"

// Pure planners. REQUIRES: no reassignment is in progress.
namespace gneiss::tools {

// With `from` equal to `to`, it only elects the preferred leader.
struct ReplicaMove {
  Replicas from;
  Replicas to;
  std::int64_t bytes = 0;  // of one replica

  std::int64_t copies() const;
};
using ReplicaMoves = std::map<TopicPartition, ReplicaMove>;

struct ReplicaPlan {
  ReplicaMoves moves;
  Findings refusals;  // with any, there are no moves
  Findings skipped;   // partitions that cannot move at present
  Findings warnings;
};

// Replaces each replica on `brokers`, which may be down.
ReplicaPlan PlanDrain(ClusterState state, const NodeSet& brokers);

// See replica_balancer.h for the goals.
ReplicaPlan PlanBalance(const ClusterState& state);

// Only adds or only removes replicas, except on cordoned brokers. No `topics`: all.
ReplicaPlan PlanReplicationFactor(const ClusterState& state, const std::set<std::string>& topics,
                                  std::size_t factor);

}  // namespace gneiss::tools
