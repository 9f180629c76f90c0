// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <optional>

#include "protocol/base/clock.h"

namespace gneiss::engine {

// When any store of the process last had a batch, by the system's clock. Threads: any.
class LastAppend {
 public:
  // `idle_time`: after so long without a batch, segments are ingested.
  static void Note(std::optional<std::chrono::milliseconds> idle_time) {
    constexpr std::chrono::milliseconds kResolution{20};  // committers rarely share the cache line
    const TimePoint now = Clock::System().Now();
    const auto pause = now - time();
    if (pause > kResolution) Time().store(now, std::memory_order_relaxed);
    if (idle_time && pause > *idle_time) IdleAt().store(now, std::memory_order_relaxed);
  }
  static TimePoint time() { return Time().load(std::memory_order_relaxed); }

  // When the last pause of more than `idle_time` ended.
  static TimePoint idle_at() { return IdleAt().load(std::memory_order_relaxed); }

 private:
  static std::atomic<TimePoint>& IdleAt() {
    static constinit std::atomic<TimePoint> time;
    return time;
  }
  static std::atomic<TimePoint>& Time() {
    static constinit std::atomic<TimePoint> time;
    return time;
  }
};

}  // namespace gneiss::engine
