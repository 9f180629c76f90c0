// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/proxy/produce_sender.h"

#include <utility>

#include <glog/logging.h>
#include "server/base/error_mapping.h"
#include "server/base/limits.h"

namespace gneiss::server {
namespace {

// More than one client connection can have in flight. The batches stay in their request frames.
constexpr std::size_t kPassedBytesQueuedMax = 2 * limits::kProduceBytesInFlightMax;
constexpr std::size_t kPassedRequestBytes = std::size_t{1} << 20;
constexpr std::size_t kPassedRequestsInFlightMax = 256;
constexpr std::int32_t kPassedTimeoutMs = 25'000;  // below the connection's
constexpr std::int64_t kPassedOffsetMax = std::int64_t{1} << 62;

std::size_t QueuedBytesOf(const PassedWrite& write) {
  constexpr std::size_t kOverhead = 1024;
  return write.batch().header.size_in_bytes() + kOverhead;
}

}  // namespace

ProduceSender::ProduceSender(UpstreamClient& client, BrokerId broker)
    : client_(client), connection_(client, broker) {
  worker_.Start([this] { Run(); });
}

ProduceSender::~ProduceSender() {
  connection_.Interrupt();
  worker_.Stop();
  FailInFlight();
  FailQueued();
}

bool ProduceSender::Enqueue(const PassedWritePtr& write) {
  {
    const MutexLock lock(mutex_);
    if (queued_bytes_ >= kPassedBytesQueuedMax) return false;
    queued_bytes_ += QueuedBytesOf(*write);
    queue_.push_back(write);
  }
  connection_.Wake();
  return true;
}

// Responses come first: a broker stops reading while its responses are not read.
void ProduceSender::Run() {
  while (true) {
    const auto event = connection_.Wait(CanSend() ? TimePoint() : TimePoint::max());
    if (event == UpstreamConnection::Event::kInterrupted) return;
    if (event == UpstreamConnection::Event::kResponse) {
      ReceiveNext();
    } else if (CanSend()) {
      SendNext();
    }
  }
}

bool ProduceSender::CanSend() const {
  if (in_flight_.size() >= kPassedRequestsInFlightMax || connection_.must_drain()) return false;
  const MutexLock lock(mutex_);
  return !queue_.empty();
}

ProduceSender::Writes ProduceSender::TakeQueued() {
  Writes writes;
  std::size_t bytes = 0;
  const MutexLock lock(mutex_);
  for (; !queue_.empty() && bytes < kPassedRequestBytes; queue_.pop_front()) {
    const PassedWritePtr& next = queue_.front();
    if (!writes.empty() && writes.begin()->second->upstream_acks() != next->upstream_acks()) break;
    if (!writes.try_emplace(next->batch().partition->tp, next).second) break;
    bytes += QueuedBytesOf(*next);
  }
  queued_bytes_ -= bytes;
  DCHECK_EQ(queue_.empty(), queued_bytes_ == 0);
  return writes;
}

void ProduceSender::SendNext() {
  if (!connection_.Connect()) return FailQueued();
  client::Produce call{.timeout_ms = kPassedTimeoutMs};
  Writes writes;
  for (auto& [tp, write] : TakeQueued()) {
    if (write->batch().partition->config->link.source->cluster_id != connection_.cluster_id()) {
      write->Complete(NotPassed("Upstream is not the cluster that this topic was copied from."));
    }
    const SharedBytes records = write->TakeRecords();
    if (records.empty()) continue;
    call.acks = write->upstream_acks();
    call.partitions.push_back({tp, records});
    writes.emplace(tp, std::move(write));
  }
  if (writes.empty()) return;
  const Status sent = connection_.Send(call);
  for (auto& partition : call.partitions) partition.batch = {};  // frees the clients' frames
  in_flight_.push_back({std::move(writes), std::move(call)});
  if (!sent) FailInFlight();
}

void ProduceSender::ReceiveNext() {
  CHECK_EQ(in_flight_.size(), connection_.in_flight());  // or a write would get another's offset
  auto reply = connection_.Receive(in_flight_.front().call);
  if (!reply) return FailInFlight();
  auto result = reply->partitions.begin();
  for (const auto& [tp, write] : in_flight_.front().writes)
    write->Complete(ForClient(tp.topic, std::move(*result++)));
  in_flight_.pop_front();
}

// Errors about the batch reach the client. Those about upstream's brokers would mislead it.
PassedResult ProduceSender::ForClient(const std::string& topic, PassedResult result) {
  const ErrorCode error = protocol::ErrorCodeFromWire(result.error_code);
  const auto text = [error] {
    return "Upstream responded with " + std::string(ToString(error)) + ".";
  };
  result.current_leader = {};
  switch (error) {
    case ErrorCode::kNone:
      if (result.base_offset >= 0 && result.base_offset <= kPassedOffsetMax) return result;
      return NotConfirmed("Upstream responded with an invalid offset.");
    case ErrorCode::kTopicAuthorizationFailed:
    case ErrorCode::kClusterAuthorizationFailed:
      client_.problems().Report(
          "writes to topic " + topic,
          "cannot pass writes to topic " + topic + " through: grant Write on it upstream");
      result.error_message = text();
      return result;
    case ErrorCode::kUnknownTopicOrPartition:
    case ErrorCode::kLeaderNotAvailable:
      client_.RequestRefresh(topic);
      return NotPassed(text());
    case ErrorCode::kNotLeaderOrFollower:  // also from a leader that was deposed after the append
    case ErrorCode::kNetworkException:     // also if the response lacks the partition
    case ErrorCode::kKafkaStorageError:
    case ErrorCode::kFencedLeaderEpoch:
      client_.RequestRefresh(topic);
      return NotConfirmed(text());
    case ErrorCode::kNotEnoughReplicasAfterAppend:
    case ErrorCode::kDuplicateSequenceNumber:  // clients take it as success, but it has no offset
      return NotConfirmed(text());
    default:
      return result;
  }
}

void ProduceSender::FailAll(const Writes& writes, const PassedResult& result) {
  for (const auto& [tp, write] : writes) {
    client_.RequestRefresh(tp.topic);
    write->Complete(result);
  }
}

void ProduceSender::FailInFlight() {
  connection_.Close();
  for (const SentRequest& sent : std::exchange(in_flight_, {})) {
    FailAll(sent.writes, NotConfirmed("The connection to the upstream broker was lost."));
  }
}

void ProduceSender::FailQueued() {
  for (Writes writes = TakeQueued(); !writes.empty(); writes = TakeQueued()) {
    FailAll(writes, NotPassed("The upstream broker cannot be reached."));
  }
}

}  // namespace gneiss::server
