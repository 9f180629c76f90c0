// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/wire/records.h"
#include "server/base/error_mapping.h"
#include "server/coordinator/runtime/loop_alarm.h"
#include "server/coordinator/share/state/share_persister.h"
#include "server/replica/partitions/partition_table.h"
#include "server/share/partition/share_partition.h"
#include "server/share/share_log_read.h"
#include "server/share/share_wait_queue.h"

namespace gneiss::server {

class DeadLetterWriter;
class ResponseAccount;
class WorkQueues;

struct SharePartitionStats {
  std::string group;
  TopicPartition tp;
  Offset start_offset;
  std::int64_t waiting = 0;
  std::int64_t held = 0;
  std::int64_t archiving = 0;
  std::int64_t redeliveries = 0;
};

struct ShareFetchLimits {
  AcquireRequest acquire;
  std::size_t bytes_min = 0;
  std::size_t bytes_max = 0;
  bool at_least_one_batch = true;
  ResponseAccount* account = nullptr;
};

struct ShareFetchResult {
  ErrorCode error = ErrorCode::kNone;
  std::vector<AcquiredRange> acquired{};
  wire::Records records{};
  std::size_t batch_count = 0;
  bool is_denied_upstream = false;
};

// SharePartitionLeader runs one SharePartition during one leader epoch: it loads and writes the
// state, reads the log, keeps the timer, and wakes parked fetches. At most one state write is in
// progress; acknowledgements that arrive meanwhile share the next one.
// Threads: any. The mutex is not held while the log is read or the persister is called.
class SharePartitionLeader : public std::enable_shared_from_this<SharePartitionLeader> {
 public:
  // Outlives all requests and callbacks.
  struct Services {
    Clock& clock;
    SharePersister& persister;
    DeadLetterWriter& dead_letters;
    WorkQueues& queues;
    boost::asio::any_io_executor loop;
    // Null if the partition is no longer a cache or mirror, or there is no upstream.
    std::function<CopySource*(const Partition&)> source_of{};
    // Of a cache on a broker without an upstream.
    std::function<std::optional<CopyStatus>(const Partition&)> status_if_unlinked{};
  };
  // Runs once, on any thread and under locks: it may only post. The message is a literal.
  using AcknowledgeDone = std::move_only_function<void(ErrorCode, std::string_view)>;

  SharePartitionLeader(const Services& services, std::string group, PartitionPtr partition,
                       const SharePartitionConfig& config);

  // Reads the stored state, and retries while the share coordinator is unavailable. Fetches
  // acquire nothing until then.
  void Load() EXCLUDES(mutex_);
  // Fails parked fetches and pending acknowledgements with NOT_LEADER_OR_FOLLOWER.
  void Close() EXCLUDES(mutex_);
  // False while records are held, or state or dead letters remain to be written.
  bool CloseIfIdle() EXCLUDES(mutex_);
  // False if it is closed, or `current` has a newer leader epoch or another log.
  bool Serves(const Partition& current) const EXCLUDES(mutex_);
  // False while a write is in flight that a successor for `current` would not fence.
  bool MayBeReplaced(const Partition& current) const;
  // Nothing is acquired until the stored state is seen to be the one that was loaded: the group's
  // offsets may have been altered or deleted. If they were, this closes.
  void RequireStateCheck() EXCLUDES(mutex_);
  const Partition& partition() const { return *partition_; }
  void SetConfig(const SharePartitionConfig& config) EXCLUDES(mutex_);
  std::optional<SharePartitionStats> Stats() const EXCLUDES(mutex_);
  std::vector<BlockingRecord> BlockingRecords() const EXCLUDES(mutex_);
  std::optional<HeldKeys> KeysHeldBy(std::string_view member) const EXCLUDES(mutex_);

  // Returns nullopt if the read needs ReadTier::kAll.
  std::optional<ShareFetchResult> Fetch(const ShareFetchLimits& limits, engine::ReadTier tier)
      EXCLUDES(mutex_);
  void Acknowledge(std::string_view member, std::span<const ShareAcknowledgement> batches,
                   bool renew_allowed, AcknowledgeDone done) EXCLUDES(mutex_);
  void ReleaseAll(std::string_view member) EXCLUDES(mutex_);

  // The waiter is also woken for records that are available already.
  void Park(const ShareWaiter& waiter) EXCLUDES(mutex_);
  void Unpark(const ShareWaiter& waiter) EXCLUDES(mutex_);

 private:
  // Whether the next records of a cache come from upstream.
  enum class Miss : std::uint8_t { kNone, kWaiting, kReady };
  using StateHandler = std::move_only_function<void(SharePartitionLeader&, ShareStateResult)>;

