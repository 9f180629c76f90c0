// SPDX-License-Identifier: Apache-2.0
#include "server/replica/health/replica_plan.h"

#include "server/metadata/default_replication.h"
#include "server/metadata/lost_replicas.h"

namespace gneiss::server {
namespace {

ReplicaPlan::Replacement ReplacementOf(const PartitionImage& partition, BrokerId self,
                                       std::int32_t min_insync_replicas) {
  using enum ReplicaPlan::Replacement;
  const auto others = std::ssize(partition.isr) - (partition.IsInSync(self) ? 1 : 0);
  const bool is_needed = IsInIsrOrElr(partition, self) && others < min_insync_replicas;
  if (partition.leader < BrokerId(0) || is_needed) return kAwaitsIsr;
  return IsLost(partition, self) ? kAwaitsStore : kDue;
}

}  // namespace

bool CanRefetch(const PartitionImage& partition, BrokerId self) {
  return partition.leader >= BrokerId(0) && !IsInIsrOrElr(partition, self);
}

ReplicaPlan PlanForReplica(const engine::ReplicaHealth& health, const PartitionImage& partition,
                           BrokerId self, const TopicConfig& topic, int failed_repairs) {
  using enum engine::ReplicaMark;
  ReplicaPlan plan;
  const bool may_differ = health.was_outdated || health.has_unconfirmed_tail;
  plan.serves_as_follower =
      !health.has_hole && !health.Has(kProvenWrong) && (!may_differ || partition.IsInSync(self));
  plan.is_listed_as_damaged = health.is_unreadable || health.Has(kFoundWrong);
  plan.is_last_resort = health.has_hole;
  plan.hands_over = partition.leader == self && (health.is_unreadable || health.Has(kProvenWrong));

  // Replicas compact independently, so parts of two may combine to a log that has a deleted key.
  const bool tries_both = failed_repairs >= kPreferredRepairAttempts;
  plan.patches = health.is_unreadable && (!topic.cleanup_compact || tries_both);
  if (health.Has(kPatched) || (health.is_unreadable && (topic.cleanup_compact || tries_both)))
    plan.replacement = ReplacementOf(partition, self, MinIsrOf(topic, partition));
  plan.leaves_isr = health.Has(kNeedsReplacement);
  // Once the controllers know it as lost, no leader adds it to the ISR.
  plan.is_discarded = plan.leaves_isr && IsLost(partition, self) && CanRefetch(partition, self);
  plan.is_outdated =
      health.was_outdated && (partition.leader < BrokerId(0) || CanRefetch(partition, self));
  return plan;
}

}  // namespace gneiss::server
