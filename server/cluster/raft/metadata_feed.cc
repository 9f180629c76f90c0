// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/metadata_feed.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "server/metadata/metadata_records.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;
using protocol::FetchRequest;
using protocol::FetchResponse;
using protocol::FetchSnapshotRequest;
using protocol::FetchSnapshotResponse;

constexpr std::size_t kMetadataFetchersMax = 10'000;  // waiting fetches, and observers
constexpr std::int32_t kMetadataFetchWaitMsMax = 30'000;
constexpr TimestampMs kObserverSessionMs = 300'000;

template <class Request>
bool HasOnePartition(const Request& request) {
  return request.topics.size() == 1 && request.topics[0].partitions.size() == 1;
}

bool IsValidMetadataFetch(const FetchRequest& request) {
  if (!HasOnePartition(request)) return false;
  Uuid topic_id;
  topic_id.bytes.back() = 1;
  const auto& topic = request.topics[0];
  return (topic.topic == kMetadataTopic || topic.topic_id == topic_id) &&
         topic.partitions[0].partition == 0;
}

std::size_t FeedBytesMax(std::int32_t requested) {
  return std::min(static_cast<std::size_t>(std::max(requested, 0)), kRaftBatchBytesMax);
}

template <class Response>
Response FeedError(ErrorCode code) {
  Response response;
  response.error_code = ToWire(code);
  return response;
}

template <class Response, class Partition>
void AddCurrentLeader(const RaftDriver& driver, Response& response, Partition& partition) {
  const RaftLeader leader = driver.leader();
  partition.current_leader = {leader.id.value(), leader.epoch.value()};
  if (leader.id < BrokerId(0)) return;
  const HostPort address = driver.leader_address();
  auto& endpoint = response.node_endpoints.emplace_back();
  endpoint.node_id = leader.id.value();
  endpoint.host = address.host;
  endpoint.port = address.port;
}

}  // namespace

ErrorCode MetadataFeed::CheckLeader(std::int32_t epoch) const {
  const RaftLeader leader = driver_.leader();
  if (LeaderEpoch(epoch) < leader.epoch) return ErrorCode::kFencedLeaderEpoch;
  // Epoch 0: this node has no log, so it cannot tell.
  if (LeaderEpoch(epoch) > leader.epoch && leader.epoch > LeaderEpoch(0)) {
    return ErrorCode::kUnknownLeaderEpoch;
  }
  return leader.is_self ? ErrorCode::kNone : ErrorCode::kNotLeaderOrFollower;
}

void MetadataFeed::Fetch(FetchRequest request, RaftResponder<FetchResponse> respond) {
  if (driver_.IsOtherCluster(request.cluster_id)) {
    return respond(FeedError<FetchResponse>(ErrorCode::kInconsistentClusterId));
  }
  if (!IsValidMetadataFetch(request)) {
    return respond(FeedError<FetchResponse>(ErrorCode::kInvalidRequest));
  }
  if (waiting_.size() >= kMetadataFetchersMax) {
    return respond(FeedError<FetchResponse>(ErrorCode::kRequestTimedOut));
  }
  NoteObserver(request);
  const std::chrono::milliseconds wait(std::min(request.max_wait_ms, kMetadataFetchWaitMsMax));
  const std::int64_t ticks = (wait + kRaftTick - std::chrono::milliseconds(1)) / kRaftTick;
  waiting_.push_back({std::move(request), ticks, std::move(respond)});
}

// Each fetch waits for one confirmation only: on a slow disk, every write is another pause.
bool MetadataFeed::AwaitsConfirmation(WaitingFetch& fetch) const {
  const RaftReplica* const replica = driver_.replica();
  const auto index = replica == nullptr ? std::nullopt : replica->unconfirmed_index();
  if (!fetch.awaited_index) fetch.awaited_index = index;
  if (!index || replica->log().applied().index >= *fetch.awaited_index) fetch.awaited_index.reset();
  return fetch.awaited_index.has_value();
}

void MetadataFeed::CompleteFetches() {
  for (WaitingFetch& fetch : std::exchange(waiting_, {})) {
    std::optional<FetchResponse::PartitionData> partition =
        AwaitsConfirmation(fetch) ? std::nullopt : Read(fetch);
    if (!partition) {
      waiting_.push_back(std::move(fetch));
      continue;
    }
    FetchResponse response;
    AddCurrentLeader(driver_, response, *partition);
    auto& topic = response.responses.emplace_back();
    topic.topic = kMetadataTopic;
    topic.topic_id = fetch.request.topics[0].topic_id;
    topic.partitions.push_back(std::move(*partition));
    fetch.respond(std::move(response));
  }
}

