// SPDX-License-Identifier: Apache-2.0
#include "engine/key_index/index_write.h"

#include <algorithm>
#include <utility>

#include "protocol/records/event_headers.h"

namespace gneiss::engine {

void IndexWrite::Add(const records::RecordView& record) {
  if (checkpoint_.use == KeyUse::kTimers) {
    const auto time =
        record.value ? records::DeliverAtOf(record.headers).value_or(std::nullopt) : std::nullopt;
    return Replace(EntryOf(*record.key), record, time, is_compressed_, 0);
  }
  keys_.Add(record);
}

void IndexWrite::Postpone(const Timer& timer, TimestampMs time) {
  format::KeyIndexEntry& entry = EntryOf(timer.key);
  if (entry.offset != timer.offset || entry.timer != timer.time) return;
  Replace(
      entry,
      {.offset = timer.offset, .key = timer.key, .value = timer.value, .headers = timer.headers()},
      time, timer.was_compressed,
      static_cast<std::uint8_t>(std::min(timer.refusals + 1, UINT8_MAX)));
}

format::KeyIndexEntry& IndexWrite::EntryOf(std::string_view key) {
  const auto [entry, is_new] = entries_.try_emplace(std::string(key));
  if (!is_new || checkpoint_.timers == 0) return entry->second;
  const auto stored = store_.GetEntry(partition_, key);
  if (!stored) status_ = std::unexpected(stored.error());
  if (stored && *stored) entry->second = **stored;
  return entry->second;
}

void IndexWrite::Replace(format::KeyIndexEntry& entry, const records::RecordView& record,
                         std::optional<TimestampMs> time, bool was_compressed,
                         std::uint8_t refusals) {
  if (entry.timer) {
    writes_[format::KeyIndexTimerKey(checkpoint_.build_id, *entry.timer, entry.offset)].reset();
    --checkpoint_.timers;
  }
  if (entry.is_postponed) --checkpoint_.postponed_timers;
  entry = {record.offset, !record.value.has_value(), time, refusals > 0};
  if (entry.is_postponed) ++checkpoint_.postponed_timers;
  writes_[store_.EntryKey(partition_, *record.key)] = entry.Encode();
  if (!time) return;
  writes_[format::KeyIndexTimerKey(checkpoint_.build_id, *time, record.offset)] =
      format::EncodeTimer(record, was_compressed, refusals);
  ++checkpoint_.timers;
  first_timer_ = std::min(first_timer_, {*time, record.offset});
}

Status IndexWrite::Commit() {
  GNEISS_RETURN_IF_ERROR(status_);
  rocksdb::WriteBatch batch;
  const auto put = [&batch](std::string_view key, std::string_view value) {
    batch.Put(key, value);
  };
  keys_.Sort();
  if (checkpoint_.use == KeyUse::kHistory) keys_.WriteHistory(checkpoint_.build_id, put);
  keys_.WriteNewest(partition_, put);
  for (const auto& [key, value] : writes_) value ? batch.Put(key, *value) : batch.Delete(key);
  return store_.Commit(std::move(batch), partition_, checkpoint_);
}

}  // namespace gneiss::engine
