// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>

#include "protocol/base/clock.h"

namespace gneiss::engine {

// When any store of the process last had a batch, by the system's clock. Threads: any.
class LastAppend {
 public:
  static void Note() {
    constexpr std::chrono::milliseconds kResolution{20};  // committers rarely share the cache line
    const TimePoint now = Clock::System().Now();
    if (now - time() > kResolution) Time().store(now, std::memory_order_relaxed);
  }
  static TimePoint time() { return Time().load(std::memory_order_relaxed); }

 private:
  static std::atomic<TimePoint>& Time() {
    static constinit std::atomic<TimePoint> time;
    return time;
  }
};

}  // namespace gneiss::engine
