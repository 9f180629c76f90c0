// SPDX-License-Identifier: Apache-2.0
#include "server/base/loops/client_presence.h"

#include <chrono>

#include <poll.h>

namespace gneiss::server {

void ClientPresence::Close() {
  const MutexLock lock(mutex_);
  socket_ = -1;
}

bool ClientPresence::HasLeft(TimePoint::duration queued_for) const {
  constexpr std::chrono::milliseconds kWorthAsking{1}, kHalfClosedWaitMax{1000};
  const MutexLock lock(mutex_);
  if (socket_ < 0) return true;
  if (queued_for < kWorthAsking) return false;
  pollfd state{socket_, 0, 0};  // a reset is always reported
  if (queued_for >= kHalfClosedWaitMax) state.events = POLLRDHUP;
  return ::poll(&state, 1, 0) > 0;
}

}  // namespace gneiss::server
