// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <memory>

#include "protocol/base/mutex.h"
#include "protocol/base/result.h"

namespace gneiss::server {

// Interrupter lets another thread end whatever one BlockingClient waits for, from the DNS lookup
// on. Threads: any.
class Interrupter {
 public:
  void Interrupt();  // permanent
  bool is_interrupted() const;

  // The socket that Interrupt shuts down. Set it to -1 before it is closed.
  void SetSocket(int fd);
  // Runs a call that cannot be cancelled on another thread, and abandons it after `timeout` or
  // an interruption. REQUIRES: `call` owns all that it touches.
  Status Run(std::function<void()> call, std::chrono::milliseconds timeout);

 private:
  struct State {
    Mutex mutex;
    CondVar changed;
    int socket GUARDED_BY(mutex) = -1;
    bool is_interrupted GUARDED_BY(mutex) = false;
  };
  const std::shared_ptr<State> state_ = std::make_shared<State>();
};

}  // namespace gneiss::server
