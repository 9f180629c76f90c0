// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <limits>
#include <utility>

#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"

namespace gneiss::engine {

// TimerCursor is a lower bound of a partition's pending timers, so that a scan does not step over
// the deletions of all delivered ones. Threads: any, with one scan at a time.
class TimerCursor {
 public:
  using Position = std::pair<TimestampMs, Offset>;
  static constexpr Position kEnd{std::numeric_limits<TimestampMs>::max(), Offset(0)};

  Position position() const EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    return position_;
  }
  // REQUIRES: the timer is written.
  void OnAdded(Position timer) EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    position_ = std::min(position_, timer);
    added_during_scan_ = std::min(added_during_scan_, timer);
  }
  Position BeginScan() EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    added_during_scan_ = kEnd;
    return position_;
  }
  void EndScan(Position first_pending) EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    position_ = std::min(first_pending, added_during_scan_);
  }

 private:
  mutable Mutex mutex_;
  Position position_ GUARDED_BY(mutex_){0, Offset(0)};
  Position added_during_scan_ GUARDED_BY(mutex_) = kEnd;
};

}  // namespace gneiss::engine
