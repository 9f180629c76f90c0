// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "protocol/base/backoff.h"
#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/messages/fetch.h"
#include "server/net/client/metadata_cache.h"
#include "server/replica/partitions/partition_table.h"
#include "server/upstream/mirror/cache_demand.h"
#include "server/upstream/mirror/mirror_report.h"
#include "server/upstream/mirror/mirror_state.h"

namespace gneiss::server {

class CacheSpace;
class MirroredPartition;
using MirroredPartitionPtr = std::shared_ptr<MirroredPartition>;

// A fetcher's right to work on a partition. It ends when the next one is given, so a fetcher that
// hangs on a dead broker delays nobody.
struct MirrorAssignment {
  MirroredPartitionPtr mirrored{};
  PartitionPtr partition{};
  client::Leader leader{};
  Uuid upstream_topic_id{};
  std::uint64_t number = 0;

  bool operator==(const MirrorAssignment&) const = default;
};

// What a copy lacks of upstream's log.
struct CopyGaps {
  Offset upstream_start{0};  // of a cache; if it is outdated, the cache counts as partial
  bool is_behind = false;
  bool is_upstream_empty = false;  // tells an empty partition from one that was never fetched

  bool operator==(const CopyGaps&) const = default;
};

// What the next leader cannot learn from the two logs.
struct MirrorCheckpoint {
  TimestampMs caught_up_at = kNoTimestamp;
  std::optional<Divergence> divergence{};
  CopyGaps gaps{};
};

// What a partition needs next.
struct MirrorNeed {
  enum class Kind : std::uint8_t { kWait, kFetch, kLogStart, kCacheStart };
  Kind kind = Kind::kWait;
  Offset fetch_offset = kNoOffset;
  bool is_verified = false;
  TimePoint until = TimePoint::max();  // of kWait
};

// MirroredPartition applies a MirrorState to the local log. Calls with an outdated assignment do
// nothing. Each write keeps a copy of `writes` until it has completed.
// Threads: any. The functions that take an assignment may wait for the disk.
class MirroredPartition {
 public:
  using Fetched = protocol::FetchResponse::PartitionData;
  using Writes = std::shared_ptr<void>;

  MirroredPartition(UpstreamClient& client, CacheSpace& space, const Partition& partition,
                    ReplaceCacheFn replace, std::function<void()> store_checkpoint);

  MirrorReport& report() { return report_; }
  CacheDemand& demand() { return demand_; }
  std::uint64_t Reassign();  // the number of the next assignment

  // A partition that has had records fetches nothing until it is restored.
  bool is_restored() const { return is_restored_; }
  void Restore(const MirrorCheckpoint& checkpoint) EXCLUDES(mutex_);
  MirrorCheckpoint checkpoint() const EXCLUDES(mutex_);
  CopyGaps stored_gaps() const EXCLUDES(mutex_);
  void set_stored_gaps(CopyGaps gaps) EXCLUDES(mutex_);
  // Upstream has lost records of this cache, and groups may be beyond them.
  bool AwaitsGroupRewind() const EXCLUDES(mutex_);
  void NoteGroupsRewound() EXCLUDES(mutex_);
  bool has_diverged() const { return has_diverged_; }
  // A paused cache that has not heard from upstream for upstream.refresh.ms.
  bool IsStale(TimePoint now) const { return now > stale_at_.load(); }

  MirrorNeed Next(const MirrorAssignment& as, TimePoint now) EXCLUDES(mutex_);
  // `fetched` is null if the fetch session has no news of the partition. True on progress.
  bool OnFetched(const MirrorAssignment& as, const Fetched* fetched, const Writes& writes)
      EXCLUDES(mutex_);
  // The result of kCacheStart: upstream's offsets.
  struct CacheBounds {
    Offset log_start;
    Offset first_recent;  // by upstream.cache.retention.ms
    Offset last_stable;
  };
  void OnCacheBounds(const MirrorAssignment& as, const CacheBounds& bounds, const Writes& writes)
      EXCLUDES(mutex_);
  // The result of kLogStart.
  void OnStartOffset(const MirrorAssignment& as, Offset start, const Writes& writes)
      EXCLUDES(mutex_);
  void OnError(const MirrorAssignment& as, protocol::ErrorCode error) EXCLUDES(mutex_);
  void OnNewConnection(const MirrorAssignment& as) EXCLUDES(mutex_);

