// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>

#include "protocol/base/clock.h"

namespace gneiss::engine::testing {

// A clock that stands still until it is moved. Threads: any.
class ManualClock final : public Clock {
 public:
  explicit ManualClock(TimestampMs wall_ms = 1'700'000'000'000) : wall_ms_(wall_ms) {}

  TimestampMs WallMs() const override { return wall_ms_; }
  TimePoint Now() const override { return TimePoint(std::chrono::milliseconds(wall_ms_)); }
  void Advance(std::int64_t ms) { wall_ms_ += ms; }

 private:
  std::atomic<TimestampMs> wall_ms_;
};

// The system's clock, unguarded, and so many milliseconds ahead. Threads: any.
class ShiftedClock final : public Clock {
 public:
  TimestampMs WallMs() const override { return System().WallMs() + ahead_ms; }
  TimePoint Now() const override { return System().Now(); }

  std::atomic<std::int64_t> ahead_ms = 0;
};

}  // namespace gneiss::engine::testing
