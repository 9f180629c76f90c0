// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/clock.h"

#include <ctime>

#include "protocol/base/guarded_clock.h"

namespace gneiss {
namespace {

class SystemClock final : public Clock {
 public:
  TimestampMs WallMs() const override {
    return std::chrono::duration_cast<std::chrono::milliseconds>(
               std::chrono::system_clock::now().time_since_epoch())
        .count();
  }
  TimePoint Now() const override { return std::chrono::steady_clock::now(); }
  TimePoint SinceBoot() const override {
    timespec now{};
    ::clock_gettime(CLOCK_BOOTTIME, &now);
    return TimePoint(std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec));
  }
};

}  // namespace

Clock& Clock::System() {
  // Never destroyed: threads may read it while the process exits.
  static GuardedClock& clock = *new GuardedClock(*new SystemClock);
  return clock;
}

}  // namespace gneiss
