// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/overview/cluster_reader.h"

#include <algorithm>
#include <utility>

#include "protocol/messages/describe_log_dirs.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/list_offsets.h"
#include "server/admin/console/json_api.h"
#include "server/admin/metrics/group_lag.h"
#include "server/base/isolation_level.h"
#include "server/metadata/metadata_source.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server::console {
namespace {

// Keeps each request's turn on an event loop short.
constexpr std::size_t kPartitionsPerRequestMax = 500;

}  // namespace

ClusterReader::ClusterReader(const ConsoleRequest& request)
    : request_(request), image_(request.broker.metadata().image()) {}

void ClusterReader::NoteFailure(BrokerId broker, const Error& error) {
  if (error.code == Errc::kResourceExhausted) status_ = std::unexpected(error);
  if (error.code != Errc::kUnsupportedVersion) failed_.emplace(broker, error);
}

std::vector<BrokerId> ClusterReader::LiveBrokers() const {
  std::vector<BrokerId> live{request_.broker.config().node_id};
  for (const auto& [id, broker] : image_->brokers()) {
    if (!broker.fenced && id != live.front()) live.push_back(id);
  }
  return live;
}

Result<std::shared_ptr<const TopicImage>> ClusterReader::FindTopic(const std::string& name) const {
  if (!request_.access.MayTopic(AclOperation::kDescribe, name)) {
    return KafkaFailure(protocol::ErrorCode::kTopicAuthorizationFailed, "topic " + name);
  }
  if (auto topic = image_->FindTopic(name)) return topic;
  return KafkaFailure(protocol::ErrorCode::kUnknownTopicOrPartition, "topic " + name);
}

const PartitionImage* ClusterReader::FindPartition(const TopicPartition& tp) const {
  const auto topic = image_->FindTopic(tp.topic);
  const auto index = static_cast<std::size_t>(tp.partition.value());
  return topic != nullptr && index < topic->partitions.size() ? &topic->partitions[index] : nullptr;
}

std::vector<ClusterReader::LeaderRequest> ClusterReader::SplitByLeader(
    const PartitionSet& partitions) const {
  std::map<BrokerId, std::vector<const TopicPartition*>> by_leader;
  for (const TopicPartition& tp : partitions) {
    const PartitionImage* const partition = FindPartition(tp);
    if (partition != nullptr && partition->leader >= BrokerId(0)) {
      by_leader[partition->leader].push_back(&tp);
    }
  }
  std::vector<LeaderRequest> requests;
  for (const auto& [leader, led] : by_leader) {
    for (std::size_t i = 0; i < led.size(); ++i) {
      if (i % kPartitionsPerRequestMax == 0) requests.push_back({.leader = leader});
      requests.back().topics[led[i]->topic].push_back(led[i]->partition.value());
    }
  }
  return requests;
}

PartitionNumbers ClusterReader::ListOffsets(const PartitionSet& partitions, TimestampMs timestamp,
                                            std::int8_t isolation_level) {
  PartitionNumbers offsets;
  for (const auto& [leader, topics] : SplitByLeader(partitions)) {
    protocol::ListOffsetsRequest message;
    message.replica_id = -1;
    message.isolation_level = isolation_level;
    for (const auto& [name, indexes] : topics) {
      auto& topic = message.topics.emplace_back();
      topic.name = name;
      for (const std::int32_t index : indexes) {
        topic.partitions.push_back({.partition_index = index, .timestamp = timestamp});
      }
    }
    const auto response = Call<protocol::ListOffsetsResponse>(leader, message);
    if (!response) continue;
    for (const auto& topic : response->topics) {
      for (const auto& partition : topic.partitions) {
        if (partition.error_code != 0) continue;
        offsets[{topic.name, PartitionId(partition.partition_index)}] = partition.offset;
      }
    }
  }
  return offsets;
}

