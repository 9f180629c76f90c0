// SPDX-License-Identifier: Apache-2.0
#include "server/metadata/recovery_plan.h"

#include <algorithm>
#include <tuple>
#include <vector>

#include "server/metadata/lost_replicas.h"

namespace gneiss::server {

bool HasReplacedDirectory(const MetadataImage& image, const PartitionImage& partition,
                          BrokerId replica) {
  const Uuid directory = DirectoryOf(partition, replica);
  const auto broker = image.brokers().find(replica);
  if (IsReservedDirectory(directory) || broker == image.brokers().end()) return false;
  const std::vector<Uuid>& registered = broker->second.log_dirs;
  return std::ranges::find(registered, directory) == registered.end();
}

bool IsUnfenced(const MetadataImage& image, BrokerId broker) {
  const auto found = image.brokers().find(broker);
  return found != image.brokers().end() && !found->second.fenced &&
         !found->second.in_controlled_shutdown;
}

std::optional<BrokerId> AwaitedInVain(const MetadataImage& image, const PartitionImage& partition) {
  if (partition.leader >= BrokerId(0)) return std::nullopt;
  const std::vector<BrokerId>& awaited = !partition.isr.empty() ? partition.isr
                                         : !partition.eligible_leader_replicas.empty()
                                             ? partition.eligible_leader_replicas
                                             : partition.last_known_elr;
  const auto is_replaced = [&](BrokerId id) { return HasReplacedDirectory(image, partition, id); };
  // The last known leader is cleared when min.insync.replicas changes, and may be -1.
  if (awaited.empty() || !partition.HasReplica(awaited.front())) {
    const auto replaced = std::ranges::find_if(partition.replicas, is_replaced);
    return replaced == partition.replicas.end() ? std::nullopt : std::optional(*replaced);
  }
  if (!std::ranges::all_of(awaited, is_replaced)) return std::nullopt;
  return awaited.front();
}

bool HasUnknownIsr(const PartitionImage& partition) {
  return partition.last_known_elr.size() == 1 && partition.last_known_elr.front() == kUnknownIsr;
}

bool IsElectable(const MetadataImage& image, const PartitionImage& partition, BrokerId replica) {
  return IsUnfenced(image, replica) && !IsLost(partition, replica) &&
         !HasReplacedDirectory(image, partition, replica);
}

BrokerId LongestLog(const MetadataImage& image, const PartitionImage& partition,
                    std::span<const ReplicaLogEnd> logs) {
  const auto highest = std::ranges::max_element(logs, {}, &ReplicaLogEnd::last_epoch)->last_epoch;
  const auto rank = [&](const ReplicaLogEnd& log) {
    return std::tuple(log.last_epoch ? log.last_epoch : highest, log.end,
                      IsElectable(image, partition, log.replica));
  };
  return std::ranges::max_element(logs, {}, rank)->replica;
}

}  // namespace gneiss::server
