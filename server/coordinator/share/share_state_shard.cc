// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/share/share_state_shard.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

#include "server/coordinator/runtime/coordinator_log.h"
#include "server/replica/replication/replica_set.h"

namespace gneiss::server {
namespace {

// Pruning costs an fsync, which a log with fewer redundant records is not worth.
constexpr std::int64_t kPrunedRecordsMin = 1000;

}  // namespace

Result<StoredShareStates> ReadShareStates(const engine::PartitionLog& log) {
  StoredShareStates states;
  GNEISS_RETURN_IF_ERROR(ForEachBatch(log, [&states](const records::RecordBatchView& batch) {
    return ReplayShareStates(batch, states);
  }));
  return states;
}

void ShareStateShard::Start(StoredShareStates states) {
  const MutexLock lock(mutex_);
  if (status_ != ErrorCode::kCoordinatorLoadInProgress) return;
  table_ = ShareStateTable(std::move(states));
  status_ = ErrorCode::kNone;
}

void ShareStateShard::Close(ErrorCode error) {
  {
    const MutexLock lock(mutex_);
    status_ = error;
    alarm_->Cancel();
  }
  Expire(TimePoint::max(), error);
}

bool ShareStateShard::IsLoading() const {
  const MutexLock lock(mutex_);
  return status_ == ErrorCode::kCoordinatorLoadInProgress;
}

void ShareStateShard::Submit(ShareStateRequest request, SharePersister::Done done) {
  if (request.key.partition.value() < 0) return done({ErrorCode::kInvalidRequest});
  // A read or write of an unknown partition fails later, as that of an uninitialized one.
  const bool is_unknown = request.operation != ShareStateOperation::kRead &&
                          request.operation != ShareStateOperation::kWrite &&
                          !parts_.exists(request.key);
  ErrorCode error = ErrorCode::kNone;
  {
    const MutexLock lock(mutex_);
    error =
        status_ == ErrorCode::kNone && is_unknown ? ErrorCode::kUnknownTopicOrPartition : status_;
    if (error == ErrorCode::kNone) Enqueue({std::move(request), std::exchange(done, nullptr)});
  }
  if (error != ErrorCode::kNone) return done({error});
  Drain();
}

void ShareStateShard::Enqueue(Pending pending) {
  pending.deadline = parts_.clock.Now() + parts_.write_timeout;
  if (!std::exchange(is_alarm_set_, true)) alarm_->WakeAt(pending.deadline);
  queued_.push_back(std::move(pending));
}

// One thread drains at a time, so an append that completes inline does not recurse.
void ShareStateShard::Drain() {
  {
    const MutexLock lock(mutex_);
    if (queued_.empty() || !in_flight_.empty() || std::exchange(is_draining_, true)) return;
  }
  while (const PartitionPtr partition = parts_.partition()) {
    const auto staged = StageBatch(*partition);
    if (!staged) return;
    Append(*partition, *staged);
  }
  {
    const MutexLock lock(mutex_);
    is_draining_ = false;
  }
  Expire(TimePoint::max(), ErrorCode::kNotCoordinator);
}

std::optional<std::vector<CoordinatorRecord>> ShareStateShard::StageBatch(
    const Partition& partition) {
  // The rest is room for the last record, which may be a large snapshot.
  const auto bytes_max = static_cast<std::size_t>(partition.config->max_message_bytes) / 8;
  const TimestampMs now = parts_.clock.WallMs();
  const MutexLock lock(mutex_);
  is_draining_ = !queued_.empty() && in_flight_.empty();
  if (!is_draining_) return std::nullopt;
  while (!queued_.empty() && table_.staged_bytes() <= bytes_max) {
    Pending& pending = in_flight_.emplace_back(std::move(queued_.front()));
    queued_.pop_front();
    pending.result = pending.is_snapshot ? table_.StageSnapshot(pending.request.key, now)
                                         : table_.Stage(pending.request, now);
  }
  return table_.TakeRecords();
}

void ShareStateShard::Append(const Partition& partition,
                             const std::vector<CoordinatorRecord>& batch_records) {
  if (batch_records.empty()) return Complete(engine::AppendResult());
  if (LacksReplicas(partition.replicas)) {
    return Complete(Fail(Errc::kResourceExhausted, "ISR is smaller than min.insync.replicas"));
  }
  Result<records::ValidatedBatch> batch =
      MakeCoordinatorBatch(batch_records, *partition.config, parts_.clock.WallMs());
  if (!batch) return Complete(std::unexpected(std::move(batch.error())));
  partition.log->Append(std::move(*batch), CoordinatorTerms(partition.leader_epoch),
                        [self = shared_from_this()](const Result<engine::AppendResult>& appended) {
                          self->Complete(appended);
                          self->Drain();
                        });
}

void ShareStateShard::Complete(const Result<engine::AppendResult>& appended) {
  std::vector<Pending> completed;
  {
    const MutexLock lock(mutex_);
    completed.swap(in_flight_);
    if (appended) {
      table_.Commit(appended->base_offset);
    } else {
      table_.Abort();
      LOG_EVERY_T(WARNING, 10) << "failed to write share state error=" << appended.error().detail;
    }
  }
  for (Pending& pending : completed) {
    if (!appended) pending.result = {CoordinatorWriteError(appended.error().code)};
    if (pending.done) pending.done(std::move(pending.result));
  }
}

void ShareStateShard::Tick() { Expire(parts_.clock.Now(), ErrorCode::kCoordinatorNotAvailable); }

// An expired request that is in flight stays staged, since its append may still succeed.
void ShareStateShard::Expire(TimePoint until, ErrorCode error) {
  std::vector<SharePersister::Done> expired;
  {
    const MutexLock lock(mutex_);
    for (; !queued_.empty() && queued_.front().deadline <= until; queued_.pop_front()) {
      expired.push_back(std::move(queued_.front().done));
    }
    TimePoint next = queued_.empty() ? TimePoint::max() : queued_.front().deadline;
    for (Pending& pending : in_flight_) {
      if (pending.deadline <= until) expired.push_back(std::exchange(pending.done, nullptr));
      if (pending.done) next = std::min(next, pending.deadline);
    }
    is_alarm_set_ = next != TimePoint::max();
    if (is_alarm_set_) alarm_->WakeAt(next);
  }
  for (SharePersister::Done& done : expired) {
    if (done) done({error});
  }
}

void ShareStateShard::Prune() {
  const PartitionPtr partition = parts_.partition();
  if (partition == nullptr) return;
  // Read before the table: what is appended later lies above this high watermark.
  const engine::LogOffsets offsets = partition->log->offsets();
  {
    const MutexLock lock(mutex_);
    if (status_ != ErrorCode::kNone) return;
    const bool is_due = offsets.high_watermark.value() - offsets.log_start.value() >=
                        kPrunedRecordsMin + 4 * std::ssize(table_.committed());
    for (const auto& [key, stored] : table_.committed()) {
      if (!parts_.exists(key)) {
        Enqueue({.request = {ShareStateOperation::kDelete, key}});
      } else if (is_due) {
        Enqueue({.request = {ShareStateOperation::kWrite, key}, .is_snapshot = true});
      }
    }
    if (is_due) {
      // A barrier: when this read succeeds, the table has all records below the high watermark.
      Enqueue({.request = {ShareStateOperation::kReadSummary, SharePartitionKey()},
               .done = [this, partition, offsets](const ShareStateResult& result) {
                 if (result.error != ErrorCode::kNone) return;
                 AdvanceLogStart(partition, offsets.high_watermark);
               }});
    }
  }
  Drain();
}

void ShareStateShard::AdvanceLogStart(const PartitionPtr& partition, Offset at_most) {
  Offset start = at_most;
  {
    const MutexLock lock(mutex_);
    for (const auto& [key, stored] : table_.committed()) {
      start = std::min(start, stored.snapshot_offset);
    }
  }
  // The snapshots must survive a power failure before the records that they replace are deleted.
  partition->log->Sync([log = partition->log, start](const Status& synced) {
    if (!synced) return;
    log->AdvanceLogStart(start, [](const Result<Offset>& advanced) {
      if (advanced) return;
      LOG(WARNING) << "failed to prune share state error=" << advanced.error().detail;
    });
  });
}

}  // namespace gneiss::server
