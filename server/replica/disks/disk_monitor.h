// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <map>

#include "engine/api/engine.h"
#include "protocol/base/backoff.h"
#include "protocol/base/worker.h"
#include "server/cluster/member/cluster_member.h"
#include "server/cluster/member/peer_calls.h"
#include "server/cluster/member/store_watch.h"
#include "server/replica/health/replica_plan.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

class WorkQueues;

struct DiskStats {
  std::uint64_t hung_log_dirs = 0;
  std::uint64_t damaged_replicas = 0;
  std::uint64_t repairs = 0;
  std::uint64_t scanned_bytes = 0;
  std::uint64_t scans = 0;
};

// DiskMonitor looks after the disks of a broker in a cluster. It notices hung writes, and fetches
// what is damaged from other replicas. Each has a thread, since the latter may block on the disk.
// Threads: any, except Start and Stop.
class DiskMonitor {
 public:
  // `config` and `member` outlive it.
  DiskMonitor(const BrokerConfig& config, ClusterMember& member, PeerOptions to_brokers);
  ~DiskMonitor() { Stop(); }

  // Both are used until Stop.
  void Start(const engine::Engine& engine, const WorkQueues& queues,
             const PartitionTable& partitions);
  void Stop();

  // kFit, kHung or kRecovering.
  StoreFitness FitnessOf(std::size_t log_dir) const EXCLUDES(mutex_);
  // By its writes alone. kFit if it is none of the log directories.
  StoreFitness FitnessOfMetadataDir() const EXCLUDES(mutex_);
  // Whether it is of an internal topic, and was unreadable in this leader epoch. Another replica
  // should lead even after the repair: a coordinator tries to load only once in each epoch.
  bool HasDamagedCoordinator(const Partition& partition) const EXCLUDES(mutex_);
  // Rises steadily while anything is hung or damaged, and once more afterwards.
  std::uint64_t changes() const { return changes_; }
  DiskStats stats() const EXCLUDES(mutex_);

 private:
  struct Retry {
    TimePoint at{};
    Backoff backoff{std::chrono::seconds(1), std::chrono::hours(24)};
    std::weak_ptr<engine::PartitionLog> log{};
    int failures = 0;
    bool is_being_replaced = false;
    bool is_counted = false;  // as repaired, though it may still have to be replaced
  };

  std::vector<PartitionPtr> Replicas(const PartitionTable& partitions) const;
  void CheckStalls(const engine::Engine& engine, const WorkQueues& queues) EXCLUDES(mutex_);
  void RepairAll(const PartitionTable& partitions) EXCLUDES(mutex_);
  void Repair(const PartitionPtr& partition, Retry& retry) EXCLUDES(mutex_);
  ReplicaPlan PlanOf(const MetadataImage& image, const Partition& partition,
                     int failed_repairs = 0) const;
  Status CheckCanReplace(const PartitionPtr& partition, const PartitionImage& state,
                         ReplicaPlan::Replacement replacement);
  Status RepairInPlace(const PartitionPtr& partition, const PartitionImage& state);
  void CountRepair(const TopicPartition& tp) EXCLUDES(mutex_);

  const BrokerConfig& config_;
  ClusterMember& member_;
  PeerCalls peers_;
  std::chrono::milliseconds stall_timeout_ = std::chrono::seconds(10);

  std::map<TopicPartition, Retry> retries_;  // of the repair thread
  bool had_trouble_ = false;                 // of the stall thread
  std::atomic<std::uint64_t> changes_ = 0;
  mutable Mutex mutex_;
  std::vector<StallWatch> log_dirs_ GUARDED_BY(mutex_);
  StallWatch metadata_writes_ GUARDED_BY(mutex_);
  std::map<TopicPartition, LeaderEpoch> damaged_coordinators_ GUARDED_BY(mutex_);
  DiskStats stats_ GUARDED_BY(mutex_);

  Worker stall_thread_{"disk-stalls"}, repair_thread_{"disk-repair"};
};

}  // namespace gneiss::server
