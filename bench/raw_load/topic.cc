// SPDX-License-Identifier: Apache-2.0
#include "bench/raw_load/topic.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "protocol/error_codes.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/find_coordinator.h"

namespace gneiss::bench {
namespace {

using protocol::ErrorCode;

// Returns an error code.
std::int16_t ListEndOffsets(Leader& leader) {
  const protocol::ListOffsetsRequest request = EndOffsetsRequest(leader);
  const auto response = Connection(leader.endpoint).Call<protocol::ListOffsetsResponse>(request);
  leader.partitions.clear();
  for (const auto& partition : response.topics.at(0).partitions) {
    if (partition.error_code != 0) return partition.error_code;
    leader.partitions.push_back({partition.partition_index, partition.offset});
  }
  std::ranges::sort(leader.partitions, {}, &Partition::index);
  return 0;
}

}  // namespace

protocol::ListOffsetsRequest EndOffsetsRequest(const Leader& leader) {
  protocol::ListOffsetsRequest request;
  request.replica_id = -1;
  auto& topic = request.topics.emplace_back();
  topic.name = leader.topic;
  for (const Partition& partition : leader.partitions) {
    topic.partitions.push_back({.partition_index = partition.index, .timestamp = -1});
  }
  return request;
}

protocol::MetadataRequest TopicMetadataRequest(const std::string& topic) {
  protocol::MetadataRequest request;
  request.topics->emplace_back().name = topic;
  request.allow_auto_topic_creation = false;
  return request;
}

void Retry(std::string_view api, const std::function<std::int16_t()>& attempt) {
  const auto start = std::chrono::steady_clock::now();
  while (const std::int16_t error_code = attempt()) {
    const auto waited = std::chrono::steady_clock::now() - start;
    if (waited > std::chrono::minutes(2)) RequireNoError(error_code, api);
    std::this_thread::sleep_for(std::chrono::milliseconds(1) + waited / 8);
  }
}

void CreateTopic(const Endpoint& bootstrap, const std::string& topic, std::int32_t partitions) {
  protocol::CreateTopicsRequest request;
  auto& wanted = request.topics.emplace_back();
  wanted.name = topic;
  wanted.num_partitions = partitions;
  wanted.replication_factor = 1;
  const auto response = Connection(bootstrap).Call<protocol::CreateTopicsResponse>(request);
  const std::int16_t error_code = response.topics.at(0).error_code;
  if (error_code != ToWire(ErrorCode::kTopicAlreadyExists)) {
    RequireNoError(error_code, "CreateTopics");
  }
}

Endpoint FindCoordinator(const Endpoint& broker, Coordinator kind, const std::string& key) {
  protocol::FindCoordinatorRequest request;
  request.key = key;
  request.key_type = static_cast<std::int8_t>(kind);
  Endpoint coordinator;
  Retry("FindCoordinator", [&] {
    const auto response = Connection(broker).Call<protocol::FindCoordinatorResponse>(request);
    coordinator = {response.host, std::to_string(response.port), broker.ca_file};
    return response.error_code;
  });
  return coordinator;
}

std::vector<Leader> FindLeaders(const Endpoint& bootstrap, const std::string& topic) {
  Connection connection(bootstrap);
  const protocol::MetadataRequest request = TopicMetadataRequest(topic);
  std::vector<Leader> leaders;
  Retry("topic " + topic, [&]() -> std::int16_t {
    leaders.clear();
    const auto response = connection.Call<protocol::MetadataResponse>(request);
    const auto& found = response.topics.at(0);
    if (found.error_code != 0) return found.error_code;
    std::size_t served = 0;
    for (const auto& broker : response.brokers) {
      Leader leader{{broker.host, std::to_string(broker.port), bootstrap.ca_file}, topic, {}};
      for (const auto& partition : found.partitions) {
        if (partition.leader_id != broker.node_id) continue;
        leader.partitions.push_back({.index = partition.partition_index});
      }
      if (leader.partitions.empty()) continue;
      if (const std::int16_t error_code = ListEndOffsets(leader)) return error_code;
      served += leader.partitions.size();
      leaders.push_back(std::move(leader));
    }
    return ToWire(served == found.partitions.size() ? ErrorCode::kNone
                                                    : ErrorCode::kLeaderNotAvailable);
  });
  return leaders;
}

}  // namespace gneiss::bench
