// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <memory>

#include "server/testing/replication/broker.h"

namespace gneiss::server::replication_simulation {

// Producer keeps five batches in flight, and takes a response however late it comes. One with
// transactions is also their coordinator, and sends the markers.
class Producer {
 public:
  enum class Kind {
    kPlain,  // sends each batch once, with acks=1 or acks=all
    kIdempotent,
    kTransactionsV1,
    kTransactionsV2,  // KIP-890
  };
  Producer(World& world, Kind kind, ProducerId id);

  bool is_done() const { return in_flight_.empty() && transaction_ == nullptr; }

 private:
  struct Batch {
    records::ValidatedBatch records;
    std::shared_ptr<Transaction> transaction;
    TimePoint retry_at{};
    Offset acknowledged_at = kNoOffset;
    LeaderEpoch acknowledged_in = kNoLeaderEpoch;
  };
  using BatchPtr = std::shared_ptr<Batch>;

  bool has_transactions() const { return kind_ >= Kind::kTransactionsV1; }
  void Tick();
  void AddBatches();
  void AddBatch();
  void EndTransaction(records::ControlType outcome);
  void Send();
  void OnResponse(const BatchPtr& batch, const Result<engine::AppendResult>& result,
                  LeaderEpoch epoch);
  void OnForgotten(const BatchPtr& batch);
  // These run on the broker.
  void Serve(Broker& broker, const BatchPtr& batch);
  void Append(Broker& broker, const BatchPtr& batch, const engine::AppendTerms& terms);

  World& world_;
  const Kind kind_;
  ProducerId id_;
  const milliseconds timeout_;
  std::int16_t epoch_ = 0;
  std::int32_t sequence_ = 0;
  bool needs_new_id_ = false;
  Broker* leader_ = nullptr;
  std::deque<BatchPtr> in_flight_;
  BatchPtr last_acknowledged_;  // and all before it are
  std::shared_ptr<Transaction> transaction_;
};

// Fetches again and again from any replica, with either isolation level.
void StartConsumer(World& world);

}  // namespace gneiss::server::replication_simulation
