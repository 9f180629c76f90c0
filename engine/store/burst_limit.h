// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/resource.h>

#include <chrono>
#include <cstddef>

#include "protocol/base/clock.h"

namespace gneiss::engine {

// BurstLimit says how much the thread of a CommitBurst may write. It may be an event loop, which
// must not wait for a disk that is busy. Threads: one at a time.
class BurstLimit {
 public:
  // Whether it may write so much now.
  bool Take(std::size_t bytes, TimePoint now) {
    if (bytes > kBytesMax || now < not_before_) return false;
    if (now - since_ > kWindow) {
      since_ = now;
      bytes_ = 0;
    }
    bytes_ += bytes;
    return bytes_ <= kWindowBytesMax;
  }

  // Times one write. After a slow one the thread writes no more for a while. Time in which it only
  // lacked a CPU says nothing about the disk, and another thread would have needed one too.
  class Timer {
   public:
    explicit Timer(TimePoint now) : began_(now) {}
    bool IsSlow(TimePoint now) const {
      return now - began_ >= kSlowAnyway || (now - began_ >= kSlow && Sleeps() != sleeps_);
    }

   private:
    static long Sleeps() {
      rusage usage{};
      ::getrusage(RUSAGE_THREAD, &usage);
      return usage.ru_nvcsw;
    }
    const TimePoint began_;
    const long sleeps_ = Sleeps();
  };
  void Pause(TimePoint now) { not_before_ = now + kPause; }

 private:
  // At once, and in each tenth of a second.
  static constexpr std::size_t kBytesMax = std::size_t{64} << 10;
  static constexpr std::size_t kWindowBytesMax = std::size_t{1} << 20;
  static constexpr std::chrono::milliseconds kWindow{100};
  static constexpr std::chrono::milliseconds kSlow{5}, kSlowAnyway{50}, kPause{5000};

  TimePoint not_before_{};
  TimePoint since_{};
  std::size_t bytes_ = 0;  // since then
};

}  // namespace gneiss::engine
