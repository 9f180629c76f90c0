// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <random>
#include <thread>

#include "protocol/base/clock.h"

namespace gneiss {

// The delay before a retry: `first`, doubled after each further failure, and never above `max`.
// With a `jitter` of 0.2, Next returns up to a fifth less at random. Without one it is
// deterministic, as simulations need.
//
//   Backoff backoff(50ms, 1s);
//   while (!Attempt()) { if (!backoff.Sleep(deadline)) return TimedOut(); }  // blocking
//   retry_at = now + backoff.Next();                                        // by a timer
//
// Threads: one at a time.
template <class Duration>
class BasicBackoff {
 public:
  constexpr BasicBackoff(Duration first, Duration max, double jitter = 0)
      : first_(std::min(first, max)), max_(max), jitter_(jitter) {}

  // Counts a failure, and returns its delay.
  Duration Next() {
    const Duration full = After(++failures_);
    if (jitter_ == 0) return full;
    thread_local std::minstd_rand random(std::random_device{}());
    const double share = std::uniform_real_distribution(0.0, jitter_)(random);
    return full - std::chrono::duration_cast<Duration>(full * share);
  }
  void Reset() { failures_ = 0; }

  // Sleeps for Next(). Returns false at once if that would pass the deadline.
  bool Sleep(TimePoint deadline = TimePoint::max()) {
    const Duration next = Next();
    if (next > std::chrono::floor<Duration>(deadline - Clock::System().Now())) return false;
    std::this_thread::sleep_for(next);
    return true;
  }

  // Without jitter. Zero before the first failure.
  Duration delay() const { return After(failures_); }
  bool is_at_max() const { return delay() == max_; }

  // For a caller that counts failures itself.
  constexpr Duration After(std::int64_t failures) const {
    if (failures <= 0 || first_ <= Duration::zero()) return Duration::zero();
    Duration doubled = first_;
    while (--failures > 0 && doubled < max_) doubled += std::min(doubled, max_ - doubled);
    return doubled;
  }

 private:
  Duration first_;
  Duration max_;
  double jitter_;
  std::int64_t failures_ = 0;
};

using Backoff = BasicBackoff<std::chrono::milliseconds>;

}  // namespace gneiss
