// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/proxy/produce_sender.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>
#include "server/base/error_mapping.h"
#include "server/base/limits.h"

namespace gneiss::server {
namespace {

// Of all senders. Beyond it, a client connection has one request in flight.
constexpr std::size_t kPassedBytesQueuedMax = 2 * limits::kProduceBytesInFlightMax;
// The bytes in flight start here and double with each round trip. A throttled broker stops reading,
// and a send that blocked on it would keep the throttle time from being seen.
constexpr std::size_t kPassedWindowBytesMin = std::size_t{1} << 20;
constexpr std::chrono::milliseconds kPassedThrottleMax = std::chrono::minutes(10);
constexpr std::chrono::minutes kSenderIdleMax{3};
constexpr std::size_t kPassedRequestsInFlightMax = 256;
constexpr std::int32_t kPassedTimeoutMs = 25'000;  // below the connection's
constexpr std::int64_t kPassedOffsetMax = std::int64_t{1} << 62;

std::size_t QueuedBytesOf(const PassedWrite& write) {
  return write.batch().header.size_in_bytes() + kProduceOverheadMax;
}

}  // namespace

ProduceSender::ProduceSender(UpstreamClient& client, BrokerId broker,
                             std::atomic<std::size_t>& queued_bytes,
                             std::function<bool()> hand_over)
    : client_(client),
      queued_bytes_(queued_bytes),
      hand_over_(std::move(hand_over)),
      connection_(client, broker),
      window_bytes_(kPassedWindowBytesMin) {}

ProduceSender::~ProduceSender() {
  connection_.Interrupt();
  worker_.Stop();
  FailInFlight();
  FailQueued();
}

bool ProduceSender::Enqueue(const PassedWritePtr& write) {
  {
    const MutexLock lock(mutex_);
    if (!is_running_ && !worker_.Post([this] { Run(); })) return false;
    is_running_ = true;
    is_idle_ = false;
    if (state_ == State::kClosed) state_ = State::kConnecting;
    progress_->is_backlogged = queued_bytes_ >= kPassedBytesQueuedMax;
    write->WaitFor(progress_);
    queued_bytes_ += QueuedBytesOf(*write);
    queue_.push_back(write);
  }
  connection_.Wake();
  return true;
}

void ProduceSender::MoveQueueTo(ProduceSender& other) {
  state_ = State::kClosed;
  for (Writes writes = TakeQueued(); !writes.empty(); writes = TakeQueued()) {
    for (const auto& [tp, write] : writes) {
      if (!other.Enqueue(write)) write->Complete(NotPassed("The broker cannot start a thread."));
    }
  }
}

void ProduceSender::SetSurplus(bool is_surplus) {
  if (is_surplus_.exchange(is_surplus) != is_surplus) connection_.Wake();
}

// Responses come first: a broker stops reading while its responses are not read.
void ProduceSender::Run() {
  while (const std::optional<TimePoint> turn = NextTurn()) {
    const auto event = connection_.Wait(*turn);
    if (event == UpstreamConnection::Event::kInterrupted) return;
    if (event == UpstreamConnection::Event::kResponse) {
      ReceiveNext();
    } else if (CanSend()) {
      SendNext();
    }
  }
  connection_.Close();
}

std::optional<TimePoint> ProduceSender::NextTurn() {
  const TimePoint now = Clock::System().Now();
  const TimePoint resumed_at = progress_->resumed_at;
  if (now < resumed_at) return resumed_at;
  if (CanSend()) return now;
  if (!in_flight_.empty()) return TimePoint::max();
  const MutexLock lock(mutex_);
  if (!queue_.empty()) return now;
  is_idle_ = true;
  is_running_ = !is_surplus_ && now < resumed_at + kSenderIdleMax;
  if (!is_running_) state_ = State::kClosed;
  return is_running_ ? std::optional(resumed_at + kSenderIdleMax) : std::nullopt;
}

bool ProduceSender::CanSend() const {
  if (in_flight_.size() >= kPassedRequestsInFlightMax || connection_.must_drain()) return false;
  if (in_flight_bytes_ > window_bytes_ || Clock::System().Now() < progress_->resumed_at.load())
    return false;
  const MutexLock lock(mutex_);
  return !queue_.empty();
}

ProduceSender::Writes ProduceSender::TakeQueued() {
  Writes writes;
  std::size_t bytes = 0;
  const MutexLock lock(mutex_);
  for (; !queue_.empty(); queue_.pop_front()) {
    const PassedWritePtr& next = queue_.front();
    if (!writes.empty() &&
        std::cmp_greater(bytes + QueuedBytesOf(*next), client_.config().request_bytes_max))
      break;
    if (!writes.empty() && writes.begin()->second->upstream_acks() != next->upstream_acks()) break;
    if (!writes.try_emplace(next->batch().partition->tp, next).second) break;
    bytes += QueuedBytesOf(*next);
  }
  queued_bytes_ -= bytes;
  return writes;
}

bool ProduceSender::Connect() {
  if (!connection_.TryConnect()) {
    state_ = State::kClosed;
    if (hand_over_()) return false;
    if (!connection_.Connect()) {
      FailQueued();
      return false;
    }
  }
  state_ = State::kOpen;
  return true;
}

void ProduceSender::SendNext() {
  if (!Connect()) return;
  client::Produce call{.timeout_ms = kPassedTimeoutMs};
  Writes writes;
  std::size_t bytes = 0;
  for (auto& [tp, write] : TakeQueued()) {
    if (write->batch().partition->config->link.source->cluster_id != connection_.cluster_id()) {
      write->Complete(NotPassed("Upstream is not the cluster that this topic was copied from."));
    }
    const SharedBytes records = write->TakeRecords();
    if (records.empty()) continue;
    bytes += QueuedBytesOf(*write);
    call.acks = write->upstream_acks();
    call.partitions.push_back({tp, records});
    writes.emplace(tp, std::move(write));
  }
  if (writes.empty()) return;
  if (std::cmp_greater(bytes, client_.config().request_bytes_max)) connection_.ExpectRefusal();
  const Status sent = connection_.Send(call);
  for (auto& partition : call.partitions) partition.batch = {};  // frees the clients' frames
  in_flight_.push_back({std::move(writes), std::move(call), bytes});
  in_flight_bytes_ += bytes;
  if (!sent) FailInFlight();
}

void ProduceSender::ReceiveNext() {
  CHECK_EQ(in_flight_.size(), connection_.in_flight());  // or a write would get another's offset
  auto reply = connection_.Receive(in_flight_.front().call);
  if (!reply) return FailInFlight();
  const auto throttle =
      std::clamp(std::chrono::milliseconds(reply->throttle_time_ms), {}, kPassedThrottleMax);
  OnResponse(in_flight_.front().bytes, throttle);
  auto result = reply->partitions.begin();
  for (const auto& [tp, write] : in_flight_.front().writes)
    write->Complete(ForClient(tp.topic, std::move(*result++)), throttle);
  in_flight_.pop_front();
}

void ProduceSender::OnResponse(std::size_t request_bytes, std::chrono::milliseconds throttle) {
  const bool is_throttled = throttle.count() > 0;
  in_flight_bytes_ -= request_bytes;
  window_bytes_ = is_throttled ? 0 : std::min(window_bytes_ + request_bytes, kPassedBytesQueuedMax);
  progress_->resumed_at = Clock::System().Now() + throttle;
  if (progress_->is_throttled.exchange(is_throttled) || is_throttled) {
    connection_.set_timeout(kUpstreamTimeout + throttle);
  }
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
  state_ = State::kClosed;
  in_flight_bytes_ = 0;
  for (const SentRequest& sent : std::exchange(in_flight_, {})) {
    if (std::cmp_greater(sent.bytes, client_.config().request_bytes_max) && !client_.is_stopped()) {
      LOG_EVERY_T(WARNING, 60)
          << "upstream: lost a connection during a write above upstream.max.request.size; check "
             "upstream's socket.request.max.bytes partition="
          << sent.writes.begin()->first << " bytes=" << sent.bytes;
    }
    FailAll(sent.writes, NotConfirmed("The connection to the upstream broker was lost."));
  }
}

void ProduceSender::FailQueued() {
  for (Writes writes = TakeQueued(); !writes.empty(); writes = TakeQueued()) {
    FailAll(writes, NotPassed("The upstream broker cannot be reached."));
  }
}

}  // namespace gneiss::server
