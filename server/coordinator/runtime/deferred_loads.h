// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>

#include "protocol/base/backoff.h"
#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"

namespace gneiss::server {

// DeferredLoads keeps the loads of shards that did not fit into memory. Threads: any.
class DeferredLoads {
 public:
  struct Load {
    std::function<bool()> is_loading;  // false once the shard is closed
    std::function<bool()> attempt;     // false if it does not fit
  };

  // Returns true if the caller has to schedule Retry.
  [[nodiscard]] bool Add(Load load) EXCLUDES(mutex_);
  // Attempts one load after the other, so that they do not take each other's room: when memory was
  // freed, and with a backoff, since compaction may shorten the log. Blocks. Returns as Add.
  [[nodiscard]] bool Retry(TimePoint now) EXCLUDES(mutex_);

 private:
  struct Waiting {
    Load load;
    std::size_t state_bytes = SIZE_MAX;  // after its last attempt
    TimePoint due{};
    Backoff backoff{std::chrono::seconds(5), std::chrono::minutes(5)};
  };

  Mutex mutex_;
  std::list<Waiting> waiting_ GUARDED_BY(mutex_);
  bool is_scheduled_ GUARDED_BY(mutex_) = false;
};

}  // namespace gneiss::server
