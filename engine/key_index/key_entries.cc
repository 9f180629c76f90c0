// SPDX-License-Identifier: Apache-2.0
#include "engine/key_index/key_entries.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace gneiss::engine {

void KeyEntries::Add(const records::RecordView& record) {
  const auto offset = static_cast<std::uint64_t>(record.offset.value());
  records_.push_back({hasher_(*record.key), offset << 1U | (record.value ? 0U : 1U)});
}

void KeyEntries::DropFrom(Offset offset) {
  while (!records_.empty() && records_.back().offset() >= offset) records_.pop_back();
}

void KeyEntries::Sort() {
  std::ranges::sort(records_, {}, [](const Record& record) {
    return std::pair(record.hash.first, record.offset_and_tombstone);
  });
}

void KeyEntries::WriteHistory(std::uint64_t build_id, const Sink& sink) const {
  std::string key;
  for (const Record& record : records_) {
    format::SetKeyIndexHistoryKey(key, build_id, record.hash, record.offset());
    sink(key, "");
  }
}

void KeyEntries::WriteNewest(const std::string& partition, const Sink& sink) {
  const auto by_hash = [](const Record& record) {
    return std::pair(record.hash.first, record.hash.second);
  };
  // Only keys whose hashes have the same first half are out of order.
  if (!std::ranges::is_sorted(records_, {}, by_hash))
    std::ranges::stable_sort(records_, {}, by_hash);
  std::string key;
  for (auto record = records_.begin(); record != records_.end(); ++record) {
    const auto next = std::next(record);
    if (next != records_.end() && next->hash == record->hash) continue;
    format::SetKeyIndexEntryKey(key, partition, record->hash);
    const bool is_tombstone = (record->offset_and_tombstone & 1U) != 0;
    sink(key, format::KeyIndexEntry{record->offset(), is_tombstone}.Encode());
  }
}

}  // namespace gneiss::engine
