// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/forward/forward_requests.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

#include "protocol/messages/describe_producers.h"
#include "server/base/text.h"
#include "server/config/config_schema.h"
#include "server/config/protective_settings.h"
#include "server/net/client/calls/create_topics.h"
#include "server/net/client/calls/fetch.h"
#include "server/net/client/calls/list_offsets.h"
#include "server/net/client/calls/produce.h"
#include "server/net/client/retry.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;
using protocol::ErrorCodeFromWire;

constexpr std::int32_t kForwardTimeoutMs = 20'000;  // below kUpstreamTimeout
constexpr std::int32_t kSearchPartitionBytes = 1 << 20, kSearchResponseBytes = 4 << 20;

TopicPartition TargetOf(const ForwardedPartition& partition) {
  DCHECK_GE(partition.cursor().upstream_partition, PartitionId(0));
  return {partition.local->tp.topic, partition.cursor().upstream_partition};
}

// Without a response every partition has kNotInResponse, whose outcome is unknown.
template <client::TypedCall Call>
Call::Reply ReplyTo(const Call& call, client::Channel& broker) {
  Result<typename Call::Reply> reply = broker.Call(call);
  return reply ? std::move(*reply) : call.Read({}, client::kAnyVersion);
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
  struct Target {
    TopicPartition tp;
  };
  std::vector<Target> targets;
  for (const ForwardedPartition* partition : partitions) targets.push_back({TargetOf(*partition)});
  protocol::DescribeProducersRequest request;
  for (const Target* target : client::SortedByTopic(targets)) {
    EntryFor(request.topics, target->tp.topic)
        .partition_indexes.push_back(target->tp.partition.value());
  }
  auto response = connection_.Call<protocol::DescribeProducersResponse>(request);
  if (!response) {
    if (response.error().code == Errc::kUnsupportedVersion) return sequences;  // before Kafka 2.8
    for (const auto& topic : request.topics) client_.RequestRefresh(topic.name);
    return std::unexpected(response.error());
  }
  const auto described = client::InOrderOf(
      targets, response->topics, &protocol::DescribeProducersResponse::TopicResponse::partitions);
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    if (described[i].error_code != 0) continue;
    for (const auto& producer : described[i].active_producers) {
      if (ProducerId(producer.producer_id) == partitions[i]->cursor().producer_id)
        sequences[i] = producer.last_sequence;
    }
  }
  return sequences;
}

std::vector<ArrivalCheck> ForwardRequests::SearchFromFloors(const ForwardedPartitions& partitions) {
  std::vector<ArrivalCheck> checks(partitions.size());
  client::Fetch call{.partition_bytes_max = kSearchPartitionBytes,
                     .bytes_max = kSearchResponseBytes};
  for (const auto* one : partitions)
    call.partitions.push_back({TargetOf(*one), one->cursor().floor});
  const auto fetched = ReplyTo(call, connection_).partitions;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    const ErrorCode error = ErrorCodeFromWire(fetched[i].error_code);
    const std::string& topic = call.partitions[i].tp.topic;
    if (error == ErrorCode::kNone) {
      checks[i] = SearchFetched(partitions[i]->cursor(), client::BatchesOf(fetched[i]).bytes.view(),
                                Offset(fetched[i].high_watermark));
    } else if (error == ErrorCode::kOffsetOutOfRange || error == ErrorCode::kCorruptMessage) {
      checks[i].arrival = Arrival::kUnknown;
    } else if (error == ErrorCode::kTopicAuthorizationFailed) {
      checks[i].arrival = Arrival::kUnknown;
      client_.problems().Report(
          "search of topic " + topic,
          "cannot check whether unacknowledged records of topic " + topic +
              " have arrived, so they may arrive twice: grant Read on it upstream");
    } else {
      OnError(*partitions[i], "Fetch", error);
    }
  }
  return checks;
}

std::vector<ForwardResponse> ForwardRequests::ListEndOffsets(
    const ForwardedPartitions& partitions) {
  client::ListOffsets call{.timeout_ms = kForwardTimeoutMs};
  for (const auto* one : partitions) call.partitions.push_back({TargetOf(*one)});
  std::vector<ForwardResponse> results;
  for (const auto& listed : ReplyTo(call, connection_)) {
    const ErrorCode error = ErrorCodeFromWire(listed.error_code);
    OnError(*partitions[results.size()], "ListOffsets", error);
    results.push_back({error, Offset(listed.offset)});
  }
  return results;
}

