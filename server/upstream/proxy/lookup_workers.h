// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <set>

#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"
#include "protocol/base/worker.h"

namespace gneiss::server {

// How long a client's request waits for upstream before it is served from local data.
inline constexpr std::chrono::seconds kUpstreamLookupWait{2};
// The same where local data cannot answer, before the client is told to retry.
inline constexpr std::chrono::seconds kUpstreamLookupWaitMax{10};

// LookupWorkers runs blocking lookups on a few threads for each upstream broker, which start on
// demand. Threads: any; only Stop blocks.
class LookupWorkers {
 public:
  ~LookupWorkers() { Stop(); }
  void Stop() EXCLUDES(mutex_);

  // `lookup` is destroyed without running if the broker is slower than kUpstreamLookupWait, or too
  // many are queued.
  void Post(BrokerId broker, std::function<void()> lookup) EXCLUDES(mutex_);

 private:
  static constexpr std::size_t kThreadsPerBroker =
      3;  // as many as UpstreamClient pools connections

  struct Queue {
    std::multiset<TimePoint> running_since;
    Worker worker{"upstream-lookup", {.threads_max = kThreadsPerBroker}};
  };

  void Run(Queue& queue, const std::function<void()>& lookup, TimePoint deadline) EXCLUDES(mutex_);

  Mutex mutex_;
  bool is_stopped_ GUARDED_BY(mutex_) = false;
  std::map<BrokerId, Queue> queues_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
