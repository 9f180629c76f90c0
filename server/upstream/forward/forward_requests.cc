// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/forward/forward_requests.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

#include "protocol/messages/create_topics.h"
#include "protocol/messages/describe_producers.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/list_offsets.h"
#include "protocol/messages/produce.h"
#include "server/base/text.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;
using protocol::ErrorCodeFromWire;

constexpr std::int16_t kLastVersionByTopicName = 12;  // of Produce and Fetch
constexpr std::int32_t kForwardTimeoutMs = 20'000;    // below kUpstreamTimeout
constexpr std::int32_t kSearchPartitionBytes = 1 << 20, kSearchResponseBytes = 4 << 20;

// Maps upstream partitions to their positions in a list of partitions.
class RequestIndex {
 public:
  explicit RequestIndex(const ForwardedPartitions& partitions) {
    for (std::size_t i = 0; i < partitions.size(); ++i) {
      topics_[partitions[i]->local->tp.topic][partitions[i]->cursor().upstream_partition.value()] =
          i;
    }
  }

  const auto& topics() const { return topics_; }
  std::optional<std::size_t> Find(const std::string& name, std::int32_t partition) const {
    const auto topic = topics_.find(name);
    if (topic == topics_.end() || !topic->second.contains(partition)) return std::nullopt;
    return topic->second.at(partition);
  }

 private:
  std::map<std::string, std::map<std::int32_t, std::size_t>> topics_;
};

protocol::FetchRequest MakeSearchFetch(const ForwardedPartitions& partitions,
                                       const RequestIndex& index) {
  protocol::FetchRequest request;
  request.max_bytes = kSearchResponseBytes;
  for (const auto& [name, positions] : index.topics()) {
    auto& topic = request.topics.emplace_back();
    topic.topic = name;
    for (const auto& [id, i] : positions) {
      auto& partition = topic.partitions.emplace_back();
      partition.partition = id;
      partition.fetch_offset = partitions[i]->cursor().floor.value();
      partition.partition_max_bytes = kSearchPartitionBytes;
    }
  }
  return request;
}

}  // namespace

void ForwardRequests::OnError(const ForwardedPartition& partition, std::string_view api,
                              ErrorCode error) {
  if (error == ErrorCode::kNone) return;
  client_.RequestRefresh(partition.local->tp.topic);
  // The connection logs its own errors, and a change of the leader is over within a second.
  if (error == ErrorCode::kNetworkException || partition.stop ||
      partition.backoff.delay() < std::chrono::seconds(1))
    return;
  LOG_EVERY_T(WARNING, 60) << "upstream: forwarding is being retried; check the upstream "
                              "partition's leader and ISR partition="
                           << partition.local->tp << " request=" << api
                           << " error=" << ToString(error);
}

std::vector<ArrivalCheck> ForwardRequests::CheckArrival(const ForwardedPartitions& partitions) {
  std::vector<ArrivalCheck> checks(partitions.size());
  const auto sequences = DescribeSequences(partitions);
  if (!sequences) return checks;
  ForwardedPartitions searched;
  std::vector<std::size_t> positions;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    if ((*sequences)[i] >= 0 && (*sequences)[i] == partitions[i]->cursor().sequence - 1) {
      checks[i].arrival = Arrival::kAbsent;
    } else {
      searched.push_back(partitions[i]);
      positions.push_back(i);
    }
  }
  if (searched.empty()) return checks;
  const std::vector<ArrivalCheck> results = SearchFromFloors(searched);
  for (std::size_t k = 0; k < searched.size(); ++k) {
    // Then it is above the high watermark, and a repeat waits for its replication.
    const bool is_hidden = results[k].arrival == Arrival::kAbsent &&
                           (*sequences)[positions[k]] >= searched[k]->cursor().sequence;
    checks[positions[k]] = is_hidden ? ArrivalCheck{.arrival = Arrival::kUnknown} : results[k];
  }
  return checks;
}

Result<std::vector<std::int32_t>> ForwardRequests::DescribeSequences(
    const ForwardedPartitions& partitions) {
  std::vector<std::int32_t> sequences(partitions.size(), -1);
  const RequestIndex index(partitions);
  protocol::DescribeProducersRequest request;
  for (const auto& [name, positions] : index.topics()) {
    auto& topic = request.topics.emplace_back();
    topic.name = name;
    for (const auto& [id, i] : positions) topic.partition_indexes.push_back(id);
  }
  const auto response = connection_.Call<protocol::DescribeProducersResponse>(request);
  if (!response) {
    if (response.error().code == Errc::kUnsupportedVersion) return sequences;  // before Kafka 2.8
    for (const auto& [name, positions] : index.topics()) client_.RequestRefresh(name);
    return std::unexpected(response.error());
  }
  for (const auto& topic : response->topics) {
    for (const auto& partition : topic.partitions) {
      const auto i = index.Find(topic.name, partition.partition_index);
      if (!i || partition.error_code != 0) continue;
      for (const auto& producer : partition.active_producers) {
        if (ProducerId(producer.producer_id) == partitions[*i]->cursor().producer_id)
          sequences[*i] = producer.last_sequence;
      }
    }
  }
  return sequences;
}

