// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>

#include "protocol/base/clock.h"
#include "protocol/base/ids.h"

namespace gneiss::server {

// FollowProgress is what others than the link that fetches it have to know of a followed partition,
// and it of them: how far it is behind its leader, and whether its records may have to wait.
// Threads: any; Note is the link's.
class FollowProgress {
 public:
  void Note(Offset leader_high_watermark, Offset log_end, TimePoint now) {
    leader_high_watermark_.store(leader_high_watermark.value(), std::memory_order_relaxed);
    if (log_end >= leader_high_watermark) {
      behind_since_.store(kNotBehind, std::memory_order_relaxed);
    } else if (behind_since_.load(std::memory_order_relaxed) == kNotBehind) {
      behind_since_.store(now.time_since_epoch().count(), std::memory_order_relaxed);
    }
  }

  // As far as the leader has told, all committed records are here.
  bool is_complete(Offset log_end) const {
    const Offset committed(leader_high_watermark_.load(std::memory_order_relaxed));
    return committed != kNoOffset && committed <= log_end;
  }

  // What follower.replication.throttled.rate means for the partition.
  enum class Throttle : std::uint8_t {
    kNone,
    kCounts,  // it is in sync
    kWaits,   // when too much was copied
  };
  void SetThrottle(Throttle throttle) { throttle_ = throttle; }
  Throttle throttle() const { return throttle_; }

  void SetInIsr(bool is_in_isr) { is_in_isr_ = is_in_isr; }
  bool is_in_isr() const { return is_in_isr_; }

  // Committed records that are not here yet, as Kafka counts the lag of its fetchers.
  std::int64_t records(Offset log_end) const {
    const std::int64_t lag =
        leader_high_watermark_.load(std::memory_order_relaxed) - log_end.value();
    return lag > 0 ? lag : 0;
  }
  // Since when there are some.
  std::chrono::nanoseconds time(TimePoint now) const {
    const TimePoint::rep since = behind_since_.load(std::memory_order_relaxed);
    if (since == kNotBehind) return std::chrono::nanoseconds(0);
    return now - TimePoint(TimePoint::duration(since));
  }

 private:
  static constexpr TimePoint::rep kNotBehind = -1;
  std::atomic<std::int64_t> leader_high_watermark_ = kNoOffset.value();
  std::atomic<TimePoint::rep> behind_since_ = kNotBehind;
  std::atomic<Throttle> throttle_ = Throttle::kNone;
  std::atomic<bool> is_in_isr_ = true;
};

}  // namespace gneiss::server