  void Submit(ShareStateOperation operation, ShareState state, StateHandler handler)
      EXCLUDES(mutex_);
  void PostRead(std::move_only_function<void()> work) const;
  void OnStateRead(ShareStateResult result) EXCLUDES(mutex_);
  void CheckAgainstLog(ShareState stored, LeaderEpoch log_epoch, engine::ReadTier tier)
      EXCLUDES(mutex_);
  void TruncateState(ShareState stored, Offset end) EXCLUDES(mutex_);
  void InheritStartOffset(const ShareState& stored, const SharePartitionConfig& config)
      EXCLUDES(mutex_);
  void FindStartOffset(const ShareState& stored, const SharePartitionConfig& config)
      EXCLUDES(mutex_);
  void FindStartUpstream(const ShareState& stored, TimestampMs timestamp, CopySource& source)
      EXCLUDES(mutex_);
  void FindStartInLog(const ShareState& stored, TimestampMs timestamp) EXCLUDES(mutex_);
  void StoreStartOffset(ShareState stored, Offset start) EXCLUDES(mutex_);
  void StoreAndFinishLoad(const ShareState& stored) EXCLUDES(mutex_);
  void FinishLoad(ErrorCode error, const ShareState& stored) EXCLUDES(mutex_);

  void CheckStateIfDue() EXCLUDES(mutex_);
  void OnStateChecked(std::uint64_t required, const ShareStateResult& summary) EXCLUDES(mutex_);
  bool MayAcquire() const REQUIRES(mutex_) {
    return state_ != nullptr && checks_passed_ == checks_required_;
  }
  std::string LogFields() const;

  std::optional<ShareReadRange> PlanRead(const AcquireRequest& request, ErrorCode& error)
      EXCLUDES(mutex_);
  CopySource* Source() const;
  std::optional<ShareLogRead> ReadMiss(CopySource& source, const ShareReadRange& range,
                                       std::size_t bytes_max, ShareFetchResult& result)
      EXCLUDES(mutex_);
  void AwaitDownload(Offset from) EXCLUDES(mutex_);  // from tiered storage
  void SetMiss(Miss miss) EXCLUDES(mutex_);
  void SkipBelow(Offset log_start) EXCLUDES(mutex_);
  void Acquire(const ShareFetchLimits& limits, const ShareReadRange& range,
               const ShareLogRead& read, ShareFetchResult& result) EXCLUDES(mutex_);
  Offset ReadableEnd(const engine::LogOffsets& offsets) const REQUIRES(mutex_);

  // Applies `change` if the state is loaded, and starts what is due afterwards.
  template <class Change>
  void Update(Change change) EXCLUDES(mutex_);
  void OnStateWritten(ErrorCode error) EXCLUDES(mutex_);
  void WriteDeadLetters(const ArchivingRange& range) EXCLUDES(mutex_);
  void SetAlarm(TimePoint time) REQUIRES(mutex_);
  void OnAlarm() EXCLUDES(mutex_);
  void WakeOrWatch() REQUIRES(mutex_);
  void OnHighWatermark() EXCLUDES(mutex_);
  void CloseWith(ErrorCode error) REQUIRES(mutex_);

  const Services& services_;
  const std::string group_;
  const PartitionPtr partition_;
  const Offset latest_;  // at the first fetch, however long the load takes
  std::atomic<int> writes_in_flight_ = 0;

  mutable Mutex mutex_;
  SharePartitionConfig config_ GUARDED_BY(mutex_);
  std::unique_ptr<SharePartition> state_ GUARDED_BY(mutex_);  // null while loading or closed
  ErrorCode close_error_ GUARDED_BY(mutex_) = ErrorCode::kNone;
  std::vector<AcknowledgeDone> in_current_write_ GUARDED_BY(mutex_);
  std::vector<AcknowledgeDone> in_next_write_ GUARDED_BY(mutex_);
  std::uint64_t checks_required_ GUARDED_BY(mutex_) = 0;
  std::uint64_t checks_passed_ GUARDED_BY(mutex_) = 0;
  bool is_checking_ GUARDED_BY(mutex_) = false;
  TimePoint checked_at_ GUARDED_BY(mutex_);  // a successful write counts too
  Miss miss_ GUARDED_BY(mutex_) = Miss::kNone;
  std::atomic<bool> has_awaited_download_ = false;  // the next read resets miss_
  ShareWaitQueue waiters_ GUARDED_BY(mutex_);
  engine::PartitionLog::WatchId watch_ GUARDED_BY(mutex_) = 0;
  std::unique_ptr<LoopAlarm> alarm_ GUARDED_BY(mutex_);  // made on first use
  TimePoint alarm_time_ GUARDED_BY(mutex_) = TimePoint::max();
};
using SharePartitionLeaderPtr = std::shared_ptr<SharePartitionLeader>;

}  // namespace gneiss::server
