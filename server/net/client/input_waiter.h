// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include "protocol/base/clock.h"
#include "server/net/client/peer_connection.h"

namespace gneiss::server {

// InputWaiter lets a thread that pipelines requests wait for a response and for new work at once.
// Threads: one at a time, but for Wake.
class InputWaiter {
 public:
  InputWaiter();
  ~InputWaiter();

  // True if `connection`, which may be null, has input or was closed. May return before `until`,
  // and does not wait between Wake and TakeWake.
  bool Wait(const PeerConnection* connection, TimePoint until);
  void Wake();
  bool TakeWake() { return is_woken_.exchange(false); }

 private:
  const int wake_fd_;  // -1 if the process was out of descriptors
  std::atomic<bool> is_woken_ = false;
};

}  // namespace gneiss::server
