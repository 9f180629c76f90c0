// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>

#include "server/tools/replica_plans.h"
#include "server/tools/replica_verifier.h"

namespace gneiss::tools {

// MoveGuard verifies a partition before it gains or loses a replica, and remembers for later plans
// which replicas differ. Throws Failure and Interrupted. Threads: one.
class MoveGuard {
 public:
  MoveGuard(Cluster& cluster, std::int64_t bytes_per_second, TimePoint deadline)
      : cluster_(cluster), verifier_(cluster, bytes_per_second, deadline) {}

  // Removes the moves that have to be planned again, and prints why.
  void Filter(ReplicaMoves& batch);
  void AddFindingsTo(ClusterState& state) const;

 private:
  bool Admits(const TopicPartition& name, const PartitionState& partition, const ReplicaMove& move,
              Findings& unverified);

  Cluster& cluster_;
  ReplicaVerifier verifier_;
  std::map<TopicPartition, Replicas> differing_;
  std::map<TopicPartition, int> attempts_;
};

}  // namespace gneiss::tools
