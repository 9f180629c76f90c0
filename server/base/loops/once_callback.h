// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <functional>
#include <utility>

namespace gneiss::server {

// OnceCallback is shared by an operation and its timeout: only the first to call it has an effect.
// Threads: any.
template <class T>
class OnceCallback {
 public:
  explicit OnceCallback(std::move_only_function<void(T)> done) : done_(std::move(done)) {}

  void Call(T value) {
    if (is_called_.exchange(true, std::memory_order_acq_rel)) return;
    std::exchange(done_, nullptr)(std::move(value));
  }

 private:
  std::atomic<bool> is_called_ = false;
  std::move_only_function<void(T)> done_;
};

}  // namespace gneiss::server
