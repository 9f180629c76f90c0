// SPDX-License-Identifier: Apache-2.0
// What RocksPartitionLog does for the housekeeper, the cleaner and who deletes records.
#include <algorithm>
#include <future>
#include <optional>
#include <utility>
#include <vector>

#include "engine/log/rocks_partition_log.h"

namespace gneiss::engine {

LogConfig RocksPartitionLog::LocalConfig() const {
  LogConfig local = config_;
  if (!UsesLocalRetention()) return local;
  local.cleanup_delete = true;
  local.retention_ms = config_.local_retention_ms;
  local.retention_bytes = config_.local_retention_bytes;
  return local;
}

std::optional<RocksPartitionLog::View> RocksPartitionLog::GetView() const {
  MutexLock lock(mutex_);
  if (family_ == nullptr || !CheckOpen() || state_.has_cut_files()) return std::nullopt;
  View view{.family = family_,
            .config = LocalConfig(),
            .log_start = state_.log_start_fact(),
            .high_watermark = high_watermark_,
            .expires = !follows_,
            .cuts = cuts_,
            .keep_from = KeptFrom(),
            .arrivals = state_.arrivals()};
  if (const auto held = tier_waits_.retention_held_from)
    view.keep_from = std::min(*held, view.keep_from.value_or(*held));
  if (!UsesLocalRetention()) return view;
  view.expires = true;
  const bool is_held = options_.clock->Now() < tier_waits_.local_start_held_until;
  view.uploaded_end = state_.tier() && !is_held ? state_.tier()->end : state_.log_start();
  return view;
}

// A copy arrives uncompressed, and faster than it can be compressed. Recent records pass, so
// that a mirror keeps up.
Status RocksPartitionLog::CheckMayCopy(const records::BatchHeader& batch) const {
  constexpr TimestampMs kRecentMs = 60'000;
  if (!config_.compression_lag_ms || !place_.store->AwaitsCompression()) return {};
  if (batch.max_timestamp > options_.clock->WallMs() - kRecentMs) return {};
  return Fail(Errc::kResourceExhausted, "it waits until storage compression has freed disk space");
}

void RocksPartitionLog::KeepFrom(Offset offset) {
  const MutexLock lock(mutex_);
  keep_from_ = std::clamp(offset, Offset(0), log_end_);
}

std::optional<Offset> RocksPartitionLog::KeptFrom() const {
  return config_.uses_keep_from ? std::optional(keep_from_) : std::nullopt;
}

void RocksPartitionLog::SetForecast(const LogSize::Forecast& forecast) {
  MutexLock lock(mutex_);
  size_.SetForecast(forecast);
}

std::optional<std::uint64_t> RocksPartitionLog::DiskBytes() const {
  const Result<ReadBounds> bounds = BoundsForRead();
  if (!bounds) return std::nullopt;
  if (bounds->family == nullptr) return 0;
  const Family& family = *bounds->family;
  std::uint64_t files = 0, memtables = 0;
  family.db().GetIntProperty(family.handle(), rocksdb::DB::Properties::kLiveSstFilesSize, &files);
  family.db().GetIntProperty(family.handle(), rocksdb::DB::Properties::kCurSizeAllMemTables,
                             &memtables);
  if (const auto segments = family.segments().segments()) {
    for (const auto& segment : *segments) files += segment->file_bytes();
  }
  return files + memtables;
}

void RocksPartitionLog::ForgetSize() {
  MutexLock lock(mutex_);
  size_.Forget();
}

RetentionStatus RocksPartitionLog::retention_status() const {
  MutexLock lock(mutex_);
  const format::LogStart& start = state_.visible_start();
  RetentionStatus status{
      .log_start = start.offset, .reason = start.reason, .moved_at = start.moved_at};
  if (family_ == nullptr) {
    status.size_bytes = 0;
  } else if (const std::optional<std::int64_t> known = size_.bytes()) {
    status.size_bytes = *known;
  }
  if (UsesLocalRetention()) return status;  // the forecast is that of the local files
  status.next_log_start = size_.forecast().next_log_start;
  status.next_expiry = size_.forecast().next_expiry;
  if (const auto left = size_.bytes_until_expiry()) status.bytes_until_expiry = *left;
  return status;
}

void RocksPartitionLog::AdvanceLogStart(Offset to,
                                        std::move_only_function<void(Result<Offset>)> done) {
  MoveLogStart({.from = kNoOffset, .to = to},
               [self = Shared(), done = std::move(done)](Result<Offset> moved) mutable {
                 self->AskForAttention(AttentionList::Look::kSpace);
                 done(std::move(moved));
               });
}

void RocksPartitionLog::LetGoBelow(Offset log_start) {
  MutexLock lock(mutex_);
  if (family_ != nullptr) family_->rules()->DropBelow(log_start);
}

RocksPartitionLog::CleaningView RocksPartitionLog::cleaning_view() const {
  MutexLock lock(mutex_);
  const LogOffsets now = OffsetsLocked();
  // A first dirty offset outside the log is of another time: the records above it were lost.
  const bool known = state_.first_dirty() >= now.log_start && state_.first_dirty() <= now.log_end;
  const bool is_held = family_ != nullptr && family_->rules()->is_cleaning_held();
  return {
      .family = is_held || moving_.cleaning_paused || state_.has_cut_files() ? nullptr : family_,
      .config = config_,
      .offsets = now,
      .first_dirty = known ? state_.first_dirty() : now.log_start,
      .cuts = cuts_,
      .keep_from = CleanableEnd(),
      .arrivals = state_.arrivals()};
}

std::uint64_t RocksPartitionLog::cuts() const {
  MutexLock lock(mutex_);
  return cuts_;
}

std::vector<format::AbortedTxn> RocksPartitionLog::AbortedBelow(Offset end) const {
  MutexLock lock(mutex_);
  return state_.transactions().AbortedIn(state_.log_start(), end);
}

Status RocksPartitionLog::RecordClean(Offset first_dirty,
                                      const std::vector<format::AbortedTxn>& spent,
                                      std::uint64_t cuts) {
  std::future<Status> written;
  {
    MutexLock lock(mutex_);
    GNEISS_RETURN_IF_ERROR(CheckOpen());
    if (cuts != cuts_) return Fail(Errc::kWouldBlock, "the log was truncated concurrently");
    GNEISS_ASSIGN_OR_RETURN(const Admission admission, committer().Admit(0));
    size_.Forget();
    Commit commit;
    commit.admission = admission;
    commit.facts = state_.RecordClean(first_dirty, spent);
    std::promise<Status> promise;
    written = promise.get_future();
    commit.done = [promise = std::move(promise)](const Status& status) mutable {
      promise.set_value(status);
    };
    Enqueue(std::move(commit));
  }
  constexpr std::chrono::seconds kWriteMax{30};  // the cleaner serves other disks, too
  if (written.wait_for(kWriteMax) != std::future_status::ready) {
    return Fail(Errc::kTimedOut, "the store has not recorded the compaction in time");
  }
  return written.get();
}

}  // namespace gneiss::engine
