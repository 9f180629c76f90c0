// SPDX-License-Identifier: Apache-2.0
// The part of SharePartitionLeader that reads and checks the stored state, and resolves the start
// offset.
#include <algorithm>
#include <chrono>
#include <utility>

#include <glog/logging.h>

#include "engine/api/log_gaps.h"
#include "server/base/burst_log.h"
#include "server/base/loops/work_queues.h"
#include "server/coordinator/share/state/state_merge.h"
#include "server/share/share_partition_leader.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::milliseconds kShareLoadBackoff{200};
// For a member that returns to its group after a change of offsets, with the session that it had.
constexpr std::chrono::seconds kShareStateCheckInterval{2};
constexpr TimestampMs kStartAtLatest = -1, kStartAtEarliest = -2;  // as in ListOffsets

// kNone: the load is retried. Java's client throws on most other codes in a ShareFetch.
ErrorCode FetchErrorOfLoad(ErrorCode error) {
  switch (error) {
    case ErrorCode::kFencedLeaderEpoch:
    case ErrorCode::kFencedStateEpoch:
      return ErrorCode::kNotLeaderOrFollower;
    case ErrorCode::kInvalidRequest:  // the group coordinator has not initialized it
      return ErrorCode::kUnknownServerError;
    default:
      return ErrorCode::kNone;
  }
}

}  // namespace

void SharePartitionLeader::PostRead(std::move_only_function<void()> work) const {
  services_.queues.log_dir(partition_->log->log_dir_index())
      .reads.Post(std::move(work), {"share groups"});
}

void SharePartitionLeader::Load() {
  Submit(ShareStateOperation::kRead, {.leader_epoch = partition_->leader_epoch.value()},
         [](SharePartitionLeader& self, ShareStateResult result) {
           self.OnStateRead(std::move(result));
         });
}

void SharePartitionLeader::OnStateRead(ShareStateResult result) {
  if (result.error != ErrorCode::kNone) return FinishLoad(result.error, {});
  const bool is_copy = partition_->config->link.IsCopy();
  const LeaderEpoch log_epoch(result.state.log_epoch);
  result.state.leader_epoch = partition_->leader_epoch.value();
  result.state.log_epoch = is_copy ? -1 : result.state.leader_epoch;
  if (result.state.start_offset >= 0) {
    if (is_copy) return FinishLoad(ErrorCode::kNone, result.state);
    return CheckAgainstLog(std::move(result.state), log_epoch, engine::ReadTier::kMemory);
  }
  const MutexLock lock(mutex_);
  if (close_error_ != ErrorCode::kNone) return;
  PostRead([self = shared_from_this(), stored = std::move(result.state), config = config_] {
    self->InheritStartOffset(stored, config);
  });
}

// Drops the state of offsets that the log has lost since `log_epoch`, and may have assigned again.
void SharePartitionLeader::CheckAgainstLog(ShareState stored, LeaderEpoch log_epoch,
                                           engine::ReadTier tier) {
  const engine::PartitionLog& log = *partition_->log;
  const Offset state_end(ShareStateEnd(stored));
  const Offset log_end = log.offsets().log_end;
  if (log_epoch >= partition_->leader_epoch ||
      (log_epoch == kNoLeaderEpoch && state_end <= log_end)) {
    if (state_end > log_end) {
      LOG_BURST(WARNING, "a share group waits for an offset beyond the log end")
          << LogFields() << " offset=" << state_end << " log_end=" << log_end;
    }
    return FinishLoad(ErrorCode::kNone, stored);
  }
  if (log_epoch == kNoLeaderEpoch && partition_->config->link.IsOrWasCopy())
    return TruncateState(std::move(stored), log_end);  // it had read ahead, upstream
  // Without a stored epoch, the loss is taken to be that of the last leader change.
  const LeaderEpoch previous(std::max(stored.leader_epoch - 1, 0));
  const auto end =
      engine::EndOfEpochForConsumer(log, log_epoch == kNoLeaderEpoch ? previous : log_epoch, tier);
  if (!end) {
    const MutexLock lock(mutex_);
    if (close_error_ != ErrorCode::kNone) return;
    return PostRead([self = shared_from_this(), stored, log_epoch] {
      self->CheckAgainstLog(stored, log_epoch, engine::ReadTier::kAll);
    });
  }
  if (end->end_offset == kNoOffset) return FinishLoad(ErrorCode::kUnknownLeaderEpoch, {});
  if (state_end <= end->end_offset) return FinishLoad(ErrorCode::kNone, stored);
  TruncateState(std::move(stored), end->end_offset);
}

