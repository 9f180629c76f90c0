// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>

#include "protocol/base/clock.h"
#include "server/coordinator/runtime/alarm.h"

namespace gneiss::server {

class ManualClock final : public Clock {
 public:
  TimestampMs WallMs() const override { return wall_ms_; }
  TimePoint Now() const override { return now_; }
  void Advance(std::chrono::milliseconds duration) {
    now_ += duration;
    wall_ms_ += duration.count();
  }

 private:
  TimePoint now_{std::chrono::hours(1)};
  TimestampMs wall_ms_ = 1'000'000;
};

// What the shard asked to be woken at.
struct AlarmState {
  std::optional<TimePoint> time;
  int set = 0;
};

class FakeAlarm final : public Alarm {
 public:
  explicit FakeAlarm(AlarmState& state) : state_(state) {}
  void WakeAt(TimePoint time) override {
    state_.time = time;
    ++state_.set;
  }
  void Cancel() override { state_.time.reset(); }

 private:
  AlarmState& state_;
};

}  // namespace gneiss::server