std::vector<ForwardResponse> ForwardRequests::Produce(const ForwardedPartitions& partitions,
                                                      const std::vector<SharedBytes>& batches) {
  CHECK_EQ(partitions.size(), batches.size());
  const auto bytes_max = static_cast<std::size_t>(client_.config().request_bytes_max);
  // What may make upstream close the connection goes last and alone, so that it fails no others.
  std::vector<ProduceCall> shared, alone;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    const std::size_t bytes = batches[i].size() + kProduceOverheadMax;
    const bool is_alone = bytes > bytes_max || partitions[i]->lost_sends > 1;
    std::vector<ProduceCall>& calls = is_alone ? alone : shared;
    if (is_alone || calls.empty() || calls.back().bytes + bytes > bytes_max)
      calls.push_back({.call = {.timeout_ms = kForwardTimeoutMs}});
    calls.back().call.partitions.push_back({TargetOf(*partitions[i]), batches[i]});
    calls.back().positions.push_back(i);
    calls.back().bytes += bytes;
  }
  std::vector<ForwardResponse> results(partitions.size());
  Pipeline(shared, results);
  for (const ProduceCall& call : alone) {
    if (!connection_.Connect()) break;
    connection_.ExpectRefusal();
    Pipeline({&call, 1}, results);
  }
  for (std::size_t i = 0; i < partitions.size(); ++i)
    OnError(*partitions[i], "Produce", results[i].error);
  return results;
}

void ForwardRequests::Pipeline(std::span<const ProduceCall> calls,
                               std::vector<ForwardResponse>& results) {
  constexpr std::size_t kInFlightMax = 16;
  const auto fail = [&](const ProduceCall& call, const Error& error) {
    for (const std::size_t position : call.positions)
      results[position].is_cut_off = error.code != Errc::kTimedOut;
    connection_.Close();
  };
  auto unsent = calls.begin();
  for (const ProduceCall& next : calls) {
    while (unsent != calls.end() && connection_.in_flight() < kInFlightMax &&
           !connection_.must_drain()) {
      if (!connection_.Connect()) return;
      if (const Status sent = connection_.Send(unsent->call); !sent) {
        for (const ProduceCall& call : std::span(&next, &*unsent + 1)) fail(call, sent.error());
        return;
      }
      ++unsent;
    }
    const auto reply = connection_.Receive(next.call);
    if (!reply) return fail(next, reply.error());
    for (std::size_t i = 0; i < next.positions.size(); ++i) {
      const auto& produced = reply->partitions[i];
      results[next.positions[i]] = {ErrorCodeFromWire(produced.error_code),
                                    Offset(produced.base_offset),
                                    produced.error_message.value_or("")};
    }
  }
}

std::map<std::string, ForwardStop> CreateForwardTopics(UpstreamClient& client,
                                                       const MetadataImage& image,
                                                       const std::vector<std::string>& topics) {
  const auto replicas =
      static_cast<std::int16_t>(std::clamp<std::size_t>(client.brokers().size(), 1, 3));
  client::CreateTopics call{.timeout_ms = kForwardTimeoutMs,
                            .fallback_replication_factor = replicas};
  for (const std::string& name : topics) {
    call.topics.push_back(
        {name, static_cast<std::int32_t>(image.FindTopic(name)->partitions.size())});
    for (const auto& [config, value] : image.Configs(ConfigResourceType::kTopic, name)) {
      const ConfigKey* const key = FindTopicKey(config);
      ConfigMap protective;
      if (key != nullptr && std::ranges::count(kRetentionSettings, key->broker_name) > 0)
        KeepMostProtective({{std::string(key->broker_name), value}}, protective);
      if (!protective.empty() || config == "max.message.bytes")
        call.topics.back().configs.push_back({config, value});
    }
  }
  std::map<std::string, ForwardStop> refused;
  for (const auto& topic : ReplyTo(call, *client.Borrow(client.controller()))) {
    const ErrorCode error = ErrorCodeFromWire(topic.error_code);
    // Other retriable errors can last, as THROTTLING_QUOTA_EXCEEDED does, and are reported.
    using enum ErrorCode;
    if (client::IsOneOf(error, {kNone, kTopicAlreadyExists, kNotController, kRequestTimedOut,
                                kNetworkException}))
      continue;
    refused[topic.name] = {"topic_missing",
                           "cannot create the topic upstream: " + std::string(ToString(error)) +
                               " (" + Quotable(topic.error_message.value_or("")) +
                               "); create it there, or grant Create"};
  }
  return refused;
}

}  // namespace gneiss::server
