// SPDX-License-Identifier: Apache-2.0
// What a TieredPartition reports, and what it does for a BackupRequest.
#include <algorithm>

#include "engine/tier/manifest_check.h"
#include "engine/tier/tiered_partition.h"

namespace gneiss::engine::tier {
namespace {

// Longer than a deletion may take. If the topic is still there then, a claim sweeps them.
constexpr std::chrono::minutes kUnstableObjectsStay{5};

// A commit is acknowledged before its markers are written. A deletion has little time. With
// overlapping transactions one is always open, so kAwaited has to outlast those at its start.
std::chrono::seconds MarkerWaitOf(BackupRequest::Unstable unstable) {
  using enum BackupRequest::Unstable;
  return std::chrono::seconds(unstable == kAwaited ? 240 : unstable == kSkipped ? 2 : 1);
}

}  // namespace

PartitionBackup TieredPartition::Describe() const {
  const View view = log_->GetTierView();
  PartitionBackup backup{.tp = log_->topic_partition(),
                         .topic = role_.topic,
                         .use = policy_.is_listed ? role_.use : RemoteUse::kNone,
                         .log_end = view.local.high_watermark,
                         .checked_at = checked_at_,
                         .repaired_objects = repaired_,
                         .import_end = import_end_,
                         .import_gaps = import_gaps_,
                         .problem = problem_};
  if (bucket_.has_manifest() || view.family == nullptr) manifest().Describe(backup);
  backup.complete_at = std::max(complete_at_, backup.uploaded_at);
  if (backup.complete_at == kNoTimestamp) backup.complete_at = created_at_;
  if (const auto waited = backlog_.waited().count(); waited > 0)
    backup.complete_at = std::min(backup.complete_at, bucket_.now() - waited);
  return backup;
}

RemoteUsage TieredPartition::usage() const {
  const View view = log_->GetTierView();
  RemoteUsage usage{.failing_partitions = problem_.empty() ? 0U : 1U};
  if (!view.leads) {
    usage.waiting_partitions = view.need != RocksPartitionLog::TierNeed::kNone ? 1 : 0;
    return usage;
  }
  std::int64_t lag_ms = view.config.tiering == Tiering::kNoUploads ? 0 : backlog_.waited().count();
  // What the topic's configs hold back is missing from its backup all the same.
  if (policy_.is_backed_up && !is_backup() && manifest().end() < view.local.last_stable)
    lag_ms = std::max(lag_ms, bucket_.now() - Describe().complete_at);
  usage.bytes = manifest().StoredBytes();
  usage.objects = manifest().objects.size();
  usage.lag_bytes = static_cast<std::uint64_t>(backlog_.bytes());
  usage.lag_seconds = static_cast<std::uint64_t>(lag_ms / 1000);
  usage.dropped_bytes = manifest().DroppedBytes();
  usage.lost_objects = static_cast<std::uint64_t>(
      std::ranges::count(manifest().objects, ObjectState::kLost, &RemoteObject::state));
  if (usage.lost_objects > 0) usage.failing_partitions = 1;
  return usage;
}

Result<bool> TieredPartition::Serve(const BackupRequest& request, Cursor& cursor, TimestampMs now) {
  using enum BackupRequest::Kind;
  const View view = log_->GetTierView();
  if (!view.is_open || !view.leads || RemoteRoleOf(*log_, view) != role_)
    return Fail(Errc::kNotLeader, "this broker does not lead it now");
  if (!policy_.is_listed) return true;
  if (view.family == nullptr) {
    if (request.producers.empty()) GNEISS_RETURN_IF_ERROR(Run(now));
    return true;
  }
  if (services_.owner.is_detached())
    return Fail(Errc::kStorage, "this broker only reads the bucket");
  if (request.kind == kUpload) return ServeUpload(request, cursor, now);
  return Turn(now, [&]() -> Result<bool> {
    if (request.kind == kVerify) return ServeVerify(request.depth, cursor, now);
    if (claimed_in_ != view.leader_epoch) GNEISS_RETURN_IF_ERROR(RunOn(view, now));
    return true;
  });
}

Result<bool> TieredPartition::ServeUpload(const BackupRequest& request, Cursor& cursor,
                                          TimestampMs now) {
  using enum BackupRequest::Unstable;
  const View view = log_->GetTierView();
  const bool has_lag = view.config.copy_lag_ms != 0 && view.config.copy_lag_bytes != 0;
  const bool is_disabled = view.config.tiering == Tiering::kNoUploads;
  if ((is_disabled || has_lag) && !policy_.is_backed_up) return true;
  if (!cursor.offset && !request.producers.empty()) {
    if (manifest().leader_epoch != view.leader_epoch) std::ignore = Run(now);  // to load it
    GNEISS_RETURN_IF_ERROR(producers_.Update(*log_, log_->GetTierView(), manifest().end()));
    for (const auto& [id, end] : producers_.ends()) {
      if (request.producers.contains(id))
        cursor.offset = std::max(cursor.offset.value_or(end), end);
    }
    if (!cursor.offset) return true;  // so a partition that fails holds up only its own writers
  }
  if (!cursor.offset) {
    cursor = {request.unstable == kUploaded ? view.local.log_end : view.local.high_watermark,
              services_.clock.Now()};
  }
  Offset end = *cursor.offset;  // for the manifest
  if (request.producers.empty() && view.local.last_stable < end &&
      services_.clock.Now() >= cursor.begun_at + MarkerWaitOf(request.unstable)) {
    if (request.unstable == kAwaited)
      return Fail(Errc::kStorage, "an open transaction holds its upload back");
    end = view.local.last_stable;
    if (request.unstable == kSkipped) cursor.offset = end;
  }
  backlog_.Force(end);
  const std::uint64_t before = manifest().StoredBytes();
  is_final_upload_ = request.unstable == kUploaded;
  const Result<bool> ran = Run(now);
  is_final_upload_ = false;
  GNEISS_RETURN_IF_ERROR(ran);
  cursor.bytes += std::max(manifest().StoredBytes(), before) - before;
  if (is_disabled && manifest().end() < *cursor.offset)
    return Fail(Errc::kStorage, "remote.log.copy.disable stops its backup");
  if (!claimed_in_ || manifest().end() < end) return false;
  if (manifest().end() >= *cursor.offset) return true;
  if (view.local.high_watermark < *cursor.offset) return false;
  return Turn(now, [&]() -> Result<bool> {
    const View last = log_->GetTierView();
    GNEISS_RETURN_IF_ERROR(Uploader(last).AddUnstable());
    check_due_ = std::min(check_due_, services_.clock.Now() + kUnstableObjectsStay);
    return true;
  });
}

// In steps, so that uploads go on meanwhile.
Result<bool> TieredPartition::ServeVerify(CheckDepth depth, Cursor& cursor, TimestampMs now) {
  constexpr int kObjectsPerStep = 64;
  if (!cursor.offset) claimed_in_.reset();
  const std::uint64_t repaired = repaired_;
  GNEISS_RETURN_IF_ERROR(RunOn(log_->GetTierView(), now));
  if (!claimed_in_ || manifest().end() < uploaded_end_) return false;
  cursor.offset = cursor.offset.value_or(Offset(0));
  Manifest next = manifest();
  const std::uint64_t step_end = cursor.bytes + kObjectBytesMax;
  Offset checked = *cursor.offset;
  int count = 0;
  for (RemoteObject& object : next.objects) {
    if (object.end <= checked) continue;
    if (++count > kObjectsPerStep || cursor.bytes >= step_end) break;
    GNEISS_RETURN_IF_ERROR(CheckObject(bucket_, object, depth));
    cursor.bytes += depth == CheckDepth::kAllBytes ? object.bytes() : object.tail_bytes;
    checked = object.end;
  }
  const bool has_changed = next != manifest();
  if (has_changed) GNEISS_RETURN_IF_ERROR(bucket_.Commit(std::move(next)));
  cursor.offset = checked;
  return manifest().From(checked).empty() && !has_changed && repaired == repaired_;
}

}  // namespace gneiss::engine::tier