std::vector<ArrivalCheck> ForwardRequests::SearchFromFloors(const ForwardedPartitions& partitions) {
  std::vector<ArrivalCheck> checks(partitions.size());
  std::vector<ErrorCode> errors(partitions.size(), ErrorCode::kNetworkException);
  const RequestIndex index(partitions);
  const auto response = connection_
                            .Call<protocol::FetchResponse>(MakeSearchFetch(partitions, index),
                                                           kLastVersionByTopicName)
                            .value_or(protocol::FetchResponse());
  for (const auto& topic : response.responses) {
    for (const auto& partition : topic.partitions) {
      const auto i = index.Find(topic.topic, partition.partition_index);
      if (!i) continue;
      const ErrorCode error = errors[*i] = ErrorCodeFromWire(partition.error_code);
      if (error == ErrorCode::kNone) {
        const SharedBytes fetched =
            partition.records ? partition.records->Contiguous() : SharedBytes();
        checks[*i] = SearchFetched(partitions[*i]->cursor(), fetched.view(),
                                   Offset(partition.high_watermark));
      } else if (error == ErrorCode::kOffsetOutOfRange || error == ErrorCode::kCorruptMessage) {
        checks[*i].arrival = Arrival::kUnknown;
      } else if (error == ErrorCode::kTopicAuthorizationFailed) {
        checks[*i].arrival = Arrival::kUnknown;
        client_.problems().Report(
            "search of topic " + topic.topic,
            "cannot check whether unacknowledged records of topic " + topic.topic +
                " have arrived, so they may arrive twice: grant Read on it upstream");
      }
    }
  }
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    if (checks[i].arrival == Arrival::kUnchecked) OnError(*partitions[i], "Fetch", errors[i]);
  }
  return checks;
}

std::vector<ForwardResponse> ForwardRequests::ListEndOffsets(
    const ForwardedPartitions& partitions) {
  constexpr std::int64_t kLatest = -1;
  const RequestIndex index(partitions);
  protocol::ListOffsetsRequest request;
  request.replica_id = -1;
  request.timeout_ms = kForwardTimeoutMs;
  for (const auto& [name, positions] : index.topics()) {
    auto& topic = request.topics.emplace_back();
    topic.name = name;
    for (const auto& [id, i] : positions) {
      auto& partition = topic.partitions.emplace_back();
      partition.partition_index = id;
      partition.timestamp = kLatest;
    }
  }
  const auto response = connection_.Call<protocol::ListOffsetsResponse>(request).value_or(
      protocol::ListOffsetsResponse());
  std::vector<ForwardResponse> results(partitions.size());
  for (const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions) {
      if (const auto i = index.Find(topic.name, partition.partition_index))
        results[*i] = {ErrorCodeFromWire(partition.error_code), Offset(partition.offset)};
    }
  }
  for (std::size_t i = 0; i < partitions.size(); ++i)
    OnError(*partitions[i], "ListOffsets", results[i].error);
  return results;
}

std::vector<ForwardResponse> ForwardRequests::Produce(const ForwardedPartitions& partitions,
                                                      const std::vector<SharedBytes>& batches) {
  const RequestIndex index(partitions);
  protocol::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = kForwardTimeoutMs;
  for (const auto& [name, positions] : index.topics()) {
    auto& topic = request.topic_data.emplace_back();
    topic.name = name;
    for (const auto& [id, i] : positions) {
      auto& partition = topic.partition_data.emplace_back();
      partition.index = id;
      partition.records = wire::Records(batches[i]);
    }
  }
  const auto response =
      connection_.Call<protocol::ProduceResponse>(request, kLastVersionByTopicName)
          .value_or(protocol::ProduceResponse());
  std::vector<ForwardResponse> results(partitions.size());
  for (const auto& topic : response.responses) {
    for (const auto& partition : topic.partition_responses) {
      if (const auto i = index.Find(topic.name, partition.index)) {
        results[*i] = {ErrorCodeFromWire(partition.error_code), Offset(partition.base_offset),
                       partition.error_message.value_or("")};
      }
    }
  }
  for (std::size_t i = 0; i < partitions.size(); ++i)
    OnError(*partitions[i], "Produce", results[i].error);
  return results;
}

std::map<std::string, ForwardStop> CreateForwardTopics(
    UpstreamClient& client, const std::map<std::string, std::int32_t>& topics) {
  constexpr std::int16_t kFirstVersionWithDefaults = 4;  // Kafka 2.4
  const auto connection = client.Borrow(client.controller());
  const auto version = connection->VersionOf<protocol::CreateTopicsRequest>();
  if (!version) return {};
  const auto replicas =
      static_cast<std::int16_t>(std::clamp<std::size_t>(client.brokers().size(), 1, 3));
  protocol::CreateTopicsRequest request;
  request.timeout_ms = kForwardTimeoutMs;
  for (const auto& [name, count] : topics) {
    auto& topic = request.topics.emplace_back();
    topic.name = name;
    topic.num_partitions = count;
    topic.replication_factor = *version >= kFirstVersionWithDefaults ? std::int16_t{-1} : replicas;
  }
  const auto response = connection->Call<protocol::CreateTopicsResponse>(request).value_or(
      protocol::CreateTopicsResponse());
  std::map<std::string, ForwardStop> refused;
  for (const auto& topic : response.topics) {
    const ErrorCode error = ErrorCodeFromWire(topic.error_code);
    if (error == ErrorCode::kNone || error == ErrorCode::kTopicAlreadyExists ||
        error == ErrorCode::kNotController || error == ErrorCode::kRequestTimedOut)
      continue;
    refused[topic.name] = {"topic_missing",
                           "cannot create the topic upstream: " + std::string(ToString(error)) +
                               " (" + Quotable(topic.error_message.value_or("")) +
                               "); create it there, or grant Create"};
  }
  return refused;
}

}  // namespace gneiss::server
