// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/create_partitions_plan.h"

#include <algorithm>
#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "server/cluster/controller/features.h"
#include "server/cluster/controller/replica_placement.h"
#include "server/config/event_topics.h"
#include "server/config/replication_defaults.h"
#include "server/metadata/metadata_recovery.h"
#include "server/metadata/recovery_plan.h"

namespace gneiss::server {
namespace {

using Grown = protocol::CreatePartitionsRequest::CreatePartitionsTopic;
using GrownResult = protocol::CreatePartitionsResponse::CreatePartitionsTopicResult;

// How many partitions the topic is to get more.
Checked<std::int32_t> MissingPartitions(const TopicImage& topic, std::int32_t wanted) {
  const auto present = static_cast<std::int32_t>(topic.partitions.size());
  if (wanted == present) {
    return Reject(ErrorCode::kInvalidPartitions,
                  "Topic already has " + std::to_string(present) + " partition(s).");
  }
  if (wanted < present) {
    return Reject(ErrorCode::kInvalidPartitions,
                  "The topic " + topic.name + " currently has " + std::to_string(present) +
                      " partition(s); " + std::to_string(wanted) + " would not be an increase.");
  }
  return wanted - present;
}

Checked<std::vector<ReplicaList>> ChooseReplicas(const MetadataImage& image,
                                                 const PlanContext& context,
                                                 const TopicImage& topic, const Grown& request,
                                                 std::int32_t missing) {
  // A broker that has left a cluster keeps the partitions of the others, without replicas.
  const auto replication_factor =
      std::max<std::size_t>(1, topic.partitions.front().replicas.size());
  if (!request.assignments) {
    return PlaceReplicas(image, context, topic.name, missing,
                         static_cast<std::int16_t>(replication_factor));
  }
  if (request.assignments->size() != static_cast<std::size_t>(missing)) {
    return Reject(
        ErrorCode::kInvalidReplicaAssignment,
        "Attempted to add " + std::to_string(missing) + " additional partition(s), but only " +
            std::to_string(request.assignments->size()) + " assignment(s) were specified.");
  }
  std::vector<ReplicaList> replicas;
  for (const auto& assignment : *request.assignments) {
    if (std::optional<Refusal> refusal =
            CheckNewAssignment(image, context, assignment.broker_ids, replication_factor)) {
      return std::unexpected(std::move(*refusal));
    }
    replicas.push_back(assignment.broker_ids);
  }
  return replicas;
}

// Recovered metadata may have forgotten the partition, while brokers still have its log. So its
// leader epoch skips the same gaps as the topic's others, and during the recovery it has no leader
// until the logs have been compared.
void AllowForEarlierLog(const MetadataImage& image, const TopicImage& topic,
                        protocol::PartitionRecord& record) {
  const auto reports_log_ends = [&image](std::int32_t id) {
    const BrokerImage* const broker = image.FindBroker(BrokerId(id));
    return broker != nullptr && SupportedRange(*broker, kUncleanRecoveryFeature).max > 0;
  };
  if (!std::ranges::any_of(record.replicas, reports_log_ends)) return;
  record.leader_epoch = topic.partitions.front().leader_epoch.value() / kEpochGap * kEpochGap;
  if (!IsInRecovery(image) || !std::ranges::all_of(record.replicas, reports_log_ends)) return;
  if (record.leader_epoch == 0) return;  // the topic was created after the recovery
  record.leader = -1;
  record.isr.clear();
}

// Appends the records of one topic's new partitions.
Checked<void> Grow(const MetadataImage& image, const PlanContext& context, const Grown& request,
                   std::vector<MetadataRecord>& records) {
  const std::shared_ptr<const TopicImage> topic = image.FindTopic(request.name);
  if (topic == nullptr) {
    return Reject(ErrorCode::kUnknownTopicOrPartition,
                  "This server does not host this topic-partition.");
  }
  Checked<std::int32_t> missing = MissingPartitions(*topic, request.count);
  if (!missing) return std::unexpected(std::move(missing.error()));
  if (ReadEventConfig(image, topic->name).has_conditions) {
    return Reject(ErrorCode::kPolicyViolation,
                  "A topic with conditional append or delayed delivery cannot get more partitions: "
                  "its keys would move.");
  }
  if (ReadEventConfig(image, topic->name).key_order &&
      !ReadTopicLink(image, topic->name).IsCopy()) {
    return Reject(ErrorCode::kPolicyViolation,
                  "A topic with order by key cannot get more partitions: its keys would move.");
  }
  if (SettingsOfInternalTopic(context.config, topic->name)) {
    return Reject(ErrorCode::kPolicyViolation,
                  "The internal topic " + topic->name +
                      " cannot get more partitions: what it stores would no longer be found.");
  }
  Checked<std::vector<ReplicaList>> replicas =
      ChooseReplicas(image, context, *topic, request, *missing);
  if (!replicas) return std::unexpected(std::move(replicas.error()));
  if (std::optional<Refusal> refusal = context.CheckQuota(replicas->size())) {
    return std::unexpected(std::move(*refusal));
  }
  for (std::size_t i = 0; i < replicas->size(); ++i) {
    const auto partition = static_cast<std::int32_t>(topic->partitions.size() + i);
    auto record = NewPartition(image, context, topic->id, partition, (*replicas)[i]);
    AllowForEarlierLog(image, *topic, record);
    records.emplace_back(std::move(record));
  }
  return {};
}

// Whether the topics that are named once would get more partitions together than one request may
// create. All of them are refused then.
bool AsksForTooMany(const MetadataImage& image, const std::vector<Grown>& topics,
                    const std::map<std::string_view, std::size_t>& occurrences) {
  std::size_t missing = 0;
  for (const Grown& topic : topics) {
    const std::shared_ptr<const TopicImage> present = image.FindTopic(topic.name);
    if (present == nullptr || topic.count < 0 || occurrences.at(topic.name) > 1) continue;
    const auto wanted = static_cast<std::size_t>(topic.count);
    missing += wanted - std::min(wanted, present->partitions.size());
  }
  return missing > kRecordsPerRequestMax;
}

}  // namespace

Plan<protocol::CreatePartitionsResponse> PlanCreatePartitions(
    const MetadataImage& image, const PlanContext& context,
    const protocol::CreatePartitionsRequest& request) {
  Plan<protocol::CreatePartitionsResponse> plan;
  std::map<std::string_view, std::size_t> occurrences;
  for (const Grown& topic : request.topics) ++occurrences[topic.name];
  const bool too_many = AsksForTooMany(image, request.topics, occurrences);
  std::map<std::string_view, std::size_t> answered;
  for (const Grown& topic : request.topics) {
    if (request.timeout_ms > 0 && answered[topic.name]++ > 0) continue;
    GrownResult& result = plan.response.results.emplace_back();
    result.name = topic.name;
    if (request.timeout_ms <= 0) {  // as Kafka: nothing is tried
      result.error_code = ToWire(ErrorCode::kRequestTimedOut);
    } else if (occurrences[topic.name] > 1) {
      Refuse(result, {ErrorCode::kInvalidRequest, "Duplicate topic name."});
    } else if (too_many) {
      Refuse(result, AboveRecordsMax("creates more partitions"));
    } else if (Checked<void> grown = Grow(image, context, topic, plan.records); !grown) {
      Refuse(result, std::move(grown.error()));
    }
  }
  if (request.validate_only) plan.records.clear();
  return plan;
}

}  // namespace gneiss::server
