// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "server/tools/cluster_health.h"
#include "server/tools/replica_comparison.h"

namespace gneiss::tools {

// ReplicaVerifier compares the replicas of one partition after another, throttled, and prints its
// progress to stderr. Throws Failure and Interrupted. Threads: one.
class ReplicaVerifier {
 public:
  // `bytes_per_second`: that each broker reads.
  ReplicaVerifier(Cluster& cluster, std::int64_t bytes_per_second, TimePoint deadline)
      : cluster_(cluster), bytes_per_second_(bytes_per_second), deadline_(deadline) {}

  // For the progress lines.
  void Expect(std::size_t partitions) { expected_ += partitions; }
  ReplicaFindings Verify(const TopicPartition& name, const PartitionState& partition);
  std::int64_t bytes_read() const { return bytes_read_; }

 private:
  protocol::CheckReplicaResponse Call(std::int32_t broker,
                                      const protocol::CheckReplicaRequest& request);
  void AwaitThrottle(std::int32_t broker, const TopicPartition& name);

  Cluster& cluster_;
  const std::int64_t bytes_per_second_;
  const TimePoint deadline_;
  std::map<std::int32_t, TimePoint> throttled_until_;
  std::map<std::int32_t, TimePoint> silent_until_;  // spares each partition the same timeout
  TimePoint reported_at_ = Clock::System().Now();
  std::size_t expected_ = 0;
  std::size_t verified_ = 0;
  std::int64_t bytes_read_ = 0;
};

// For each replica that differs or is damaged: where, and what to do.
std::string FaultsText(const TopicPartition& name, const ReplicaFindings& findings);
void AddUnverified(const TopicPartition& name, const ReplicaFindings& findings,
                   Findings& unverified);

}  // namespace gneiss::tools