std::map<TopicPartition, LogBounds> ClusterReader::Bounds(const PartitionSet& partitions) {
  constexpr TimestampMs kEarliestOffset = -2;
  constexpr TimestampMs kLatestOffset = -1;
  // In this order, so that an append in between does not look like an open transaction.
  const PartitionNumbers starts = ListOffsets(partitions, kEarliestOffset, kReadUncommitted);
  const PartitionNumbers ends = ListOffsets(partitions, kLatestOffset, kReadUncommitted);
  const PartitionNumbers stables = ListOffsets(partitions, kLatestOffset, kReadCommitted);
  std::map<TopicPartition, LogBounds> bounds;
  for (const auto& [tp, end] : ends) {
    const auto start = ValueAt(starts, tp);
    const auto stable = ValueAt(stables, tp);
    if (start && stable) bounds[tp] = {std::min(*start, end), std::min(*stable, end), end};
  }
  return bounds;
}

PartitionNumbers ClusterReader::Sizes(const PartitionSet& partitions) {
  PartitionNumbers sizes;
  if (!request_.access.AllowsCluster(AclOperation::kDescribe)) return sizes;
  for (const auto& [leader, topics] : SplitByLeader(partitions)) {
    protocol::DescribeLogDirsRequest message;
    for (const auto& [name, indexes] : topics) message.topics->push_back({name, indexes});
    const auto response = Call<protocol::DescribeLogDirsResponse>(leader, message);
    if (!response) continue;
    for (const auto& directory : response->results) {
      for (const auto& topic : directory.topics) {
        for (const auto& partition : topic.partitions) {
          if (partition.is_future_key) continue;
          sizes[{topic.name, PartitionId(partition.partition_index)}] = partition.partition_size;
        }
      }
    }
  }
  return sizes;
}

std::optional<ProbedBatch> ClusterReader::BatchAt(const TopicPartition& tp, const LogBounds& log,
                                                  std::int64_t offset) {
  if (!request_.access.AllowsTopic(AclOperation::kRead, tp.topic)) return std::nullopt;
  // A local read copies nothing, and does not count as the topic's traffic.
  const PartitionPtr local = request_.broker.partitions().Find(tp.topic, tp.partition);
  if (local == nullptr) return FetchBatch(tp, log, offset);
  const auto header = ReadBatchHeader(*local->log, Offset(offset), local->log->offsets());
  if (!header) return std::nullopt;
  return ProbedBatch{*header, engine::IsAbortedBatch(*local->log, *header)};
}

std::optional<ProbedBatch> ClusterReader::FetchBatch(const TopicPartition& tp, const LogBounds& log,
                                                     std::int64_t offset) {
  constexpr std::int16_t kVersionWithNames = 12;
  protocol::FetchRequest message;
  message.isolation_level = offset < log.last_stable ? kReadCommitted : kReadUncommitted;
  auto& topic = message.topics.emplace_back();
  topic.topic = tp.topic;
  auto& partition = topic.partitions.emplace_back();
  partition.partition = tp.partition.value();
  partition.fetch_offset = offset;
  partition.partition_max_bytes = 1;  // the first batch is returned regardless
  const PartitionImage* const known = FindPartition(tp);
  if (known == nullptr) return std::nullopt;
  const auto response = Call<protocol::FetchResponse>(known->leader, message, kVersionWithNames);
  if (!response || response->responses.empty()) return std::nullopt;
  const auto& partitions = response->responses.front().partitions;
  if (partitions.empty() || !partitions.front().records) return std::nullopt;
  const SharedBytes bytes = partitions.front().records->Contiguous();
  const auto batch = records::RecordBatchView::Parse(bytes.view());
  if (!batch) return std::nullopt;
  const records::BatchHeader& header = batch->header();
  const auto& aborted = partitions.front().aborted_transactions;
  const auto contains_batch = [&header](const auto& transaction) {
    return transaction.producer_id == header.producer_id.value() &&
           transaction.first_offset <= header.base_offset.value();
  };
  return ProbedBatch{header, aborted && std::ranges::any_of(*aborted, contains_batch)};
}

PartitionSet PartitionsOf(const TopicImage& topic) {
  PartitionSet partitions;
  for (std::int32_t i = 0; std::cmp_less(i, topic.partitions.size()); ++i) {
    partitions.insert(partitions.end(), {topic.name, PartitionId(i)});
  }
  return partitions;
}

}  // namespace gneiss::server::console
