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

  // Times writes. After a slow one the thread writes no more for a while. Time in which it only
  // lacked a CPU says nothing about the disk, and another thread would have needed one too.
  // Counting sleeps costs a system call, so that is done only for a minute after a long write.
  class Timer {
   public:
    void Start(TimePoint now) {
      began_ = now;
      if (began_ < counts_until_) sleeps_ = Sleeps();
    }
    bool IsSlow(TimePoint now) {
      if (now - began_ < kSlow) return false;
      const bool has_slept = began_ < counts_until_ && Sleeps() != sleeps_;
      counts_until_ = now + std::chrono::minutes(1);
      return has_slept || now - began_ >= kSlowAnyway;
    }

   private:
    static long Sleeps() {
      rusage usage{};
      ::getrusage(RUSAGE_THREAD, &usage);
      return usage.ru_nvcsw;
    }
    TimePoint began_{}, counts_until_{};
    long sleeps_ = 0;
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
