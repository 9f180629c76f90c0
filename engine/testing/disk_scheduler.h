// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "protocol/base/mutex.h"

namespace gneiss::engine::testing {

// DiskScheduler keeps writes and fsyncs of real threads from ending until a test chooses them.
// Threads: one controls it, any call Await.
class DiskScheduler {
 public:
  // Returns when the operation is chosen, or at once if none are held.
  void Await(const std::string& file) EXCLUDES(mutex_);

  void Hold() EXCLUDES(mutex_);
  // Ends all operations, also later ones.
  void Release() EXCLUDES(mutex_);
  // Ends one of those that wait, by the order of their files. False: none does.
  bool EndOne(std::size_t choice) EXCLUDES(mutex_);

  // Returns when all other threads of the process sleep. What waits then follows from the earlier
  // choices, except where threads have raced or a timer has fired. False: they never did.
  static bool AwaitQuiet();

 private:
  Mutex mutex_;
  CondVar ended_;
  bool holds_ GUARDED_BY(mutex_) = false;
  std::multimap<std::string, bool*> waiting_ GUARDED_BY(mutex_);  // with where to say that it ends
};

}  // namespace gneiss::engine::testing
