// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "protocol/messages/list_partition_reassignments.h"
#include "server/tools/topic_calls.h"

namespace gneiss::tools {

// The requests that move replicas between brokers and log directories. All throw Failure.

struct ReplicaOnBroker {
  std::int32_t broker = -1;
  TopicPartition partition;

  auto operator<=>(const ReplicaOnBroker&) const = default;
  std::string ToString() const { return partition.ToString() + "-" + std::to_string(broker); }
};

using ReplicaAssignment = std::map<TopicPartition, std::vector<std::int32_t>>;
using LogDirAssignment = std::map<ReplicaOnBroker, std::string>;
using Reassignment = protocol::ListPartitionReassignmentsResponse::OngoingPartitionReassignment;
using Reassignments = std::map<TopicPartition, Reassignment>;

// The replicas of all partitions of those `topics` that exist.
ReplicaAssignment CurrentAssignment(Cluster& cluster, const std::vector<std::string>& topics);

// The reassignments in progress, of the given partitions or of all.
Reassignments ListReassignments(Cluster& cluster,
                                const std::optional<std::vector<TopicPartition>>& partitions);

enum class ReplicationFactorChange { kAllow, kDisallow };

// An empty replica list cancels. Returns the partitions that the controller has refused.
std::map<TopicPartition, Failure> AlterReassignments(Cluster& cluster,
                                                     const ReplicaAssignment& targets,
                                                     ReplicationFactorChange change);

struct ReplicaLogDirs {
  std::optional<std::string> current;  // nothing: in no online log directory
  std::optional<std::string> future;   // while it is being moved
  std::int64_t bytes = 0;              // in the current one
};

// Has an entry for each of `replicas`.
std::map<ReplicaOnBroker, ReplicaLogDirs> DescribeReplicaLogDirs(
    Cluster& cluster, const std::vector<ReplicaOnBroker>& replicas);

// Returns the replicas whose move has started. The others do not exist on their broker yet.
std::set<ReplicaOnBroker> AlterReplicaLogDirs(Cluster& cluster, const LogDirAssignment& targets);

}  // namespace gneiss::tools
