// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/reassignments.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/cluster/controller/plan.h"
#include "server/cluster/controller/replica_placement.h"

namespace gneiss::server {
namespace {

using protocol::AlterPartitionReassignmentsRequest;
using protocol::AlterPartitionReassignmentsResponse;
using ListRequest = protocol::ListPartitionReassignmentsRequest;
using ListResponse = protocol::ListPartitionReassignmentsResponse;

// Why one partition is not reassigned; none when it is.
std::optional<Refusal> Check(
    const MetadataImage& image, const PlanContext& context,
    const AlterPartitionReassignmentsRequest& request, const std::string& topic,
    const AlterPartitionReassignmentsRequest::ReassignablePartition& wanted,
    const ReassignOne& reassign) {
  if (request.timeout_ms <= 0)
    return Refusal{ErrorCode::kRequestTimedOut, "The request timed out."};
  const std::shared_ptr<const TopicImage> found = image.FindTopic(topic);
  if (found == nullptr) {
    return Refusal{ErrorCode::kUnknownTopicOrPartition, "There is no such topic."};
  }
  const auto index = static_cast<std::size_t>(wanted.partition_index);  // negative: very large
  if (index >= found->partitions.size()) {
    return Refusal{ErrorCode::kUnknownTopicOrPartition, "There is no such partition."};
  }
  const PartitionImage& partition = found->partitions[index];
  if (wanted.replicas) {
    if (auto refusal = CheckAssignment(image, context, *wanted.replicas)) return refusal;
  } else if (partition.adding_replicas.empty() && partition.removing_replicas.empty()) {
    return Refusal{ErrorCode::kNoReassignmentInProgress, "The partition is not being reassigned."};
  }
  if (!reassign) return std::nullopt;
  return reassign(*found, PartitionId(wanted.partition_index), wanted.replicas);
}

// Those of a topic's partitions that have replicas that come or go. `asked`: null for all.
void AddUnderWay(const TopicImage& topic, const std::vector<std::int32_t>* asked,
                 ListResponse& response) {
  ListResponse::OngoingTopicReassignment under_way;
  under_way.name = topic.name;
  for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
    const PartitionImage& partition = topic.partitions[i];
    const auto index = static_cast<std::int32_t>(i);
    if (partition.adding_replicas.empty() && partition.removing_replicas.empty()) continue;
    if (asked != nullptr && std::ranges::find(*asked, index) == asked->end()) continue;
    under_way.partitions.push_back({index, ToWireIds(partition.replicas),
                                    ToWireIds(partition.adding_replicas),
                                    ToWireIds(partition.removing_replicas)});
  }
  if (!under_way.partitions.empty()) response.topics.push_back(std::move(under_way));
}

}  // namespace

AlterPartitionReassignmentsResponse AnswerAlterReassignments(
    const MetadataImage& image, const PlanContext& context,
    const AlterPartitionReassignmentsRequest& request, const ReassignOne& reassign) {
  AlterPartitionReassignmentsResponse response;
  response.allow_replication_factor_change = request.allow_replication_factor_change;
  response.error_message = std::nullopt;
  if (request.timeout_ms <= 0) response.error_code = ToWire(ErrorCode::kRequestTimedOut);
  for (const auto& topic : request.topics) {
    auto& answered = response.responses.emplace_back();
    answered.name = topic.name;
    for (const auto& partition : topic.partitions) {
      auto& result = answered.partitions.emplace_back();
      result.partition_index = partition.partition_index;
      result.error_message = std::nullopt;
      if (std::optional<Refusal> refusal =
              Check(image, context, request, topic.name, partition, reassign)) {
        Refuse(result, std::move(*refusal));
      }
    }
  }
  return response;
}

ListResponse AnswerListReassignments(const MetadataImage& image, const ListRequest& request) {
  ListResponse response;
  response.error_message = std::nullopt;
  if (!request.topics) {
    for (const auto& [name, topic] : image.topics()) AddUnderWay(*topic, nullptr, response);
    return response;
  }
  for (const auto& asked : *request.topics) {
    const std::shared_ptr<const TopicImage> topic = image.FindTopic(asked.name);
    if (topic != nullptr) AddUnderWay(*topic, &asked.partition_indexes, response);
  }
  return response;
}

}  // namespace gneiss::server