std::optional<FetchResponse::PartitionData> MetadataFeed::Read(const WaitingFetch& fetch) const {
  const auto& wanted = fetch.request.topics[0].partitions[0];
  const bool is_valid = fetch.request.max_wait_ms >= 0 && wanted.fetch_offset >= 0 &&
                        wanted.last_fetched_epoch >= 0 &&
                        wanted.last_fetched_epoch <= wanted.current_leader_epoch;
  FetchResponse::PartitionData partition;
  partition.high_watermark = -1;
  partition.records.emplace();
  partition.error_code =
      ToWire(is_valid ? CheckLeader(wanted.current_leader_epoch) : ErrorCode::kInvalidRequest);
  if (partition.error_code != 0) return partition;

  const CommittedLog& log = driver_.replica()->log();
  const Offset offset(wanted.fetch_offset);
  partition.high_watermark = log.end_offset().value();
  partition.log_start_offset = log.start_offset().value();
  // Divergence comes first: given a snapshot, the broker would delete the topics that it lacks.
  if (const auto diverging = log.FindDivergence(offset, LeaderEpoch(wanted.last_fetched_epoch))) {
    partition.diverging_epoch = {diverging->epoch.value(), diverging->end_offset.value()};
  } else if (offset < log.start_offset()) {
    partition.snapshot_id = {log.snapshot().end_offset.value(), log.snapshot().epoch.value()};
  } else if (offset < log.end_offset()) {
    partition.records = log.Read(offset, FeedBytesMax(fetch.request.max_bytes));
  } else if (fetch.ticks_left > 0 && wanted.high_watermark >= partition.high_watermark) {
    return std::nullopt;
  }
  return partition;
}

FetchSnapshotResponse MetadataFeed::FetchSnapshot(const FetchSnapshotRequest& request) const {
  if (driver_.IsOtherCluster(request.cluster_id)) {
    return FeedError<FetchSnapshotResponse>(ErrorCode::kInconsistentClusterId);
  }
  if (!HasOnePartition(request))
    return FeedError<FetchSnapshotResponse>(ErrorCode::kInvalidRequest);
  const auto& wanted = request.topics[0].partitions[0];
  FetchSnapshotResponse response;
  auto& topic = response.topics.emplace_back();
  topic.name = request.topics[0].name;
  auto& partition = topic.partitions.emplace_back();
  partition.index = wanted.partition;
  AddCurrentLeader(driver_, response, partition);
  const bool is_known = topic.name == kMetadataTopic && wanted.partition == 0;
  partition.error_code = ToWire(is_known ? CheckLeader(wanted.current_leader_epoch)
                                         : ErrorCode::kUnknownTopicOrPartition);
  if (partition.error_code != 0) return response;

  const RaftSnapshot& snapshot = driver_.replica()->log().snapshot();
  if (snapshot.data.empty() || Offset(wanted.snapshot_id.end_offset) != snapshot.end_offset ||
      LeaderEpoch(wanted.snapshot_id.epoch) != snapshot.epoch) {
    partition.error_code = ToWire(ErrorCode::kSnapshotNotFound);
  } else if (wanted.position < 0 || std::cmp_greater_equal(wanted.position, snapshot.data.size())) {
    partition.error_code = ToWire(ErrorCode::kPositionOutOfRange);
  } else {
    const auto position = static_cast<std::size_t>(wanted.position);
    partition.snapshot_id = {wanted.snapshot_id.end_offset, wanted.snapshot_id.epoch};
    partition.size = static_cast<std::int64_t>(snapshot.data.size());
    partition.position = wanted.position;
    partition.unaligned_records.Append(snapshot.data.Slice(
        position, std::min(FeedBytesMax(request.max_bytes), snapshot.data.size() - position)));
  }
  return response;
}

void MetadataFeed::NoteObserver(const FetchRequest& request) {
  const auto& wanted = request.topics[0].partitions[0];
  const std::int32_t id = std::max(request.replica_id, request.replica_state.replica_id);
  if (id < 0 || CheckLeader(wanted.current_leader_epoch) != ErrorCode::kNone) return;
  if (!observers_.contains(id) && observers_.size() >= kMetadataFetchersMax) return;
  Observer& observer = observers_[id];
  observer.replica_id = id;
  observer.replica_directory_id = wanted.replica_directory_id;
  observer.log_end_offset = wanted.fetch_offset;
  observer.last_fetch_timestamp = driver_.clock().WallMs();
  if (Offset(wanted.fetch_offset) >= driver_.replica()->log().end_offset()) {
    observer.last_caught_up_timestamp = observer.last_fetch_timestamp;
  }
}

void MetadataFeed::Tick() {
  for (WaitingFetch& fetch : waiting_) --fetch.ticks_left;
  if (!driver_.leader().is_self) observers_.clear();
  const TimestampMs oldest = driver_.clock().WallMs() - kObserverSessionMs;
  std::erase_if(observers_,
                [&](const auto& entry) { return entry.second.last_fetch_timestamp < oldest; });
}

}  // namespace gneiss::server
