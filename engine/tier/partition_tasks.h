// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "engine/tier/tiered_partition.h"
#include "protocol/base/worker.h"

namespace gneiss::engine::tier {

// PartitionTasks runs the TieredPartitions of a broker on its threads, each on one at a time.
// Threads: any.
class PartitionTasks {
 public:
  PartitionTasks(TieredPartition::Services services, std::size_t threads);
  // As in Worker. Stop has to precede the destructor.
  void RequestStop();
  void Stop();

  // Adds and removes tasks.
  void Follow(const std::vector<TierHost::Replica>& replicas) EXCLUDES(mutex_);
  // Gives a turn to those that are urgent, or if `is_due` to all. Makes no request itself.
  void Schedule(bool is_due) EXCLUDES(mutex_);
  // As RemoteTier::Serve.
  std::vector<PartitionBackup> Serve(const BackupRequest& request,
                                     const std::function<bool(const BackupProgress&)>& goes_on)
      EXCLUDES(mutex_);

  void AddUsage(RemoteStats& stats) const EXCLUDES(mutex_);
  void AddLogEnds(BrokerReport& report) const EXCLUDES(mutex_);

 private:
  // Guarded by mutex_, but `partition` belongs to whoever has set is_running.
  struct Task {
    std::shared_ptr<RocksPartitionLog> log;
    std::unique_ptr<TieredPartition> partition;
    ReplicaPolicy policy{};
    bool is_assigned = true;
    bool is_running = false;
    bool is_wanted = false;  // by a request, so its backlog does not queue again at once
    int queued = 0;          // an urgent turn overtakes one that waits behind uploads
    TimePoint urgent_after{};
    // As of the last turn.
    RemoteUsage usage{};
    PartitionBackup backup{};
    std::optional<LeaderEpoch> led_in{};
  };
  using TaskPtr = std::shared_ptr<Task>;
  // The part of one task in a request. Guarded by mutex_.
  struct Order {
    std::shared_ptr<const BackupRequest> request;
    TaskPtr task;
    TieredPartition::Cursor cursor{};
    bool is_queued = false;
    int failures = 0;
    TimePoint retry_at{};
    std::optional<Status> result{};
  };
  using OrderPtr = std::shared_ptr<Order>;

  // Nothing if the task is running.
  std::optional<Result<bool>> RunTurn(Task& task,
                                      const std::function<Result<bool>(TimestampMs)>& work)
      EXCLUDES(mutex_);
  Worker& WorkerOf(const Task& task, Worker& usual) REQUIRES(mutex_);
  void Post(Worker& worker, const TaskPtr& task) REQUIRES(mutex_);
  void Post(const OrderPtr& order) REQUIRES(mutex_);
  void RunOrder(Order& order) EXCLUDES(mutex_);
  std::vector<OrderPtr> MakeOrders(const BackupRequest& request) EXCLUDES(mutex_);

  const TieredPartition::Services services_;
  mutable Mutex mutex_;
  std::map<std::pair<const RocksPartitionLog*, RemoteRole>, TaskPtr> tasks_ GUARDED_BY(mutex_);

  Worker copiers_;
  Worker urgent_;
  Worker requested_;
  // Each waits for uploads of those before it.
  Worker timers_;   // for delay topics
  Worker offsets_;  // for __consumer_offsets
};

}  // namespace gneiss::engine::tier