void SharePartitionLeader::TruncateState(ShareState stored, Offset end) {
  LOG_BURST(WARNING, "the log was truncated below a share group's position, which moves back")
      << LogFields() << " from=" << ShareStateEnd(stored) << " to=" << end;
  stored.truncate_at = end.value();
  TruncateShareState(stored, stored.truncate_at);
  if (stored.state_id >= 0) return StoreAndFinishLoad(stored);
  // This share coordinator does not know truncate_at.
  Submit(ShareStateOperation::kInitialize, stored,
         [stored](SharePartitionLeader& self, const ShareStateResult& result) {
           if (result.error != ErrorCode::kNone) return self.FinishLoad(result.error, {});
           self.StoreAndFinishLoad(stored);
         });
}

// A group that joins a mirror before its offsets are copied goes on where it is upstream. During an
// outage only `latest` waits for that.
void SharePartitionLeader::InheritStartOffset(const ShareState& stored,
                                              const SharePartitionConfig& config) {
  CopySource* const source = Source();
  if (source == nullptr || !partition_->config->link.IsMirror() ||
      source->StatusOf(*partition_).is_detached)
    return FindStartOffset(stored, config);
  const auto finish = [weak = weak_from_this(), stored, config](std::optional<Offset> start) {
    const auto self = weak.lock();
    if (self == nullptr) return;
    if (start && *start >= Offset(0)) return self->StoreStartOffset(stored, *start);
    if (!start && config.offset_reset == ShareOffsetReset::kLatest)
      return self->FinishLoad(ErrorCode::kLeaderNotAvailable, stored);
    const MutexLock lock(self->mutex_);
    if (self->close_error_ != ErrorCode::kNone) return;
    self->PostRead([self, stored, config] { self->FindStartOffset(stored, config); });
  };
  source->FindShareStart(partition_, group_, finish);
}

void SharePartitionLeader::FindStartOffset(const ShareState& stored,
                                           const SharePartitionConfig& config) {
  TimestampMs timestamp = kStartAtLatest;
  if (config.offset_reset == ShareOffsetReset::kEarliest) {
    timestamp = kStartAtEarliest;
  } else if (config.offset_reset == ShareOffsetReset::kByDuration) {
    timestamp =
        std::max<TimestampMs>(services_.clock.WallMs() - config.offset_reset_duration.count(), 0);
  }
  CopySource* const source = Source();
  if (source == nullptr) {
    const auto lacks =
        services_.status_if_unlinked ? services_.status_if_unlinked(*partition_) : std::nullopt;
    if (lacks && (timestamp == kStartAtLatest ? lacks->is_behind : lacks->is_partial))
      return FinishLoad(ErrorCode::kLeaderNotAvailable, stored);
    return FindStartInLog(stored, timestamp);
  }
  const CopyStatus status = source->StatusOf(*partition_);
  const engine::LogOffsets log = partition_->log->offsets();
  // What the log can tell does not wait for upstream, which may be down.
  if (status.is_detached ||
      (timestamp == kStartAtEarliest && !status.is_partial && log.log_start < log.log_end)) {
    return FindStartInLog(stored, timestamp);
  }
  if (timestamp >= 0 && !status.is_partial) {
    const auto found =
        partition_->log->FindTimestamp(timestamp, log.high_watermark).value_or(std::nullopt);
    if (found) return StoreStartOffset(stored, found->offset);
  }
  FindStartUpstream(stored, timestamp, *source);
}

// The end is read first, so that a record which arrives between the two lookups is not skipped.
void SharePartitionLeader::FindStartUpstream(const ShareState& stored, TimestampMs timestamp,
                                             CopySource& source) {
  const auto finish = [weak = weak_from_this(), stored](std::optional<Offset> start) {
    const auto self = weak.lock();
    if (self == nullptr) return;
    if (start && *start >= Offset(0)) return self->StoreStartOffset(stored, *start);
    self->FinishLoad(ErrorCode::kLeaderNotAvailable, stored);
  };
  if (timestamp < 0) return source.ListOffset(partition_, timestamp, finish);
  source.ListOffset(partition_, kStartAtLatest,
                    [&source, copy = partition_, timestamp, finish](std::optional<Offset> end) {
                      if (!end) return finish(end);
                      source.ListOffset(copy, timestamp,
                                        [end, finish](std::optional<Offset> found) {
                                          finish(found == kNoOffset ? end : found);
                                        });
                    });
}

