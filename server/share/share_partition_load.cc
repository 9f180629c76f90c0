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
                          config = config_] { self->StoreStartOffset(stored, config); });
}

// The start offset is durable before the first delivery. Otherwise a new leader would resolve
// `latest` again, and skip the records in between.
void SharePartitionLeader::StoreStartOffset(ShareState stored, const SharePartitionConfig& config) {
  const engine::PartitionLog& log = *partition_->log;
  Offset start = latest_;
  if (config.offset_reset == ShareOffsetReset::kEarliest) {
    start = log.offsets().log_start;
  } else if (config.offset_reset == ShareOffsetReset::kByDuration) {
    const TimestampMs since = services_.clock.WallMs() - config.offset_reset_duration.count();
    const auto found = log.FindTimestamp(std::max<TimestampMs>(since, 0), latest_);
    if (!found) {
      FinishLoad(ToKafka(found.error().code), stored);
      return;
    }
    start = found->value_or(engine::TimestampOffset{.offset = latest_}).offset;
  }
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
