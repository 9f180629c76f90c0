// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/base/uuid.h"
#include "protocol/base/worker.h"
#include "server/replica/partitions/partition_table.h"
#include "server/replica/replication/replica_set.h"

namespace gneiss::server {

// LedPartitions holds the ReplicaSets of all partitions that this broker leads and that have other
// replicas, and looks once a second who of these lags.
// Threads: any; BecomeLeader and Forget one at a time.
class LedPartitions {
 public:
  struct Options {
    LeaderState::Terms terms;
    // See ReplicaSet::Options.
    std::function<void(std::shared_ptr<ReplicaSet>)> propose;
    ReplicationThrottle* throttle = nullptr;
  };

  explicit LedPartitions(Options options);
  ~LedPartitions();
  LedPartitions(const LedPartitions&) = delete;
  LedPartitions& operator=(const LedPartitions&) = delete;

  // This broker leads the partition, or its image or its topic's settings have changed since.
  // Null: there is no other replica. REQUIRES: the log leads in the image's epoch.
  std::shared_ptr<ReplicaSet> BecomeLeader(const Partition& partition, const PartitionImage& image)
      EXCLUDES(mutex_);
  // It does not lead it any more.
  void Forget(const TopicPartition& tp, const Uuid& topic_id) EXCLUDES(mutex_);

  struct Figures {
    std::size_t partitions = 0;        // with other replicas
    std::size_t under_replicated = 0;  // some replicas are not in sync
    std::size_t under_min_isr = 0;     // too few are for acks=all
  };
  Figures figures() const EXCLUDES(mutex_);
  // As LeaderState::Fetches; false for a partition that is not led here.
  bool Fetches(BrokerId replica, const Uuid& topic_id, PartitionId partition) const
      EXCLUDES(mutex_);

  // This broker leads nothing any more: no replica will have what is not safe yet, and whoever
  // waits for that is told so.
  void Stop() EXCLUDES(mutex_);

 private:
  using Key = std::pair<Uuid, PartitionId>;
  using Sets = std::vector<std::shared_ptr<ReplicaSet>>;

  void Run();
  std::shared_ptr<ReplicaSet> Find(const Key& key) const EXCLUDES(mutex_);
  Sets All() const EXCLUDES(mutex_);

  const Options options_;
  mutable Mutex mutex_;
  std::map<Key, std::shared_ptr<ReplicaSet>> sets_ GUARDED_BY(mutex_);
  Worker worker_{"isr-expiration"};
};

}  // namespace gneiss::server
