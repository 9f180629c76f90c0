// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/replication/broker_plans.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <string>
#include <utility>

#include <glog/logging.h>

#include "server/cluster/controller/broker_protections.h"
#include "server/cluster/controller/controller.h"
#include "server/cluster/controller/features.h"
#include "server/cluster/controller/replication/node_registration.h"
#include "server/cluster/controller/replication/partition_planner.h"
#include "server/cluster/controller/tiering_plan.h"
#include "server/config/event_topics.h"
#include "server/config/tiering_rules.h"
#include "server/metadata/lost_replicas.h"
#include "server/metadata/metadata_fold.h"

// A broker leaves its partitions before the record that fences, registers or unregisters it. If a
// failover cuts such a plan short, the broker's state is as before, and the next controller plans
// the rest. Unfencing is the other way round, and PlanActivation completes it.

namespace gneiss::server {
namespace {

using protocol::BrokerHeartbeatRequest;
using protocol::BrokerRegistrationRequest;

enum class ShutdownKind : std::uint8_t { kClean, kUnclean };

void LeaveAllIsrs(const MetadataImage& image, const PlanContext& context, BrokerId broker,
                  ShutdownKind shutdown, std::vector<MetadataRecord>& records) {
  const bool leaves_elr =
      shutdown == ShutdownKind::kUnclean && image.FeatureLevel(kEligibleLeaderReplicasFeature) > 0;
  const auto is_member = [&](const PartitionImage& partition) {
    return partition.IsInSync(broker) ||
           (leaves_elr && HasBroker(partition.eligible_leader_replicas, broker));
  };
  PartitionPlanner planner(image, context.config, records);
  planner.ChangeAll(is_member, [&](PartitionChange& change) {
    change.RemoveFromIsr(broker);
    if (leaves_elr) change.unclean_shutdown = broker;
  });
}

// The result is valid until the next record is appended.
protocol::BrokerRegistrationChangeRecord& AppendBrokerChange(const BrokerImage& broker,
                                                             std::vector<MetadataRecord>& records) {
  auto& record = records.emplace_back().emplace<protocol::BrokerRegistrationChangeRecord>();
  record.broker_id = broker.id.value();
  record.broker_epoch = broker.epoch;
  return record;
}

bool HasValidDirectories(const MetadataImage& image, const BrokerRegistrationRequest& request) {
  constexpr Uuid kFirstUnreserved{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 100}};
  std::set<Uuid> taken;
  for (const auto& [id, other] : image.brokers()) {
    if (id.value() != request.broker_id) taken.insert(other.log_dirs.begin(), other.log_dirs.end());
  }
  return !request.log_dirs.empty() && std::ranges::all_of(request.log_dirs, [&](const Uuid& id) {
    return id >= kFirstUnreserved && taken.insert(id).second;
  });
}

ErrorCode CheckBrokerFeatures(const MetadataImage& image,
                              const BrokerRegistrationRequest& request) {
  for (const auto& feature : request.features) {
    const std::int16_t level = image.FeatureLevel(feature.name);
    if (level < feature.min_supported_version || level > feature.max_supported_version) {
      return ErrorCode::kUnsupportedVersion;
    }
  }
  if (SupportedRange(request, kMetadataVersionFeature).max == 0) {
    return ErrorCode::kInvalidRegistration;
  }
  for (const auto& [name, level] : image.features()) {
    if (SupportedRange(request, name).max < level) return ErrorCode::kUnsupportedVersion;
  }
  if (SupportedRange(request, kEventsFeature).max == 0 && FirstEventTopic(image))
    return ErrorCode::kUnsupportedVersion;
  if (SupportedRange(request, kTieredStorageFeature).max == 0 && !CheckHasNoTieredTopics(image))
    return ErrorCode::kUnsupportedVersion;
  return ErrorCode::kNone;
}

ErrorCode CheckBrokerRegistration(const MetadataImage& image, const RegistrationFacts& facts,
                                  const BrokerRegistrationRequest& request) {
  if (request.cluster_id != facts.cluster_id) return ErrorCode::kInconsistentClusterId;
  const BrokerImage* const known = image.FindBroker(BrokerId(request.broker_id));
  if (known != nullptr && facts.has_session && known->incarnation_id != request.incarnation_id) {
    return ErrorCode::kDuplicateBrokerRegistration;
  }
  if (request.is_migrating_zk_broker) return ErrorCode::kBrokerIdNotRegistered;
  if (request.broker_id < 0 || !HasValidListeners(request)) return ErrorCode::kInvalidRegistration;
  if (image.metadata_version() >= kDirectoryAssignmentSince &&
      !HasValidDirectories(image, request)) {
    return ErrorCode::kInvalidRegistration;
  }
  return CheckBrokerFeatures(image, request);
}

bool LeadsAnyPartition(const MetadataImage& image, BrokerId broker) {
  return std::ranges::any_of(image.topics(), [broker](const auto& topic) {
    return std::ranges::count(topic.second->partitions, broker, &PartitionImage::leader) > 0;
  });
}

BrokerState CurrentBrokerState(const BrokerImage& broker, const HeartbeatFacts& facts) {
  if (broker.fenced) return BrokerState::kFenced;
  return facts.controlled_shutdown_offset ? BrokerState::kControlledShutdown
                                          : BrokerState::kUnfenced;
}

BrokerState NextBrokerState(const MetadataImage& image, const BrokerImage& broker,
                            const HeartbeatFacts& facts, const BrokerHeartbeatRequest& request) {
  if (!broker.fenced && facts.controlled_shutdown_offset) {
    const bool all_know = !facts.lowest_active_offset ||
                          *facts.lowest_active_offset >= *facts.controlled_shutdown_offset;
    return all_know && !LeadsAnyPartition(image, broker.id) ? BrokerState::kShutdownNow
                                                            : BrokerState::kControlledShutdown;
  }
  if (request.want_shut_down) {
    const bool hands_over =
        !broker.fenced && !request.want_fence && LeadsAnyPartition(image, broker.id);
    return hands_over ? BrokerState::kControlledShutdown : BrokerState::kShutdownNow;
  }
  const bool catches_up = broker.fenced && request.current_metadata_offset < broker.epoch;
  return request.want_fence || catches_up ? BrokerState::kFenced : BrokerState::kUnfenced;
}

void EnterBrokerState(const MetadataImage& image, const PlanContext& context,
                      const BrokerImage& broker, BrokerState state,
                      std::vector<MetadataRecord>& records) {
  switch (state) {
    case BrokerState::kFenced:
    case BrokerState::kShutdownNow:
      LeaveAllIsrs(image, context, broker.id, ShutdownKind::kClean, records);
      if (!broker.fenced) AppendBrokerChange(broker, records).fenced = 1;
      break;
    case BrokerState::kUnfenced:
      AppendBrokerChange(broker, records).fenced = -1;
      PartitionPlanner(image, context.config, records)
          .ChangeAll(IsLeaderless, [&](PartitionChange& change) { change.unfencing = broker.id; });
      break;
    case BrokerState::kControlledShutdown:
      if (!broker.in_controlled_shutdown) {
        AppendBrokerChange(broker, records).in_controlled_shutdown = 1;
      }
      LeaveAllIsrs(image, context, broker.id, ShutdownKind::kClean, records);
      break;
  }
}

// `records` may already change the broker's state; the directories fail after that.
void TakeDirectoriesOffline(const MetadataImage& image, const PlanContext& context,
                            const BrokerImage& broker, const std::vector<Uuid>& reported,
                            std::vector<MetadataRecord>& records) {
  const std::set<Uuid> offline(reported.begin(), reported.end());
  std::vector<Uuid> online = broker.log_dirs;
  if (std::erase_if(online, [&](const Uuid& id) { return offline.contains(id); }) == 0) return;
  MetadataFold fold(image);
  for (const MetadataRecord& record : records)
    CHECK(fold.Apply(image.offset(), record).has_value());
  const auto has_failed = [&](const PartitionImage& partition) {
    const Uuid directory = DirectoryOf(partition, broker.id);
    return offline.contains(directory) && std::ranges::count(broker.log_dirs, directory) > 0;
  };
  PartitionPlanner planner(fold.image(), context.config, records);
  planner.ChangeAll(has_failed, [&](PartitionChange& change) { change.RemoveFromIsr(broker.id); });
  // The record cannot say "none". A broker without an online directory shuts down.
  if (!online.empty()) AppendBrokerChange(broker, records).log_dirs = std::move(online);
}

void RecordCordonedDirectories(const BrokerImage& broker, const std::vector<Uuid>& cordoned,
                               std::vector<MetadataRecord>& records) {
  const auto as_set = [](const std::vector<Uuid>& ids) {
    return std::set<Uuid>(ids.begin(), ids.end());
  };
  if (as_set(cordoned) == as_set(broker.cordoned_log_dirs)) return;
  AppendBrokerChange(broker, records).cordoned_log_dirs = cordoned;
}

}  // namespace

