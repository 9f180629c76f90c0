// SPDX-License-Identifier: Apache-2.0
#include "server/testing/replication/clients.h"

#include <utility>
#include <vector>

#include "protocol/records/batch_builder.h"

namespace gneiss::server::replication_simulation {
namespace {

using records::ControlType;

constexpr std::size_t kInFlightMax = 5;

void ServeConsumer(World& world, Broker& broker) {
  if (broker.partition() == nullptr ||
      (broker.led() == nullptr && !broker.plan().serves_as_follower))
    return;
  broker.Post([&world, &broker, partition = broker.partition()] {
    const engine::LogOffsets own = partition->log->offsets();
    const Offset from = std::max(own.log_start, own.high_watermark - world.time.Pick(0, 12));
    const FetchBound bound =
        world.time.OneIn(3) ? FetchBound::kHighWatermark : FetchBound::kLastStableOffset;
    const auto fetched = broker.Read(
        partition, {.topic = nullptr, .fetch_offset = from, .partition_max_bytes = 2000},
        {.bound = bound});
    if (!fetched) return;
    if (!partition->leads && fetched->view.bytes > 0) ++world.coverage.follower_reads;
    world.oracle.CheckConsumed(from, *fetched, broker.loaded_end());
  });
}

}  // namespace

void StartConsumer(World& world) {
  Broker& broker = world.broker(world.time.Pick(0, kBrokers - 1));
  ServeConsumer(world, broker);
  if (!world.is_ending) world.time.After(world.time.UpTo(100), [&world] { StartConsumer(world); });
}

Producer::Producer(World& world, Kind kind, ProducerId id)
    : world_(world), kind_(kind), id_(id), timeout_(world.time.OneIn(2) ? 150 : 2000) {
  Tick();
}

void Producer::Tick() {
  world_.time.After(world_.time.UpTo(kind_ == Kind::kPlain ? 600 : 200), [this] { Tick(); });
  AddBatches();
  Send();
}

void Producer::AddBatches() {
  Scheduler& time = world_.time;
  if (transaction_ != nullptr) {
    if (transaction_->outcome) return;
    if (in_flight_.empty() && (world_.is_ending || !time.OneIn(3)))
      return EndTransaction(time.OneIn(2) ? ControlType::kAbort : ControlType::kCommit);
    // A transaction times out. Its batches that are still on their way have to be fenced.
    if (kind_ == Kind::kTransactionsV2 && time.OneIn(20))
      return EndTransaction(ControlType::kAbort);
  }
  if (world_.is_ending || time.OneIn(2)) return;
  if (std::exchange(needs_new_id_, false)) {
    id_ += 1;
    sequence_ = 0;
    last_acknowledged_.reset();
  }
  if (has_transactions() && transaction_ == nullptr) transaction_ = std::make_shared<Transaction>();
  do {
    if (in_flight_.size() < kInFlightMax) AddBatch();
  } while (time.OneIn(2));
}

void Producer::AddBatch() {
  records::BatchOptions options;
  if (kind_ != Kind::kPlain)
    options = {.producer_id = id_,
               .producer_epoch = epoch_,
               .base_sequence = sequence_,
               .is_transactional = has_transactions()};
  records::BatchBuilder builder(options);
  const Oracle::BatchId id = world_.oracle.NewBatch(transaction_);
  world_.Trace("batch", id, "of producer", options.producer_id, epoch_, sequence_);
  for (int left = world_.time.Pick(1, 2); left > 0; --left, ++sequence_) builder.Add("k", "v", id);
  in_flight_.push_back(
      std::make_shared<Batch>(testing::ReadyToAppend(builder.Build().value()), transaction_));
}

void Producer::EndTransaction(ControlType outcome) {
  transaction_->outcome = outcome;
  if (kind_ == Kind::kTransactionsV2) {
    ++epoch_;
    sequence_ = 0;
  }
  const Oracle::BatchId id = world_.oracle.NewBatch(transaction_);
  world_.Trace("batch", id, "of producer", id_,
               outcome == ControlType::kAbort ? "aborts" : "commits");
  in_flight_ = {std::make_shared<Batch>(
      testing::ReadyToAppend(records::BuildMarkerBatch({outcome}, id_, epoch_, id)), transaction_)};
}

void Producer::Send() {
  const TimePoint now = world_.time.Now();
  std::vector<BatchPtr> due;
  for (const BatchPtr& batch : in_flight_) {
    if (batch->acknowledged_at != kNoOffset || now < batch->retry_at) continue;
    if (batch->retry_at != TimePoint()) leader_ = nullptr;
    batch->retry_at = now + timeout_;
    due.push_back(batch);
  }
  if (due.empty()) return;
  if (kind_ == Kind::kPlain) in_flight_.clear();
  if (leader_ == nullptr || world_.time.OneIn(3)) leader_ = &world_.LikelyLeader(10);
  world_.Send(kClients, leader_->id(), &leader_->process(),
              [this, &broker = *leader_, due = std::move(due)] {
                for (const BatchPtr& batch : due) Serve(broker, batch);
              });
}

// As the handlers of Produce and WriteTxnMarkers.
void Producer::Serve(Broker& broker, const BatchPtr& batch) {
  const PartitionPtr led = broker.led();
  const bool needs_isr = kind_ != Kind::kPlain || world_.time.OneIn(3);
  if (led == nullptr || (needs_isr && LacksReplicas(led->replicas))) {
    batch->retry_at = world_.time.Now();
    return;
  }
  const bool is_v2 = kind_ == Kind::kTransactionsV2;
  engine::AppendTerms terms{.as = led->leader_epoch,
                            .acks = needs_isr ? engine::Acks::kInSync : engine::Acks::kWritten,
                            .transaction_version = static_cast<std::int16_t>(is_v2 ? 2 : 0)};
  const records::BatchHeader& header = batch->records.header;
  if (header.is_transactional() && !header.is_control()) {
    terms.ticket = led->log->BeginTransaction(
        header, is_v2 ? engine::FirstSequence::kZero : engine::FirstSequence::kAny);
    if (terms.ticket != engine::kNoTicket && batch->transaction->outcome)
      return;  // the coordinator refuses
  }
  if (!world_.time.OneIn(8)) return Append(broker, batch, terms);
  broker.Post([this, &broker, batch, terms] { Append(broker, batch, terms); });
}

void Producer::Append(Broker& broker, const BatchPtr& batch, const engine::AppendTerms& terms) {
  // Before KIP-890 no broker can tell a late request from one of the next transaction.
  if (kind_ == Kind::kTransactionsV1 && batch->transaction != transaction_) return;
  broker.Append(batch->records, terms, [this, &broker, batch](Result<engine::AppendResult> result) {
    if (kind_ == Kind::kPlain) return;
    const LeaderEpoch epoch = broker.image().partition.leader_epoch;
    const bool is_fatal =
        !result &&
        (result.error().code == Errc::kOutOfOrderSequence ||
         result.error().code == Errc::kFencedProducer) &&
        !in_flight_.empty() && in_flight_.front() == batch &&
        (last_acknowledged_ == nullptr || last_acknowledged_->acknowledged_in <= epoch);
    if (is_fatal) return OnForgotten(batch);
    world_.Send(broker.id(), kClients, nullptr, [this, batch, result = std::move(result), epoch] {
      OnResponse(batch, result, epoch);
    });
  });
}

// A leader has refused the very next batch. As in Kafka, that happens only if it has not known the
// producer, and has taken any sequence number.
void Producer::OnForgotten(const BatchPtr& batch) {
  if (last_acknowledged_ != nullptr &&
      last_acknowledged_->acknowledged_at >= world_.oracle.deleted_to())
    world_.oracle.Blame("batch ", batch->records.header.max_timestamp,
                        " is refused though all before it are acknowledged");
  in_flight_.clear();
  needs_new_id_ = true;
  if (transaction_ != nullptr) EndTransaction(transaction_->outcome.value_or(ControlType::kAbort));
}

void Producer::OnResponse(const BatchPtr& batch, const Result<engine::AppendResult>& result,
                          LeaderEpoch epoch) {
  batch->retry_at = world_.time.Now();
  if (!result || batch->acknowledged_at != kNoOffset) return;
  batch->acknowledged_at = result->base_offset;
  batch->acknowledged_in = epoch;
  while (!in_flight_.empty() && in_flight_.front()->acknowledged_at != kNoOffset) {
    const bool is_marker = in_flight_.front()->records.header.is_control();
    if (!is_marker || kind_ == Kind::kTransactionsV2) last_acknowledged_ = in_flight_.front();
    in_flight_.pop_front();
    if (!is_marker) continue;
    transaction_.reset();
    ++world_.coverage.transactions;
  }
}

}  // namespace gneiss::server::replication_simulation
