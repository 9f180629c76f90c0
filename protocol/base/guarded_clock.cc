// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/guarded_clock.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include <glog/logging.h>

namespace gneiss {
namespace {

constexpr std::int64_t kStepMinMs = 1000;  // the two clocks are not read at the same moment
constexpr std::int64_t kLoggedStepMinMs = 60'000;
constexpr TimestampMs kSetClockMinMs = 1'577'836'800'000;  // 2020
constexpr std::size_t kGapsMax = 16;
// Timers are often due after a shorter gap: a laptop has slept, or a broker was off for a week.
constexpr std::int64_t kHeldGapMinMs = std::int64_t{14} * 86'400'000;
constexpr std::chrono::minutes kHoldTime{10};

}  // namespace

GuardedClock::GuardedClock(const Clock& source)
    : source_(source), last_wall_(source.WallMs()), last_monotonic_(source.SinceBoot()) {}

TimestampMs GuardedClock::WallMs() const {
  if (const TimestampMs now = source_.WallMs(); now >= kSetClockMinMs) return now;
  const MutexLock lock(mutex_);
  return Observe();
}

TimestampMs GuardedClock::GuardedMs(std::int64_t age_ms) const {
  const MutexLock lock(mutex_);
  TimestampMs now = Observe();
  for (const ClockGap& gap : gaps_ | std::views::reverse) {
    if (now - gap.end >= age_ms) break;
    now -= gap.end - gap.begin;
  }
  return now;
}

TimestampMs GuardedClock::SettledMs() const {
  const MutexLock lock(mutex_);
  const TimestampMs now = Observe();
  return now - held_ms_;
}

ClockState GuardedClock::Save() const {
  const MutexLock lock(mutex_);
  const TimestampMs now = Observe();
  return {.wall = now, .gaps = gaps_};
}

void GuardedClock::Restore(const ClockState& earlier) const {
  const MutexLock lock(mutex_);
  if (Observe() < kSetClockMinMs && earlier.wall >= kSetClockMinMs) last_wall_ = earlier.wall;
  const TimestampMs now = Observe();
  for (const ClockGap& gap : earlier.gaps) AddGap({gap.begin, std::min(gap.end, now)});
  AddGap({earlier.wall, now});
  if (!earlier.is_estimate) Hold(now - earlier.wall);
}

TimestampMs GuardedClock::Observe() const {
  const auto elapsed =
      std::chrono::floor<std::chrono::milliseconds>(source_.SinceBoot() - last_monotonic_);
  last_monotonic_ += elapsed;
  TimestampMs now = source_.WallMs();
  if (now < kSetClockMinMs && last_wall_ >= kSetClockMinMs) now = last_wall_ + elapsed.count();
  const std::int64_t step = now - std::exchange(last_wall_, now) - elapsed.count();
  if (last_monotonic_ >= held_until_) held_ms_ = 0;

  // What a step back crosses has not passed, and must not use up the elapsed time.
  if (step <= -kStepMinMs) {
    std::erase_if(gaps_, [now](const ClockGap& gap) { return gap.begin >= now; });
    if (!gaps_.empty()) gaps_.back().end = std::min(gaps_.back().end, now);
    held_ms_ = held_ms_ + step < kHeldGapMinMs ? 0 : held_ms_ + step;
  }
  for (std::int64_t left = elapsed.count(); left > 0 && !gaps_.empty();) {
    ClockGap& newest = gaps_.back();
    const std::int64_t confirmed = std::min(left, newest.end - newest.begin);
    left -= confirmed;
    newest.begin += confirmed;
    if (newest.begin == newest.end) gaps_.pop_back();
  }
  if (step >= kStepMinMs) {
    LOG_IF(WARNING, step >= kLoggedStepMinMs)
        << "the system clock has jumped ahead; expiry catches up gradually ahead_s=" << step / 1000;
    AddGap({now - step, now});
    Hold(step);
  }
  return now;
}

void GuardedClock::AddGap(ClockGap gap) const {
  if (gap.begin >= gap.end) return;
  std::erase_if(gaps_, [&gap](const ClockGap& other) {
    if (other.end < gap.begin || other.begin > gap.end) return false;
    gap = {std::min(gap.begin, other.begin), std::max(gap.end, other.end)};
    return true;
  });
  gaps_.insert(std::ranges::upper_bound(gaps_, gap.begin, {}, &ClockGap::begin), gap);
  if (gaps_.size() <= kGapsMax) return;
  // A gap that is moved to a later time protects more.
  gaps_[1].begin -= gaps_[0].end - gaps_[0].begin;
  gaps_.erase(gaps_.begin());
}

void GuardedClock::Hold(std::int64_t gap_ms) const {
  if (gap_ms < kHeldGapMinMs) return;
  held_ms_ += gap_ms;
  held_until_ = last_monotonic_ + kHoldTime;
  LOG(WARNING) << "the system clock is " << gap_ms / 86'400'000
               << " days ahead of its last reading. If it is wrong, correct it now: timers and the "
                  "removal of delegation tokens follow it in "
               << kHoldTime.count() << " minutes";
}

}  // namespace gneiss
