// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <deque>
#include <optional>
#include <vector>

#include "protocol/base/worker.h"
#include "server/net/client/calls/produce.h"
#include "server/net/client/input_waiter.h"
#include "server/tools/producer/producer_state.h"

namespace gneiss::tools::producer {

// Sender is the thread that pipelines Produce requests to one broker, so that a slow broker delays
// no other. It connects when there is a batch for the broker, and ends when the producer is
// closing.
class Sender {
 public:
  Sender(ProducerState& state, std::int32_t broker);
  ~Sender();

  // Has it look at the accumulator again. Threads: any, under the producer's mutex.
  void Wake();

 private:
  struct InFlight {
    std::vector<ProducerBatch*> batches;
    TimePoint sent_at{};
    client::Produce call{};  // in the order of `batches`
  };
  // What to do next: connect, send, or else wait.
  struct Work {
    std::optional<ServerAddress> connect_to;
    std::vector<ProducerBatch*> batches;
    TimePoint wake_at = TimePoint::max();
  };

  void Run();
  std::optional<Work> NextWork();  // none: the producer is closing
  Status Perform(Work work);
  Status Connect(const ServerAddress& address);
  Status SendRequest(std::vector<ProducerBatch*> batches);
  Status Poll(TimePoint wake_at);
  Status ReceiveResponse();
  void Complete(ProducerBatch& batch, const client::Produce::Produced& result)
      REQUIRES(state_.mutex);
  void Disconnect(const Error& error);

  ProducerState& state_;
  const std::int32_t broker_;
  server::InputWaiter waiter_;
  std::atomic<bool> awaits_batches_ = false;
  ConnectionPtr connection_;
  std::deque<InFlight> in_flight_;
  std::int64_t failures_ = 0;
  TimePoint paused_until_{};  // by a quota, or before reconnecting
  Worker worker_{"sender"};
};

}  // namespace gneiss::tools::producer
