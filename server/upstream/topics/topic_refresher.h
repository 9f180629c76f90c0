// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <map>
#include <string>

#include "protocol/base/backoff.h"
#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/base/worker.h"
#include "server/upstream/topics/promotions.h"
#include "server/upstream/topics/topic_sync.h"

namespace gneiss::server {

// TopicRefresher is the background thread of linked topics. On the live broker with the lowest id
// it links topics, follows upstream every upstream.refresh.ms and completes promotions. On every
// broker it replaces the caches that were found stale there. Threads: any.
class TopicRefresher {
 public:
  // Subscribes to the metadata, which must stop changing before this is destroyed.
  TopicRefresher(const LinkedTopicParts& parts, const TopicSync& sync);

  void Start();
  void Stop() { worker_.Stop(); }

  void ReplaceCache(const std::string& name, const Uuid& local_id) EXCLUDES(mutex_);
  // Has the caches checked whose source is not in this list of all upstream topics.
  void CheckCaches(TopicSync::Topics listed) EXCLUDES(mutex_);

 private:
  struct StaleCache {
    std::string name;
    TimePoint due;
  };

  void Run() EXCLUDES(mutex_);
  // Each returns when it is due again.
  TimePoint RefreshIfDue();
  TimePoint ReplaceDueCaches() EXCLUDES(mutex_);
  bool Refresh();
  bool Replace(const Uuid& local_id, const StaleCache& cache) const;

  const LinkedTopicParts& parts_;
  const TopicSync& sync_;
  Promotions promotions_;
  TimePoint refresh_due_{};
  Backoff retry_backoff_{std::chrono::milliseconds(100), std::chrono::milliseconds::max()};

  Mutex mutex_;
  std::map<Uuid, StaleCache> stale_ GUARDED_BY(mutex_);  // by local topic id
  Worker worker_{"upstream-topics"};
};

}  // namespace gneiss::server
