// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/proxy/passed_write.h"

#include <algorithm>
#include <utility>

#include "engine/api/producer_list.h"
#include "server/base/error_mapping.h"
#include "server/upstream/proxy/sequence_order.h"

namespace gneiss::server {
namespace {

PassedResult PassedFailure(ErrorCode error, std::string message) {
  PassedResult result;
  result.error_code = ToWire(error);
  result.base_offset = -1;
  result.error_message = std::move(message);
  return result;
}

SequenceGate::Outcome GateOutcomeOf(const PassedResult& result) {
  switch (protocol::ErrorCodeFromWire(result.error_code)) {
    case ErrorCode::kNone:
      return SequenceGate::Outcome::kStored;
    case ErrorCode::kNotEnoughReplicas:
    case ErrorCode::kRequestTimedOut:
      return SequenceGate::Outcome::kRetriable;
    default:
      return SequenceGate::Outcome::kRejected;
  }
}

}  // namespace

PassedResult NotPassed(std::string message) {
  return PassedFailure(ErrorCode::kNotEnoughReplicas, std::move(message));
}

PassedResult NotConfirmed(std::string message) {
  return PassedFailure(ErrorCode::kRequestTimedOut, std::move(message));
}

PassedWrite::PassedWrite(PassedBatch batch, SharedBytes records, SequenceGate& gate,
                         std::optional<SequenceGate::Ticket> ticket, std::function<void()> wake)
    : batch_(std::move(batch)),
      copied_before_(batch_.partition->log->offsets().high_watermark),
      gate_(gate),
      ticket_(ticket),
      wake_(std::move(wake)),
      records_(std::move(records)) {}

// A mirror relies on the offset, which acks=1 may lose to another batch in a leader election.
std::int16_t PassedWrite::upstream_acks() const {
  if (batch_.acks == 0) return 1;
  return batch_.partition->config->link.IsMirror() ? std::int16_t{-1} : batch_.acks;
}

SharedBytes PassedWrite::TakeRecords() {
  if (ticket_ && !gate_.MaySend(*ticket_)) {
    Complete(NotPassed("An earlier batch of this producer has failed."));
  }
  const MutexLock lock(mutex_);
  return std::exchange(records_, {});
}

void PassedWrite::Complete(PassedResult result, std::chrono::milliseconds throttle) {
  if (result.error_code == 0 && batch_.pass != nullptr) {
    batch_.pass->OnStored(Offset(result.base_offset) + batch_.header.last_offset_delta + 1);
  }
  if (result.error_code != 0) TellGate(result);  // before the next batch is sent
  {
    const MutexLock lock(mutex_);
    records_ = {};
    if (!upstream_result_) upstream_result_ = std::move(result);
    sender_ = nullptr;
    changed_at_ = Clock::System().Now();
    throttle_ = throttle;
  }
  wake_();
}

void PassedWrite::WaitFor(std::shared_ptr<const SenderProgress> sender) {
  const MutexLock lock(mutex_);
  sender_ = std::move(sender);
}

TimePoint PassedWrite::waits_since() const {
  const MutexLock lock(mutex_);
  return sender_ == nullptr ? changed_at_ : std::max(changed_at_, sender_->resumed_at.load());
}

bool PassedWrite::is_throttled() const {
  const MutexLock lock(mutex_);
  return sender_ == nullptr ? throttle_.count() > 0
                            : sender_->is_throttled || sender_->is_backlogged;
}

std::chrono::milliseconds PassedWrite::throttle() const {
  const MutexLock lock(mutex_);
  return throttle_;
}

std::optional<PassedResult> PassedWrite::upstream_result() const {
  const MutexLock lock(mutex_);
  return upstream_result_;
}

std::optional<PassedResult> PassedWrite::Poll(const PartitionTable& partitions) {
  std::optional<PassedResult> result = upstream_result();
  const bool needs_copy = batch_.partition->config->link.IsMirror() && batch_.acks != 0;
  if (result && (result->error_code != 0 || !needs_copy)) return Finish(std::move(*result));
  engine::PartitionLog& log = *batch_.partition->log;
  // In this order: after a promotion or a leader change, other records take upstream's offsets.
  const Offset copied = log.offsets().high_watermark;
  if (batch_.acks != 0 && !IsStillCopied(partitions)) {
    return GiveUp("The topic was promoted or deleted, or its leader has changed.");
  }
  if (!result) return std::nullopt;
  const Offset base(result->base_offset);
  if (base < copied_before_ && !IsKnownRetry()) {
    return GiveUp("The upstream log no longer matches this mirror.");
  }
  const Offset last = base + batch_.header.last_offset_delta;
  if (last < copied) return Finish(std::move(*result));
  StopWatching();
  watch_ = log.WatchHighWatermark(last, wake_);
  if (watch_ != 0) return std::nullopt;
  if (last >= log.offsets().high_watermark) return GiveUp("The mirror's log is offline.");
  wake_();
  return std::nullopt;
}

bool PassedWrite::IsStillCopied(const PartitionTable& partitions) const {
  const Partition& before = *batch_.partition;
  const PartitionPtr now = partitions.Find(before.tp.topic, before.tp.partition);
  return now != nullptr && now->config->link.IsCopy() && now->log == before.log &&
         now->leader_epoch == before.leader_epoch && now->log->leader_epoch() <= now->leader_epoch;
}

// Upstream returns an offset that was copied earlier for a duplicate, and also if it has lost
// records and the fetcher has not noticed yet.
bool PassedWrite::IsKnownRetry() const {
  const records::BatchHeader& header = batch_.header;
  if (!header.has_producer_id()) return false;
  const auto producers =
      engine::ListProducers(*batch_.partition->log, {.first = header.producer_id, .count_max = 1});
  return producers && std::ranges::any_of(*producers, [&](const auto& producer) {
           return producer.producer_id == header.producer_id &&
                  producer.producer_epoch == header.producer_epoch &&
                  !IsSequenceAfter(header.last_sequence(), producer.last_sequence);
         });
}

PassedResult PassedWrite::GiveUp(std::string message) {
  // A producer with acks=0 does not retry, and may disconnect right after its last batch.
  if (batch_.acks != 0) {
    const MutexLock lock(mutex_);
    records_ = {};
  }
  return Finish(NotConfirmed(std::move(message)));
}

PassedResult PassedWrite::Finish(PassedResult result) {
  StopWatching();
  TellGate(result);
  result.index = batch_.partition->tp.partition.value();
  return result;
}

void PassedWrite::TellGate(const PassedResult& result) const {
  if (ticket_) gate_.Finish(*ticket_, GateOutcomeOf(result), Clock::System().Now());
}

void PassedWrite::StopWatching() {
  if (watch_ != 0) batch_.partition->log->Unwatch(std::exchange(watch_, 0));
}

}  // namespace gneiss::server
