// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "engine/log/rocks_partition_log.h"

namespace gneiss::engine::tier {

inline constexpr std::int64_t kObjectBytesMax = std::int64_t{64} << 20;
inline std::int64_t ObjectBytesOf(const LogConfig& config) {
  return std::min(config.segment_bytes, kObjectBytesMax);
}

// UploadBacklog tracks what a partition has not uploaded, and when that is due. A follower has one
// too, to know when the manifest will have changed. Threads: one at a time.
class UploadBacklog {
 public:
  using View = RocksPartitionLog::TierView;

  explicit UploadBacklog(const Clock& clock) : clock_(clock) {}

  // All below `from` is uploaded. May read the log.
  Status Update(const PartitionLog& log, const View& view, Offset from, TimestampMs now);
  // The records below `end` are due from the next Update on, whatever remote.copy.lag.* say.
  void Force(Offset end) { forced_end_ = std::max(forced_end_, end); }
  // Saves counting the log again.
  void NoteUploaded(Offset end, std::int64_t bytes);

  std::int64_t bytes() const { return std::max<std::int64_t>(bytes_, 0); }
  // The records below it are stable, and remote.copy.lag.* do not hold them back.
  Offset eligible_end() const { return eligible_end_; }
  std::chrono::milliseconds waited() const;
  // Records from before the broker's start, and forced ones, count as having waited for any time.
  bool HasWaited(std::chrono::milliseconds time) const;
  // Whether another object is, after `uploaded` bytes.
  bool IsDue(const LogConfig& config, std::chrono::milliseconds interval,
             std::int64_t uploaded = 0) const;

 private:
  Status PassLag(const PartitionLog& log, const View& view, TimestampMs now);

  const Clock& clock_;
  // The bytes from `from_` on, when the log had written `written_` bytes.
  std::int64_t bytes_ = 0;
  Offset from_ = kNoOffset;
  std::int64_t written_ = 0;
  std::uint64_t cuts_ = 0;
  Offset forced_end_{0};
  Offset eligible_end_{0};
  std::int64_t eligible_bytes_ = 0;
  struct Waiting {
    Offset end;
    TimePoint since;
    bool is_from_before_start = false;
  };
  std::optional<Waiting> waiting_;
};

}  // namespace gneiss::engine::tier
