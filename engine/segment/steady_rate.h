// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <utility>

#include "protocol/base/clock.h"

namespace gneiss::engine {

// SteadyRate recognizes a partition that is written to all the time, if only a little. Segments pay
// off for it at a far lower rate than for a burst, which would leave only a small file.
// It takes less to stay steady than to become so, since each change also leaves a small file.
// Threads: one for Check, another for all that changes it otherwise.
class SteadyRate {
 public:
  static constexpr int kChecksPerWindow = 6;

  struct Terms {
    std::size_t window_bytes = 0;
    std::chrono::nanoseconds check_interval{};  // between two calls of Check
    std::size_t high_bytes = 0;                 // in that time
  };

  // True: with this write, the current window has enough bytes, spread over enough time.
  // `idle_at`: when the process was last idle. That ends all segments, so a window begins after it.
  bool Add(std::size_t bytes, TimePoint now, const Terms& terms, TimePoint idle_at = {}) {
    if (now < excluded_until_) return false;
    if (std::exchange(idle_at_, idle_at) != idle_at || ticks_ == 0 ||
        now - began_ > kChecksPerWindow * terms.check_interval) {
      began_ = tick_began_ = now;
      ticks_ = 1;
      bytes_ = 0;
    } else if (now - tick_began_ >= terms.check_interval / kTicksPerCheck) {
      tick_began_ = now;
      ++ticks_;
    }
    bytes_ += bytes;
    const bool is_enough = is_steady() ? ticks_ >= kTicksToStay && bytes_ >= terms.window_bytes / 4
                                       : ticks_ >= kTicksToBegin && bytes_ >= terms.window_bytes;
    if (!is_enough) return false;
    ticks_ = 0;
    checks_left_ = kChecksPerWindow + 1;
    return true;
  }

  // True from a write that makes the partition busy, for as long as it keeps a high rate.
  bool AddHigh(std::size_t bytes, bool is_busy, TimePoint now, const Terms& terms) {
    high_bytes_ += bytes;
    if (is_busy || (now < high_until_ && high_bytes_ >= terms.high_bytes)) {
      high_until_ = now + terms.check_interval;
      high_bytes_ = 0;
    }
    return now < high_until_;
  }

  // It is not steady for the next ten windows.
  void Exclude(TimePoint now, const Terms& terms) {
    excluded_until_ = now + (10 * kChecksPerWindow * terms.check_interval);
    if (ticks_ > 0 || is_steady()) Reset();
  }

  // The journal takes a partition only if all of its batches are synced. Otherwise each fsync would
  // be one of its own.
  void NoteWrite(bool is_synced, TimePoint now, const Terms& terms) {
    if (std::exchange(has_unsynced_, !is_synced) && is_synced) Exclude(now, terms);
  }

  // An fsync that was asked for. A rare one, as before an upload, costs little.
  void NoteSync(TimePoint now, const Terms& terms) {
    const TimePoint window_end = now + (kChecksPerWindow * terms.check_interval);
    if (now < std::exchange(sync_is_rare_from_, window_end)) Exclude(now, terms);
  }

  void Reset() {
    ticks_ = 0;
    checks_left_ = 0;
  }

  bool is_steady() const { return checks_left_ > 0; }
  // Returns is_steady(), which ends one window after Add has last returned true.
  bool Check() { return is_steady() && --checks_left_ > 0; }

 private:
  static constexpr int kTicksPerCheck = 10, kTicksToBegin = 8, kTicksToStay = 3;

  TimePoint began_{}, tick_began_{}, excluded_until_{}, sync_is_rare_from_{}, high_until_{};
  TimePoint idle_at_{};
  bool has_unsynced_ = false;
  std::size_t bytes_ = 0, high_bytes_ = 0;
  int ticks_ = 0;  // of the window that have had a write
  std::atomic<int> checks_left_ = 0;
};

}  // namespace gneiss::engine
