// SPDX-License-Identifier: Apache-2.0
#include "server/testing/fake_quorum.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <glog/logging.h>

#include "protocol/base/clock.h"
#include "protocol/base/shared_bytes.h"
#include "protocol/messages/describe_cluster.h"
#include "protocol/records/batch_builder.h"

namespace gneiss::server::testing {
namespace {

using protocol::BrokerHeartbeatRequest;
using protocol::BrokerHeartbeatResponse;
using protocol::BrokerRegistrationRequest;
using protocol::BrokerRegistrationResponse;
using protocol::DescribeClusterRequest;
using protocol::DescribeClusterResponse;
using protocol::ErrorCode;
using protocol::FetchRequest;
using protocol::FetchResponse;
using protocol::FetchSnapshotRequest;
using protocol::FetchSnapshotResponse;

// So short that records are cut in two.
constexpr std::size_t kPieceBytes = 50;

}  // namespace

FakeQuorum::FakeQuorum() {
  node_.On<DescribeClusterRequest, DescribeClusterResponse>([this](const auto&, auto) {
    DescribeClusterResponse response;
    response.cluster_id = kClusterId;
    response.controller_id = kNodeId;
    auto& self = response.brokers.emplace_back();
    self.broker_id = kNodeId;
    self.host = address().host;
    self.port = address().port;
    return response;
  });
  node_.On<FetchRequest, FetchResponse>([this](const FetchRequest& request, std::int16_t version) {
    constexpr std::int16_t kFirstWithEndpoints = 16;
    FetchResponse response = Answer(request);
    if (version < kFirstWithEndpoints) response.node_endpoints.clear();
    return response;
  });
  node_.On<FetchSnapshotRequest, FetchSnapshotResponse>(
      [this](const FetchSnapshotRequest& request, auto) { return Answer(request); });
  node_.On<BrokerRegistrationRequest, BrokerRegistrationResponse>(
      [this](const BrokerRegistrationRequest& request, auto) { return Answer(request); });
  node_.On<BrokerHeartbeatRequest, BrokerHeartbeatResponse>(
      [this](const BrokerHeartbeatRequest& request, auto) { return Answer(request); });
}

void FakeQuorum::Stop() {
  {
    const MutexLock lock(mutex_);
    stopping_ = true;
  }
  changed_.NotifyAll();
  node_.Stop();
}

Offset FakeQuorum::Write(const std::vector<MetadataRecord>& records) {
  const MutexLock lock(mutex_);
  const Offset last = AppendLocked(records);
  CommitLocked();
  return last;
}

Offset FakeQuorum::Propose(const std::vector<MetadataRecord>& records) {
  const MutexLock lock(mutex_);
  const Offset last = AppendLocked(records);
  changed_.NotifyAll();
  return last;
}

Offset FakeQuorum::AppendLocked(const std::vector<MetadataRecord>& records) {
  records::BatchBuilder builder({.base_offset = end_, .leader_epoch = LeaderEpoch(epoch_)});
  for (const MetadataRecord& record : records) {
    builder.Add(std::nullopt, EncodeMetadataRecord(record).value());
  }
  end_ += static_cast<std::int64_t>(records.size());
  batches_.push_back({end_ - 1, builder.Build().value()});
  return end_ - 1;
}

void FakeQuorum::WriteKraftVersion(std::int16_t level) {
  wire::Writer key, value;
  key.WriteInt16(0);
  key.WriteInt16(5);
  value.WriteInt16(0);
  value.WriteInt16(level);
  value.WriteUnsignedVarint(0);  // no tags
  const MutexLock lock(mutex_);
  records::BatchBuilder builder(
      {.base_offset = end_, .leader_epoch = LeaderEpoch(epoch_), .is_control = true});
  builder.Add(key.TakeString(), value.TakeString());
  batches_.push_back({end_, builder.Build().value()});
  ++end_;
  CommitLocked();
}

void FakeQuorum::CommitLocked() {
  high_watermark_ = end_;
  changed_.NotifyAll();
}

void FakeQuorum::LoseProposals() {
  const MutexLock lock(mutex_);
  const Offset kept = high_watermark_;
  std::erase_if(batches_, [kept](const Batch& batch) { return batch.last >= kept; });
  end_ = high_watermark_;
  ++epoch_;
}

void FakeQuorum::LoseEverything() {
  const MutexLock lock(mutex_);
  snapshot_.clear();
  batches_.clear();
  log_start_ = end_ = high_watermark_ = Offset(0);
  ++epoch_;
}

void FakeQuorum::TakeSnapshot() {
  const MutexLock lock(mutex_);
  CHECK(end_ == high_watermark_);
  for (const Batch& batch : batches_) snapshot_ += batch.bytes;
  batches_.clear();
  log_start_ = end_;
}

FetchResponse FakeQuorum::Answer(const FetchRequest& request) {
  const FetchRequest::FetchPartition& wanted = request.topics.at(0).partitions.at(0);
  if (request.cluster_id.value_or(kClusterId) != kClusterId) {
    FetchResponse refused;
    refused.error_code = ToWire(ErrorCode::kInconsistentClusterId);
    return refused;
  }
  const Offset from(wanted.fetch_offset);
  const TimePoint deadline = Clock::System().Now() + std::chrono::milliseconds(request.max_wait_ms);
  const MutexLock lock(mutex_);
  while (!stopping_ && from == end_ && wanted.high_watermark == high_watermark_.value()) {
    const auto left = deadline - Clock::System().Now();
    if (left.count() <= 0) break;
    changed_.WaitFor(mutex_, left);
  }
  FetchResponse response;
  auto& topic = response.responses.emplace_back();
  topic.topic_id = request.topics.at(0).topic_id;
  FetchResponse::PartitionData& log = topic.partitions.emplace_back();
  log.high_watermark = high_watermark_.value();
  log.current_leader = {kNodeId, epoch_};
  log.records.emplace();
  if (wanted.current_leader_epoch != epoch_) {
    log.error_code = ToWire(ErrorCode::kFencedLeaderEpoch);
    response.node_endpoints.push_back({kNodeId, address().host, address().port, std::nullopt});
  } else if (from < log_start_) {
    log.snapshot_id = {log_start_.value(), epoch_};
  } else if (from > end_) {
    log.diverging_epoch = {epoch_, end_.value()};
  } else {
    for (const Batch& batch : batches_) {
      if (batch.last >= from) log.records->Append(SharedBytes::CopyOf(batch.bytes));
    }
  }
  return response;
}

FetchSnapshotResponse FakeQuorum::Answer(const FetchSnapshotRequest& request) {
  const auto& wanted = request.topics.at(0).partitions.at(0);
  const MutexLock lock(mutex_);
  FetchSnapshotResponse response;
  auto& topic = response.topics.emplace_back();
  topic.name = request.topics.at(0).name;
  auto& piece = topic.partitions.emplace_back();
  piece.snapshot_id = {wanted.snapshot_id.end_offset, wanted.snapshot_id.epoch};
  if (wanted.snapshot_id.end_offset != log_start_.value()) {
    piece.error_code = ToWire(ErrorCode::kSnapshotNotFound);
    return response;
  }
  piece.size = static_cast<std::int64_t>(snapshot_.size());
  piece.position = wanted.position;
  piece.unaligned_records.Append(SharedBytes::CopyOf(
      std::string_view(snapshot_).substr(static_cast<std::size_t>(wanted.position), kPieceBytes)));
  return response;
}

BrokerRegistrationResponse FakeQuorum::Answer(const BrokerRegistrationRequest& request) {
  const MutexLock lock(mutex_);
  registrations_.push_back(request);
  BrokerRegistrationResponse response;
  response.error_code = ToWire(registration_answer_);
  if (response.error_code != 0) return response;
  protocol::RegisterBrokerRecord record;
  record.broker_id = request.broker_id;
  record.incarnation_id = request.incarnation_id;
  record.broker_epoch = end_.value();
  record.log_dirs = request.log_dirs;
  broker_epoch_ = response.broker_epoch = AppendLocked({record}).value();
  fenced_ = true;
  CommitLocked();
  return response;
}

BrokerHeartbeatResponse FakeQuorum::Answer(const BrokerHeartbeatRequest& request) {
  const MutexLock lock(mutex_);
  heartbeats_.push_back(request);
  changed_.NotifyAll();
  BrokerHeartbeatResponse response;
  response.error_code = ToWire(heartbeat_answer_);
  if (response.error_code != 0) return response;
  if (request.broker_epoch != broker_epoch_) {
    response.error_code = ToWire(ErrorCode::kStaleBrokerEpoch);
    return response;
  }
  response.is_caught_up = request.current_metadata_offset >= broker_epoch_;
  const bool fenced = request.want_fence || (fenced_ && !response.is_caught_up) ||
                      (request.want_shut_down && !holds_shutdowns_);
  if (fenced != fenced_) {
    protocol::BrokerRegistrationChangeRecord record;
    record.broker_id = request.broker_id;
    record.broker_epoch = broker_epoch_;
    record.fenced = fenced ? 1 : -1;
    AppendLocked({record});
    CommitLocked();
    fenced_ = fenced;
  }
  response.is_fenced = fenced_;
  response.should_shut_down = request.want_shut_down && !holds_shutdowns_;
  return response;
}

std::vector<BrokerRegistrationRequest> FakeQuorum::registrations() const {
  const MutexLock lock(mutex_);
  return registrations_;
}

BrokerHeartbeatRequest FakeQuorum::WaitForHeartbeat(
    const std::function<bool(const BrokerHeartbeatRequest&)>& wanted) {
  const MutexLock lock(mutex_);
  heartbeats_.clear();
  while (true) {
    const auto found = std::ranges::find_if(heartbeats_, wanted);
    if (found != heartbeats_.end()) return *found;
    changed_.Wait(mutex_);
  }
}

}  // namespace gneiss::server::testing
