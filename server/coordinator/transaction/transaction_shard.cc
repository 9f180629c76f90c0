// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/transaction/transaction_shard.h"

#include <algorithm>
#include <iterator>

#include <glog/logging.h>

#include "server/base/burst_log.h"
#include "server/base/text.h"
#include "server/coordinator/runtime/coordinator_log.h"
#include "server/coordinator/transaction/state/transaction_records.h"

// One call of a producer:
//
//  1. MakeLocked asks the id's Transaction, a pure state machine, for the next step. One change of
//     an id is written at a time; a call that meets one waits a little, which saves a round trip.
//  2. Store appends the new state to __transaction_state. It counts only when that is written:
//     the next coordinator knows nothing else.
//  3. The producer is answered. For an end that is before any partition has its marker, for the
//     decision is on disk and whoever loads it carries it out. A decision that shares the fsync
//     of the markers is answered after them.
//  4. Settle has the markers written, again and again until all partitions have them, and then
//     takes up the calls that have waited.
//
// All that calls others is collected under the lock and run after it (Deliver), so that they may
// call back.

namespace gneiss::server {
namespace {

// Tombstones for one batch, which is to stay below max.message.bytes: an id may have 32 KB.
constexpr std::size_t kExpiredPerBatch = 100;
constexpr std::size_t kExpiredBytesPerBatch = 100'000;

bool IsOpen(TransactionPhase phase) {
  return phase == TransactionPhase::kOngoing || phase == TransactionPhase::kPrepareCommit ||
         phase == TransactionPhase::kPrepareAbort;
}

}  // namespace

// ListTransactions needs room for each id, too.
std::size_t TransactionShard::BytesOf(const std::string& id, const TransactionSnapshot& state) {
  constexpr std::size_t kNodeBytes = 128, kListedBytes = 200, kCopiesOfId = 4;
  return sizeof(Entry) + kListedBytes + kCopiesOfId * id.size() +
         kNodeBytes * (1 + state.partitions.size());
}

// --- start and end ---

void TransactionShard::Start(Snapshots stored, std::move_only_function<void()> settled) {
  Deliveries deliveries;
  {
    const MutexLock lock(mutex_);
    settled_ = std::move(settled);
    const bool is_closed = mode_ != Mode::kLoading;  // meanwhile
    if (is_closed) stored.clear();
    if (!is_closed) mode_ = Mode::kServing;
    for (auto next = stored.begin(); next != stored.end(); next = stored.erase(next)) {
      auto& [id, snapshot] = *next;
      const auto entry =
          entries_.emplace(id, Entry{.transaction = Transaction(std::move(snapshot))}).first;
      if (parts_.shares_wal) entry->second.transaction.NoteMayLackPartitions();
      if (entry->second.transaction.is_prepared()) unsettled_.insert(id);
      Settle(entry, deliveries);
    }
    TellSettled(deliveries);
  }
  Deliver(std::move(deliveries));
}

void TransactionShard::TellSettled(Deliveries& out) {
  if (unsettled_.empty() && settled_) out.push_back(std::exchange(settled_, nullptr));
}

void TransactionShard::Close(ErrorCode error) {
  Deliveries deliveries;
  {
    const MutexLock lock(mutex_);
    mode_ = Mode::kClosed;
    closed_error_ = error;
    for (auto& [id, entry] : entries_) {
      if (entry.unsynced_decision)
        deliveries.push_back(std::bind_front(std::move(entry.unsynced_decision), error));
      for (Call& call : entry.waiting) {
        deliveries.push_back(
            [answer = std::move(call.answer), error]() mutable { answer({.error = error}); });
      }
    }
    entries_.clear();
    deadlines_.clear();
    unsettled_.clear();
    TellSettled(deliveries);
    if (alarm_ != nullptr) alarm_->Cancel();
  }
  Deliver(std::move(deliveries));
}

ErrorCode TransactionShard::CheckServing() const {
  switch (mode_) {
    case Mode::kLoading:
      return ErrorCode::kCoordinatorLoadInProgress;
    case Mode::kServing:
      return ErrorCode::kNone;
    case Mode::kClosed:
      return closed_error_;
  }
  return closed_error_;
}

void TransactionShard::Deliver(Deliveries deliveries) {
  for (auto& deliver : deliveries) deliver();
}

// --- calls ---

void TransactionShard::Init(std::string transactional_id, std::chrono::milliseconds timeout,
                            std::optional<ProducerIdentity> caller, Answer<ProducerAnswer> answer) {
  Call call = NewCall(std::move(transactional_id), std::move(answer));
  call.may_be_new = true;
  call.make = [timeout, caller](Transaction& transaction, const TransactionContext& context) {
    return transaction.Init(timeout, caller, context);
  };
  Make(std::move(call));
}

void TransactionShard::AddPartitions(std::string transactional_id, const ProducerIdentity& caller,
                                     std::vector<TopicPartition> partitions, std::int16_t version,
                                     Answer<ProducerAnswer> answer, WhileBusy busy) {
  Call call = NewCall(std::move(transactional_id), std::move(answer));
  call.may_defer_sync = true;
  if (busy == WhileBusy::kGiveUp) call.waits_until = TimePoint::min();
  call.make = [caller, version, partitions = std::move(partitions)](
                  Transaction& transaction, const TransactionContext& context) {
    return transaction.AddPartitions(caller, partitions, version, context);
  };
  Make(std::move(call));
}

// No request from before the start can still arrive, and the producer has ended no transaction
// since. So this one belongs to the present transaction.
void TransactionShard::RestorePartitions(std::string transactional_id,
                                         const ProducerIdentity& caller,
                                         std::vector<TopicPartition> partitions,
                                         Answer<ProducerAnswer> answer) {
  Call call = NewCall(std::move(transactional_id), std::move(answer));
  call.make = [caller, partitions = std::move(partitions)](
                  Transaction& transaction, const TransactionContext& context) -> TransactionStep {
    // It has ended meanwhile. The client's retry is verified.
    if (!transaction.may_lack_partitions())
      return {.answer = {.error = ErrorCode::kCoordinatorLoadInProgress}};
    return transaction.AddPartitions(caller, partitions, kTransactionV0, context);
  };
  Make(std::move(call));
}

void TransactionShard::End(std::string transactional_id, const ProducerIdentity& caller,
                           TransactionResult result, std::int16_t version,
                           Answer<ProducerAnswer> answer) {
  Call call = NewCall(std::move(transactional_id), std::move(answer));
  call.may_defer_sync = true;
  call.make = [caller, result, version](Transaction& transaction,
                                        const TransactionContext& context) {
    return transaction.End(caller, result, version, context);
  };
  Make(std::move(call));
}

TransactionShard::Call TransactionShard::NewCall(std::string transactional_id,
                                                 Answer<ProducerAnswer> answer) const {
  return {.transactional_id = std::move(transactional_id),
          .make = {},
          .answer = std::move(answer),
          .waits_until = parts_.clock.Now() + settings_.wait_max};
}

TransactionContext TransactionShard::Context(std::optional<ProducerId> fresh_id) const {
  return {.now = parts_.clock.WallMs(),
          .cluster_version = parts_.cluster_version(),
          .fresh_id = fresh_id,
          .uses_random_ids = parts_.uses_random_ids()};
}

void TransactionShard::Make(Call call) {
  Deliveries deliveries;
  {
    const MutexLock lock(mutex_);
    MakeLocked(std::move(call), deliveries);
  }
  Deliver(std::move(deliveries));
}

void TransactionShard::MakeLocked(Call call, Deliveries& out) {
  const auto tell = [&call, &out](const ProducerAnswer& result) {
    out.push_back([answer = std::move(call.answer), result]() mutable { answer(result); });
  };
  const ErrorCode error = CheckServing();
  if (error != ErrorCode::kNone) return tell({.error = error});
  auto entry = entries_.find(call.transactional_id);
  if (entry == entries_.end()) {
    if (!call.may_be_new) return tell({.error = ErrorCode::kInvalidProducerIdMapping});
    if (!AdmitState(StateKind::kTransactions, StateGrowth::kNewEntry, call.transactional_id)) {
      return tell({.error = ErrorCode::kPolicyViolation});
    }
    entry = entries_.emplace(call.transactional_id, Entry()).first;
  }
  Transaction& transaction = entry->second.transaction;
  const TransactionStep step = call.make(transaction, Context(call.fresh_id));
  switch (step.next) {
    case TransactionStep::Next::kProducerId:
      if (transaction.is_new()) entries_.erase(entry);  // comes again with the producer id
      out.push_back([self = shared_from_this(), call = std::move(call)]() mutable {
        self->GetProducerId(std::move(call));
      });
      break;
    case TransactionStep::Next::kWrite:
      Store(
          {entry->first},
          [answer = WithWriteTimeout(entry, std::move(call.answer)),
           result = step.answer](ErrorCode failure) mutable {
            answer(failure == ErrorCode::kNone ? result : ProducerAnswer{.error = failure});
          },
          out, call.may_defer_sync);
      break;
    case TransactionStep::Next::kAnswer:
      if (step.answer.error == ErrorCode::kConcurrentTransactions &&
          parts_.clock.Now() < call.waits_until) {
        SetWake(entry, call.waits_until);
        entry->second.waiting.push_back(std::move(call));
      } else {
        // It ends the producer, whose own error does not say why.
        if (step.answer.error == ErrorCode::kInvalidTxnState) {
          LOG_EVERY_T(WARNING, 10) << "EndTxn in an invalid transaction state id=" << entry->first
                                   << " state=" << ToString(transaction.state().phase);
        }
        if (step.answer.error == ErrorCode::kProducerFenced) {
          LOG_BURST(INFO, "producer fenced")
              << " transactional_id=" << Quotable(entry->first)
              << " current_epoch=" << transaction.state().producer.epoch;
        }
        tell(step.answer);
      }
      break;
  }
}

TransactionShard::Answer<ProducerAnswer> TransactionShard::WithWriteTimeout(
    Entries::iterator entry, Answer<ProducerAnswer> answer) {
  if (!settings_.write_timeout) return answer;
  auto once = std::make_shared<OnceCallback<ProducerAnswer>>(std::move(answer));
  entry->second.writer = once;
  entry->second.writer_waits_until = parts_.clock.Now() + *settings_.write_timeout;
  SetWake(entry, entry->second.writer_waits_until);
  return [once](const ProducerAnswer& result) { once->Call(result); };
}

void TransactionShard::GetProducerId(Call call) {
  parts_.new_producer_id(
      [self = shared_from_this(), call = std::move(call)](Result<ProducerId> id) mutable {
        if (id.has_value()) {
          call.fresh_id = *id;
          return self->Make(std::move(call));
        }
        LOG_EVERY_T(WARNING, 10) << "failed to allocate a producer id error=" << id.error().detail;
        call.answer({.error = ErrorCode::kCoordinatorLoadInProgress});  // clients try again
      });
}

std::vector<ErrorCode> TransactionShard::Verify(
    const std::string& transactional_id, const ProducerIdentity& caller,
    const std::vector<TopicPartition>& partitions) const {
  const MutexLock lock(mutex_);
  ErrorCode error = CheckServing();
  const auto entry = entries_.find(transactional_id);
  if (error == ErrorCode::kNone && entry != entries_.end()) {
    return entry->second.transaction.Verify(caller, partitions);
  }
  if (error == ErrorCode::kNone) error = ErrorCode::kInvalidProducerIdMapping;
  return std::vector<ErrorCode>(partitions.size(), error);
}

bool TransactionShard::MayLackPartitions(const std::string& transactional_id) const {
  if (!parts_.shares_wal) return false;
  const MutexLock lock(mutex_);
  const auto entry = entries_.find(transactional_id);
  return mode_ == Mode::kLoading ||
         (entry != entries_.end() && entry->second.transaction.may_lack_partitions());
}

// --- what people and metrics see ---

TransactionDescription TransactionShard::Describe(const std::string& transactional_id) const {
  const MutexLock lock(mutex_);
  const ErrorCode error = CheckServing();
  if (error != ErrorCode::kNone) return {.error = error};
  const auto entry = entries_.find(transactional_id);
  if (entry == entries_.end() || entry->second.transaction.is_new()) {
    return {.error = ErrorCode::kTransactionalIdNotFound};
  }
  return {.state = entry->second.transaction.state()};
}

TransactionList TransactionShard::List() const {
  const MutexLock lock(mutex_);
  TransactionList list{.error = CheckServing()};
  for (const auto& [id, entry] : entries_) {
    if (entry.transaction.is_new()) continue;
    const TransactionSnapshot& state = entry.transaction.state();
    list.transactions.push_back({id, state.producer.id, state.phase, state.started});
  }
  return list;
}

std::size_t TransactionShard::Count() const {
  const MutexLock lock(mutex_);
  return entries_.size();
}

void TransactionShard::AddMetrics(TransactionMetrics& out) const {
  const MutexLock lock(mutex_);
  if (mode_ == Mode::kLoading) ++out.shards_loading;
  for (const auto& [id, entry] : entries_) {
    if (entry.transaction.is_new()) continue;
    const TransactionSnapshot& state = entry.transaction.state();
    ++out.ids[state.phase];
    if (!IsOpen(state.phase)) continue;
    out.open.push_back({id, state.phase, state.started, state.partitions.size()});
  }
  out.counters.committed += counters_.committed;
  out.counters.aborted += counters_.aborted;
  out.counters.timed_out += counters_.timed_out;
  out.counters.ids_expired += counters_.ids_expired;
  out.counters.marker_retries += counters_.marker_retries;
}

// --- time ---

void TransactionShard::AbortLate() {
  Deliveries deliveries;
  {
    const MutexLock lock(mutex_);
    const TransactionContext context = Context();
    for (auto& [id, entry] : entries_) {
      if (!entry.transaction.AbortIfLate(context)) continue;
      ++counters_.timed_out;
      LOG_EVERY_T(WARNING, 10) << "aborting transaction after transaction.timeout.ms id=" << id
                               << " timeout_ms=" << entry.transaction.state().timeout.count();
      Store({id}, [](ErrorCode) {}, deliveries);
    }
  }
  Deliver(std::move(deliveries));
}

void TransactionShard::ExpireIdle() {
  Deliveries deliveries;
  {
    const MutexLock lock(mutex_);
    const TimestampMs now = parts_.clock.GuardedMs(settings_.idle_max.count());
    std::vector<std::string> expired;
    std::size_t bytes = 0;
    const auto store = [&]() REQUIRES(mutex_) {
      bytes = 0;
      if (!expired.empty()) Store(std::exchange(expired, {}), [](ErrorCode) {}, deliveries);
    };
    for (auto& [id, entry] : entries_) {
      if (!entry.transaction.ExpireIfIdle(settings_.idle_max, now)) continue;
      expired.push_back(id);
      bytes += id.size();
      if (expired.size() == kExpiredPerBatch || bytes >= kExpiredBytesPerBatch) store();
    }
    store();
  }
  Deliver(std::move(deliveries));
}

void TransactionShard::Tick() {
  Deliveries deliveries;
  {
    const MutexLock lock(mutex_);
    if (mode_ != Mode::kServing) return;
    alarm_time_.reset();
    const TimePoint now = parts_.clock.Now();
    while (!deadlines_.empty() && deadlines_.begin()->first <= now) {
      const std::string id = deadlines_.begin()->second;
      deadlines_.erase(deadlines_.begin());
      const auto entry = entries_.find(id);
      if (entry != entries_.end()) TickOne(entry, now, deliveries);
    }
    if (!deadlines_.empty()) {
      alarm_time_ = deadlines_.begin()->first;
      if (alarm_ != nullptr) alarm_->WakeAt(*alarm_time_);
    }
  }
  Deliver(std::move(deliveries));
}

// Who came first gives up first.
void TransactionShard::TickOne(Entries::iterator entry, TimePoint now, Deliveries& out) {
  entry->second.wake.reset();
  if (const auto writer = entry->second.writer.lock()) {
    if (entry->second.writer_waits_until <= now) {
      out.push_back([writer] { writer->Call({.error = ErrorCode::kCoordinatorNotAvailable}); });
    } else {
      SetWake(entry, entry->second.writer_waits_until);
    }
  }
  std::list<Call>& waiting = entry->second.waiting;
  while (!waiting.empty() && waiting.front().waits_until <= now) {
    out.push_back([answer = std::move(waiting.front().answer)]() mutable {
      answer({.error = ErrorCode::kConcurrentTransactions});
    });
    waiting.pop_front();
  }
  if (!waiting.empty()) SetWake(entry, waiting.front().waits_until);
  std::optional<TimePoint>& again = entry->second.markers_again;
  if (again && *again <= now) {
    again.reset();
    const std::optional<TimePoint>& apart_from = entry->second.apart_from;
    if (apart_from && *apart_from <= now) {
      WriteApart(entry, out);
    } else {
      WriteMarkers(entry, out);
    }
  } else if (again) {
    SetWake(entry, *again);
  }
}

void TransactionShard::SetWake(Entries::iterator entry, TimePoint deadline) {
  std::optional<TimePoint>& wake = entry->second.wake;
  if (wake && *wake <= deadline) return;
  if (wake) deadlines_.erase({*wake, entry->first});
  wake = deadline;
  deadlines_.emplace(deadline, entry->first);
  if (alarm_time_ && *alarm_time_ <= deadline) return;
  alarm_time_ = deadline;
  if (alarm_ != nullptr) alarm_->WakeAt(deadline);
}

}  // namespace gneiss::server
