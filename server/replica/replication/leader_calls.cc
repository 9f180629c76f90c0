// SPDX-License-Identifier: Apache-2.0
#include "server/replica/replication/leader_calls.h"

#include <algorithm>
#include <iterator>
#include <optional>

#include "protocol/messages/fetch.h"
#include "protocol/messages/gneiss/fetch_write_batches.h"

namespace gneiss::server {

using protocol::FetchRequest;
using protocol::FetchResponse;
using protocol::FetchWriteBatchesRequest;
using protocol::FetchWriteBatchesResponse;

namespace {

constexpr std::int16_t kFirstVersionWithTopicIds = 13;
constexpr std::int16_t kFirstVersionWithReplicaState = 15;

// The entry of a topic in a request; partitions of one topic come one after the other.
template <class Topic>
Topic& TopicOf(std::vector<Topic>& topics, const Uuid& id) {
  if (topics.empty() || topics.back().topic_id != id) topics.emplace_back().topic_id = id;
  return topics.back();
}

FetchRequest MakeFetch(std::int16_t version, const FetchTerms& terms,
                       const LinkSession::Request& session) {
  FetchRequest request;
  if (version < kFirstVersionWithReplicaState) {
    request.replica_id = terms.own_id.value();
  } else {
    request.replica_state = {terms.own_id.value(), terms.broker_epoch};
  }
  request.max_wait_ms = static_cast<std::int32_t>(terms.wait.count());
  request.min_bytes = terms.settings.bytes_min;
  request.max_bytes = terms.settings.bytes_max;
  request.session_id = session.id;
  request.session_epoch = session.epoch;
  for (const LinkSession::Named& named : session.named) {
    auto& partition = TopicOf(request.topics, named.key.topic_id).partitions.emplace_back();
    const FollowerState::Position& position = named.wanted.position;
    partition.partition = named.key.partition.value();
    partition.current_leader_epoch = named.wanted.leader_epoch.value();
    partition.fetch_offset = position.offset.value();
    partition.last_fetched_epoch = position.last_epoch.value();
    partition.log_start_offset = position.log_start.value();
    partition.high_watermark = position.high_watermark.value();
    partition.partition_max_bytes = terms.settings.partition_bytes_max;
  }
  for (const PartitionKey& key : session.forgotten) {
    TopicOf(request.forgotten_topics_data, key.topic_id)
        .partitions.push_back(key.partition.value());
  }
  return request;
}

FetchWriteBatchesRequest MakeFetchWriteBatches(const FetchTerms& terms,
                                               const LinkSession::Request& session) {
  FetchWriteBatchesRequest request;
  request.replica_id = terms.own_id.value();
  request.replica_epoch = terms.broker_epoch;
  request.session_id = session.id;
  request.session_epoch = session.epoch;
  request.max_wait_ms = static_cast<std::int32_t>(terms.wait.count());
  request.max_bytes = terms.settings.bytes_max;
  request.answer_lost = session.answer_lost;
  for (const LinkSession::Named& named : session.named) {
    const FollowerState::Position& position = named.wanted.position;
    request.partitions.push_back({.slot = named.slot,
                                  .topic_id = named.key.topic_id,
                                  .partition = named.key.partition.value(),
                                  .leader_epoch = named.wanted.leader_epoch.value(),
                                  .fetch_offset = position.offset.value(),
                                  .last_fetched_epoch = position.last_epoch.value(),
                                  .log_start_offset = position.log_start.value(),
                                  .high_watermark = position.high_watermark.value(),
                                  .max_bytes = terms.settings.partition_bytes_max});
  }
  for (const PartitionKey& key : session.forgotten) {
    request.forgotten_partitions.push_back({key.topic_id, key.partition.value()});
  }
  return request;
}

// What both messages say of a partition by the same names.
template <class Partition>
LeaderAnswer ReadAnswer(const Partition& partition) {
  LeaderAnswer answer{.error = protocol::ErrorCodeFromWire(partition.error_code),
                      .high_watermark = Offset(partition.high_watermark),
                      .log_start = Offset(partition.log_start_offset)};
  if (partition.diverging_epoch.end_offset >= 0) {
    answer.diverging = {LeaderEpoch(partition.diverging_epoch.epoch),
                        Offset(partition.diverging_epoch.end_offset)};
  }
  return answer;
}

}  // namespace

Result<LeaderAnswers> CallFetch(PeerConnection& leader, const FetchTerms& terms,
                                const LinkSession::Request& request) {
  GNEISS_ASSIGN_OR_RETURN(const std::int16_t version, leader.VersionOf<FetchRequest>());
  if (version < kFirstVersionWithTopicIds) {
    return Fail(Errc::kUnsupportedVersion, "it does not support topic ids");
  }
  GNEISS_ASSIGN_OR_RETURN(const FetchResponse response,
                          leader.Call<FetchResponse>(MakeFetch(version, terms, request)));
  LeaderAnswers answers{.error = protocol::ErrorCodeFromWire(response.error_code),
                        .session_id = response.session_id};
  for (const FetchResponse::FetchableTopicResponse& topic : response.responses) {
    for (const FetchResponse::PartitionData& partition : topic.partitions) {
      LeaderAnswer answer = ReadAnswer(partition);
      if (partition.records) answer.records = partition.records->Contiguous();
      if (!answer.records.empty()) {
        answers.bytes += answer.records.size();
        answers.frame = answer.records.owner();
      }
      answers.partitions.emplace_back(
          PartitionKey{topic.topic_id, PartitionId(partition.partition_index)}, std::move(answer));
    }
  }
  return answers;
}

Result<LeaderAnswers> CallFetchWriteBatches(PeerConnection& leader, const FetchTerms& terms,
                                            const LinkSession::Request& request,
                                            const LinkSession& session) {
  GNEISS_ASSIGN_OR_RETURN(
      const FetchWriteBatchesResponse response,
      leader.Call<FetchWriteBatchesResponse>(MakeFetchWriteBatches(terms, request)));
  LeaderAnswers answers{.error = protocol::ErrorCodeFromWire(response.error_code),
                        .session_id = response.session_id};
  if (answers.error != protocol::ErrorCode::kNone) return answers;
  if (response.session_epoch != request.epoch) {
    return Fail(Errc::kCorrupt, "the response is for another request");
  }
  const SharedBytes write_batch = response.write_batch.Contiguous();
  answers.bytes = write_batch.size();
  answers.frame = write_batch.owner();
  GNEISS_ASSIGN_OR_RETURN(std::vector<engine::ShippedBatch> shipped,
                          engine::UnpackShippedBatches(write_batch));
  auto next = shipped.begin();
  for (const FetchWriteBatchesResponse::ToldPartition& partition : response.partitions) {
    const PartitionKey* const key = session.Find(partition.slot);
    if (key == nullptr) {
      return Fail(Errc::kCorrupt, "the response has a partition that was not requested");
    }
    const auto end = std::find_if(next, shipped.end(), [&](const engine::ShippedBatch& batch) {
      return batch.slot != partition.slot;
    });
    LeaderAnswer answer = ReadAnswer(partition);
    answer.has_gaps = partition.has_gaps;
    if (const auto& [now, time, lag_ms] = partition.arrival; now >= 0) {
      // If this broker's clock is ahead of the leader's, that must not add to their age.
      const std::int64_t ahead_ms = std::max<std::int64_t>(Clock::System().WallMs() - now, 0);
      answer.arrival = {
          std::clamp<TimestampMs>(time, 0, now) + ahead_ms,
          std::clamp<std::int64_t>(lag_ms, 0, engine::Arrival::kUnknownLag) + ahead_ms};
    }
    answer.shipped.assign(std::make_move_iterator(next), std::make_move_iterator(end));
    next = end;
    answers.partitions.emplace_back(*key, std::move(answer));
  }
  if (next != shipped.end()) {
    return Fail(Errc::kCorrupt, "the response has records of a partition that it does not list");
  }
  return answers;
}

}  // namespace gneiss::server
