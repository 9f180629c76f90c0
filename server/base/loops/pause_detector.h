// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>

#include "protocol/base/worker.h"

namespace gneiss::server {

// PauseDetector notices that this process did not run for a second: it was stopped, or its machine
// slept. Others may have been elected meanwhile, and what waits in its sockets would be answered as
// if it led still. So requests wait until the controllers have told the news, or for a second.
// Threads: any.
class PauseDetector {
 public:
  using Time = std::chrono::nanoseconds;

  PauseDetector() = default;
  ~PauseDetector() { Stop(); }
  PauseDetector(const PauseDetector&) = delete;
  PauseDetector& operator=(const PauseDetector&) = delete;

  void Start();  // a thread that ticks
  void Stop();

  static Time Now();  // by a clock that goes on while the machine sleeps

  void Tick(Time now);  // comes several times a second
  // All that the controllers had decided by `asked` is applied.
  void HeardNews(Time asked);
  // Whether this broker may not know yet what it has missed.
  bool IsRecent(Time now) const;

 private:
  std::atomic<Time> last_tick_ = Time(0);  // 0: nobody ticks
  std::atomic<Time> woke_at_ = Time(0);    // 0: the news are known

  Worker worker_{"pause-detector"};
};

}  // namespace gneiss::server
