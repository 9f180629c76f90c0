// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/transaction/state/transaction.h"

#include <algorithm>
#include <limits>

#include <glog/logging.h>

#include "server/base/random_producer_id.h"

namespace gneiss::server {
namespace {

// The last epoch is kept for fencing: no producer is ever given it.
constexpr std::int16_t kEpochMax = std::numeric_limits<std::int16_t>::max();
constexpr std::int16_t kLastGivenEpoch = kEpochMax - 1;
constexpr bool IsUsedUp(std::int16_t epoch) { return epoch >= kLastGivenEpoch; }
constexpr std::int16_t After(std::int16_t epoch) {
  return epoch == kEpochMax ? epoch : static_cast<std::int16_t>(epoch + 1);
}

TransactionStep Answer(ErrorCode error, const ProducerIdentity& producer = {}) {
  return {.answer = {error, producer}};
}

bool IsCompleted(TransactionPhase phase, TransactionResult result) {
  return phase == (result == TransactionResult::kCommit ? TransactionPhase::kCompleteCommit
                                                        : TransactionPhase::kCompleteAbort);
}

}  // namespace

std::string_view ToString(TransactionPhase phase) {
  switch (phase) {
    case TransactionPhase::kEmpty:
      return "Empty";
    case TransactionPhase::kOngoing:
      return "Ongoing";
    case TransactionPhase::kPrepareCommit:
      return "PrepareCommit";
    case TransactionPhase::kPrepareAbort:
      return "PrepareAbort";
    case TransactionPhase::kCompleteCommit:
      return "CompleteCommit";
    case TransactionPhase::kCompleteAbort:
      return "CompleteAbort";
    case TransactionPhase::kDead:
      return "Dead";
  }
  return "";
}

// --- a producer begins ---

TransactionStep Transaction::Init(std::chrono::milliseconds timeout,
                                  std::optional<ProducerIdentity> caller,
                                  const TransactionContext& context) {
  if (is_busy()) return Answer(ErrorCode::kConcurrentTransactions);
  if (caller && !MayInit(*caller)) return Answer(ErrorCode::kProducerFenced);
  if (state_.phase == TransactionPhase::kOngoing) {
    Fence(context);
    return {.next = TransactionStep::Next::kWrite,
            .answer = {.error = ErrorCode::kConcurrentTransactions}};
  }
  TransactionSnapshot next = state_;
  next.phase = TransactionPhase::kEmpty;
  next.timeout = timeout;
  next.partitions.clear();
  next.updated = context.now;
  next.started = kNoTimestamp;
  return GiveEpoch(std::move(next), caller, context);
}

// Its epoch is looked at in GiveEpoch. A producer whose id was replaced, and that did not hear of
// it, still names the old one.
bool Transaction::MayInit(const ProducerIdentity& caller) const {
  const bool became_random =
      caller.id < kRandomProducerIdMin && state_.producer.id >= kRandomProducerIdMin;
  return is_new() || caller.id == state_.producer.id ||
         (caller.id == state_.previous_id && (IsUsedUp(caller.epoch) || became_random));
}

TransactionStep Transaction::GiveEpoch(TransactionSnapshot next,
                                       const std::optional<ProducerIdentity>& caller,
                                       const TransactionContext& context) {
  const ProducerIdentity& present = state_.producer;
  // The last epoch has fenced a late transaction: its producer still has the one before.
  const bool was_late = caller && present.epoch == kEpochMax && caller->epoch == state_.last_epoch;
  const bool is_current = !caller || is_new() || *caller == present || was_late;
  if (!is_current) {
    if (caller->epoch != state_.last_epoch) return Answer(ErrorCode::kProducerFenced);
    // The call before was carried out, but its answer did not arrive. The next one may not either.
    const TransactionStep step = Write(std::move(next));
    pending_->previous_id = state_.previous_id;
    return step;
  }
  const bool needs_id = is_new() || IsUsedUp(present.epoch) ||
                        (context.uses_random_ids && present.id < kRandomProducerIdMin);
  if (needs_id && !context.fresh_id) return {.next = TransactionStep::Next::kProducerId};
  next.last_epoch = caller ? std::min(present.epoch, kLastGivenEpoch) : kNoEpoch;
  next.producer = needs_id ? ProducerIdentity{*context.fresh_id, 0}
                           : ProducerIdentity{present.id, After(present.epoch)};
  return Write(std::move(next));
}

// --- within a transaction ---

TransactionStep Transaction::AddPartitions(const ProducerIdentity& caller,
                                           std::span<const TopicPartition> partitions,
                                           std::int16_t version,
                                           const TransactionContext& context) {
  // First of all: a producer whose id is being replaced comes with the new one already.
  if (is_busy()) return Answer(ErrorCode::kConcurrentTransactions);
  if (caller.id != state_.producer.id) return Answer(ErrorCode::kInvalidProducerIdMapping);
  if (caller.epoch != state_.producer.epoch) return Answer(ErrorCode::kProducerFenced);
  const bool is_ongoing = state_.phase == TransactionPhase::kOngoing;
  const auto is_known = [this](const TopicPartition& tp) { return state_.partitions.contains(tp); };
  if (is_ongoing && std::ranges::all_of(partitions, is_known)) return Answer(ErrorCode::kNone);
  TransactionSnapshot next = state_;
  next.phase = TransactionPhase::kOngoing;
  next.partitions.insert(partitions.begin(), partitions.end());
  next.updated = context.now;
  if (!is_ongoing) next.started = context.now;
  next.client_version = version;
  return Write(std::move(next));
}

std::vector<ErrorCode> Transaction::Verify(const ProducerIdentity& caller,
                                           std::span<const TopicPartition> partitions) const {
  const auto all = [&partitions](ErrorCode error) {
    return std::vector<ErrorCode>(partitions.size(), error);
  };
  if (caller.id != state_.producer.id) return all(ErrorCode::kInvalidProducerIdMapping);
  if (caller.epoch != state_.producer.epoch) return all(ErrorCode::kProducerFenced);
  if (is_prepared()) return all(ErrorCode::kConcurrentTransactions);
  std::vector<ErrorCode> codes;
  codes.reserve(partitions.size());
  for (const TopicPartition& tp : partitions) {
    codes.push_back(state_.partitions.contains(tp) ? ErrorCode::kNone
                                                   : ErrorCode::kTransactionAbortable);
  }
  return codes;
}

// --- its end ---

// With KIP-890 every end raises the epoch, so a producer whose answer was lost comes with the one
// before, or with the last epoch of the id before. If the last end went by the older protocol, that
// is somebody who was fenced: Kafka takes him for the producer, and gives him its present epoch.
Transaction::Caller Transaction::WhoEnds(const ProducerIdentity& caller,
                                         std::int16_t version) const {
  const ProducerIdentity& present = state_.producer;
  const bool may_retry = version >= kTransactionV2 && state_.client_version >= kTransactionV2 &&
                         (state_.phase == TransactionPhase::kCompleteCommit ||
                          state_.phase == TransactionPhase::kCompleteAbort);
  if (may_retry && caller.id == state_.previous_id && caller.epoch == kLastGivenEpoch &&
      present.epoch == 0) {
    return Caller::kRetries;
  }
  if (caller.id != present.id) return Caller::kUnknown;
  if (caller.epoch == present.epoch) return Caller::kCurrent;
  if (!may_retry || caller.epoch != present.epoch - 1) return Caller::kFenced;
  // In the last epoch no marker could end what he begins: he gets another id.
  return present.epoch == kEpochMax ? Caller::kCurrent : Caller::kRetries;
}

TransactionStep Transaction::End(const ProducerIdentity& caller, TransactionResult result,
                                 std::int16_t version, const TransactionContext& context) {
  if (is_busy()) return Answer(ErrorCode::kConcurrentTransactions);
  const Caller who = WhoEnds(caller, version);
  if (who == Caller::kUnknown) return Answer(ErrorCode::kInvalidProducerIdMapping);
  if (who == Caller::kFenced) return Answer(ErrorCode::kProducerFenced);
  if (state_.phase == TransactionPhase::kOngoing) return Prepare(result, version, context);
  may_lack_partitions_ = false;  // the producer has ended whatever was lost

  // A commit that comes after the coordinator's own abort. Clients recover from PRODUCER_FENCED,
  // but not from INVALID_TXN_STATE (KAFKA-20785).
  if (result == TransactionResult::kCommit && state_.phase == TransactionPhase::kCompleteAbort &&
      caller != state_.producer) {
    return Answer(ErrorCode::kProducerFenced);
  }
  const bool is_repeated = version < kTransactionV2 || who == Caller::kRetries;
  if (is_repeated) {
    return IsCompleted(state_.phase, result) ? Answer(ErrorCode::kNone, state_.producer)
                                             : Answer(ErrorCode::kInvalidTxnState);
  }
  // A producer that does not know whether its partitions have joined aborts to be sure.
  return result == TransactionResult::kAbort ? Prepare(result, version, context)
                                             : Answer(ErrorCode::kInvalidTxnState);
}

TransactionStep Transaction::Prepare(TransactionResult result, std::int16_t version,
                                     const TransactionContext& context) {
  TransactionSnapshot next = state_;
  next.phase = result == TransactionResult::kCommit ? TransactionPhase::kPrepareCommit
                                                    : TransactionPhase::kPrepareAbort;
  next.updated = context.now;
  next.client_version = version;
  if (version < kTransactionV2) return Write(std::move(next));
  if (IsUsedUp(state_.producer.epoch)) {
    if (!context.fresh_id) return {.next = TransactionStep::Next::kProducerId};
    next.next_id = *context.fresh_id;
  }
  if (state_.phase != TransactionPhase::kOngoing) next.started = context.now;
  next.last_epoch = std::min(state_.producer.epoch, kLastGivenEpoch);
  next.producer.epoch = After(state_.producer.epoch);
  const ProducerIdentity given =
      next.next_id != kNoProducerId ? ProducerIdentity{next.next_id, 0} : next.producer;
  TransactionStep step = Write(std::move(next));
  step.answer.producer = given;
  return step;
}

// Nobody is told the new epoch: it is there so that the partitions refuse the producer.
void Transaction::Fence(const TransactionContext& context) {
  TransactionSnapshot next = state_;
  next.phase = TransactionPhase::kPrepareAbort;
  next.producer.epoch = After(state_.producer.epoch);
  const bool raises_epochs = context.cluster_version >= kTransactionV2;
  next.last_epoch = raises_epochs ? state_.producer.epoch : kNoEpoch;
  next.client_version = raises_epochs ? kTransactionV2 : kTransactionV0;
  next.updated = context.now;
  Write(std::move(next));
}

bool Transaction::AbortIfLate(const TransactionContext& context) {
  const bool is_late = state_.phase == TransactionPhase::kOngoing && !pending_ &&
                       state_.started + state_.timeout.count() < context.now;
  if (is_late) Fence(context);
  return is_late;
}

bool Transaction::ExpireIfIdle(std::chrono::milliseconds idle_max, TimestampMs now) {
  const bool is_idle = !is_busy() && state_.phase != TransactionPhase::kOngoing &&
                       state_.updated <= now - idle_max.count();
  if (!is_idle) return false;
  TransactionSnapshot next = state_;
  next.phase = TransactionPhase::kDead;
  next.partitions.clear();
  Write(std::move(next));
  return true;
}

void Transaction::BeginCompletion(TimestampMs now) {
  CHECK(is_prepared());
  TransactionSnapshot next = state_;
  next.phase = state_.phase == TransactionPhase::kPrepareCommit ? TransactionPhase::kCompleteCommit
                                                                : TransactionPhase::kCompleteAbort;
  next.partitions.clear();
  next.updated = now;
  if (state_.next_id != kNoProducerId) next.producer = {state_.next_id, 0};
  next.next_id = kNoProducerId;
  Write(std::move(next));
}

void Transaction::ForgetPartitions(std::span<const TopicPartition> partitions) {
  CHECK(is_prepared());
  for (const TopicPartition& tp : partitions) state_.partitions.erase(tp);
}

// --- writes ---

TransactionStep Transaction::Write(TransactionSnapshot next) {
  CHECK(!pending_.has_value());
  next.previous_id = is_new() ? next.producer.id : state_.producer.id;
  const ProducerIdentity producer = next.producer;
  pending_ = std::move(next);
  return {.next = TransactionStep::Next::kWrite, .answer = {.producer = producer}};
}

void Transaction::Written() {
  CHECK(pending_.has_value());
  state_ = std::move(*pending_);
  pending_.reset();
  if (state_.phase != TransactionPhase::kOngoing) may_lack_partitions_ = false;
}

void Transaction::NotWritten() {
  CHECK(pending_.has_value());
  pending_.reset();
}

}  // namespace gneiss::server
