// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/stall_timer.h"

#include <algorithm>
#include <utility>

#include <linux/sockios.h>
#include <sys/ioctl.h>

namespace gneiss::server {
namespace {

constexpr int kChecksPerTimeout = 8;

}  // namespace

StallTimer::StallTimer(int fd, std::chrono::milliseconds timeout)
    : fd_(fd),
      timeout_(timeout),
      deadline_(Clock::System().Now() + timeout),
      next_check_(deadline_ - timeout + timeout / kChecksPerTimeout) {}

bool StallTimer::HasExpired() {
  const TimePoint now = Clock::System().Now();
  if (now < next_check_) return false;
  int bytes = 0;
  if (::ioctl(fd_, SIOCOUTQ, &bytes) != 0) bytes = 0;
  if (bytes < std::exchange(unacknowledged_bytes_, bytes)) deadline_ = now + timeout_;
  next_check_ = bytes == 0 ? deadline_ : std::min(deadline_, now + timeout_ / kChecksPerTimeout);
  return now >= deadline_;
}

}  // namespace gneiss::server
