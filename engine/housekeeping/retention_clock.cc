// SPDX-License-Identifier: Apache-2.0
#include "engine/housekeeping/retention_clock.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>

namespace gneiss::engine {
namespace {

constexpr std::int64_t kJumpMinMs = 60'000;  // less is no matter
constexpr std::chrono::hours kJumpPatience{1};

}  // namespace

RetentionClock::RetentionClock(const Clock& clock) : clock_(clock), trusted_(Look()) {}

TimestampMs RetentionClock::Moment::At(TimePoint later) const {
  return wall + std::chrono::duration_cast<std::chrono::milliseconds>(later - steady).count();
}

TimestampMs RetentionClock::Now() {
  const Moment now = Look();
  const auto goes_on_from = [&](const Moment& then) {
    return std::abs(now.wall - then.At(now.steady)) <= kJumpMinMs;
  };
  const bool keeps_to_it = parted_ && goes_on_from(*parted_);
  if (goes_on_from(trusted_) || (keeps_to_it && now.steady - parted_->steady >= kJumpPatience)) {
    LOG_IF(INFO, parted_.has_value()) << "retention.ms follows the system clock again";
    trusted_ = now;
    parted_.reset();
    return now.wall;
  }
  const TimestampMs expected = trusted_.At(now.steady);
  if (!keeps_to_it) {
    parted_ = now;
    LOG(WARNING) << "the clock has jumped; retention ignores the jump for an hour ahead_s="
                 << (now.wall - expected) / 1000;
  }
  return std::min(now.wall, expected);
}

}  // namespace gneiss::engine
