// SPDX-License-Identifier: Apache-2.0
// The part of MirroredPartition that starts, pauses and empties a cache.
#include <algorithm>
#include <utility>

#include "server/upstream/client/upstream_client.h"
#include "server/upstream/mirror/cache_space.h"
#include "server/upstream/mirror/mirrored_partition.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::milliseconds kPausedCachePoll{20}, kIdleCachePoll{1'000};
constexpr std::chrono::seconds kTruncatedCacheRetry{5};

// Followers cannot tell that their leader's log went back within a leader epoch.
bool CanRewind(const Partition& cache) { return cache.replicas == nullptr; }

}  // namespace

std::optional<std::chrono::milliseconds> MirroredPartition::CacheRetentionOf(
    const Partition& partition) const {
  if (!is_cache_ || partition.config->cleanup_compact) return std::nullopt;
  return client_.config().cache_retention;
}

bool MirroredPartition::AwaitsGroupRewindLocked() const {
  return is_cache_ && !are_groups_rewound_ && state_.divergence() &&
         state_.divergence() != Divergence::kMissedTombstones;
}

bool MirroredPartition::AwaitsGroupRewind() const {
  const MutexLock lock(mutex_);
  return AwaitsGroupRewindLocked();
}

void MirroredPartition::NoteGroupsRewound() {
  const MutexLock lock(mutex_);
  are_groups_rewound_ = state_.divergence().has_value();
}

// Empties a log that no longer matches upstream's. The topic stays, and with it the offsets of its
// groups. False until that is done.
bool MirroredPartition::DiscardCache(const MirrorAssignment& as) {
  const Partition& cache = *as.partition;
  if (!state_.divergence() && source_ == cache.config->link.source) return true;
  const engine::LogOffsets offsets = cache.log->offsets();
  if (as.number != assignment_) return true;
  if (AwaitsCheckpoint() || writes_in_flight_ > 0) return false;
  report_.SetBehind(true);
  report_.SetUpstreamStart(kNoOffset);
  report_.SetUpstreamEnd(kNoOffset, kNoOffset);
  if (AwaitsGroupRewindLocked() && source_ == cache.config->link.source) return false;
  if (!restart_at_) {
    restart_at_ = offsets.log_start;
    // It waits for upstream to reach the local log end offset.
    if (!CanRewind(cache) && offsets.log_start == offsets.log_end)
      retry_at_ = Clock::System().Now() + kTruncatedCacheRetry;
  }
  // This also forgets open transactions. Followers do the same only for a start above their end.
  if (offsets.log_start < offsets.log_end ||
      (offsets.log_end > Offset(0) && offsets.log_end != discarded_to_)) {
    discarded_to_ = offsets.log_end + 1;
    cache.log->TruncateFullyAndStartAt(cache.leader_epoch, discarded_to_, BeginWrite(as, nullptr));
    return false;
  }
  source_ = cache.config->link.source;
  state_ = {};
  has_diverged_ = false;
  return true;
}

CacheDemand::Options MirroredPartition::RestartOptions(const Partition& cache) const {
  const CopyStatus status = report_.status();
  const engine::LogOffsets offsets = cache.log->offsets();
  CacheDemand::Options options{
      .may_rewind = CanRewind(cache) && status.is_partial && !CacheRetentionOf(cache),
      .has_room = space_.room() > 0};
  if (options.may_rewind && options.has_room && offsets.log_start < offsets.log_end) {
    const std::int64_t held = offsets.log_end - offsets.log_start;
    const std::int64_t all =
        std::max(status.upstream_end, offsets.log_end) - std::max(status.upstream_start, Offset(0));
    options.fits_whole = all < space_.room() / (cache.log->size_bytes() / held + 1);
  }
  return options;
}

// Nothing: it fetches.
std::optional<MirrorNeed> MirroredPartition::NextOfCache(const Partition& cache, TimePoint now) {
  const bool is_disk_low = space_.IsDiskLow(cache);
  const engine::LogOffsets offsets = cache.log->offsets();
  if (!restart_at_ && (offsets.log_end == Offset(0) || state_.is_verified())) {
    restart_at_ = demand_.TakeRestart(offsets, RestartOptions(cache), now);
    if (is_disk_low && offsets.log_end > Offset(0)) restart_at_.reset();
  }
  if (restart_at_) return MirrorNeed{.kind = MirrorNeed::Kind::kCacheStart};
  const TimePoint read_at = demand_.read_at();
  // A cache that is being read has to learn of a denial, a truncation or a new log start.
  const bool is_wanted = demand_.unread_bytes() <= space_.step_bytes() ||
                         read_at > fetched_at_ + client_.config().refresh_interval;
  if (!state_.is_verified() || (!is_disk_low && (is_wanted || space_.room() > 0))) {
    if (!is_paused_ || !IsStale(now) || !cache.config->cleanup_compact) return std::nullopt;
    const auto pause = std::chrono::floor<std::chrono::milliseconds>(now - fetched_at_);
    if (pause.count() <= cache.config->delete_retention_ms) return std::nullopt;
    // At the next gap it would be too late: consumers would have read the deleted keys.
    is_paused_ = false;
    state_.RestoreDivergence(Divergence::kMissedTombstones);
    Publish();
    return MirrorNeed{.until = now};
  }
  is_paused_ = true;
  stale_at_ = fetched_at_ + client_.config().refresh_interval;
  report_.SetPaused();
  const bool is_idle = is_disk_low || now > read_at + CacheDemand::kIdleAfter;
  return MirrorNeed{.until = now + (is_idle ? kIdleCachePoll : kPausedCachePoll)};
}

void MirroredPartition::OnCacheBounds(const MirrorAssignment& as, const CacheBounds& bounds,
                                      const Writes& writes) {
  const MutexLock lock(mutex_);
  const Partition& cache = *as.partition;
  const engine::LogOffsets offsets = cache.log->offsets();
  if (!Admit(as) || !restart_at_ || !space_.IsStillCache(cache)) return;
  const Offset wanted = client_.config().caches_whole_partitions ? Offset(0) : *restart_at_;
  restart_at_.reset();
  const Offset first = CacheRetentionOf(cache) ? bounds.first_recent : bounds.log_start;
  // Not above the last stable offset, so that the log knows of every open transaction.
  const Offset start = std::min(std::max(wanted, first), bounds.last_stable);
  report_.SetUpstreamStart(bounds.log_start);
  const bool rewinds = start < offsets.log_start && wanted <= offsets.log_start && CanRewind(cache);
  if (start <= offsets.log_end && !rewinds) return;
  state_ = {};
  report_.SetBehind(true);
  Publish();
  auto restart = [this, log = cache.log, epoch = cache.leader_epoch, start,
                  write = BeginWrite(as, writes)](const Result<Offset>& emptied) mutable {
    if (!emptied) return write(std::unexpected(emptied.error()));
    log->TruncateFullyAndStartAt(epoch, start,
                                 [this, done = std::move(write)](Status status) mutable {
                                   store_checkpoint_();
                                   done(std::move(status));
                                 });
  };
  if (!rewinds) return restart(start);
  cache.log->AdvanceLogStart(offsets.log_end, std::move(restart));  // or they would be set aside
}

}  // namespace gneiss::server
