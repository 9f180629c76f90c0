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
    if (now - time() > kResolution) time_.store(now, std::memory_order_relaxed);
  }
  static TimePoint time() { return time_.load(std::memory_order_relaxed); }

 private:
  static inline std::atomic<TimePoint> time_;
};

}  // namespace gneiss::engine
