// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <string>
#include <unordered_map>

#include "engine/key_index/key_entries.h"
#include "engine/key_index/key_store.h"
#include "engine/state/timer_cursor.h"
#include "protocol/records/record_iterator.h"

namespace gneiss::engine {

// IndexWrite collects the entries for the next committed records of one partition.
// Threads: the store's writer.
class IndexWrite {
 public:
  IndexWrite(KeyStore& store, std::string partition, const format::KeyIndexCheckpoint& last)
      : store_(store), partition_(std::move(partition)), checkpoint_(last), keys_(store.hasher()) {}

  void OnBatch(const records::BatchHeader& header) {
    is_compressed_ = header.codec() != records::Codec::kNone;
  }
  // REQUIRES: it has a key.
  void Add(const records::RecordView& record);
  void Postpone(const Timer& timer, TimestampMs time);

  format::KeyIndexCheckpoint& checkpoint() { return checkpoint_; }
  TimerCursor::Position first_timer() const { return first_timer_; }  // of those added
  // Fails if a lookup for the calls above has failed.
  Status Commit();

 private:
  format::KeyIndexEntry& EntryOf(std::string_view key);
  void Replace(format::KeyIndexEntry& entry, const records::RecordView& record,
               std::optional<TimestampMs> time, bool was_compressed, std::uint8_t refusals);

  KeyStore& store_;
  const std::string partition_;
  format::KeyIndexCheckpoint checkpoint_;
  KeyEntries keys_;  // unless it is a delay topic
  bool is_compressed_ = false;
  // Sorted, so that neighbouring inserts find their way through the memtable in the CPU cache.
  std::map<std::string, std::optional<std::string>> writes_;        // without a value: a deletion
  std::unordered_map<std::string, format::KeyIndexEntry> entries_;  // of a delay topic
  TimerCursor::Position first_timer_ = TimerCursor::kEnd;
  Status status_;
};

}  // namespace gneiss::engine