 private:
  bool AwaitsCheckpoint() const { return !is_restored_ && opened_with_.log_end > Offset(0); }
  bool Admit(const MirrorAssignment& as) REQUIRES(mutex_);
  std::optional<MirrorState::Log> ReadLog(const Partition& partition) REQUIRES(mutex_);
  void ReportNews(const Fetched& fetched, Offset copied_end) REQUIRES(mutex_);
  std::optional<std::chrono::milliseconds> CacheRetentionOf(const Partition& partition) const;
  bool AwaitsGroupRewindLocked() const REQUIRES(mutex_);
  bool DiscardCache(const MirrorAssignment& as) REQUIRES(mutex_);
  std::optional<MirrorNeed> NextOfCache(const Partition& cache, TimePoint now) REQUIRES(mutex_);
  CacheDemand::Options RestartOptions(const Partition& cache) const;
  void FollowLogStart(const MirrorAssignment& as, const Writes& writes) REQUIRES(mutex_);
  engine::PartitionLog::FetchedDone BeginWrite(const MirrorAssignment& as, const Writes& writes);
  std::optional<Error> TakeWriteError() EXCLUDES(write_mutex_);
  void HandleError(const Partition& partition, protocol::ErrorCode error) REQUIRES(mutex_);
  void HandleFailure(const Error& error) REQUIRES(mutex_);
  void Retry(std::optional<MirrorStop> stop = std::nullopt, const std::string& detail = "")
      REQUIRES(mutex_);
  void BackOff() REQUIRES(mutex_);
  void Publish() REQUIRES(mutex_);

  UpstreamClient& client_;
  CacheSpace& space_;
  const bool is_cache_;
  const engine::LogOffsets opened_with_;
  MirrorReport report_;
  CacheDemand demand_;
  const std::function<void()> store_checkpoint_;
  std::atomic<bool> is_restored_ = false;
  std::atomic<bool> has_diverged_ = false;
  std::atomic<TimePoint> stale_at_ = TimePoint::max();
  std::atomic<std::uint64_t> assignment_ = 0;

  mutable Mutex mutex_;
  MirrorState state_ GUARDED_BY(mutex_);
  std::uint64_t admitted_ GUARDED_BY(mutex_) = 0;
  bool is_out_of_range_ GUARDED_BY(mutex_) = false;
  std::optional<UpstreamSource> source_ GUARDED_BY(mutex_);
  std::optional<Offset> restart_at_ GUARDED_BY(mutex_);  // of a cache
  bool is_paused_ GUARDED_BY(mutex_) = false;            // until the next response
  bool are_groups_rewound_ GUARDED_BY(mutex_) = false;
  Offset discarded_to_ GUARDED_BY(mutex_) = kNoOffset;
  CopyGaps stored_gaps_ GUARDED_BY(mutex_);
  TimePoint fetched_at_ GUARDED_BY(mutex_);
  Offset fetch_offset_ GUARDED_BY(mutex_) = kNoOffset;
  TimePoint retry_at_ GUARDED_BY(mutex_);
  TimePoint retention_due_ GUARDED_BY(mutex_);
  Backoff backoff_ GUARDED_BY(mutex_){std::chrono::milliseconds(50), std::chrono::seconds(1)};

  std::atomic<int> writes_in_flight_ = 0;
  Mutex write_mutex_;  // a write may complete at once, under mutex_
  std::optional<Error> write_error_ GUARDED_BY(write_mutex_);
};

}  // namespace gneiss::server
