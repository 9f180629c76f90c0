// SPDX-License-Identifier: Apache-2.0
#include "server/tools/topic_calls.h"

#include <algorithm>
#include <set>
#include <utility>

#include "protocol/messages/delete_records.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/describe_topic_partitions.h"
#include "protocol/messages/metadata.h"

namespace gneiss::tools {
namespace {

using protocol::DeleteRecordsRequest;
using protocol::DeleteRecordsResponse;
using protocol::DescribeTopicPartitionsRequest;
using protocol::DescribeTopicPartitionsResponse;
using protocol::ErrorCode;
using protocol::MetadataResponse;

void SortPartitions(Topic& topic) { std::ranges::sort(topic.partitions, {}, &Partition::index); }

Topic FromMetadata(const MetadataResponse::MetadataResponseTopic& found) {
  Topic topic{found.name.value_or(""), found.topic_id, found.is_internal, {}};
  for (const MetadataResponse::MetadataResponsePartition& partition : found.partitions) {
    topic.partitions.push_back({.index = partition.partition_index,
                                .leader = partition.leader_id,
                                .replicas = partition.replica_nodes,
                                .isr = partition.isr_nodes,
                                .elr = {},
                                .last_known_elr = {}});
  }
  SortPartitions(topic);
  return topic;
}

// A topic may be spread over several answers.
void Add(const DescribeTopicPartitionsResponse& response, std::map<std::string, Topic>& topics) {
  for (const auto& found : response.topics) {
    const std::string name = found.name.value_or("");
    Check(found.error_code);
    Topic& topic = topics[name];
    topic.name = name;
    topic.id = found.topic_id;
    topic.internal = found.is_internal;
    for (const auto& partition : found.partitions) {
      topic.partitions.push_back({.index = partition.partition_index,
                                  .leader = partition.leader_id,
                                  .replicas = partition.replica_nodes,
                                  .isr = partition.isr_nodes,
                                  .elr = partition.eligible_leader_replicas,
                                  .last_known_elr = partition.last_known_elr});
    }
  }
}

std::map<std::string, Topic> DescribeInPages(Cluster& cluster,
                                             const std::vector<std::string>& names,
                                             std::int32_t partitions_max) {
  DescribeTopicPartitionsRequest request;
  request.response_partition_limit = partitions_max;
  const std::set<std::string> sorted(names.begin(), names.end());  // a cursor needs them in order
  for (const std::string& name : sorted) request.topics.push_back({name});
  std::map<std::string, Topic> topics;
  while (true) {
    const auto response = cluster.Call<DescribeTopicPartitionsResponse>(request);
    Add(response, topics);
    if (!response.next_cursor) return topics;
    request.cursor = {response.next_cursor->topic_name, response.next_cursor->partition_index};
    std::erase_if(request.topics, [&](const DescribeTopicPartitionsRequest::TopicRequest& topic) {
      return topic.name < response.next_cursor->topic_name;
    });
  }
}

}  // namespace

void DeleteTopics(Cluster& cluster, const std::vector<std::string>& names) {
  if (names.empty()) return;
  protocol::DeleteTopicsRequest request;
  request.timeout_ms = cluster.timeout_ms();
  request.topic_names = names;
  constexpr std::int16_t kLastDeleteByNames = 5;
  cluster.Retry([&] {
    const auto response =
        cluster.Call<protocol::DeleteTopicsResponse>(request, Cluster::kAny, kLastDeleteByNames);
    for (const auto& topic : response.responses) Check(topic.error_code, topic.error_message);
  });
}

std::vector<Topic> ListTopics(Cluster& cluster) {
  const MetadataResponse metadata = cluster.Metadata(std::nullopt);
  std::vector<Topic> topics;
  for (const auto& found : metadata.topics) topics.push_back(FromMetadata(found));
  std::ranges::sort(topics, {}, &Topic::name);
  return topics;
}

std::vector<Topic> DescribeTopics(Cluster& cluster, const std::vector<std::string>& names,
                                  std::int32_t partitions_max) {
  std::map<std::string, Topic> found;
  if (cluster.Serves(DescribeTopicPartitionsRequest::kApiKey)) {
    found = DescribeInPages(cluster, names, partitions_max);
  } else {
    for (const auto& topic : cluster.Metadata(names).topics) {
      Check(topic.error_code);
      found[topic.name.value_or("")] = FromMetadata(topic);
    }
  }
  std::vector<Topic> topics;
  for (const std::string& name : names) {
    if (!found.contains(name)) Check(ToWire(ErrorCode::kUnknownTopicOrPartition));
    topics.push_back(found[name]);
    SortPartitions(topics.back());
  }
  return topics;
}

std::vector<TopicPartition> Existing(Cluster& cluster,
                                     const std::vector<TopicPartition>& partitions) {
  std::set<std::string> names;
  for (const TopicPartition& partition : partitions) names.insert(partition.topic);
  std::set<TopicPartition> known;
  for (const auto& topic : cluster.Metadata(std::vector(names.begin(), names.end())).topics) {
    if (topic.error_code != ToWire(ErrorCode::kUnknownTopicOrPartition)) Check(topic.error_code);
    for (const auto& one : topic.partitions)
      known.insert({topic.name.value_or(""), one.partition_index});
  }
  std::vector<TopicPartition> existing;
  for (const TopicPartition& partition : partitions) {
    if (known.contains(partition)) existing.push_back(partition);
  }
  return existing;
}

void RequireAllCoordinators(Cluster& cluster, const std::string& topic) {
  for (const auto& found : cluster.Metadata(std::vector{topic}).topics) {
    for (const auto& partition : found.partitions) {
      if (partition.leader_id >= 0) continue;
      throw Failure::Of(ToWire(ErrorCode::kCoordinatorNotAvailable),
                        "The list would be incomplete: " + topic + "-" +
                            std::to_string(partition.partition_index) + " has no leader.");
    }
  }
}

ByTopic GroupByTopic(const std::vector<TopicPartition>& partitions) {
  ByTopic topics;
  for (const TopicPartition& partition : partitions) {
    topics[partition.topic].push_back(partition.partition);
  }
  return topics;
}

std::map<std::int32_t, ByTopic> FindLeaders(Cluster& cluster,
                                            const std::vector<TopicPartition>& partitions) {
  std::vector<std::string> names;
  for (const auto& [name, indexes] : GroupByTopic(partitions)) names.push_back(name);
  std::map<TopicPartition, std::int32_t> leaders;
  for (const auto& found : cluster.Metadata(names).topics) {
    for (const auto& partition : found.partitions) {
      leaders[{found.name.value_or(""), partition.partition_index}] = partition.leader_id;
    }
  }
  std::map<std::int32_t, ByTopic> by_leader;
  for (const TopicPartition& partition : partitions) {
    const auto leader = leaders.find(partition);
    if (leader == leaders.end()) continue;
    if (leader->second < 0) Check(ToWire(ErrorCode::kLeaderNotAvailable));
    by_leader[leader->second][partition.topic].push_back(partition.partition);
  }
  return by_leader;
}

PerPartition<std::int64_t> ListOffsets(Cluster& cluster,
                                       const std::vector<TopicPartition>& partitions,
                                       std::int64_t time) {
  return RetryPartitions(cluster, partitions, [&](const std::vector<TopicPartition>& pending) {
    PerPartition<std::int64_t> results = NotFound<std::int64_t>(pending);
    for (const auto& [leader, topics] : FindLeaders(cluster, pending)) {
      client::ListOffsets call{.timeout_ms = cluster.timeout_ms()};
      for (const auto& [name, indexes] : topics) {
        for (const std::int32_t index : std::set(indexes.begin(), indexes.end()))
          call.partitions.push_back({{name, PartitionId(index)}, time});
      }
      auto asked = call.partitions.begin();
      for (const auto& found : cluster.Call(call, leader)) {
        Put(results, {(asked++)->tp.topic, found.partition_index}, found.error_code, found.offset);
      }
    }
    return results;
  });
}

PerPartition<std::int64_t> DeleteRecords(Cluster& cluster,
                                         const std::map<TopicPartition, std::int64_t>& offsets) {
  std::vector<TopicPartition> partitions;
  for (const auto& [partition, offset] : offsets) partitions.push_back(partition);
  return RetryPartitions(cluster, partitions, [&](const std::vector<TopicPartition>& pending) {
    PerPartition<std::int64_t> results = NotFound<std::int64_t>(pending);
    for (const auto& [leader, topics] : FindLeaders(cluster, pending)) {
      DeleteRecordsRequest request;
      request.timeout_ms = cluster.timeout_ms();
      for (const auto& [name, indexes] : topics) {
        DeleteRecordsRequest::DeleteRecordsTopic& topic = request.topics.emplace_back();
        topic.name = name;
        for (const std::int32_t index : indexes) {
          topic.partitions.push_back({index, offsets.at({name, index})});
        }
      }
      for (const auto& topic : cluster.Call<DeleteRecordsResponse>(request, leader).topics) {
        for (const auto& done : topic.partitions) {
          Put(results, {topic.name, done.partition_index}, done.error_code, done.low_watermark);
        }
      }
    }
    return results;
  });
}

}  // namespace gneiss::tools
