// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>

#include "engine/api/partition_log.h"
#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"

namespace gneiss::server {

// CacheDemand tracks the readers of one cache partition, and decides which range of offsets its log
// should hold. Threads: any; nothing blocks.
class CacheDemand {
 public:
  // A partition counts as in use for this long after a read.
  static constexpr std::chrono::seconds kIdleAfter{10};

  // False on a miss. `readable_end` depends on the reader's isolation level.
  bool OnRead(Offset from, Offset readable_end, const engine::LogOffsets& log, TimePoint now)
      EXCLUDES(mutex_);
  void OnAppend(std::int64_t bytes) EXCLUDES(mutex_);

  TimePoint read_at() const EXCLUDES(mutex_);
  std::int64_t unread_bytes() const EXCLUDES(mutex_);  // appended since a reader last kept up

  struct Options {
    bool may_rewind = false;
    bool fits_whole = false;  // there is room for all of upstream's log
    bool has_room = false;    // to catch up with readers that are ahead
  };
  // Where the log should restart, given the reads since the last call.
  std::optional<Offset> TakeRestart(const engine::LogOffsets& log, const Options& options,
                                    TimePoint now) EXCLUDES(mutex_);

 private:
  mutable Mutex mutex_;
  std::optional<Offset> lowest_ GUARDED_BY(mutex_);
  Offset highest_ GUARDED_BY(mutex_) = kNoOffset;
  Offset unread_from_ GUARDED_BY(mutex_) = kNoOffset;
  std::int64_t unread_bytes_ GUARDED_BY(mutex_) = 0;
  bool has_start_ GUARDED_BY(mutex_) = false;
  TimePoint read_at_ GUARDED_BY(mutex_);
  TimePoint in_use_until_ GUARDED_BY(mutex_);
  TimePoint starting_until_ GUARDED_BY(mutex_);
  TimePoint next_rewind_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