Plan<protocol::BrokerRegistrationResponse> PlanBrokerRegistration(
    const MetadataImage& image, const PlanContext& context, const RegistrationFacts& facts,
    const BrokerRegistrationRequest& request) {
  Plan<protocol::BrokerRegistrationResponse> plan;
  ErrorCode error = CheckBrokerRegistration(image, facts, request);
  if (error == ErrorCode::kNone) error = CheckProtections(image, context.config, request);
  plan.response.error_code = ToWire(error);
  if (error != ErrorCode::kNone) return plan;

  auto record = NodeRegistrationRecord<protocol::RegisterBrokerRecord>(request);
  record.broker_id = request.broker_id;
  record.rack = request.rack;
  if (image.metadata_version() >= kDirectoryAssignmentSince) record.log_dirs = request.log_dirs;
  const BrokerId id(request.broker_id);
  if (SupportedRange(request, kTieredStorageFeature).max > 0)
    PlanRemoteOwner(image, id, plan.records);
  const BrokerImage* const known = image.FindBroker(id);
  if (known != nullptr && known->incarnation_id == request.incarnation_id) {
    record.broker_epoch = known->epoch;
    record.fenced = known->fenced;
    record.in_controlled_shutdown = known->in_controlled_shutdown;
  } else {
    const bool is_clean = known != nullptr && known->epoch == request.previous_broker_epoch;
    LeaveAllIsrs(image, context, id, is_clean ? ShutdownKind::kClean : ShutdownKind::kUnclean,
                 plan.records);
    record.broker_epoch = facts.next_offset.value() + std::ssize(plan.records);
  }
  plan.response.broker_epoch = record.broker_epoch;
  plan.records.emplace_back(std::move(record));
  return plan;
}

