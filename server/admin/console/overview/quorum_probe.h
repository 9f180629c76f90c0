// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <future>

#include <boost/json/value.hpp>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/base/worker.h"
#include "server/internal_client/internal_client.h"

namespace gneiss::server::console {

// QuorumProbe keeps a lost controller quorum from blocking the console: DescribeQuorum waits for an
// active controller, so it runs on a thread of its own, one request at a time. Threads: any.
class QuorumProbe {
 public:
  // Null if no controller responds in time.
  // REQUIRES: the caller may describe the cluster, because concurrent callers share the response.
  boost::json::value Describe(const InternalClient& kafka) EXCLUDES(mutex_);
  // Waits for the request in flight, which ends at once if its RequestSender has stopped.
  void Join() { worker_.Stop(); }

 private:
  struct Attempt {
    std::shared_future<boost::json::value> response;
    TimePoint deadline;
  };

  Attempt CurrentAttempt(const InternalClient& kafka) EXCLUDES(mutex_);

  Mutex mutex_;
  Attempt attempt_ GUARDED_BY(mutex_);
  Worker worker_{"console-quorum", {.idle_max = {}}};
};

}  // namespace gneiss::server::console
