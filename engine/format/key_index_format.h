// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "engine/format/value_codec.h"

// ON DISK: the keys and values of key-index/. What does not decode is rebuilt from the logs.
namespace gneiss::engine::format {

inline constexpr char kKeyIndexCheckpointPrefix = 'c';  // + partition
inline constexpr char kKeyIndexEntryPrefix = 'k';       // + partition + hash of the record key
inline constexpr char kKeyIndexSecretKey[] = "s";       // of the hash
inline constexpr std::size_t kKeyIndexPartitionBytes = kUuidBytes + 4;

inline std::string KeyIndexPartition(const Uuid& topic_id, PartitionId partition) {
  std::string out;
  PutUuid(out, topic_id);
  Put(out, partition.value());
  return out;
}

// How far a partition is indexed, and what its log was like then.
struct KeyIndexCheckpoint {
  Offset end{};
  LeaderEpoch last_epoch = kNoLeaderEpoch;  // of the offset before `end`
  Offset log_start{};
  Offset clean_end{};
  std::int64_t rewind_id = 0;

  bool operator==(const KeyIndexCheckpoint&) const = default;

  std::string Encode() const {
    std::string out = EncodeOffset(end);
    Put(out, last_epoch.value());
    Put(out, log_start.value());
    Put(out, clean_end.value());
    Put(out, rewind_id);
    return out;
  }

  static Result<KeyIndexCheckpoint> Decode(std::string_view value) {
    ValueReader in(value);
    GNEISS_RETURN_IF_ERROR(in.ReadVersion("key index checkpoint"));
    const KeyIndexCheckpoint checkpoint{.end = Offset(in.Read<std::int64_t>()),
                                        .last_epoch = LeaderEpoch(in.Read<std::int32_t>()),
                                        .log_start = Offset(in.Read<std::int64_t>()),
                                        .clean_end = Offset(in.Read<std::int64_t>()),
                                        .rewind_id = in.Read<std::int64_t>()};
    GNEISS_RETURN_IF_ERROR(in.Finish("key index checkpoint"));
    return checkpoint;
  }
};

struct KeyIndexEntry {
  Offset offset{};
  bool is_tombstone = false;

  std::string Encode() const {
    std::string out;
    Put(out, is_tombstone ? ~offset.value() : offset.value());
    return out;
  }

  static Result<KeyIndexEntry> Decode(std::string_view value) {
    ValueReader in(value);
    const auto stored = in.Read<std::int64_t>();
    GNEISS_RETURN_IF_ERROR(in.Finish("key index entry"));
    return KeyIndexEntry{Offset(stored < 0 ? ~stored : stored), stored < 0};
  }
};

}  // namespace gneiss::engine::format
