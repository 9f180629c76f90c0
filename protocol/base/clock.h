// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <vector>

#include "protocol/base/ids.h"

namespace gneiss {

using TimePoint = std::chrono::steady_clock::time_point;

// See GuardedClock.
struct ClockGap {
  TimestampMs begin = 0;
  TimestampMs end = 0;
};
struct ClockState {
  TimestampMs wall = 0;
  std::vector<ClockGap> gaps{};
  bool is_estimate = false;  // the process may have run for much longer
};

// Clock is the only source of time below main(), so that tests can own it. Threads: any.
class Clock {
 public:
  virtual ~Clock() = default;
  virtual TimestampMs WallMs() const = 0;  // milliseconds since the Unix epoch
  virtual TimePoint Now() const = 0;       // monotonic, for timeouts
  // Monotonic, and goes on while the machine sleeps.
  virtual TimePoint SinceBoot() const { return Now(); }

  // In place of WallMs wherever something is deleted because it is older than `age_ms`. It is
  // earlier while the wall clock may be ahead, so never store it.
  virtual TimestampMs GuardedMs(std::int64_t /*age_ms*/) const { return WallMs(); }
  // In place of WallMs for a deadline whose effect cannot be undone. It follows a step of more than
  // two weeks only after some minutes.
  virtual TimestampMs SettledMs() const { return WallMs(); }
  // What these two have to know from one run to the next.
  virtual ClockState Save() const { return {.wall = WallMs()}; }
  virtual void Restore(const ClockState& /*earlier*/) const {}

  static Clock& System();  // a GuardedClock
};

}  // namespace gneiss
