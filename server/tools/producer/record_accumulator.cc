// SPDX-License-Identifier: Apache-2.0
#include "server/tools/producer/record_accumulator.h"

#include <algorithm>
#include <iterator>

namespace gneiss::tools::producer {

void RecordAccumulator::SetMetadata(client::TopicPtr metadata) {
  metadata_ = std::move(metadata);
  for (std::size_t i = partitions_.size(); i < partition_count(); ++i)
    partitions_.emplace_back().index = i;
  for (Partition& partition : partitions_)
    partition.awaits_metadata = partition.index >= partition_count();
}

void RecordAccumulator::OnNotLeader(std::size_t partition, std::int32_t broker) {
  if (LeaderOf(partition) == broker) partitions_[partition].awaits_metadata = true;
}

bool RecordAccumulator::HasOpenBatch(std::size_t partition) const {
  const Queue& queue = partitions_[partition].queue;
  return !queue.empty() && !queue.back()->closed;
}

bool RecordAccumulator::HasBatchesFor(std::int32_t leader) const {
  return std::ranges::any_of(partitions_, [&](const Partition& partition) {
    return LeaderOf(partition) == leader && !partition.queue.empty();
  });
}

std::size_t RecordAccumulator::Compressed(std::size_t size) const {
  return static_cast<std::size_t>(static_cast<double>(size) * compression_ratio_);
}

std::string RecordAccumulator::NameOf(const ProducerBatch& batch) const {
  return topic_ + "-" + std::to_string(batch.partition());
}

RecordAccumulator::Appended RecordAccumulator::Append(std::size_t partition,
                                                      const records::NewRecord& record,
                                                      const SentRecord& sent, TimePoint now) {
  Queue& queue = partitions_[partition].queue;
  const std::size_t record_size = SizeUpperBound(record) - records::kHeaderBytes;
  const bool fits = HasOpenBatch(partition) &&
                    Compressed(queue.back()->size()) + record_size <= config_.batch_size;
  if (fits) {
    memory_ -= queue.back()->memory();
  } else {
    if (!queue.empty()) queue.back()->closed = true;
    queue.push_back(std::make_unique<ProducerBatch>(partition, config_.batch_options, now));
  }
  ProducerBatch& batch = *queue.back();
  const std::size_t before = Compressed(batch.size());
  batch.Append(record, sent);
  memory_ += batch.memory();
  const std::size_t after = Compressed(batch.size());
  batch.closed = after >= config_.batch_size;
  return {.bytes = after - before, .wake_sender = !fits || batch.closed};
}

void RecordAccumulator::Reject(const SentRecord& sent, const Failure& failure) {
  ++totals_.failed_records;
  if (config_.transactional_id) SetFatalError(failure);
  callback_({&sent, 1}, &failure);
}

ProducerBatch* RecordAccumulator::NextToSend(const Partition& partition,
                                             std::int32_t broker) const {
  if (LeaderOf(partition) != broker || partition.in_flight == partition.queue.size() ||
      fatal_error_ || NeedsProducerId()) {
    return nullptr;
  }
  ProducerBatch* const batch = partition.queue[partition.in_flight].get();
  if (partition.in_flight == 0) return batch;
  // A retry waits for all responses, so that the batches go out in order again.
  if (partition.in_flight_to != broker || !partition.queue.front()->in_flight) return nullptr;
  // A leader that does not know the producer accepts any sequence: if it rejected the first batch,
  // the second would overtake it.
  return partition.acknowledged && !partition.has_gap && !partition.resequence ? batch : nullptr;
}

TimePoint RecordAccumulator::ReadyAt(std::int32_t broker) const {
  TimePoint ready_at = TimePoint::max();
  for (const Partition& partition : partitions_) {
    const ProducerBatch* const batch = NextToSend(partition, broker);
    if (batch == nullptr) continue;
    const bool lingers = !batch->closed && !flushing_;
    ready_at = std::min(ready_at, lingers ? batch->created_at() + config_.linger : batch->retry_at);
  }
  return ready_at;
}

// False if the epochs are used up, and the batch has to wait for a new producer id.
bool RecordAccumulator::AssignSequence(Partition& partition, ProducerBatch& batch) {
  if (std::exchange(partition.resequence, false)) {
    for (const auto& queued : partition.queue) queued->sequence.reset();
    partition.has_gap = true;
  }
  if (batch.sequence) return true;
  if (std::exchange(partition.has_gap, false)) {
    partition.acknowledged = false;
    partition.next->number = 0;
    if (partition.next->epoch >= INT16_MAX - 1) {
      partition.next.reset();
      initial_.reset();
      return false;
    }
    ++partition.next->epoch;
  }
  if (!partition.next) partition.next = initial_;
  batch.sequence = partition.next;
  partition.next->number = records::AdvanceSequence(partition.next->number, batch.record_count());
  return true;
}

std::vector<ProducerBatch*> RecordAccumulator::Drain(std::int32_t broker, TimePoint now) {
  std::vector<ProducerBatch*> batches;
  if (ReadyAt(broker) > now) return batches;
  std::size_t size = 0;
  std::size_t& start = drain_start_[broker];
  for (std::size_t i = 0; i < partitions_.size(); ++i, ++start) {
    Partition& partition = partitions_[start % partitions_.size()];
    ProducerBatch* const batch = NextToSend(partition, broker);
    if (batch == nullptr || batch->retry_at > now) continue;
    size += Compressed(batch->size());
    if (size > config_.max_request_size && !batches.empty()) break;
    if (config_.idempotent && !AssignSequence(partition, *batch)) break;
    batch->closed = batch->in_flight = true;
    ++partition.in_flight;
    partition.in_flight_to = broker;
    batches.push_back(batch);
  }
  if (!batches.empty()) ++totals_.requests;
  return batches;
}

void RecordAccumulator::OnSuccess(ProducerBatch& batch) {
  Partition& partition = partitions_[batch.partition()];
  --partition.in_flight;
  partition.acknowledged = true;
  ++totals_.batches;
  totals_.records += batch.sent().size();
  totals_.bytes += batch.encoded_size();
  totals_.uncompressed_bytes += batch.size();
  // The estimate falls slowly and rises at once, since an underestimate makes batches too large.
  constexpr double kRatioStep = 0.005;
  const double ratio =
      static_cast<double>(batch.encoded_size()) / static_cast<double>(batch.size());
  compression_ratio_ = std::clamp(ratio, compression_ratio_ - kRatioStep, 1.0);
  callback_(batch.sent(), nullptr);
  Remove(batch);
}

void RecordAccumulator::OnFailure(ProducerBatch& batch, const Failure& failure, TimePoint now) {
  using enum protocol::ErrorCode;
  if (failure.code() == kDuplicateSequenceNumber) return OnSuccess(batch);
  Partition& partition = partitions_[batch.partition()];
  --partition.in_flight;
  batch.in_flight = false;
  if (failure.code() == kMessageTooLarge && SplitInPlace(batch)) return;
  const bool may_retry = batch.failures < config_.retries;
  if (batch.sequence &&
      (failure.code() == kOutOfOrderSequenceNumber || failure.code() == kUnknownProducerId)) {
    if (&batch != partition.queue.front().get()) return;  // it follows a batch that is retried
    if (may_retry && !config_.transactional_id) {
      partition.resequence = true;
      return Retry(batch, failure, now);
    }
  }
  if (may_retry && IsRetriable(failure.code())) return Retry(batch, failure, now);
  FailBatch(batch, failure);
}

void RecordAccumulator::Retry(ProducerBatch& batch, const Failure& failure, TimePoint now) {
  batch.retry_at = now + config_.Backoff(++batch.failures);
  totals_.retried_records += batch.sent().size();
  config_.Warn("Got error produce response on topic-partition " + NameOf(batch) + ", retrying (" +
               std::to_string(config_.retries - batch.failures) +
               " attempts left). Error: " + std::string(protocol::ToString(failure.code())));
}

bool RecordAccumulator::SplitInPlace(ProducerBatch& batch) {
  if (batch.record_count() < 2) return false;
  auto halves = batch.Split();
  if (!halves) return false;
  ++totals_.splits;
  compression_ratio_ = 1;
  for (const auto& half : *halves) memory_ += half->memory();
  Queue& queue = partitions_[batch.partition()].queue;
  queue.insert(Remove(batch), std::make_move_iterator(halves->begin()),
               std::make_move_iterator(halves->end()));
  return true;
}

void RecordAccumulator::FailBatch(ProducerBatch& batch, const Failure& failure) {
  if (batch.sequence) partitions_[batch.partition()].has_gap = true;
  if (config_.transactional_id) SetFatalError(failure);
  totals_.failed_records += batch.sent().size();
  callback_(batch.sent(), &failure);
  Remove(batch);
}

RecordAccumulator::Queue::iterator RecordAccumulator::Remove(ProducerBatch& batch) {
  memory_ -= batch.memory();
  Queue& queue = partitions_[batch.partition()].queue;
  return queue.erase(
      std::ranges::find_if(queue, [&batch](const auto& queued) { return queued.get() == &batch; }));
}

void RecordAccumulator::SetFatalError(const Failure& failure) {
  if (!fatal_error_) fatal_error_ = failure;
}

void RecordAccumulator::Expire(TimePoint now) {
  for (const Partition& partition : partitions_) {
    while (partition.queue.size() > partition.in_flight) {
      ProducerBatch& batch = **std::ranges::find(partition.queue, false, &ProducerBatch::in_flight);
      const auto age = std::chrono::duration_cast<Milliseconds>(now - batch.created_at());
      if (!fatal_error_ && age < config_.delivery_timeout) break;
      FailBatch(batch, fatal_error_.value_or(TimedOut(
                           "Expiring " + std::to_string(batch.record_count()) + " record(s) for " +
                           NameOf(batch) + ":" + std::to_string(age.count()) +
                           " ms has passed since batch creation")));
    }
  }
}

}  // namespace gneiss::tools::producer
