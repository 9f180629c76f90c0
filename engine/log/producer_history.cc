// SPDX-License-Identifier: Apache-2.0
#include "engine/log/producer_history.h"

#include <algorithm>
#include <cstdint>

#include "engine/log/earlier_epochs.h"

namespace gneiss::engine {
namespace {

bool StartsItsEpoch(const ProducerState::Entry& entry) {
  return !entry.batches.empty() &&
         entry.batches.back().last_sequence == entry.batches.back().offset_delta;
}

}  // namespace

Status ProducerHistory::Replay(Offset from, Offset to, const Filter& is_wanted,
                               ProducerState& producers) const {
  return reads_.batches(from, to, [&](const records::RecordBatchView& batch) -> Status {
    records::BatchHeader header = batch.header();
    header.producer_id = ServedProducerId(earlier_, header.producer_id, header.base_offset);
    if (is_wanted(header)) {
      GNEISS_ASSIGN_OR_RETURN(const auto marker, records::ReadMarker(batch));
      producers.Replay(header, marker, now_);
    }
    return {};
  });
}

Status ProducerHistory::AddCold(std::set<ProducerId> missing, Offset at,
                                ProducerState& snapshot) const {
  if (missing.empty()) return {};
  std::set<ProducerId> returned, searched;
  const auto classify = [&](const records::BatchHeader& batch) {
    const bool is_new = batch.producer_epoch == 0 && batch.base_sequence == 0;
    if (missing.erase(batch.producer_id) > 0 && !is_new) returned.insert(batch.producer_id);
    return false;
  };
  const Status classified = Replay(at, Offset(INT64_MAX), classify, snapshot);
  if (!classified) returned.merge(missing);  // damage in the tail must not prevent its truncation
  for (const ProducerId id : missing) {      // unchanged since the snapshot
    GNEISS_ASSIGN_OR_RETURN(auto entry, reads_.producer(id));
    if (entry) snapshot.Restore(id, std::move(*entry));
  }
  // The batches that a producer's state keeps often reach back far enough, and outlast retention.
  for (const ProducerId id : returned) {
    GNEISS_ASSIGN_OR_RETURN(auto found, reads_.producer(id));
    ProducerState::Entry entry = std::move(found).value_or(ProducerState::Entry());
    const bool is_whole =
        entry.batches.size() < format::kKeptBatches && entry.coordinator_epoch < 0;
    std::erase_if(entry.batches, [&](const auto& batch) { return batch.last_offset >= at; });
    if (!is_whole || entry.batches.empty()) searched.insert(id);
    if (entry.batches.empty()) continue;
    entry.txn_first_offset = kNoOffset;
    entry.last_timestamp = entry.batches.front().timestamp;
    snapshot.Restore(id, std::move(entry));
  }
  return SearchBack(std::move(searched), at, snapshot);
}

// Replays ever longer ranges that end at `at`, until earlier batches would make no difference. It
// may give up: a producer cannot retry a batch that its present state no longer has.
Status ProducerHistory::SearchBack(std::set<ProducerId> missing, Offset at,
                                   ProducerState& snapshot) const {
  constexpr std::int64_t kGrowth = 4;
  constexpr std::size_t kSearchedBytesMax = std::size_t{64} << 20;
  std::size_t bytes = 0;
  Offset from = at;
  const auto may_go_on = [&] { return from > log_start_ && bytes < kSearchedBytesMax; };
  while (!missing.empty() && may_go_on()) {
    const std::int64_t searched = at - from + 1;
    from = searched < (at - log_start_) / kGrowth ? at - kGrowth * searched : log_start_;
    ProducerState replayed;
    std::set<ProducerId> changed_epoch;
    const auto is_missing = [&](const records::BatchHeader& batch) {
      bytes += batch.size_in_bytes();
      const ProducerState::Entry* const before = replayed.Find(batch.producer_id);
      if (before != nullptr && before->epoch != batch.producer_epoch)
        changed_epoch.insert(batch.producer_id);
      return missing.contains(batch.producer_id);
    };
    const Status read = Replay(from, at, is_missing, replayed);
    if (!read) return read.error().code == Errc::kCorrupt ? Status() : read;
    for (const auto& [id, found] : replayed.entries()) {
      const bool is_whole = found.batches.size() == format::kKeptBatches || StartsItsEpoch(found) ||
                            changed_epoch.contains(id);
      if (!is_whole && may_go_on()) continue;
      missing.erase(id);
      ProducerState::Entry entry = *replayed.Find(id);
      entry.txn_first_offset = kNoOffset;  // or it would not have been cold
      // Retention or compaction may have removed batches that its state still has.
      const ProducerState::Entry* const kept = snapshot.Find(id);
      if (kept != nullptr &&
          std::ranges::mismatch(kept->batches, entry.batches).in1 != kept->batches.end())
        continue;
      snapshot.Restore(id, std::move(entry));
    }
  }
  return {};
}

}  // namespace gneiss::engine
