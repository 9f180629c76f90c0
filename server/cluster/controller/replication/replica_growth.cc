// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/replication/replica_growth.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "server/cluster/controller/replica_placement.h"
#include "server/cluster/controller/replication/partition_planner.h"
#include "server/cluster/controller/replication/partition_plans.h"
#include "server/config/replication_defaults.h"
#include "server/metadata/default_replication.h"
#include "server/metadata/recovery_plan.h"

namespace gneiss::server {
namespace {

constexpr std::size_t kGrowingPartitionsMax = 100;

// Of the brokers that can take a replica now.
using ReplicaCounts = std::map<BrokerId, std::size_t>;

// Another rack comes first, then the broker with the fewest replicas.
std::optional<BrokerId> ChooseBroker(const MetadataImage& image, const ReplicaCounts& counts,
                                     const PartitionImage& partition) {
  std::optional<std::tuple<bool, std::size_t, BrokerId>> best;
  for (const auto& [id, count] : counts) {
    if (partition.HasReplica(id)) continue;
    const auto& rack = image.brokers().at(id).rack;
    const bool shares_rack = rack && std::ranges::any_of(partition.replicas, [&](BrokerId other) {
                               const BrokerImage* const broker = image.FindBroker(other);
                               return broker != nullptr && broker->rack == rack;
                             });
    best =
        std::min(std::tuple(shares_rack, count, id), best.value_or(std::tuple(true, SIZE_MAX, id)));
  }
  return best ? std::optional(std::get<BrokerId>(*best)) : std::nullopt;
}

}  // namespace

std::vector<MetadataRecord> PlanReplicaGrowth(const MetadataImage& image,
                                              const PlanContext& context) {
  std::vector<MetadataRecord> records;
  ReplicaCounts counts;
  for (const auto& [id, broker] : image.brokers()) {
    if (IsUnfenced(image, id) && !IsFullyCordoned(image, context, broker)) counts[id] = 0;
  }
  if (counts.size() < 2 || !HasDefaultReplication(image) || IsInRecovery(image)) return records;

  struct Small {
    const TopicImage* topic;
    PartitionId id;
    std::size_t wanted;
  };
  std::vector<Small> small;
  std::size_t growing = 0;
  for (const auto& [name, topic] : image.topics()) {
    std::optional<std::size_t> wanted;
    for (PartitionId id(0); const PartitionImage& partition : topic->partitions) {
      for (const BrokerId replica : partition.replicas) {
        if (const auto counted = counts.find(replica); counted != counts.end()) ++counted->second;
      }
      const bool is_moving =
          !partition.adding_replicas.empty() || !partition.removing_replicas.empty();
      if (SettledReplicas(partition) < std::size_t{kDefaultReplicationFactor}) {
        if (!wanted) wanted = GrowthTargetOf(context.config, image, name);
        if (is_moving) ++growing;
        if (!is_moving && !IsLeaderless(partition) && partition.replicas.size() < *wanted)
          small.push_back({topic.get(), id, *wanted});
      }
      id = PartitionId(id.value() + 1);
    }
  }

  PartitionPlanner planner(image, context.config, records);
  for (const auto& [topic, id, wanted] : small) {
    if (growing >= kGrowingPartitionsMax) break;
    PartitionChange change = planner.Begin(*topic, id);
    PartitionImage& target = change.target;
    while (target.replicas.size() < wanted) {
      const std::optional<BrokerId> broker = ChooseBroker(image, counts, target);
      if (!broker) break;
      ++counts[*broker];
      target.replicas.push_back(*broker);
    }
    if (target.replicas == change.current.replicas) continue;
    StartReassignment(change, std::vector(target.replicas));
    if (planner.Add(std::move(change))) ++growing;
  }
  return records;
}

}  // namespace gneiss::server
