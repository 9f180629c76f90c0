// SPDX-License-Identifier: Apache-2.0
#include "server/tools/producer/sender.h"

#include <algorithm>
#include <utility>

namespace gneiss::tools::producer {
namespace {

// From version 12 on, a transactional request opts in to the transaction protocol of KIP-890.
constexpr std::int16_t kProduceVersionMax = 11;
// A partition's new leader gets no signal when the last request to the old one completes.
constexpr Milliseconds kRecheckInterval{100};

}  // namespace

Sender::Sender(ProducerState& state, std::int32_t broker) : state_(state), broker_(broker) {
  worker_.Start([this] { Run(); });
}

Sender::~Sender() {
  worker_.RequestStop();
  waiter_.Wake();
}

void Sender::Wake() {
  if (awaits_batches_.exchange(false)) waiter_.Wake();
}

void Sender::Run() {
  while (std::optional<Work> work = NextWork()) {
    try {
      if (const Status done = Perform(std::move(*work)); !done) Disconnect(done.error());
    } catch (const Failure& failure) {  // as in Kafka, the batches wait until they expire
      Disconnect({Errc::kInvalidArgument, failure.ToString()});
    }
  }
}

std::optional<Sender::Work> Sender::NextWork() {
  const MutexLock lock(state_.mutex);
  if (worker_.is_stopping() || state_.metadata_worker.is_stopping()) return std::nullopt;
  const TimePoint now = Now();
  Work work;
  awaits_batches_ = false;
  if (now < paused_until_) {
    work.wake_at = paused_until_;
  } else if (!state_.accumulator.HasBatchesFor(broker_)) {
    awaits_batches_ = true;
  } else if (!connection_) {
    work.connect_to = state_.brokers.at(broker_);
  } else if (in_flight_.size() < state_.config.max_in_flight && !connection_->must_drain()) {
    work.batches = state_.accumulator.Drain(broker_, now);
    if (work.batches.empty()) {
      work.wake_at = std::min(state_.accumulator.ReadyAt(broker_), now + kRecheckInterval);
      awaits_batches_ = true;
    }
  }
  return work;
}

Status Sender::Perform(Work work) {
  if (work.connect_to) return Connect(*work.connect_to);
  if (!work.batches.empty()) return SendRequest(std::move(work.batches));
  return Poll(work.wake_at);
}

Status Sender::Connect(const ServerAddress& address) {
  GNEISS_ASSIGN_OR_RETURN(
      ConnectionPtr connection,
      state_.connector.Connect(address.first, address.second, state_.ConnectTimeout()));
  GNEISS_RETURN_IF_ERROR(connection->VersionOf<protocol::ProduceRequest>(kProduceVersionMax));
  // Without responses, a quota shows only as a socket that takes no more bytes.
  if (state_.config.acks == 0) connection->set_timeout(state_.config.delivery_timeout);
  connection_ = std::move(connection);
  failures_ = 0;
  return {};
}

Status Sender::SendRequest(std::vector<ProducerBatch*> batches) {
  InFlight& sent = in_flight_.emplace_back(InFlight{std::move(batches)});
  client::Produce& request = sent.call;
  request.transactional_id = state_.config.transactional_id;
  request.acks = state_.config.acks;
  request.timeout_ms = static_cast<std::int32_t>(state_.config.request_timeout.count());
  for (ProducerBatch* const batch : sent.batches) {
    GNEISS_ASSIGN_OR_RETURN(const SharedBytes bytes, batch->Encode());
    const PartitionId partition(static_cast<std::int32_t>(batch->partition()));
    request.partitions.push_back({{state_.topic, partition}, bytes});
  }
  GNEISS_RETURN_IF_ERROR(connection_->Send(request, kProduceVersionMax));
  sent.sent_at = Now();
  if (request.acks != 0) return {};
  const MutexLock lock(state_.mutex);
  for (ProducerBatch* const batch : sent.batches) state_.accumulator.OnSuccess(*batch);
  in_flight_.clear();
  state_.progress.NotifyAll();
  return {};
}

Status Sender::Poll(TimePoint wake_at) {
  TimePoint deadline = TimePoint::max();
  if (!in_flight_.empty()) {
    deadline = std::max(in_flight_.front().sent_at, paused_until_) + state_.config.request_timeout;
  }
  const bool has_input = waiter_.Wait(connection_.get(), std::min(wake_at, deadline));
  waiter_.TakeWake();
  if (has_input) return ReceiveResponse();
  if (Now() >= deadline) return Fail(Errc::kTimedOut, "request.timeout.ms has passed");
  return {};
}

Status Sender::ReceiveResponse() {
  if (in_flight_.empty()) return Fail(Errc::kShuttingDown, "the broker closed the connection");
  GNEISS_ASSIGN_OR_RETURN(const auto response, connection_->Receive(in_flight_.front().call));
  paused_until_ = std::max(paused_until_, Now() + Milliseconds(response.throttle_time_ms));
  std::vector<ProducerBatch*>& batches = in_flight_.front().batches;
  const MutexLock lock(state_.mutex);
  for (std::size_t i = 0; i < batches.size(); ++i) Complete(*batches[i], response.partitions[i]);
  in_flight_.pop_front();
  state_.progress.NotifyAll();
  return {};
}

void Sender::Complete(ProducerBatch& batch, const client::Produce::Produced& result) {
  if (result.error_code == 0) return state_.accumulator.OnSuccess(batch);
  const Failure failure =
      TopicFailure(state_.topic, result.error_code, client::ErrorMessageOf(result));
  if (IsRetriable(failure.code())) state_.RequestMetadata();
  if (failure.code() == protocol::ErrorCode::kNotLeaderOrFollower) {
    state_.accumulator.OnNotLeader(batch.partition(), broker_);
  }
  state_.accumulator.OnFailure(batch, failure, Now());
}

void Sender::Disconnect(const Error& error) {
  const bool was_idle = connection_ && in_flight_.empty();
  connection_.reset();
  const TimePoint now = Now();
  paused_until_ = now + std::max(state_.config.Backoff(++failures_), kReconnectBackoffMin);
  const auto code = error.code == Errc::kTimedOut ? protocol::ErrorCode::kRequestTimedOut
                                                  : protocol::ErrorCode::kNetworkException;
  const std::string node = std::to_string(broker_);
  const Failure failure = Failure::Of(ToWire(code), "Disconnected from node " + node);
  const MutexLock lock(state_.mutex);
  if (!was_idle) state_.config.Warn("Node " + node + ": " + error.detail);
  for (const InFlight& request : std::exchange(in_flight_, {})) {
    for (ProducerBatch* const batch : request.batches) {
      state_.accumulator.OnFailure(*batch, failure, now);
    }
  }
  state_.RequestMetadata();
  state_.progress.NotifyAll();
}

}  // namespace gneiss::tools::producer
