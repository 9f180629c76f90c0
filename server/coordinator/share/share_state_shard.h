// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <memory>

#include "protocol/base/mutex.h"
#include "server/base/error_mapping.h"
#include "server/coordinator/runtime/alarm.h"
#include "server/coordinator/share/state/share_persister.h"
#include "server/coordinator/share/state/share_state_table.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

// Replays a partition of __share_group_state. Blocks.
Result<StoredShareStates> ReadShareStates(const engine::PartitionLog& log);

// ShareStateShard serves one partition of __share_group_state for one leader epoch. One append is
// in flight at a time, and the requests that arrive meanwhile share the next.
// Threads: any. Appends and callbacks run without the mutex.
class ShareStateShard : public std::enable_shared_from_this<ShareStateShard> {
 public:
  struct Parts {
    Clock& clock;
    std::chrono::milliseconds write_timeout;
    std::function<PartitionPtr()> partition;               // null once the leader epoch has ended
    std::function<bool(const SharePartitionKey&)> exists;  // whether the topic partition does
  };
  explicit ShareStateShard(Parts parts) : parts_(std::move(parts)) {}
  // REQUIRES: called before Start.
  void set_alarm(std::unique_ptr<Alarm> alarm) { alarm_ = std::move(alarm); }

  void Start(StoredShareStates states) EXCLUDES(mutex_);
  void StartEmpty() { Start({}); }
  void Close(ErrorCode error) EXCLUDES(mutex_);
  bool IsLoading() const EXCLUDES(mutex_);

  void Submit(ShareStateRequest request, SharePersister::Done done) EXCLUDES(mutex_);
  // Fails the requests whose write timeout has expired.
  void Tick() EXCLUDES(mutex_);
  // Deletes the state of deleted topics. If most of the log is redundant, snapshots all share
  // partitions and advances the log start offset to the first of those snapshots.
  void Prune() EXCLUDES(mutex_);

 private:
  struct Pending {
    ShareStateRequest request;
    SharePersister::Done done = nullptr;  // null: nobody waits
    bool is_snapshot = false;             // instead of the request's operation
    TimePoint deadline = {};
    ShareStateResult result = {};
  };

  void Enqueue(Pending pending) REQUIRES(mutex_);
  void Drain() EXCLUDES(mutex_);
  // None: there is nothing to do, and draining has ended.
  std::optional<std::vector<CoordinatorRecord>> StageBatch(const Partition& partition)
      EXCLUDES(mutex_);
  void Append(const Partition& partition, const std::vector<CoordinatorRecord>& batch_records);
  void Complete(const Result<engine::AppendResult>& appended) EXCLUDES(mutex_);
  void Expire(TimePoint until, ErrorCode error) EXCLUDES(mutex_);
  void AdvanceLogStart(const PartitionPtr& partition, Offset at_most) EXCLUDES(mutex_);

  const Parts parts_;
  std::unique_ptr<Alarm> alarm_;
  mutable Mutex mutex_;
  ErrorCode status_ GUARDED_BY(mutex_) = ErrorCode::kCoordinatorLoadInProgress;
  ShareStateTable table_ GUARDED_BY(mutex_);
  std::deque<Pending> queued_ GUARDED_BY(mutex_);
  std::vector<Pending> in_flight_ GUARDED_BY(mutex_);
  bool is_draining_ GUARDED_BY(mutex_) = false;
  bool is_alarm_set_ GUARDED_BY(mutex_) = false;
};

}  // namespace gneiss::server
