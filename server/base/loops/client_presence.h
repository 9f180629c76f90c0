// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <exception>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"

namespace gneiss::server {

// ClientPresence tells queues whether a connection's client still waits. Threads: any.
class ClientPresence {
 public:
  explicit ClientPresence(int socket) : socket_(socket) {}

  // To be called before the socket is closed.
  void Close() EXCLUDES(mutex_);
  // A client that has only ended its side looks like one that has closed its socket. It counts as
  // gone once its work has been queued for a second.
  bool HasLeft(TimePoint::duration queued_for) const EXCLUDES(mutex_);

 private:
  mutable Mutex mutex_;
  int socket_ GUARDED_BY(mutex_);
};

// Thrown in a coroutine whose queued work was dropped. Its connection is closed without a response.
class WorkDropped final : public std::exception {
 public:
  const char* what() const noexcept override { return "its queued work was dropped"; }
};

}  // namespace gneiss::server
