// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/base/key_hash.h"
#include "engine/format/key_index_format.h"
#include "protocol/records/record_iterator.h"

namespace gneiss::engine {

// KeyEntries collects the keys of records that are no timers, at 24 bytes each, and turns them into
// the store's entries in the store's order. Threads: one at a time.
class KeyEntries {
 public:
  using Sink = std::function<void(std::string_view key, std::string_view value)>;
  static constexpr std::size_t kBytesEach = 24;

  explicit KeyEntries(const KeyHasher& hasher) : hasher_(hasher) {}

  // REQUIRES: it has a key.
  void Add(const records::RecordView& record);
  void Reserve(std::size_t count) { records_.reserve(count); }
  void DropFrom(Offset offset);
  std::size_t size() const { return records_.size(); }

  // Once each after the last Add, in this order. WriteHistory may be left out.
  void Sort();
  void WriteHistory(std::uint64_t build_id, const Sink& sink) const;
  void WriteNewest(const std::string& partition, const Sink& sink);

 private:
  struct Record {
    KeyHash hash;
    std::uint64_t offset_and_tombstone = 0;  // the lowest bit marks a tombstone

    Offset offset() const { return Offset(static_cast<std::int64_t>(offset_and_tombstone >> 1U)); }
  };
  static_assert(sizeof(Record) == kBytesEach);

  const KeyHasher hasher_;
  std::vector<Record> records_;
};

}  // namespace gneiss::engine
