// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <map>

#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"

namespace gneiss::server {

// BrokerTurns limits the threads that are in a blocking call to one broker, so that a broker which
// does not respond leaves the other threads free. Threads: any.
class BrokerTurns {
 public:
  static constexpr int kCallsMax = 3;

  explicit BrokerTurns(std::chrono::milliseconds patience) : patience_(patience) {}

  // Waits for a turn. False, without one: no call to that broker has begun or ended for `patience`.
  bool Begin(BrokerId broker) EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    Calls& calls = calls_[broker];
    while (calls.running == kCallsMax) {
      const TimePoint::duration left = calls.changed_at + patience_ - Clock::System().Now();
      if (left <= TimePoint::duration(0)) return false;
      ended_.WaitFor(mutex_, left);
    }
    calls = {calls.running + 1, Clock::System().Now()};
    return true;
  }
  void End(BrokerId broker) EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    Calls& calls = calls_[broker];
    calls = {calls.running - 1, Clock::System().Now()};
    ended_.NotifyAll();
  }

 private:
  struct Calls {
    int running = 0;
    TimePoint changed_at{};
  };

  const std::chrono::milliseconds patience_;
  Mutex mutex_;
  CondVar ended_;
  std::map<BrokerId, Calls> calls_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
