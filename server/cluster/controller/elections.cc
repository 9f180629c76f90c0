// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/elections.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>

#include "server/cluster/controller/plan.h"

namespace gneiss::server {
namespace {

using protocol::ElectLeadersResponse;

bool NeedsElection(const PartitionImage& partition, std::int8_t type) {
  return type == kUncleanElectionType ? partition.leader < BrokerId(0) : IsImbalanced(partition);
}

Checked<void> ElectNamed(const MetadataImage& image, const std::string& topic,
                         std::int32_t partition, std::int8_t type, const ElectOne& elect) {
  const std::shared_ptr<const TopicImage> found = image.FindTopic(topic);
  if (found == nullptr) {
    return Reject(ErrorCode::kUnknownTopicOrPartition, "No such topic as " + topic);
  }
  const auto index = static_cast<std::size_t>(partition);  // negative: very large
  if (index >= found->partitions.size()) {
    return Reject(ErrorCode::kUnknownTopicOrPartition,
                  "No such partition as " + topic + "-" + std::to_string(partition));
  }
  if (!elect || !NeedsElection(found->partitions[index], type)) {
    return Reject(ErrorCode::kElectionNotNeeded, "Leader election not needed for topic partition.");
  }
  return elect(*found, PartitionId(partition));
}

void AddElectionResult(std::int32_t partition, const Checked<void>& elected,
                       ElectLeadersResponse::ReplicaElectionResult& topic) {
  auto& result = topic.partition_result.emplace_back();
  result.partition_id = partition;
  result.error_message = std::nullopt;
  if (!elected) Refuse(result, elected.error());
}

// The same refusal for the request and for each partition that it names.
ElectLeadersResponse RefuseAll(const protocol::ElectLeadersRequest& request,
                               const Refusal& refusal) {
  ElectLeadersResponse response;
  response.error_code = ToWire(refusal.code);
  if (!request.topic_partitions) return response;
  for (const auto& asked : *request.topic_partitions) {
    auto& topic = response.replica_election_results.emplace_back();
    topic.topic = asked.topic;
    for (const std::int32_t partition : asked.partitions) {
      AddElectionResult(partition, std::unexpected(refusal), topic);
    }
  }
  return response;
}

}  // namespace

ElectLeadersResponse AnswerElectLeaders(const MetadataImage& image,
                                        const protocol::ElectLeadersRequest& request,
                                        const ElectOne& elect) {
  const std::int8_t type = request.election_type;
  if (type != kPreferredElectionType && type != kUncleanElectionType) {
    return RefuseAll(request, {ErrorCode::kInvalidRequest, "The election type is unknown."});
  }
  if (request.timeout_ms <= 0) {  // as Kafka: nothing is tried
    return RefuseAll(request, {ErrorCode::kRequestTimedOut, "The request timed out."});
  }
  ElectLeadersResponse response;
  if (!request.topic_partitions) {
    for (const auto& [name, topic] : image.topics()) {
      auto& results = response.replica_election_results.emplace_back();
      results.topic = name;
      for (std::size_t i = 0; elect && i < topic->partitions.size(); ++i) {
        if (!NeedsElection(topic->partitions[i], type)) continue;
        const PartitionId id(static_cast<std::int32_t>(i));
        AddElectionResult(id.value(), elect(*topic, id), results);
      }
    }
    return response;
  }
  for (const auto& asked : *request.topic_partitions) {
    auto& topic = response.replica_election_results.emplace_back();
    topic.topic = asked.topic;
    for (const std::int32_t partition : asked.partitions) {
      AddElectionResult(partition, ElectNamed(image, asked.topic, partition, type, elect), topic);
    }
  }
  return response;
}

}  // namespace gneiss::server
