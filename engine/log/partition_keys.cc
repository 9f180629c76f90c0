// SPDX-License-Identifier: Apache-2.0
// What RocksPartitionLog does for conditional append.
#include <algorithm>
#include <utility>

#include "engine/log/rocks_partition_log.h"
#include "engine/state/key_tail.h"

namespace gneiss::engine {

RocksPartitionLog::KeyView RocksPartitionLog::key_view() const {
  const MutexLock lock(mutex_);
  return {config_.key_use, !follows_, keys_.generation, keys_.tail, keys_.indexed_end};
}

std::optional<Offset> IndexedEndOf(const PartitionLog& log) {
  const auto* const rocks = dynamic_cast<const RocksPartitionLog*>(&log);
  if (rocks == nullptr) return std::nullopt;
  const RocksPartitionLog::KeyView view = rocks->key_view();
  return view.use == KeyUse::kLookups ? std::nullopt : std::optional(view.indexed_end);
}

bool IsKeyIndexBehind(const PartitionLog& log) {
  const std::optional<Offset> end = IndexedEndOf(log);
  if (!end) return false;
  const LogOffsets offsets = log.offsets();
  return offsets.last_stable - std::max(*end, offsets.log_start) >
         KeyTailLimits().unindexed_offsets;
}

bool RocksPartitionLog::InstallKeyTail(std::shared_ptr<KeyTail> tail, Offset end,
                                       std::uint64_t generation) const {
  const MutexLock lock(mutex_);
  if (generation != keys_.generation || follows_ || end != state_.next_offset()) return false;
  keys_.tail = std::move(tail);
  return true;
}

void RocksPartitionLog::SetIndexedEnd(Offset end, std::uint64_t generation) const {
  const MutexLock lock(mutex_);
  if (generation == keys_.generation) keys_.indexed_end = end;
}

void RocksPartitionLog::DiscardKeys() const {
  const MutexLock lock(mutex_);
  DiscardKeysLocked();
}

void RocksPartitionLog::WriteEventsFact() {
  if (config_.has_event_config && CheckThere()) EnqueueUnawaited({format::EventsFact(ref_)});
}

// A tombstone that the index has missed would revive a timer, or keep a key in use.
std::optional<Offset> RocksPartitionLog::CleanableEnd() const {
  if (config_.key_use == KeyUse::kLookups) return KeptFrom();
  return std::min(keys_.indexed_end, KeptFrom().value_or(kEndless));
}

Status ReplicaLog::AdmitKeys(records::BatchHeader batch, PreparedKeys* prepared) {
  if (batch.is_control() || batch.record_count == 0) return {};
  auto* const append = dynamic_cast<TailAppend*>(prepared);
  if (append == nullptr) {
    return Fail(Errc::kInvalidArgument,
                "a topic with conditional append or delayed delivery is written only by Produce");
  }
  append->is_outdated = &append->pin.tail() != keys_.tail.get();
  if (append->is_outdated) return Fail(Errc::kWouldBlock, "the key index is being reloaded");
  batch.base_offset = state_.next_offset();
  append->conflicts = keys_.tail->Check(batch, append->records, state_.visible_start().offset);
  if (!append->conflicts.empty()) return Fail(Errc::kInvalidRecord, "a condition does not hold");
  keys_.tail->Add(batch, append->records);
  return {};
}

void ReplicaLog::EndTransactionInTail(ProducerId producer, records::ControlType outcome) {
  if (keys_.tail != nullptr) keys_.tail->EndTransaction(producer, outcome);
}

}  // namespace gneiss::engine
