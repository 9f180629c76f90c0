// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/adoption.h"

#include <algorithm>

#include "engine/api/await_log.h"
#include "engine/api/log_gaps.h"
#include "engine/log/truncation.h"
#include "engine/tier/backup_download.h"
#include "protocol/base/backoff.h"
#include "protocol/records/record_batch.h"

namespace gneiss::engine::tier {
namespace {

// Whether the record before `end` is the same in both, or gone from one of them.
bool AgreeBefore(const RocksPartitionLog& log, const Manifest& manifest, Offset end) {
  return end <= std::max(manifest.log_start, log.offsets().log_start) ||
         log.EpochAt(end - 1) == manifest.EpochAt(end - 1);
}

// On a full disk a truncation waits until the engine closes.
Status Restart(const std::shared_ptr<RocksPartitionLog>& log, const PartitionBucket& bucket,
               Truncation::Aim aim) {
  const Manifest& manifest = *bucket.manifest();
  const Offset end = log->offsets().log_end;
  aim.has_diverged = !AgreeBefore(*log, manifest, std::min(end, manifest.end()));
  return AwaitLog([&](auto done) { Truncation::Begin(log, aim, std::move(done)); },
                  [&] { return bucket.is_interrupted(); });
}

// A compacted log may have missed tombstones.
bool ResumesDownload(const RocksPartitionLog& log, const Manifest& manifest, Offset from) {
  const auto view = log.GetTierView();
  const Offset end = view.local.log_end;
  return end >= from && end == log.offsets().log_end && end < manifest.end() &&
         (end == view.local.log_start ||
          (!view.config.cleanup_compact && AgreeBefore(log, manifest, end)));
}

// Waits for as long as storage compression frees space. It begins once a segment is full or quiet.
Result<bool> StepWhenThereIsRoom(BackupDownload& download, const RocksPartitionLog& log,
                                 const PartitionBucket& bucket) {
  constexpr std::chrono::seconds kPatience{60};
  TimePoint deadline = Clock::System().Now() + kPatience;
  for (Backoff backoff(std::chrono::milliseconds(50), std::chrono::milliseconds(500));;) {
    Result<bool> stepped = download.Step();
    if (stepped || !log.GetTierView().config.compression_lag_ms ||
        (stepped.error().code != Errc::kDiskFull &&
         stepped.error().code != Errc::kResourceExhausted))
      return stepped;
    if (const auto store = log.store().lock(); store != nullptr && store->AwaitsCompression())
      deadline = Clock::System().Now() + kPatience;
    if (bucket.is_interrupted() || !backoff.Sleep(deadline)) return stepped;
  }
}

}  // namespace

bool Covers(const RocksPartitionLog& log, const Manifest& manifest) {
  return manifest.end() <= log.GetTierView().local.log_end &&
         AgreeBefore(log, manifest, manifest.end());
}

// Where compaction has removed a record, a new replica does not know its leader epoch, and has a
// gap batch. A later epoch that begins below the backup's end without one has replaced records.
Result<bool> HasLostBackup(const RocksPartitionLog& log, const Manifest& backup) {
  const RetentionStatus start = log.retention_status();
  if (start.reason == LogStartReason::kMissing && start.log_start > backup.end()) return true;
  if (Covers(log, backup)) return false;
  if (log.offsets().log_end < backup.end()) return true;
  Offset same_end = log.EndOffsetForEpoch(backup.EpochAt(backup.end() - 1)).end_offset;
  if (same_end < start.log_start) return true;
  const auto continues = [&same_end](const records::BatchHeader& batch) {
    if (!IsGapBatch(batch) || batch.base_offset > same_end) return false;
    same_end = std::max(same_end, batch.next_offset());
    return true;
  };
  GNEISS_ASSIGN_OR_RETURN(
      const bool has_only_gaps,
      AllHeaders(log, std::min(same_end, backup.end() - 1), backup.end(), continues));
  return !has_only_gaps || same_end < backup.end();
}

Status Adopt(const std::shared_ptr<RocksPartitionLog>& log, const PartitionBucket& bucket,
             LeaderEpoch as) {
  const Manifest& manifest = *bucket.manifest();
  const auto adopted = std::make_shared<Truncation::Adopted>();
  const auto view = log->GetTierView();
  // DeleteRecords may not have reached the manifest yet.
  const Offset own_start = view.tier ? view.tier->log_start.offset : Offset(0);
  adopted->tier = {{std::clamp(own_start, manifest.log_start, manifest.end())},
                   manifest.end(),
                   manifest.tier_epoch};
  adopted->epochs = manifest.epochs;
  adopted->cuts = view.cuts;
  GNEISS_ASSIGN_OR_RETURN(const auto tail, bucket.ReadLastTail(manifest.objects));
  if (tail) {
    GNEISS_ASSIGN_OR_RETURN(adopted->producers, format::DecodeProducers(tail->producers));
  }
  return Restart(log, bucket, {Truncation::Kind::kRestart, manifest.end(), as, adopted});
}

Status CatchUpToLead(const std::shared_ptr<RocksPartitionLog>& log, const PartitionBucket& bucket,
                     LeaderEpoch as, std::vector<BackupRange>& gaps,
                     const CatchUpOptions& options) {
  const Manifest& manifest = *bucket.manifest();
  BackupDownload::Plan plan{manifest.objects, {manifest.log_start, manifest.end()}, as};
  if (options.refuses_gaps) plan.refuses_gaps_from = manifest.log_start;
  if (options.includes_expired && manifest.is_backup) {
    plan.objects = manifest.History(false);
    if (!plan.objects.empty()) plan.range.begin = plan.objects.front().begin;
  }
  const auto sync = [&] { return AwaitLog([&](auto done) { log->Sync(std::move(done)); }); };
  if (log->offsets().has_earlier_writes) GNEISS_RETURN_IF_ERROR(sync());
  if (!Covers(*log, manifest)) {
    if (!manifest.is_backup) {
      GNEISS_RETURN_IF_ERROR(Adopt(log, bucket, as));
    } else if (!ResumesDownload(*log, manifest, plan.range.begin)) {
      GNEISS_RETURN_IF_ERROR(
          Restart(log, bucket, {Truncation::Kind::kRestart, plan.range.begin, as}));
    }
  }
  BackupDownload download(*log, bucket, std::move(plan), gaps);
  for (bool has_more = true; has_more;) {
    GNEISS_ASSIGN_OR_RETURN(has_more, StepWhenThereIsRoom(download, *log, bucket));
  }
  log->ReplicatedTo(as, std::max(manifest.end(), log->GetTierView().local.high_watermark));
  return sync();
}

// The batches get the epoch of the leader that appends them, so replicas truncate as usual, and
// the next leader goes on from its own log end.
Result<bool> ImportStep(const std::shared_ptr<RocksPartitionLog>& log,
                        const PartitionBucket& bucket, const UndoSource& source, LeaderEpoch as,
                        std::vector<BackupRange>& gaps) {
  using enum UndoSource::Kind;
  const Manifest& manifest = *bucket.manifest();
  BackupDownload::Plan plan{manifest.objects, {manifest.log_start, manifest.end()}, as, true};
  if (source.kind != kCurrent) {
    plan.objects = manifest.History(source.kind == kReplaced);
    const auto index = static_cast<std::size_t>(log->topic_partition().partition.value());
    if (plan.objects.empty() || (source.kind == kExpired && index >= source.ends.size()))
      return false;
    const Offset end = source.kind == kExpired
                           ? std::min(source.ends[index], manifest.end())
                           : std::ranges::max(plan.objects, {}, &RemoteObject::end).end;
    plan.range = {std::min(plan.objects.front().begin, end), end};
  }
  const LogOffsets own = log->GetTierView().local;
  if (own.log_end < plan.range.begin && own.log_start == own.log_end) {
    GNEISS_RETURN_IF_ERROR(
        Restart(log, bucket, {Truncation::Kind::kRestart, plan.range.begin, as}));
  }
  GNEISS_ASSIGN_OR_RETURN(const bool has_more,
                          BackupDownload(*log, bucket, std::move(plan), gaps).Step());
  if (!has_more) GNEISS_RETURN_IF_ERROR(AwaitLog([&](auto done) { log->Sync(std::move(done)); }));
  return has_more;
}

}  // namespace gneiss::engine::tier
