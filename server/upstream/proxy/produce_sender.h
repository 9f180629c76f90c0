// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "protocol/base/mutex.h"
#include "protocol/base/worker.h"
#include "server/net/client/calls/produce.h"
#include "server/upstream/client/upstream_client.h"
#include "server/upstream/proxy/passed_write.h"

namespace gneiss::server {

// ProduceSender pipelines pass-through writes to one upstream broker, in order, on a connection and
// a thread of its own, which end when it is idle. Queued batches of different partitions share a
// request. It obeys throttle times, and never retries.
// Threads: any.
class ProduceSender {
 public:
  enum class State : std::uint8_t { kOpen, kConnecting, kClosed };

  // `queued_bytes` is shared by the pool. `hand_over` runs on the sender's thread if it cannot
  // connect, and returns whether another sender has taken its queue.
  ProduceSender(UpstreamClient& client, BrokerId broker, std::atomic<std::size_t>& queued_bytes,
                std::function<bool()> hand_over);
  ~ProduceSender();  // completes all writes

  // False: no thread can start.
  bool Enqueue(const PassedWritePtr& write) EXCLUDES(mutex_);
  // Whether a write would wait for nothing. Only Enqueue makes it false.
  bool is_idle() const { return is_idle_; }
  State state() const { return state_; }
  void MoveQueueTo(ProduceSender& other) EXCLUDES(mutex_);
  // A surplus sender closes its connection as soon as it is idle.
  void SetSurplus(bool is_surplus);

 private:
  using Writes = std::map<TopicPartition, PassedWritePtr>;
  struct SentRequest {
    Writes writes;
    client::Produce call;  // in the order of `writes`
    std::size_t bytes = 0;
  };

  void Run();
  // When to send next, or to look again. Nothing: the thread ends.
  std::optional<TimePoint> NextTurn() EXCLUDES(mutex_);
  bool CanSend() const EXCLUDES(mutex_);
  Writes TakeQueued() EXCLUDES(mutex_);
  bool Connect();  // false: the queue was handed over, or has failed
  void SendNext();
  void ReceiveNext();
  void OnResponse(std::size_t request_bytes, std::chrono::milliseconds throttle);
  PassedResult ForClient(const std::string& topic, PassedResult result);
  void FailAll(const Writes& writes, const PassedResult& result);
  void FailInFlight();
  void FailQueued();

  UpstreamClient& client_;
  std::atomic<std::size_t>& queued_bytes_;
  const std::function<bool()> hand_over_;
  UpstreamConnection connection_;
  std::deque<SentRequest> in_flight_;
  std::size_t in_flight_bytes_ = 0;
  std::size_t window_bytes_;
  const std::shared_ptr<SenderProgress> progress_ = std::make_shared<SenderProgress>();
  std::atomic<bool> is_idle_ = true;
  std::atomic<bool> is_surplus_ = false;
  std::atomic<State> state_ = State::kClosed;

  mutable Mutex mutex_;
  std::deque<PassedWritePtr> queue_ GUARDED_BY(mutex_);
  bool is_running_ GUARDED_BY(mutex_) = false;
  Worker worker_{"upstream-pass", {.idle_max = std::chrono::seconds(1)}};
};

}  // namespace gneiss::server
