// SPDX-License-Identifier: Apache-2.0
#include "server/base/loops/pause_detector.h"

#include <glog/logging.h>

#include "protocol/base/clock.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::milliseconds kTickInterval{200};
// Sessions with the controllers last longer.
constexpr std::chrono::seconds kDetectedPauseMin{1};
// Without an answer for so long it serves as any broker that is cut off: all but acks=1 is safe
// then.
constexpr std::chrono::seconds kAnswerPatience{1};

}  // namespace

void PauseDetector::Start() {
  Tick(Now());
  worker_.Start([this] {
    while (worker_.Sleep(kTickInterval)) Tick(Now());
  });
}

void PauseDetector::Stop() {
  worker_.Stop();
  last_tick_ = Time(0);
}

PauseDetector::Time PauseDetector::Now() { return Clock::System().SinceBoot().time_since_epoch(); }

void PauseDetector::Tick(Time now) {
  const Time last = last_tick_;
  if (last != Time(0) && now - last >= kDetectedPauseMin) {
    // Before the tick: in between requests would pass.
    woke_at_ = now;
    LOG(WARNING) << "process was paused, catching up with the controllers ms="
                 << std::chrono::duration_cast<std::chrono::milliseconds>(now - last).count();
  }
  last_tick_ = now;
}

void PauseDetector::HeardNews(Time asked) {
  Time woke_at = woke_at_;
  if (woke_at != Time(0) && asked >= woke_at) woke_at_.compare_exchange_strong(woke_at, Time(0));
}

bool PauseDetector::IsRecent(Time now) const {
  const Time last = last_tick_;
  if (last == Time(0)) return false;
  if (now - last >= kDetectedPauseMin) return true;  // the thread has not noticed yet
  const Time woke_at = woke_at_;
  return woke_at != Time(0) && now - woke_at < kAnswerPatience;
}

}  // namespace gneiss::server
