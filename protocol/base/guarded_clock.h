// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"

namespace gneiss {

// GuardedClock protects what is deleted by age from a wall clock that is ahead.
//
// A gap is wall-clock time that this process has not seen pass: a step of the clock, or the time
// between two runs, which look alike. A gap does not count towards the age of anything that is
// older than it. Each second of monotonic time confirms one second of the newest gap, so ages grow
// at most twice as fast as real time. A step back withdraws the gaps that it crosses.
// While the system clock has not been set, as on a board without a battery, the wall clock goes on
// from its last reading.
// Threads: any.
class GuardedClock final : public Clock {
 public:
  // `source` outlives it.
  explicit GuardedClock(const Clock& source);

  TimestampMs WallMs() const override EXCLUDES(mutex_);
  TimePoint Now() const override { return source_.Now(); }
  TimePoint SinceBoot() const override { return source_.SinceBoot(); }

  TimestampMs GuardedMs(std::int64_t age_ms) const override EXCLUDES(mutex_);
  TimestampMs SettledMs() const override EXCLUDES(mutex_);
  ClockState Save() const override EXCLUDES(mutex_);
  void Restore(const ClockState& earlier) const override EXCLUDES(mutex_);

 private:
  // Compares both clocks, and returns the wall clock.
  TimestampMs Observe() const REQUIRES(mutex_);
  void AddGap(ClockGap gap) const REQUIRES(mutex_);
  void Hold(std::int64_t gap_ms) const REQUIRES(mutex_);

  const Clock& source_;
  mutable Mutex mutex_;
  mutable TimestampMs last_wall_ GUARDED_BY(mutex_);
  mutable TimePoint last_monotonic_ GUARDED_BY(mutex_);
  mutable std::vector<ClockGap> gaps_ GUARDED_BY(mutex_);  // ascending and disjoint
  mutable std::int64_t held_ms_ GUARDED_BY(mutex_) = 0;    // see SettledMs
  mutable TimePoint held_until_ GUARDED_BY(mutex_);
};

}  // namespace gneiss
