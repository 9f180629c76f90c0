// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "protocol/base/mutex.h"

namespace gneiss::server {

// LogNotices collects which idle partitions of a fetch session have news, also between its
// requests. Threads: any. Its mutex comes after all others.
class LogNotices {
 public:
  void Add(std::uint64_t ticket) EXCLUDES(mutex_) {
    std::function<void()> wake;
    {
      const MutexLock lock(mutex_);
      tickets_.push_back(ticket);
      wake.swap(wake_);
    }
    if (wake) wake();
  }

  std::vector<std::uint64_t> Take() EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    return std::exchange(tickets_, {});
  }

  bool empty() const EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    return tickets_.empty();
  }

  // `wake` runs once when there is a notice, perhaps at once. It replaces an earlier one.
  void Watch(std::function<void()> wake) EXCLUDES(mutex_) {
    if (const MutexLock lock(mutex_); tickets_.empty()) return wake_.swap(wake);
    wake();
  }

 private:
  mutable Mutex mutex_;
  std::vector<std::uint64_t> tickets_ GUARDED_BY(mutex_);
  std::function<void()> wake_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
