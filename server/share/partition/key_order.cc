// SPDX-License-Identifier: Apache-2.0
#include "server/share/partition/key_order.h"

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>

namespace gneiss::server {
namespace {

bool HasEnded(const InFlightState& range) {
  return range.IsTerminal() || range.state == DeliveryState::kArchiving;
}

}  // namespace

void KeyOrder::Add(const HashedKeys& hashed, const InFlightRecords& records) {
  if (hashed.end <= hashed_end_) return;
  for (const auto& [offset, hash] : hashed.keys) {
    if (offset < std::max(hashed_end_, records.start_offset())) continue;
    const auto state = records.Overlapping(offset, offset);
    if (state.empty() || !HasEnded(state.front())) entries_.push_back({offset, hash});
  }
  hashed_end_ = hashed.end;
  FindBlocked();
}

void KeyOrder::BeginWrite(const InFlightRecords& records) {
  const std::span<const InFlightRange> ranges = records.ranges();
  auto range = ranges.begin();
  for (Entry& entry : entries_) {
    while (range != ranges.end() && range->last < entry.offset) ++range;
    entry.ends_with_write =
        entry.offset < records.start_offset() || (range != ranges.end() && HasEnded(*range));
  }
}

void KeyOrder::OnWritten() {
  if (std::erase_if(entries_, [](const Entry& entry) { return entry.ends_with_write; }) == 0)
    return;
  if (entries_.empty()) entries_.shrink_to_fit();
  FindBlocked();
}

void KeyOrder::FindBlocked() {
  boost::unordered_flat_map<std::uint64_t, Entry*> first_of_key(entries_.size());
  for (Entry& entry : entries_) {
    const auto [first, is_first] = first_of_key.try_emplace(entry.hash, &entry);
    entry.waiting = 0;
    entry.is_blocked = !is_first;
    if (entry.is_blocked) ++first->second->waiting;
  }
}

std::span<const KeyOrder::Entry> KeyOrder::From(std::int64_t offset) const {
  return {std::ranges::lower_bound(entries_, offset, {}, &Entry::offset), entries_.end()};
}

std::int64_t KeyOrder::NextUnblocked(std::int64_t from, std::int64_t last) const {
  for (const Entry& entry : From(from)) {
    if (from > last || entry.offset > from || !entry.is_blocked) break;
    ++from;
  }
  return from;
}

std::vector<ShareLogBatch> KeyOrder::UnblockedParts(const ShareLogBatch& batch) const {
  std::vector<ShareLogBatch> parts;
  const std::int64_t last = std::min(batch.last, hashed_end_ - 1);
  std::int64_t first = batch.first;
  for (const Entry& entry : From(first)) {
    if (entry.offset > last) break;
    if (!entry.is_blocked) continue;
    if (first < entry.offset) parts.push_back({first, entry.offset - 1});
    first = entry.offset + 1;
  }
  if (first <= last) parts.push_back({first, last});
  return parts;
}

}  // namespace gneiss::server
