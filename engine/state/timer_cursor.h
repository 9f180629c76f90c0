// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <limits>
#include <utility>

#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"

namespace gneiss::engine {

// TimerCursor is a lower bound of a partition's pending timers, so that a scan does not step over
// the deletions of all delivered ones. A second bound leaves out those that filtered scans have
// skipped. Threads: any, with one scan at a time.
class TimerCursor {
 public:
  using Position = std::pair<TimestampMs, Offset>;
  static constexpr Position kEnd{std::numeric_limits<TimestampMs>::max(), Offset(0)};

  Position position(bool is_filtered = false) const EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    return is_filtered ? unskipped_ : position_;
  }
  // REQUIRES: the timer is written.
  void OnAdded(Position timer) EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    position_ = std::min(position_, timer);
    unskipped_ = std::min(unskipped_, timer);
    added_during_scan_ = std::min(added_during_scan_, timer);
  }
  Position BeginScan(bool is_filtered = false) EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    added_during_scan_ = kEnd;
    return is_filtered ? unskipped_ : position_;
  }
  void EndScan(Position first_unskipped, bool is_filtered = false) EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    unskipped_ = std::min(first_unskipped, added_during_scan_);
    if (!is_filtered) position_ = unskipped_;
  }

 private:
  mutable Mutex mutex_;
  Position position_ GUARDED_BY(mutex_){0, Offset(0)};
  Position unskipped_ GUARDED_BY(mutex_){0, Offset(0)};
  Position added_during_scan_ GUARDED_BY(mutex_) = kEnd;
};

}  // namespace gneiss::engine
