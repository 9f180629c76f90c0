// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <shared_mutex>

#include "protocol/base/mutex.h"

namespace gneiss::server {

// A shared mutex whose new readers queue behind a waiting writer. With std::shared_mutex,
// overlapping readers starve it. Not recursive, even for readers.
class FairSharedMutex {
 public:
  void lock() {
    const MutexLock entering(entry_);
    mutex_.lock();
  }
  void unlock() { mutex_.unlock(); }
  void lock_shared() {
    const MutexLock entering(entry_);
    mutex_.lock_shared();
  }
  void unlock_shared() { mutex_.unlock_shared(); }

 private:
  Mutex entry_;
  std::shared_mutex mutex_;
};

}  // namespace gneiss::server
