// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "server/tools/cluster_state.h"
#include "server/tools/reassignment_throttles.h"

namespace gneiss::tools {

// MoveThrottle sets and removes the replication throttle of `gneiss cluster`, and leaves all other
// throttles alone. It marks its configs, so that it recognizes those of a run that was killed: a
// throttled replica has a leading zero ("07:2"), and the follower rate is the leader rate plus one.
//
// All functions throw Failure. Threads: one.
class MoveThrottle {
 public:
  MoveThrottle(Cluster& cluster, std::int64_t rate) : cluster_(cluster), rate_(rate) {}

  // Takes over what an earlier run has left. Returns the partitions that it throttled.
  std::set<TopicPartition> Adopt();
  // Throttles these replicas in place of the previous ones.
  void SetReplicas(const ThrottledReplicas& replicas);
  void SetRates();
  void Remove();

 private:
  enum class RateOwner { kNobody, kThisTool, kOther };
  RateOwner OwnerOfRate(std::int32_t broker);

  Cluster& cluster_;
  std::int64_t rate_;
  std::set<std::string> topics_;  // that may have marked replicas
  NodeSet visited_;
  NodeSet rated_;  // those of `visited_` that may have this run's rate
};

}  // namespace gneiss::tools
