// SPDX-License-Identifier: Apache-2.0
// The part of RocksKeyIndex that reads the timers of delay topics.
#include <algorithm>
#include <utility>

#include "engine/key_index/index_write.h"
#include "engine/key_index/rocks_key_index.h"

namespace gneiss::engine {
namespace {

constexpr std::size_t kDueTimersMax = 1000;
constexpr std::size_t kDueTimerBytesMax = 1 << 20;
// How far a scan looks for the next timer, across the deletions of cancelled ones.
constexpr TimestampMs kTimerLookaheadMs = 10'000;

}  // namespace

Status RocksKeyIndex::ScanTimers(const PartitionLog& log, const std::shared_ptr<KeyTail>& tail,
                                 TimerCursor::Position from, TimerCursor::Position to,
                                 const TimerVisitor& visit) {
  const KeyTail::Pin pin(tail);
  const auto decode = [&](std::string_view key, std::string_view value) -> Result<bool> {
    GNEISS_ASSIGN_OR_RETURN(Timer timer, format::DecodeTimer(key, value));
    const KeyTail::Key newer = tail->Find(tail->Hash(timer.key));
    return newer.committed.offset > timer.offset ||
           visit(std::move(timer), newer.open_transactions > 0);
  };
  return ReadBelowTail(log, pin, [&](const KeyStore& store) {
    return store.Scan(format::KeyIndexTimerKey(tail->build_id(), from.first, from.second),
                      format::KeyIndexTimerKey(tail->build_id(), to.first, to.second), false,
                      decode);
  });
}

bool RocksKeyIndex::MayHaveDueTimers(const PartitionLog& log, TimestampMs now,
                                     bool has_filter) const {
  const std::shared_ptr<KeyTail> tail = Rocks(log).key_view().tail;
  return tail != nullptr && tail->timer_cursor().position(has_filter).first <= now;
}

std::shared_ptr<const void> RocksKeyIndex::MarkDelivering(const PartitionLog& log,
                                                          std::span<const std::string_view> keys) {
  const std::shared_ptr<KeyTail> tail = Rocks(log).key_view().tail;
  return tail == nullptr ? nullptr : tail->MarkDelivering(keys);
}

Result<DueTimers> RocksKeyIndex::ReadDue(const PartitionLog& log, TimestampMs now,
                                         const TimerFilter& skips) {
  GNEISS_ASSIGN_OR_RETURN(const auto tail, TailOf(log));
  DueTimers due;
  std::size_t bytes = 0;
  const TimerCursor::Position end{now + kTimerLookaheadMs, Offset(0)};
  TimerCursor::Position first = end;
  const auto add = [&](Timer timer, bool is_in_transaction) {
    if (skips && timer.time <= now && skips(timer)) return true;
    first = std::min(first, {timer.time, timer.offset});
    if (timer.time > now) return false;
    if (is_in_transaction) return true;
    bytes += timer.key.size() + timer.value.size() + timer.header_bytes.size();
    if (bytes > kDueTimerBytesMax && !due.timers.empty()) return false;
    due.timers.push_back(std::move(timer));
    return due.timers.size() < kDueTimersMax;
  };
  TimerCursor& cursor = tail->timer_cursor();
  const bool is_filtered = skips != nullptr;
  GNEISS_RETURN_IF_ERROR(ScanTimers(log, tail, cursor.BeginScan(is_filtered), end, add));
  cursor.EndScan(first, is_filtered);
  if (first.first <= now) due.oldest = first.first;
  return due;
}

Result<std::vector<TimestampOffset>> RocksKeyIndex::ListTimers(const PartitionLog& log,
                                                               std::size_t limit) {
  GNEISS_ASSIGN_OR_RETURN(const auto tail, TailOf(log));
  std::vector<TimestampOffset> timers;
  const auto add = [&](const Timer& timer, bool) {
    timers.push_back({timer.time, timer.offset});
    return timers.size() < limit;
  };
  GNEISS_RETURN_IF_ERROR(
      ScanTimers(log, tail, tail->timer_cursor().position(), TimerCursor::kEnd, add));
  return timers;
}

Status RocksKeyIndex::Postpone(const PartitionLog& log, std::span<const Timer> timers,
                               const std::function<TimestampMs(const Timer&)>& new_time) {
  const MutexLock turn(turn_mutex_);
  const MutexLock lock(write_mutex_);
  GNEISS_ASSIGN_OR_RETURN(const auto tail, TailOf(log));
  const auto last = failure() ? std::nullopt : store_->FindCheckpoint(PartitionOf(log));
  if (!last) return NotCovered();
  IndexWrite write(*store_, PartitionOf(log), *last);
  for (const Timer& timer : timers) write.Postpone(timer, new_time(timer));
  GNEISS_RETURN_IF_ERROR(NoteFailure(write.Commit()));
  tail->timer_cursor().OnAdded(write.first_timer());
  return {};
}

Result<TimerCounts> RocksKeyIndex::CountTimers(const PartitionLog& log) {
  GNEISS_ASSIGN_OR_RETURN(const auto tail, TailOf(log));
  TimerCounts counts;
  const auto read = [&](const KeyStore& store) {
    const Checkpoint last = store.FindCheckpoint(PartitionOf(log)).value_or(Checkpoint());
    counts = {last.timers, last.postponed_timers};
    return Status();
  };
  GNEISS_RETURN_IF_ERROR(ReadBelowTail(log, KeyTail::Pin(tail), read));
  return counts;
}

}  // namespace gneiss::engine
