// SPDX-License-Identifier: Apache-2.0
#include "engine/state/producer_state.h"

#include <algorithm>
#include <string>

namespace gneiss::engine {
namespace {

using format::KeptBatch;
using records::BatchHeader;

// Transactions of which each has an epoch of its own (KIP-890).
constexpr std::int16_t kFirstVersionWithEpochs = 2;

std::int32_t FirstSequenceOf(const KeptBatch& batch) {
  return records::AdvanceSequence(batch.last_sequence, -batch.offset_delta);
}

std::string Describe(const BatchHeader& batch) {
  return "producer_id=" + std::to_string(batch.producer_id.value()) +
         " epoch=" + std::to_string(batch.producer_epoch) +
         " sequence=" + std::to_string(batch.base_sequence);
}

std::optional<ProducerState::Duplicate> FindDuplicate(const ProducerState::Entry& entry,
                                                      const BatchHeader& batch) {
  for (const KeptBatch& kept : entry.batches) {
    if (kept.last_sequence != batch.last_sequence()) continue;
    if (FirstSequenceOf(kept) != batch.base_sequence) continue;
    return ProducerState::Duplicate{kept.last_offset - kept.offset_delta, kept.last_offset,
                                    kept.timestamp};
  }
  return std::nullopt;
}

// A new epoch begins a new count, with nothing kept that could be a duplicate.
void EnterEpoch(ProducerState::Entry& entry, std::int16_t epoch) {
  if (entry.epoch == epoch) return;
  entry.epoch = epoch;
  entry.batches.clear();
}

}  // namespace

Result<std::optional<ProducerState::Duplicate>> ProducerState::Check(
    const BatchHeader& batch) const {
  const Entry* entry = Find(batch.producer_id);
  // Of a producer that is not known any more (or not yet) any first sequence is taken.
  if (entry == nullptr || entry->epoch < 0) return std::nullopt;
  if (batch.producer_epoch < entry->epoch) {
    return Fail(Errc::kFencedProducer,
                Describe(batch) + " current_epoch=" + std::to_string(entry->epoch));
  }
  // Neither markers nor what coordinators write has a sequence.
  if (batch.is_control() || batch.base_sequence == records::kNoSequence) return std::nullopt;
  const bool same_epoch = batch.producer_epoch == entry->epoch;
  if (same_epoch) {
    if (const auto duplicate = FindDuplicate(*entry, batch)) return duplicate;
  }
  const std::int32_t last = same_epoch && !entry->batches.empty()
                                ? entry->batches.front().last_sequence
                                : records::kNoSequence;
  const std::int32_t expected =
      last == records::kNoSequence ? 0 : records::AdvanceSequence(last, 1);
  if (batch.base_sequence != expected) {
    return Fail(Errc::kOutOfOrderSequence,
                Describe(batch) + " expected=" + std::to_string(expected));
  }
  if (!batch.is_transactional() && entry->txn_first_offset != kNoOffset) {
    return Fail(Errc::kInvalidTransactionState, Describe(batch) + " has a transaction open");
  }
  return std::nullopt;
}

Status ProducerState::CheckMarker(const BatchHeader& batch,
                                  const records::TransactionMarker& marker,
                                  std::int16_t transaction_version) const {
  const Entry* const entry = Find(batch.producer_id);
  if (entry == nullptr) return {};
  const bool is_repeated = entry->txn_first_offset == kNoOffset;
  const bool epoch_may_stay = transaction_version < kFirstVersionWithEpochs || is_repeated;
  if (batch.producer_epoch < entry->epoch ||
      (batch.producer_epoch == entry->epoch && !epoch_may_stay)) {
    return Fail(Errc::kFencedProducer,
                Describe(batch) + " marker, current_epoch=" + std::to_string(entry->epoch));
  }
  if (marker.coordinator_epoch < entry->coordinator_epoch) {
    return Fail(Errc::kFencedCoordinator,
                Describe(batch) + " coordinator_epoch=" + std::to_string(marker.coordinator_epoch) +
                    " current=" + std::to_string(entry->coordinator_epoch));
  }
  return {};
}

bool ProducerState::HasOpenTransaction(ProducerId id, std::int16_t epoch) const {
  const Entry* const entry = Find(id);
  return entry != nullptr && entry->txn_first_offset != kNoOffset && entry->epoch == epoch;
}

const ProducerState::Entry& ProducerState::Append(const BatchHeader& batch, TimestampMs now) {
  Entry& entry = Change(batch);
  EnterEpoch(entry, batch.producer_epoch);
  if (entry.batches.size() == format::kKeptBatches) entry.batches.pop_back();
  entry.batches.insert(entry.batches.begin(), KeptBatch{.last_sequence = batch.last_sequence(),
                                                        .offset_delta = batch.last_offset_delta,
                                                        .last_offset = batch.last_offset(),
                                                        .timestamp = batch.max_timestamp});
  if (batch.is_transactional() && entry.txn_first_offset == kNoOffset) {
    entry.txn_first_offset = batch.base_offset;
  }
  entry.last_timestamp = batch.max_timestamp;
  entry.last_update = now;
  return entry;
}

const ProducerState::Entry& ProducerState::EndTransaction(const BatchHeader& marker,
                                                          std::int32_t coordinator_epoch,
                                                          TimestampMs now) {
  Entry& entry = Change(marker);
  EnterEpoch(entry, marker.producer_epoch);
  entry.coordinator_epoch = coordinator_epoch;
  entry.txn_first_offset = kNoOffset;
  entry.last_timestamp = marker.max_timestamp;
  entry.last_update = now;
  return entry;
}

const ProducerState::Entry& ProducerState::TakeEmptiedMarker(const BatchHeader& marker,
                                                             TimestampMs now) {
  Entry& entry = Change(marker);
  EnterEpoch(entry, marker.producer_epoch);
  entry.last_timestamp = marker.max_timestamp;
  entry.last_update = now;
  return entry;
}

void ProducerState::Replay(const BatchHeader& batch,
                           const std::optional<records::TransactionMarker>& marker,
                           TimestampMs now) {
  if (marker) {
    EndTransaction(batch, marker->coordinator_epoch, now);
  } else if (batch.is_control()) {
    TakeEmptiedMarker(batch, now);
  } else {
    Append(batch, now);
  }
}

ProducerState::Entry& ProducerState::Change(const BatchHeader& batch) {
  TrackedEntry& entry = entries_[batch.producer_id];
  entry.changed_until = batch.next_offset();
  return entry;
}

ProducerState::LastRecord ProducerState::LastRecordOf(const Entry& entry, Offset high_watermark) {
  const auto committed = std::ranges::find_if(
      entry.batches, [&](const KeptBatch& batch) { return batch.last_offset < high_watermark; });
  return {entry.epoch, committed == entry.batches.end() ? kNoOffset : committed->last_offset};
}

std::vector<ProducerId> ProducerState::ForgetIdleSince(TimestampMs deadline) {
  std::vector<ProducerId> forgotten;
  for (auto at = entries_.begin(); at != entries_.end();) {
    if (IsIdleSince(at->second, deadline)) {
      forgotten.push_back(at->first);
      at = entries_.erase(at);
    } else {
      ++at;
    }
  }
  return forgotten;
}

const ProducerState::Entry* ProducerState::Find(ProducerId id) const {
  const auto at = entries_.find(id);
  return at == entries_.end() ? nullptr : &at->second;
}

}  // namespace gneiss::engine
