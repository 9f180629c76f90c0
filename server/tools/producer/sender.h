// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <deque>
#include <optional>
#include <thread>
#include <vector>

#include "protocol/messages/produce.h"
#include "server/tools/producer/producer_state.h"

namespace gneiss::tools::producer {

// Sender is the thread that pipelines Produce requests to one broker, so that a slow broker delays
// no other. It connects when there is a batch for the broker, and ends when the producer is
// closing.
class Sender {
 public:
  Sender(ProducerState& state, std::int32_t broker);  // throws Failure
  ~Sender();

  // Has it look at the accumulator again. Threads: any, under the producer's mutex.
  void Wake();

 private:
  struct InFlight {
    std::vector<ProducerBatch*> batches;
    TimePoint sent_at;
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
  void Complete(ProducerBatch& batch,
                const protocol::ProduceResponse::PartitionProduceResponse& result)
      REQUIRES(state_.mutex);
  void Disconnect(const Error& error);

  ProducerState& state_;
  const std::int32_t broker_;
  const int wake_fd_;
  std::atomic<bool> awaits_batches_ = false;
  std::optional<BrokerConnection> connection_;
  std::int16_t version_ = 0;
  std::deque<InFlight> in_flight_;
  std::int64_t failures_ = 0;
  TimePoint paused_until_{};  // by a quota, or before reconnecting
  std::thread thread_;
};

}  // namespace gneiss::tools::producer
