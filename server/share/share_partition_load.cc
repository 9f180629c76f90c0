// SPDX-License-Identifier: Apache-2.0
// The part of SharePartitionLeader that reads the stored state and resolves the start offset.
#include <algorithm>
#include <chrono>
#include <utility>

#include <glog/logging.h>

#include "server/base/loops/storage_pool.h"
#include "server/share/share_partition_leader.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::milliseconds kShareLoadBackoff{200};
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

void SharePartitionLeader::Load() {
  Submit(ShareStateOperation::kRead, {.leader_epoch = partition_->leader_epoch.value()},
         [](SharePartitionLeader& self, ShareStateResult result) {
           self.OnStateRead(std::move(result));
         });
}

void SharePartitionLeader::OnStateRead(ShareStateResult result) {
  result.state.leader_epoch = partition_->leader_epoch.value();
  if (result.error != ErrorCode::kNone || result.state.start_offset >= 0) {
    FinishLoad(result.error, result.state);
    return;
  }
  const MutexLock lock(mutex_);
  if (close_error_ != ErrorCode::kNone) return;
  services_.storage.Post([self = shared_from_this(), stored = std::move(result.state),
                          config = config_] { self->InheritStartOffset(stored, config); });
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
    self->services_.storage.Post([self, stored, config] { self->FindStartOffset(stored, config); });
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
  if (source == nullptr) return FindStartInLog(stored, timestamp);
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
  Submit(ShareStateOperation::kWrite, stored,
         [stored](SharePartitionLeader& self, const ShareStateResult& result) {
           self.FinishLoad(result.error, stored);
         });
}

void SharePartitionLeader::FinishLoad(ErrorCode error, const ShareState& stored) {
  {
    const MutexLock lock(mutex_);
    if (close_error_ != ErrorCode::kNone) return;
    if (const ErrorCode fatal = FetchErrorOfLoad(error); fatal != ErrorCode::kNone) {
      CloseWith(fatal);
      return;
    }
    if (error != ErrorCode::kNone) {
      LOG_EVERY_T(WARNING, 10) << "cannot load a share partition, retrying partition="
                               << partition_->tp << " error=" << ToWire(error);
      SetAlarm(services_.clock.Now() + kShareLoadBackoff);
      return;
    }
    state_ = std::make_unique<SharePartition>(stored, config_);
  }
  OnAlarm();
}

}  // namespace gneiss::server
