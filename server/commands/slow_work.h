// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>

#include "protocol/base/worker.h"

namespace gneiss::server {

// SlowWork tells people what the process is at when that takes longer than a second, and then every
// ten. Threads: the owner's.
class SlowWork {
 public:
  using Text = std::function<std::string()>;  // asked only when there is something to tell
  explicit SlowWork(Text what) : SlowWork(std::move(what), nullptr) {}
  // Hears the signals that stop the process, too. REQUIRES: they are blocked in all threads.
  // `on_signal` runs on a thread of its own, and ends the process.
  SlowWork(Text what, std::function<void(int)> on_signal);
  ~SlowWork();
  SlowWork(const SlowWork&) = delete;
  SlowWork& operator=(const SlowWork&) = delete;

 private:
  void Run() const;

  const Text what_;
  const std::function<void(int)> on_signal_;
  const int end_;      // becomes readable when the work is done
  const int signals_;  // -1: they are not heard
  Worker worker_{"slow-work"};
};

}  // namespace gneiss::server
