// SPDX-License-Identifier: Apache-2.0
#include "server/tools/cluster_health.h"

#include <span>

#include "protocol/base/text.h"

namespace gneiss::tools {
namespace {

// A broker that has crashed stays in the ISR until it is fenced.
std::size_t InSyncWithout(const ClusterState& state, const PartitionState& partition,
                          const NodeSet& nodes) {
  if (partition.leader < 0) return 0;
  return static_cast<std::size_t>(std::ranges::count_if(partition.isr, [&](std::int32_t id) {
    return !nodes.contains(id) && state.brokers.at(id).is_up() && !partition.IsFaulty(id);
  }));
}

}  // namespace

std::string FindingsText(const Findings& findings, std::size_t names_max) {
  std::string text;
  for (const auto& [phrase, names] : findings) {
    const std::size_t shown = std::min(names.size(), names_max);
    text += phrase + ": " + Join(std::span(names).first(shown), ", ");
    if (shown < names.size()) text += " and " + std::to_string(names.size() - shown) + " more";
    text += "\n";
  }
  return text;
}

Findings FindStopObstacles(const ClusterState& state, const ControllerQuorum& quorum,
                           const NodeSet& nodes, Unreplicated unreplicated) {
  Findings found;
  std::vector<std::string> missing;
  for (const std::int32_t id : quorum.voters) {
    if (nodes.contains(id) || !quorum.caught_up.contains(id)) missing.push_back(std::to_string(id));
  }
  const auto votes = [&](std::int32_t id) { return quorum.voters.contains(id); };
  if (std::ranges::any_of(nodes, votes) && 2 * missing.size() >= quorum.voters.size())
    found["The quorum would have no majority without these voters"] = missing;

  // A replica outside the ISR counts too: the partition may need it to recover.
  const auto stops = [&](std::int32_t id) { return nodes.contains(id); };
  for (const auto& [name, partition] : state.partitions) {
    if (std::ranges::none_of(partition.replicas, stops)) continue;
    const std::size_t left = InSyncWithout(state, partition, nodes);
    if (left >= partition.effective_min_isr()) continue;
    if (partition.replicas.size() > partition.min_isr) {
      found[left == 0 ? "Would be offline" : "Would be under min.insync.replicas"].push_back(
          name.ToString());
    } else if (unreplicated == Unreplicated::kProtect) {
      found["Too few replicas for any stop (see set-replication, or --ignore-unreplicated)"]
          .push_back(name.ToString());
    }
  }
  return found;
}

Findings FindSoleReplicas(const ClusterState& state, std::int32_t broker) {
  Findings found;
  for (const auto& [name, partition] : state.partitions) {
    if (!HasReplica(partition.replicas, broker) || InSyncWithout(state, partition, {broker}) > 0)
      continue;
    found[partition.replicas.size() == 1 ? "No other replica" : "No other in-sync replica"]
        .push_back(name.ToString());
  }
  return found;
}

bool IsSafeToCancel(const PartitionState& partition) {
  Replicas left = partition.isr;
  std::erase_if(left, [&](std::int32_t id) { return HasReplica(partition.adding, id); });
  return partition.leader >= 0 && left.size() >= std::min(partition.min_isr, partition.isr.size());
}

}  // namespace gneiss::tools
