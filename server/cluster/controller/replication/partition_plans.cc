// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/replication/partition_plans.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "server/cluster/controller/reassignments.h"
#include "server/cluster/controller/replication/leader_election.h"
#include "server/cluster/controller/replication/partition_planner.h"
#include "server/config/replication_defaults.h"
#include "server/metadata/default_replication.h"
#include "server/metadata/lost_replicas.h"
#include "server/metadata/metadata_version.h"
#include "server/metadata/recovery_plan.h"

namespace gneiss::server {
namespace {

using ProposedState = protocol::AlterPartitionRequest::PartitionData;
using AlteredState = protocol::AlterPartitionResponse::PartitionData;

std::vector<BrokerId> ProposedIsr(const ProposedState& proposal, std::int16_t version) {
  if (version == 2) return ToBrokerIds(proposal.new_isr);
  std::vector<BrokerId> isr;
  isr.reserve(proposal.new_isr_with_epochs.size());
  for (const auto& member : proposal.new_isr_with_epochs) isr.emplace_back(member.broker_id);
  return isr;
}

ErrorCode CheckProposalEpochs(const PartitionImage& partition, BrokerId sender,
                              const ProposedState& proposal) {
  // The sender has seen records that this controller has not, so there is a newer one.
  if (proposal.leader_epoch > partition.leader_epoch.value() ||
      proposal.partition_epoch > partition.partition_epoch) {
    return ErrorCode::kNotController;
  }
  if (proposal.leader_epoch < partition.leader_epoch.value()) return ErrorCode::kFencedLeaderEpoch;
  if (sender != partition.leader) return ErrorCode::kInvalidRequest;
  if (proposal.partition_epoch < partition.partition_epoch) return ErrorCode::kInvalidUpdateVersion;
  return ErrorCode::kNone;
}

ErrorCode CheckProposedIsr(const PartitionChange& change, const ProposedState& proposal) {
  const std::vector<BrokerId>& isr = change.target.isr;
  const auto is_proposed = [&isr](BrokerId id) { return HasBroker(isr, id); };
  const bool are_distinct_replicas =
      std::ranges::count_if(change.current.replicas, is_proposed) == std::ssize(isr);
  if (!are_distinct_replicas || !is_proposed(change.current.leader)) {
    return ErrorCode::kInvalidRequest;
  }
  const int state_max = change.current.is_recovering && isr.size() == 1 ? 1 : 0;
  if (proposal.leader_recovery_state < 0 || proposal.leader_recovery_state > state_max) {
    return ErrorCode::kInvalidRequest;
  }
  const auto is_active = [&change](BrokerId id) { return IsUnfenced(change.image, id); };
  const auto has_epoch = [&change](const auto& member) {
    return member.broker_epoch == -1 ||
           FindBrokerInEpoch(change.image, member.broker_id, member.broker_epoch) != nullptr;
  };
  const bool are_eligible = std::ranges::all_of(isr, is_active) &&
                            std::ranges::all_of(proposal.new_isr_with_epochs, has_epoch);
  return are_eligible ? ErrorCode::kNone : ErrorCode::kIneligibleReplica;
}

// A replica that joins the ISR on a new disk counts from now on, and its earlier disk no longer
// does.
void RecordNewDirectory(PartitionChange& change) {
  for (const BrokerId id : BrokersExcept(change.target.isr, change.current.isr)) {
    const std::vector<Uuid>& directories = change.image.brokers().at(id).log_dirs;
    if (directories.size() == 1 && SupportsUncleanRecovery(change.image, id) &&
        HasReplacedDirectory(change.image, change.current, id)) {
      change.assigned = {.replica = id, .directory = directories.front()};
    }
  }
}

// After a refusal the leader no longer waits for the replica. A delayed copy of its request would
// be accepted once the broker is unfenced, and add a replica that lacks committed records.
void MakeRefusalFinal(PartitionPlanner& planner, const TopicImage& topic,
                      const PartitionChange& refused) {
  const auto is_fenced = [&refused](BrokerId id) {
    const BrokerImage* const broker = refused.image.FindBroker(id);
    return broker != nullptr && broker->fenced;
  };
  if (!UsesUncleanRecovery(refused.image, refused.current) ||
      std::ranges::none_of(refused.target.isr, is_fenced))
    return;
  PartitionChange change = planner.Begin(topic, refused.id);
  change.bumps_partition_epoch = true;
  planner.Add(std::move(change));
}

ErrorCode AlterIsr(PartitionPlanner& planner, const TopicImage& topic, BrokerId sender,
                   std::int16_t version, const ProposedState& proposal, AlteredState& result) {
  const PartitionId id(proposal.partition_index);
  if (planner.Find(topic, id) == nullptr) return ErrorCode::kUnknownTopicOrPartition;
  PartitionChange change = planner.Begin(topic, id);
  change.target.isr = ProposedIsr(proposal, version);
  change.target.is_recovering = proposal.leader_recovery_state != 0;
  ErrorCode error = CheckProposalEpochs(change.current, sender, proposal);
  if (error == ErrorCode::kNone) error = CheckProposedIsr(change, proposal);
  if (error == ErrorCode::kIneligibleReplica) MakeRefusalFinal(planner, topic, change);
  if (error != ErrorCode::kNone) return error;
  RecordNewDirectory(change);
  planner.Add(std::move(change));

  const PartitionImage& after = *planner.Find(topic, id);
  if (after.leader != sender) return ErrorCode::kNewLeaderElected;  // a reassignment has completed
  result.leader_id = after.leader.value();
  result.leader_epoch = after.leader_epoch.value();
  result.isr = ToWireIds(after.isr);
  result.leader_recovery_state = after.is_recovering ? 1 : 0;
  result.partition_epoch = after.partition_epoch;
  return ErrorCode::kNone;
}

// A Java broker reports an empty disk as the new directory of its replicas. Elected as the last
// known leader, it would make the complete replicas truncate their logs.
void ForgetReplacedLeader(PartitionChange& change, BrokerId broker) {
  if (change.current.replicas.size() > 1 && !SupportsUncleanRecovery(change.image, broker) &&
      HasReplacedDirectory(change.image, change.current, broker)) {
    std::erase(change.target.last_known_elr, broker);
  }
}

ErrorCode AssignDirectory(PartitionPlanner& planner, const TopicImage* topic, PartitionId id,
                          const BrokerImage& broker, const Uuid& directory) {
  if (topic == nullptr) return ErrorCode::kUnknownTopicId;
  const PartitionImage* const partition = planner.Find(*topic, id);
  if (partition == nullptr) return ErrorCode::kUnknownTopicOrPartition;
  if (!partition->HasReplica(broker.id)) return ErrorCode::kNotLeaderOrFollower;
  const bool is_offline = !HasOnlineDirectory(broker, directory);
  if (is_offline) {  // first, because the broker retries only until it sees the directory
    PartitionChange removal = planner.Begin(*topic, id);
    removal.RemoveFromIsr(broker.id);
    planner.Add(std::move(removal));
  }
  PartitionChange change = planner.Begin(*topic, id);
  change.election = ElectionKind::kOnline;
  change.assigned = {.replica = broker.id, .directory = directory};
  if (is_offline) change.leaving = broker.id;
  ForgetReplacedLeader(change, broker.id);
  // While there is a leader, a lost replica may have been created anew.
  if (IsLost(change.current, broker.id) && !IsLeaderless(change.current)) {
    std::erase(change.target.last_known_elr, broker.id);
  }
  planner.Add(std::move(change));
  return ErrorCode::kNone;
}

std::optional<Refusal> CancelReassignment(PartitionChange& change) {
  PartitionImage& target = change.target;
  const auto was_complete = [&target](BrokerId id) {
    return target.IsInSync(id) || HasBroker(target.eligible_leader_replicas, id) ||
           HasBroker(target.last_known_elr, id);
  };
  // An offline partition loses nothing with replicas that have never been in its ISR.
  const bool is_harmless = UsesUncleanRecovery(change.image, target) &&
                           std::ranges::any_of(target.replicas, was_complete) &&
                           std::ranges::none_of(target.adding_replicas, was_complete);
  target.replicas = BrokersExcept(target.replicas, target.adding_replicas);
  target.isr = BrokersExcept(target.isr, target.adding_replicas);
  target.adding_replicas.clear();
  target.removing_replicas.clear();
  if (!target.isr.empty() || is_harmless) return std::nullopt;
  if (target.replicas.empty() || change.election != ElectionKind::kUnclean) {
    return Refusal{ErrorCode::kInvalidReplicaAssignment,
                   "None of the original replicas is in sync, so cancelling the reassignment needs "
                   "an unclean leader election."};
  }
  target.isr = {target.replicas.front()};
  return std::nullopt;
}

std::optional<Refusal> CheckSameReplicationFactor(const PartitionImage& partition,
                                                  std::size_t wanted) {
  const std::size_t present = BrokersExcept(partition.replicas, partition.removing_replicas).size();
  if (present == wanted) return std::nullopt;
  return Refusal{ErrorCode::kInvalidReplicationFactor, "The replication factor would change from " +
                                                           std::to_string(present) + " to " +
                                                           std::to_string(wanted) + "."};
}

}  // namespace

void StartReassignment(PartitionChange& change, const std::vector<BrokerId>& replicas) {
  std::vector<BrokerId> adding = BrokersExcept(replicas, change.current.replicas);
  std::vector<BrokerId> removing = BrokersExcept(change.current.replicas, replicas);
  std::ranges::sort(adding);
  std::ranges::sort(removing);
  PartitionImage& target = change.target;
  target.replicas = replicas;
  target.replicas.insert(target.replicas.end(), removing.begin(), removing.end());
  // A replica that an earlier reassignment has removed may still be listed, but its log is gone.
  target.eligible_leader_replicas = BrokersExcept(target.eligible_leader_replicas, adding);
  target.last_known_elr = BrokersExcept(target.last_known_elr, adding);
  // As in Kafka, an empty list does not replace that of a reassignment in progress.
  if (!adding.empty()) target.adding_replicas = std::move(adding);
  if (!removing.empty()) target.removing_replicas = std::move(removing);
  change.election = ElectionKind::kOnline;
}

Plan<protocol::AlterPartitionResponse> PlanAlterPartition(
    const MetadataImage& image, const PlanContext& context, std::int16_t version,
    const protocol::AlterPartitionRequest& request) {
  Plan<protocol::AlterPartitionResponse> plan;
  const BrokerImage* const sender =
      FindBrokerInEpoch(image, request.broker_id, request.broker_epoch);
  if (sender == nullptr) {
    plan.response.error_code = ToWire(ErrorCode::kStaleBrokerEpoch);
    return plan;
  }
  PartitionPlanner planner(image, context.config, plan.records);
  for (const auto& named : request.topics) {
    const std::shared_ptr<const TopicImage> topic = image.FindTopic(named.topic_id);
    auto& results = plan.response.topics.emplace_back();
    results.topic_id = named.topic_id;
    for (const ProposedState& proposal : named.partitions) {
      AlteredState& result = results.partitions.emplace_back();
      result.partition_index = proposal.partition_index;
      result.error_code = ToWire(
          topic == nullptr ? ErrorCode::kUnknownTopicId
                           : AlterIsr(planner, *topic, sender->id, version, proposal, result));
    }
  }
  return plan;
}

Plan<protocol::AssignReplicasToDirsResponse> PlanAssignReplicasToDirs(
    const MetadataImage& image, const PlanContext& context,
    const protocol::AssignReplicasToDirsRequest& request) {
  Plan<protocol::AssignReplicasToDirsResponse> plan;
  if (image.metadata_version() < kDirectoryAssignmentSince) {
    plan.response.error_code = ToWire(ErrorCode::kUnsupportedVersion);
    return plan;
  }
  const BrokerImage* const broker =
      FindBrokerInEpoch(image, request.broker_id, request.broker_epoch);
  if (broker == nullptr) {
    plan.response.error_code = ToWire(ErrorCode::kStaleBrokerEpoch);
    return plan;
  }
  PartitionPlanner planner(image, context.config, plan.records);
  for (const auto& directory : request.directories) {
    auto& of_directory = plan.response.directories.emplace_back();
    of_directory.id = directory.id;
    for (const auto& named : directory.topics) {
      const std::shared_ptr<const TopicImage> topic = image.FindTopic(named.topic_id);
      auto& of_topic = of_directory.topics.emplace_back();
      of_topic.topic_id = named.topic_id;
      for (const auto& partition : named.partitions) {
        const PartitionId id(partition.partition_index);
        const ErrorCode error = AssignDirectory(planner, topic.get(), id, *broker, directory.id);
        of_topic.partitions.push_back({id.value(), ToWire(error)});
      }
    }
  }
  return plan;
}

Plan<protocol::AlterPartitionReassignmentsResponse> PlanAlterReassignments(
    const MetadataImage& image, const PlanContext& context,
    const protocol::AlterPartitionReassignmentsRequest& request) {
  Plan<protocol::AlterPartitionReassignmentsResponse> plan;
  PartitionPlanner planner(image, context.config, plan.records);
  std::set<std::string> fixed;  // an operator has chosen fewer replicas than they would be given
  const auto reassign = [&](const TopicImage& topic, PartitionId id,
                            const std::optional<ReplicaList>& target) {
    PartitionChange change = planner.Begin(topic, id);
    std::optional<Refusal> refusal;
    if (target) {
      StartReassignment(change, ToBrokerIds(*target));
      if (!request.allow_replication_factor_change) {
        refusal = CheckSameReplicationFactor(change.current, target->size());
      }
    } else {
      refusal = CancelReassignment(change);
    }
    if (refusal) return refusal;
    if (target && std::ssize(*target) < kDefaultReplicationFactor &&
        CheckSameReplicationFactor(change.current, target->size()))
      fixed.insert(topic.name);
    // Otherwise a cancelled growth would begin again.
    if (!target &&
        change.target.replicas.size() < GrowthTargetOf(context.config, image, topic.name))
      fixed.insert(topic.name);
    planner.Add(std::move(change));
    return refusal;
  };
  plan.response = AnswerAlterReassignments(image, context, request, reassign);
  for (const std::string& topic : fixed) {
    if (ReplicationModeOf(context.config, image, topic) == kFixedReplication) continue;
    plan.records.push_back(ConfigChangeRecord({ConfigResourceType::kTopic, topic},
                                              kReplicationConfig, kFixedReplication));
  }
  return plan;
}

}  // namespace gneiss::server
