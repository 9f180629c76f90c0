// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "server/tools/cluster_health.h"
#include "server/tools/replica_comparison.h"

// Pure planners. They skip a move that would keep a faulty replica and drop another, or copy from
// one. REQUIRES: no reassignment is in progress.
namespace gneiss::tools {

// With `from` equal to `to`, it only elects the preferred leader.
struct ReplicaMove {
  Replicas from;
  Replicas to;
  std::int64_t bytes = 0;  // of one replica
  bool is_urgent = false;  // it relieves a full disk

  std::int64_t copies() const;
  bool drops() const;
};
using ReplicaMoves = std::map<TopicPartition, ReplicaMove>;

// The urgent moves come first, in batches of their own.
std::vector<ReplicaMoves> SplitIntoBatches(const ReplicaMoves& moves, std::size_t size_max);

struct ReplicaPlan {
  ReplicaMoves moves;
  Findings refusals;  // with any, there are no moves
  Findings skipped;   // partitions that cannot move at present
  Findings warnings;
};

// Replaces each replica on `brokers`, which may be down.
ReplicaPlan PlanDrain(ClusterState state, const NodeSet& brokers);

// Relieves full disks first. See replica_balancer.h for the other goals.
ReplicaPlan PlanBalance(const ClusterState& state);

// Only adds or only removes replicas, except on cordoned brokers. No `topics`: all.
ReplicaPlan PlanReplicationFactor(const ClusterState& state, const std::set<std::string>& topics,
                                  std::size_t factor);

// The first half of a refetch: removes the replica on `broker`, and elects one that may be copied.
// Throws Failure if that is not safe, or if the replica could not be added again.
ReplicaMove PlanRefetch(const ClusterState& state, const TopicPartition& name, std::int32_t broker,
                        const ReplicaFindings& findings);

}  // namespace gneiss::tools
