// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/replication/election_plans.h"

#include <memory>

#include "server/cluster/controller/elections.h"
#include "server/cluster/controller/replication/partition_planner.h"
#include "server/metadata/lost_replicas.h"
#include "server/metadata/recovery_plan.h"

namespace gneiss::server {
namespace {

void AttachLogEnds(const ReportedLogEnds& log_ends, PartitionChange& change) {
  const auto found = log_ends.find({change.topic_id, change.id});
  if (found != log_ends.end()) change.log_ends = found->second;
}

}  // namespace

std::vector<OfflinePartition> PartitionsNeedingLogEnds(const MetadataImage& image) {
  std::vector<OfflinePartition> offline;
  for (const auto& [name, topic] : image.topics()) {
    for (std::size_t i = 0; i < topic->partitions.size(); ++i) {
      const PartitionImage& partition = topic->partitions[i];
      if (!IsLeaderless(partition)) continue;
      std::vector<BrokerId> replicas = partition.replicas;
      std::erase_if(replicas,
                    [&](BrokerId id) { return !IsUnfenced(image, id) || IsLost(partition, id); });
      if (replicas.empty()) continue;
      offline.push_back({.topic = name,
                         .topic_id = topic->id,
                         .partition = PartitionId(static_cast<std::int32_t>(i)),
                         .leader_epoch = partition.leader_epoch,
                         .replicas = std::move(replicas)});
    }
  }
  return offline;
}

std::vector<MetadataRecord> PlanUncleanRecovery(const MetadataImage& image,
                                                const PlanContext& context,
                                                const ReportedLogEnds& log_ends,
                                                std::span<const BrokerId> absent) {
  std::vector<MetadataRecord> records;
  PartitionPlanner planner(image, context.config, records);
  for (const auto& [key, reports] : log_ends) {
    const auto& [topic_id, id] = key;
    const std::shared_ptr<const TopicImage> topic = image.FindTopic(topic_id);
    const PartitionImage* const partition = topic == nullptr ? nullptr : planner.Find(*topic, id);
    if (partition == nullptr || !IsLeaderless(*partition)) continue;
    PartitionChange change = planner.Begin(*topic, id);
    change.log_ends = reports;
    change.absent = absent;
    planner.Add(std::move(change));
  }
  return records;
}

Plan<protocol::ElectLeadersResponse> PlanElectLeaders(
    const MetadataImage& image, const PlanContext& context, const ReportedLogEnds& log_ends,
    const protocol::ElectLeadersRequest& request) {
  Plan<protocol::ElectLeadersResponse> plan;
  PartitionPlanner planner(image, context.config, plan.records);
  const bool is_unclean = request.election_type == kUncleanElectionType;
  const auto elect = [&](const TopicImage& topic, PartitionId id) -> Checked<void> {
    PartitionChange change = planner.Begin(topic, id);
    change.election = is_unclean ? ElectionKind::kUnclean : ElectionKind::kPreferred;
    AttachLogEnds(log_ends, change);
    if (planner.Add(std::move(change))) return {};
    if (is_unclean) {
      return Reject(ErrorCode::kEligibleLeadersNotAvailable, "No replica is available to lead.");
    }
    return Reject(ErrorCode::kPreferredLeaderNotAvailable,
                  "The preferred replica is offline or not in sync.");
  };
  plan.response = AnswerElectLeaders(image, request, elect);
  return plan;
}

std::vector<MetadataRecord> PlanPreferredElections(const MetadataImage& image,
                                                   const PlanContext& context) {
  const auto prefer = [](PartitionChange& change) { change.election = ElectionKind::kPreferred; };
  std::vector<MetadataRecord> records;
  PartitionPlanner planner(image, context.config, records);
  planner.ChangeAll(IsImbalanced, prefer, kPeriodicElectionsMax);
  return records;
}

std::vector<MetadataRecord> PlanUncleanElections(const MetadataImage& image,
                                                 const PlanContext& context,
                                                 const ReportedLogEnds& log_ends) {
  const auto attach = [&log_ends](PartitionChange& change) { AttachLogEnds(log_ends, change); };
  std::vector<MetadataRecord> records;
  PartitionPlanner planner(image, context.config, records);
  planner.ChangeAll(IsLeaderless, attach, kPeriodicElectionsMax);
  return records;
}

}  // namespace gneiss::server
