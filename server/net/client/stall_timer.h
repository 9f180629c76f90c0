// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>

#include "protocol/base/clock.h"

namespace gneiss::server {

// StallTimer times a wait on a socket from the last byte that left its send buffer, which takes a
// slow network long to drain. Threads: one at a time.
class StallTimer {
 public:
  StallTimer(int fd, std::chrono::milliseconds timeout);

  TimePoint next_check() const { return next_check_; }  // when to call HasExpired again
  bool HasExpired();

 private:
  int fd_;
  std::chrono::milliseconds timeout_;
  TimePoint deadline_;
  TimePoint next_check_;
  int unacknowledged_bytes_ = 0;
};

}  // namespace gneiss::server
