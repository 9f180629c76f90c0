// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/overview/cluster_reader.h"

#include <algorithm>
#include <utility>

#include "protocol/base/topic_entry.h"
#include "protocol/messages/describe_log_dirs.h"
#include "server/admin/console/json_api.h"
#include "server/admin/metrics/group_lag.h"
#include "server/base/isolation_level.h"
#include "server/metadata/metadata_source.h"
#include "server/net/client/calls/fetch.h"
#include "server/net/client/calls/list_offsets.h"
#include "server/registry/service/registry_config.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server::console {
namespace {

// Keeps each request's turn on an event loop short.
constexpr std::size_t kPartitionsPerRequestMax = 500;

}  // namespace

ClusterReader::ClusterReader(const ConsoleRequest& request)
    : request_(request), image_(request.broker.metadata().image()) {}

client::Route ClusterReader::To(BrokerId broker) {
  return client::Route([this, broker](const auto& request, const auto& decode) -> Status {
    if (failed_.contains(broker)) return std::unexpected(failed_.at(broker));
    Status sent = request_.kafka.To(broker).Exchange(request, decode);
    if (sent || sent.error().code == Errc::kUnsupportedVersion) return sent;
    if (sent.error().code == Errc::kResourceExhausted) status_ = sent;
    failed_.emplace(broker, sent.error());
    return sent;
  });
}

std::vector<BrokerId> ClusterReader::LiveBrokers() const {
  std::vector<BrokerId> live{request_.broker.config().node_id};
  for (const auto& [id, broker] : image_->brokers()) {
    if (!broker.fenced && id != live.front()) live.push_back(id);
  }
  return live;
}

bool ClusterReader::HidesTopics() const {
  return !std::ranges::all_of(image_->topics(), [this](const auto& entry) {
    return request_.access.AllowsTopic(AclOperation::kDescribe, entry.first);
  });
}

Result<std::shared_ptr<const TopicImage>> ClusterReader::FindTopic(const std::string& name) const {
  if (!request_.access.MayTopic(AclOperation::kDescribe, name)) {
    return KafkaFailure(protocol::ErrorCode::kTopicAuthorizationFailed, "topic " + name);
  }
  if (auto topic = image_->FindTopic(name)) return topic;
  return KafkaFailure(protocol::ErrorCode::kUnknownTopicOrPartition, "topic " + name);
}

bool ClusterReader::IsProtected(const std::string& topic) const {
  // Also where the registry is off: it may be on at another broker.
  const Result<RegistryConfig> registry =
      ReadRegistryConfig(request_.broker.config().static_values);
  return IsInternalTopic(topic) || (registry && registry->topic == topic);
}

Result<std::shared_ptr<const TopicImage>> ClusterReader::TopicToChange(
    AclOperation operation, const boost::json::value& id) const {
  using enum protocol::ErrorCode;
  const std::string& name = request_.http.path_parameters.at("topic");
  if (!request_.access.MayTopic(operation, name))
    return KafkaFailure(kTopicAuthorizationFailed, "topic " + name);
  auto topic = image_->FindTopic(name);
  if (topic == nullptr) return KafkaFailure(kUnknownTopicOrPartition, "topic " + name);
  if (IsProtected(name))
    return Fail(Errc::kInvalidArgument,
                "the console does not change " + name + ", which holds the brokers' own state");
  if (!id.is_null() && id != boost::json::value(topic->id.ToString()))
    return Fail(Errc::kAlreadyExists,
                "topic " + name + " has another id; it was deleted and created again");
  return topic;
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
      requests.back().partitions.push_back(*led[i]);
    }
  }
  return requests;
}

PartitionNumbers ClusterReader::ListOffsets(const PartitionSet& partitions, TimestampMs timestamp,
                                            std::int8_t isolation_level) {
  PartitionNumbers offsets;
  for (const auto& [leader, led] : SplitByLeader(partitions)) {
    client::ListOffsets call{.isolation_level = isolation_level};
    for (const TopicPartition& tp : led) call.partitions.push_back({tp, timestamp});
    const auto listed = To(leader).Call(call);
    for (std::size_t i = 0; listed && i < led.size(); ++i) {
      if ((*listed)[i].error_code == 0) offsets[led[i]] = (*listed)[i].offset;
    }
  }
  return offsets;
}

std::map<TopicPartition, LogBounds> ClusterReader::Bounds(const PartitionSet& partitions) {
  // In this order, so that an append in between does not look like an open transaction.
  const PartitionNumbers starts = ListOffsets(partitions, client::kEarliest, kReadUncommitted);
  const PartitionNumbers ends = ListOffsets(partitions, client::kLatest, kReadUncommitted);
  const PartitionNumbers stables = ListOffsets(partitions, client::kLatest, kReadCommitted);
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
  for (const auto& [leader, led] : SplitByLeader(partitions)) {
    protocol::DescribeLogDirsRequest message;
    for (const TopicPartition& tp : led) {
      EntryFor(*message.topics, tp.topic,
               &protocol::DescribeLogDirsRequest::DescribableLogDirTopic::topic)
          .partitions.push_back(tp.partition.value());
    }
    const auto response = To(leader).Call<protocol::DescribeLogDirsResponse>(message);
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
  if (local == nullptr || Offset(offset) < local->log->offsets().local_start)
    return FetchBatch(tp, log, offset);
  const auto header = ReadBatchHeader(*local->log, Offset(offset), local->log->offsets());
  if (!header) return std::nullopt;
  return ProbedBatch{*header, engine::IsAbortedBatch(*local->log, {}, *header)};
}

std::optional<ProbedBatch> ClusterReader::FetchBatch(const TopicPartition& tp, const LogBounds& log,
                                                     std::int64_t offset) {
  const PartitionImage* const known = FindPartition(tp);
  if (known == nullptr) return std::nullopt;
  const auto reply =
      To(known->leader)
          .Call(client::Fetch{
              .partitions = {{tp, Offset(offset)}},
              .isolation_level = offset < log.last_stable ? kReadCommitted : kReadUncommitted,
              .partition_bytes_max = 1});
  if (!reply) return std::nullopt;
  client::FetchedBatches fetched = client::BatchesOf(reply->partitions[0]);
  const auto batch = records::RecordBatchView::Parse(fetched.bytes.view());
  if (!batch) return std::nullopt;
  return ProbedBatch{batch->header(), fetched.aborted.IsAborted(batch->header())};
}

PartitionSet PartitionsOf(const TopicImage& topic) {
  PartitionSet partitions;
  for (std::int32_t i = 0; std::cmp_less(i, topic.partitions.size()); ++i) {
    partitions.insert(partitions.end(), {topic.name, PartitionId(i)});
  }
  return partitions;
}

}  // namespace gneiss::server::console