void SharePartitionLeader::FindStartInLog(const ShareState& stored, TimestampMs timestamp) {
  const engine::PartitionLog& log = *partition_->log;
  if (timestamp == kStartAtLatest) return StoreStartOffset(stored, latest_);
  if (timestamp == kStartAtEarliest) return StoreStartOffset(stored, log.offsets().log_start);
  const auto found = log.FindTimestamp(timestamp, latest_);
  if (!found) return FinishLoad(ToKafka(found.error().code), stored);
  StoreStartOffset(stored, found->value_or(engine::TimestampOffset{.offset = latest_}).offset);
}

// The start offset is durable before the first delivery. Otherwise a new leader would resolve
// `latest` again, and skip the records in between.
void SharePartitionLeader::StoreStartOffset(ShareState stored, Offset start) {
  stored.start_offset = start.value();
  stored.delivery_complete_count = 0;
  StoreAndFinishLoad(stored);
}

void SharePartitionLeader::StoreAndFinishLoad(const ShareState& stored) {
  Submit(ShareStateOperation::kWrite, stored,
         [stored](SharePartitionLeader& self, const ShareStateResult& result) {
           self.FinishLoad(result.error, stored);
         });
}

void SharePartitionLeader::FinishLoad(ErrorCode error, const ShareState& stored) {
  {
    const MutexLock lock(mutex_);
    if (close_error_ != ErrorCode::kNone) return;
    if (error != ErrorCode::kNone) {
      LOG_BURST(WARNING, "cannot load a share partition")
          << LogFields() << " error=" << ToString(error)
          << (error == ErrorCode::kInvalidRequest ? ": it has no stored state" : "");
      if (const ErrorCode fatal = FetchErrorOfLoad(error); fatal != ErrorCode::kNone)
        return CloseWith(fatal);
      SetAlarm(services_.clock.Now() + kShareLoadBackoff);
      return;
    }
    state_ = std::make_unique<SharePartition>(
        stored, config_,
        partition_->config->events.key_order ? ShareOrder::kByKey : ShareOrder::kNone);
    checked_at_ = services_.clock.Now();
  }
  CheckStateIfDue();
  OnAlarm();
}

void SharePartitionLeader::RequireStateCheck() {
  const MutexLock lock(mutex_);
  ++checks_required_;
  waiters_.NoteChange();
  if (!waiters_.empty()) waiters_.WakeFirst();  // its fetch starts the check
}

void SharePartitionLeader::CheckStateIfDue() {
  std::uint64_t required = 0;
  {
    const MutexLock lock(mutex_);
    if (state_ == nullptr || is_checking_) return;
    if (MayAcquire() && services_.clock.Now() < checked_at_ + kShareStateCheckInterval) return;
    is_checking_ = true;
    required = checks_required_;
  }
  Submit(ShareStateOperation::kReadSummary, {},
         [required](SharePartitionLeader& self, const ShareStateResult& summary) {
           self.OnStateChecked(required, summary);
         });
}

void SharePartitionLeader::OnStateChecked(std::uint64_t required, const ShareStateResult& summary) {
  {
    const MutexLock lock(mutex_);
    is_checking_ = false;
    if (state_ == nullptr) return;
    if (summary.error != ErrorCode::kNone) {  // the next fetch tries again
      LOG_BURST(WARNING, "cannot check the state of a share partition")
          << LogFields() << " error=" << ToString(summary.error);
      return;
    }
    const ShareState& loaded = state_->epochs();
    if (summary.state.start_offset < 0 || summary.state.state_epoch != loaded.state_epoch ||
        (std::min(summary.state.state_id, loaded.state_id) >= 0 &&
         summary.state.state_id != loaded.state_id)) {
      return CloseWith(ErrorCode::kNotLeaderOrFollower);
    }
    checked_at_ = services_.clock.Now();
    if (std::exchange(checks_passed_, required) != required) waiters_.NoteChange();
    WakeOrWatch();
  }
  CheckStateIfDue();
}

}  // namespace gneiss::server
