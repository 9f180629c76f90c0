// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "engine/api/key_index.h"
#include "engine/base/key_hash.h"
#include "engine/format/value_codec.h"

// ON DISK: the keys and values of key-index/. What does not decode is rebuilt from the logs.
namespace gneiss::engine::format {

inline constexpr char kKeyIndexCheckpointPrefix = 'c';  // + partition
inline constexpr char kKeyIndexEntryPrefix = 'k';       // + partition + hash of the record key
inline constexpr char kKeyIndexHistoryPrefix = 'h';     // + build id + hash + offset
inline constexpr char kKeyIndexTimerPrefix = 't';       // + build id + time + offset
inline constexpr char kKeyIndexWritePrefix = 'n';       // + the number of the last write
inline constexpr char kKeyIndexSecretKey[] = "s";       // of the hash
inline constexpr int kKeyIndexLevels = 6;
inline constexpr std::size_t kKeyIndexPartitionBytes = kUuidBytes + 4;

inline std::string KeyIndexPartition(const Uuid& topic_id, PartitionId partition) {
  std::string out;
  PutUuid(out, topic_id);
  Put(out, partition.value());
  return out;
}

inline std::string KeyIndexNumbered(char prefix, std::uint64_t number) {
  std::string out(1, prefix);
  Put(out, number);
  return out;
}

// These two reuse the memory of `out`.
inline void SetKeyIndexEntryKey(std::string& out, std::string_view partition, const KeyHash& hash) {
  out.assign(1, kKeyIndexEntryPrefix).append(partition);
  Put(out, hash.first);
  Put(out, hash.second);
}

// Half of the hash is enough: the reader of a history compares the keys.
inline void SetKeyIndexHistoryKey(std::string& out, std::uint64_t build_id, const KeyHash& hash,
                                  Offset offset) {
  out.assign(1, kKeyIndexHistoryPrefix);
  Put(out, build_id);
  Put(out, hash.first);
  Put(out, offset.value());
}

inline std::string KeyIndexTimerKey(std::uint64_t build_id, TimestampMs time, Offset offset) {
  std::string out = KeyIndexNumbered(kKeyIndexTimerPrefix, build_id);
  Put(out, time);
  Put(out, offset.value());
  return out;
}

// Of a history entry or a timer.
inline Offset KeyIndexOffsetOf(std::string_view key) {
  return Offset(ValueReader(key.substr(key.size() - sizeof(Offset))).Read<std::int64_t>());
}

inline std::string EncodeTimer(const records::RecordView& record, bool was_compressed,
                               std::uint8_t refusals) {
  std::string out;
  PutSized(out, record.key.value_or(""));
  PutSized(out, record.value.value_or(""));
  PutSized(out, AsText(record.headers.bytes()));
  Put(out, record.headers.size());
  if (!was_compressed && refusals == 0) return out;
  Put(out, static_cast<std::uint8_t>(was_compressed));
  Put(out, refusals);
  return out;
}

inline Result<Timer> DecodeTimer(std::string_view key, std::string_view value) {
  ValueReader position(key.substr(1 + sizeof(std::uint64_t))), in(value);
  Timer timer{.time = position.Read<std::int64_t>(),
              .offset = Offset(position.Read<std::int64_t>()),
              .key = in.ReadSized(),
              .value = in.ReadSized(),
              .header_bytes = in.ReadSized(),
              .header_count = in.Read<std::int32_t>()};
  if (in.HasMore()) {
    timer.was_compressed = in.Read<std::uint8_t>() != 0;
    timer.refusals = in.Read<std::uint8_t>();
  }
  GNEISS_RETURN_IF_ERROR(position.Finish("timer key"));
  GNEISS_RETURN_IF_ERROR(in.Finish("timer"));
  return timer;
}

// How far a partition is indexed, and what its log was like then.
struct KeyIndexCheckpoint {
  Offset end{};
  LeaderEpoch last_epoch = kNoLeaderEpoch;  // of the offset before `end`
  Offset log_start{};
  Offset clean_end{};
  std::int64_t rewind_id = 0;
  // The rest is stored only with another use than lookups.
  KeyUse use = KeyUse::kLookups;
  // Random, and new with each rebuild. So iterators can ignore range deletions.
  std::uint64_t build_id = 0;
  std::int64_t timers = 0;
  std::int64_t postponed_timers = 0;  // stored only if there are any

  bool operator==(const KeyIndexCheckpoint&) const = default;

  std::string Encode() const {
    std::string out = EncodeOffset(end);
    Put(out, last_epoch.value());
    Put(out, log_start.value());
    Put(out, clean_end.value());
    Put(out, rewind_id);
    if (use == KeyUse::kLookups) return out;
    Put(out, static_cast<std::uint8_t>(use));
    Put(out, build_id);
    Put(out, timers);
    if (postponed_timers != 0) Put(out, postponed_timers);
    return out;
  }

  static Result<KeyIndexCheckpoint> Decode(std::string_view value) {
    ValueReader in(value);
    GNEISS_RETURN_IF_ERROR(in.ReadVersion("key index checkpoint"));
    KeyIndexCheckpoint checkpoint{.end = Offset(in.Read<std::int64_t>()),
                                  .last_epoch = LeaderEpoch(in.Read<std::int32_t>()),
                                  .log_start = Offset(in.Read<std::int64_t>()),
                                  .clean_end = Offset(in.Read<std::int64_t>()),
                                  .rewind_id = in.Read<std::int64_t>()};
    if (in.HasMore()) {
      checkpoint.use = static_cast<KeyUse>(in.Read<std::uint8_t>());
      checkpoint.build_id = in.Read<std::uint64_t>();
      checkpoint.timers = in.Read<std::int64_t>();
    }
    if (in.HasMore()) checkpoint.postponed_timers = in.Read<std::int64_t>();
    GNEISS_RETURN_IF_ERROR(in.Finish("key index checkpoint"));
    return checkpoint;
  }
};

struct KeyIndexEntry {
  Offset offset{};
  bool is_tombstone = false;
  std::optional<TimestampMs> timer{};  // its time
  bool is_postponed = false;

  std::string Encode() const {
    std::string out;
    Put(out, is_tombstone ? ~offset.value() : offset.value());
    if (timer) Put(out, *timer);
    if (is_postponed) Put(out, std::uint8_t{1});
    return out;
  }

  static Result<KeyIndexEntry> Decode(std::string_view value) {
    ValueReader in(value);
    const auto stored = in.Read<std::int64_t>();
    const auto time = in.HasMore() ? std::optional(in.Read<std::int64_t>()) : std::nullopt;
    const bool is_postponed = in.HasMore() && in.Read<std::uint8_t>() != 0;
    GNEISS_RETURN_IF_ERROR(in.Finish("key index entry"));
    return KeyIndexEntry{Offset(stored < 0 ? ~stored : stored), stored < 0, time, is_postponed};
  }
};

}  // namespace gneiss::engine::format
