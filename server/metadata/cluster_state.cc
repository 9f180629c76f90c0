// SPDX-License-Identifier: Apache-2.0
#include "server/metadata/cluster_state.h"

#include "server/metadata/default_replication.h"

namespace gneiss::health {

// With less free space than half of it, a broker refuses records. It resumes with a quarter more.
std::int64_t ReservedBytes(std::int64_t total_bytes) {
  constexpr std::int64_t kBrokerFreeBytesMin = 512 << 20;
  return 2 * std::min(kBrokerFreeBytesMin, total_bytes / 8);
}

std::int64_t ExcessBytes(std::int64_t total_bytes, std::int64_t usable_bytes) {
  const std::int64_t limit = ReservedBytes(total_bytes) / 2;
  const bool is_full = usable_bytes >= 0 && usable_bytes < limit + (limit / 4);
  return is_full ? (2 * limit) - usable_bytes : 0;
}

std::string LivenessText(Liveness liveness) {
  constexpr const char* kTexts[] = {"up", "unreachable", "fenced", "unregistered"};
  return kTexts[static_cast<int>(liveness)];
}

Findings FindProblems(const ClusterState& state, const ControllerQuorum& quorum) {
  Findings found;
  for (const auto& [id, broker] : state.brokers) {
    const std::string name = std::to_string(id);
    if (!broker.is_up()) found["Brokers that are " + LivenessText(broker.liveness)].push_back(name);
    if (broker.excess_bytes > 0) found["Brokers with a full disk (see balance)"].push_back(name);
    if (!broker.offline_dirs.empty())
      found["Offline log directories of broker " + name] = broker.offline_dirs;
  }
  for (const std::int32_t id : quorum.voters) {
    if (!quorum.caught_up.contains(id))
      found["Voters that are down or lagging"].push_back(std::to_string(id));
  }
  for (const auto& [name, partition] : state.partitions) {
    for (const std::int32_t id : partition.damaged)
      found["Damaged replicas on broker " + std::to_string(id) +
            " (if they stay so, see gneiss repair)"]
          .push_back(name.ToString());
    for (const std::int32_t id : partition.differing)
      found["Wrong replicas on broker " + std::to_string(id) + " (see verify and refetch)"]
          .push_back(name.ToString());
    for (const std::int32_t id : partition.offline)
      found["Offline replicas on broker " + std::to_string(id) + " (see its log)"].push_back(
          name.ToString());
    const auto is_missing = [&](std::int32_t id) {
      return !HasReplica(partition.isr, id) && !HasReplica(partition.adding, id);
    };
    if (partition.leader < 0) {
      found["Offline partitions"].push_back(name.ToString());
    } else if (partition.isr.size() < partition.effective_min_isr()) {
      found["Partitions under min.insync.replicas"].push_back(name.ToString());
    } else if (std::ranges::any_of(partition.replicas, is_missing)) {
      found["Under-replicated partitions"].push_back(name.ToString());
    }
    const std::size_t settled = partition.replicas.size() - partition.adding.size();
    const bool lacks_replicas = settled == 1 && state.brokers.size() > 1;
    if (partition.replication == server::kUnconfirmedReplication && lacks_replicas) {
      found["Partitions with one replica (raise or confirm that with set-replication)"].push_back(
          name.ToString());
    } else if (partition.replication == server::kAutoReplication &&
               (lacks_replicas || (settled == 2 && !partition.adding.empty()))) {
      found["Partitions that are still gaining replicas"].push_back(name.ToString());
    }
  }
  return found;
}

}  // namespace gneiss::health