HeartbeatPlan PlanBrokerHeartbeat(const MetadataImage& image, const PlanContext& context,
                                  const HeartbeatFacts& facts,
                                  const BrokerHeartbeatRequest& request) {
  Plan<protocol::BrokerHeartbeatResponse> plan;
  const BrokerImage* const broker =
      FindBrokerInEpoch(image, request.broker_id, request.broker_epoch);
  if (broker == nullptr) {
    plan.response.error_code = ToWire(ErrorCode::kStaleBrokerEpoch);
    return {.plan = std::move(plan), .state = std::nullopt};
  }
  const BrokerState next = NextBrokerState(image, *broker, facts, request);
  if (next != CurrentBrokerState(*broker, facts)) {
    EnterBrokerState(image, context, *broker, next, plan.records);
  }
  TakeDirectoriesOffline(image, context, *broker, request.offline_log_dirs, plan.records);
  if (request.cordoned_log_dirs && image.metadata_version() >= kCordonedLogDirsSince) {
    RecordCordonedDirectories(*broker, *request.cordoned_log_dirs, plan.records);
  }
  plan.response.is_caught_up = request.current_metadata_offset >= broker->epoch;
  plan.response.should_shut_down = next == BrokerState::kShutdownNow;
  plan.response.is_fenced = next == BrokerState::kFenced || next == BrokerState::kShutdownNow;
  return {.plan = std::move(plan), .state = next};
}

std::vector<MetadataRecord> PlanFenceBroker(const MetadataImage& image, const PlanContext& context,
                                            BrokerId broker) {
  std::vector<MetadataRecord> records;
  const BrokerImage* const registered = image.FindBroker(broker);
  if (registered != nullptr && !registered->fenced) {
    EnterBrokerState(image, context, *registered, BrokerState::kFenced, records);
  }
  return records;
}

Plan<protocol::UnregisterBrokerResponse> PlanUnregisterBroker(
    const MetadataImage& image, const PlanContext& context,
    const protocol::UnregisterBrokerRequest& request) {
  Plan<protocol::UnregisterBrokerResponse> plan;
  const BrokerImage* const broker = image.FindBroker(BrokerId(request.broker_id));
  if (broker == nullptr) {
    Refuse(plan.response, {ErrorCode::kBrokerIdNotRegistered,
                           "There is no broker " + std::to_string(request.broker_id) + "."});
    return plan;
  }
  // It stays in the ELRs until it registers again, which then counts as an unclean shutdown.
  const auto is_member = [broker](const PartitionImage& partition) {
    return partition.IsInSync(broker->id) ||
           HasBroker(partition.eligible_leader_replicas, broker->id);
  };
  PartitionPlanner planner(image, context.config, plan.records);
  planner.ChangeAll(is_member, [&](PartitionChange& change) { change.RemoveFromIsr(broker->id); });
  // The cordon of a drained broker must not keep replicas off the next one that has its id.
  protocol::ConfigRecord uncordon;
  uncordon.resource_type = static_cast<std::int8_t>(ConfigResourceType::kBroker);
  uncordon.resource_name = std::to_string(request.broker_id);
  uncordon.name = "cordoned.log.dirs";
  uncordon.value = std::nullopt;
  if (image.Configs(ConfigResourceType::kBroker, uncordon.resource_name).contains(uncordon.name))
    plan.records.emplace_back(std::move(uncordon));
  protocol::UnregisterBrokerRecord record;
  record.broker_id = request.broker_id;
  record.broker_epoch = broker->epoch;
  plan.records.emplace_back(record);
  return plan;
}

Plan<protocol::AllocateProducerIdsResponse> PlanAllocateProducerIds(
    const MetadataImage& image, const protocol::AllocateProducerIdsRequest& request) {
  Plan<protocol::AllocateProducerIdsResponse> plan;
  if (FindBrokerInEpoch(image, request.broker_id, request.broker_epoch) == nullptr) {
    plan.response.error_code = ToWire(ErrorCode::kStaleBrokerEpoch);
    return plan;
  }
  protocol::ProducerIdsRecord record;
  record.broker_id = request.broker_id;
  record.broker_epoch = request.broker_epoch;
  record.next_producer_id = image.next_producer_id() + kProducerIdBlockLength;
  plan.records.emplace_back(record);
  plan.response.producer_id_start = image.next_producer_id();
  plan.response.producer_id_len = kProducerIdBlockLength;
  return plan;
}

}  // namespace gneiss::server
