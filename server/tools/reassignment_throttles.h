// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "server/tools/reassignment_file.h"

namespace gneiss::tools {

// The replication throttles of kafka-reassign-partitions.

inline constexpr const char* kLeaderRate = "leader.replication.throttled.rate";
inline constexpr const char* kFollowerRate = "follower.replication.throttled.rate";
inline constexpr const char* kLogDirRate = "replica.alter.log.dirs.io.max.bytes.per.second";
inline constexpr const char* kLeaderReplicas = "leader.replication.throttled.replicas";
inline constexpr const char* kFollowerReplicas = "follower.replication.throttled.replicas";

struct ThrottledReplicas {
  struct OfTopic {
    std::set<std::string> leaders;    // "partition:broker" of the replicas that have the data
    std::set<std::string> followers;  // and of those that copy it
  };
  std::map<std::string, OfTopic> topics;
  std::set<std::int32_t> brokers;
};

// Covers the reassignments in progress too, since a topic's lists are replaced as a whole.
// REQUIRES: `current` has every partition of `targets`.
ThrottledReplicas FindThrottledReplicas(const Reassignments& in_progress,
                                        const ReplicaAssignment& current,
                                        const ReplicaAssignment& targets);

// These three print what they do, and throw Failure. Rates are in bytes per second.
void SetInterBrokerThrottle(Cluster& cluster, const ThrottledReplicas& replicas, std::int64_t rate);
void SetLogDirThrottle(Cluster& cluster, const LogDirAssignment& moves, std::int64_t rate);
void ClearThrottles(Cluster& cluster, const ReassignmentFile& file);

}  // namespace gneiss::tools
