// SPDX-License-Identifier: Apache-2.0
#include <glog/logging.h>
#include <algorithm>
#include <atomic>
#include <ranges>

#include "engine/api/bucket.h"
#include "engine/files/small_files.h"
#include "engine/tier/adoption.h"
#include "engine/tier/backup_download.h"
#include "engine/tier/broker_reports.h"
#include "engine/tier/bucket_owner.h"
#include "engine/tier/manifest_check.h"
#include "engine/tier/metered_store.h"
#include "engine/tier/retrying_store.h"
#include "engine/tier/unstable_objects.h"
#include "protocol/base/backoff.h"
#include "protocol/base/worker.h"

namespace gneiss::engine {
namespace {

constexpr std::size_t kRestoreThreads = 24;

// A former owner that still runs may replace a manifest or an object between two requests.
Status RetryRestoreStep(const std::function<Status()>& step) {
  constexpr int kAttempts = 6;
  Backoff backoff(std::chrono::milliseconds(50), std::chrono::seconds(1), 0.5);
  for (int attempt = 1;; ++attempt) {
    Status done = Fail(Errc::kResourceExhausted, "out of memory");
    try {
      done = step();
    } catch (const std::bad_alloc&) {  // as any other failure
    }
    const int cause = done ? 0 : done.error().os_error;  // the store has retried those two
    if (done || attempt == kAttempts || cause == EAGAIN || cause == ENOTCONN ||
        done.error().code == Errc::kDiskFull)
      return done;
    backoff.Sleep();
  }
}

Status LoadForRestore(tier::PartitionBucket& bucket, PartitionBackup& backup,
                      bool may_rebuild = true) {
  bucket.SetRules({.now = Clock::System().WallMs()});
  GNEISS_ASSIGN_OR_RETURN(const bool is_rebuilt, tier::LoadAndCheck(bucket, backup.use));
  if (is_rebuilt && !may_rebuild)
    return Fail(Errc::kCorrupt, tier::ManifestKey(bucket.prefix()) + " is missing or outdated");
  if (bucket.manifest()->is_diverged)
    backup.problem = "its uploads had stopped, since the log had lost records";
  if (is_rebuilt)
    backup.problem =
        "its manifest is lost, so its first and last offsets are those of the objects that are "
        "left";
  return {};
}

Status CheckNothingIsLost(const tier::Manifest& manifest) {
  const auto lost = std::ranges::find_if(manifest.objects, &tier::RemoteObject::is_lost);
  return lost == manifest.objects.end() ? Status() : tier::RefuseGap({lost->begin, lost->end});
}

// The bucket may get these records back, and the log never will. So they must not be uploaded
// again, and a compacted log, which is uploaded whole, must not replace its backup.
Status NoteGaps(tier::PartitionBucket& bucket, const std::vector<BackupRange>& gaps,
                bool is_compacted) {
  tier::Manifest next = *bucket.manifest();
  for (tier::RemoteObject& object : next.objects) {
    const auto overlaps = [&object](const BackupRange& gap) {
      return gap.begin < object.end && object.begin < gap.end;
    };
    if (std::ranges::any_of(gaps, overlaps)) object.state = tier::ObjectState::kSkipped;
  }
  next.is_diverged = is_compacted;
  return bucket.Commit(std::move(next));
}

}  // namespace

std::vector<MissingRange> CompareWithSource(const PartitionBackup& backup) {
  std::vector<MissingRange> missing;
  for (const BackupRange& gap : backup.gaps) missing.push_back({gap, /*was_uploaded=*/true});
  if (backup.log_end > backup.stored.end) missing.push_back({{backup.stored.end, backup.log_end}});
  return missing;
}

Result<BucketRestore> BucketRestore::Open(std::shared_ptr<ObjectStore> store, std::string url,
                                          std::chrono::milliseconds patience) {
  BucketRestore restore;
  const auto metered = std::make_shared<tier::MeteredStore>(std::move(store));
  restore.downloaded_bytes_ = [metered] { return metered->Stats().downloaded_bytes; };
  restore.store_ = std::make_shared<tier::RetryingStore>(metered, patience);
  GNEISS_ASSIGN_OR_RETURN(tier::StoredCatalog stored, tier::ReadCatalog(*restore.store_, url));
  if (!stored.exists())
    return Fail(Errc::kNotFound, url + " has no catalog: check gneiss.remote.url");
  GNEISS_ASSIGN_OR_RETURN(restore.reports_,
                          tier::ReadReports(*restore.store_, stored.catalog.head.owner.id));
  restore.url_ = std::move(url);
  restore.catalog_ = std::move(stored.catalog);
  restore.has_lost_catalog_ = stored.is_lost;
  return restore;
}

Result<bool> BucketRestore::IsOwnerAlive() const {
  return tier::AwaitNextReport(*store_, catalog_.head.owner, reports_);
}

void BucketRestore::ForEach(std::size_t count, const char* activity,
                            const std::function<void(std::size_t)>& work) const {
  std::atomic<std::size_t> done = 0;
  Worker progress("restore-report"), workers("restore", {.threads_max = kRestoreThreads});
  progress.Start([&] {
    while (progress.Sleep(std::chrono::seconds(5)))
      LOG(INFO) << activity << ": partitions=" << done << '/' << count
                << " bytes=" << downloaded_bytes_();
  });
  for (std::size_t i = 0; i < count; ++i) {
    workers.Start([&, i] {
      work(i);
      ++done;
    });
  }
}

void BucketRestore::Inspect(std::span<PartitionBackup> partitions, CheckDepth depth,
                            bool for_undo) const {
  ForEach(partitions.size(), "backup check", [&](std::size_t i) {
    if (partitions[i].use == RemoteUse::kNone) return;
    const Status done =
        RetryRestoreStep([&] { return InspectOne(partitions[i], depth, for_undo); });
    if (!done) partitions[i].problem = done.error().detail;
  });
}

Status BucketRestore::InspectOne(PartitionBackup& backup, CheckDepth depth, bool for_undo) const {
  tier::PartitionBucket bucket(*store_, tier::PartitionPrefix(backup.tp, backup.topic));
  GNEISS_RETURN_IF_ERROR(LoadForRestore(bucket, backup));
  if (for_undo) {
    GNEISS_ASSIGN_OR_RETURN(backup.open_transactions, tier::AddUnstableObjects(bucket));
  }
  tier::Manifest manifest = *bucket.manifest();
  // A running owner replaces the last object soonest.
  for (tier::RemoteObject& object : std::views::reverse(manifest.objects)) {
    if (depth != CheckDepth::kListing) GNEISS_RETURN_IF_ERROR(CheckObject(bucket, object, depth));
  }
  manifest.Describe(backup);
  backup.checked_at = bucket.now();
  if (catalog_.content.topics.at(backup.topic).is_live) tier::ApplyReports(reports_, backup);
  return {};
}

Status BucketRestore::TakeOver() {
  return RetryRestoreStep([this]() -> Status {
    GNEISS_RETURN_IF_ERROR(tier::ProbeConditions(*store_, url_));
    GNEISS_ASSIGN_OR_RETURN(tier::StoredCatalog stored, tier::ReadCatalog(*store_, url_));
    Catalog& next = stored.catalog;
    if (next.head.owner.id != catalog_.head.owner.id)
      return Fail(Errc::kStorage, "the catalog of " + url_ + " was replaced");
    ++next.head.owner.generation;
    ++next.head.serial;
    next.metadata_offset = kNoOffset;
    GNEISS_RETURN_IF_ERROR(
        store_->PutIf(tier::kCatalogKey, tier::EncodeCatalog(next), stored.etag));
    GNEISS_RETURN_IF_ERROR(
        tier::Overwrite(*store_, tier::kCatalogCopyKey, tier::EncodeCatalog(next)));
    catalog_ = std::move(next);
    owns_ = true;
    return {};
  });
}

Status BucketRestore::Restore(std::span<Partition> partitions) const {
  std::atomic<bool> has_failed = false;
  Status first;
  ForEach(partitions.size(), "restore", [&](std::size_t i) {
    if (has_failed) return;
    const Status done = RetryRestoreStep([&] { return RestoreOne(partitions[i]); });
    if (!done && !has_failed.exchange(true))
      first =
          Fail(done.error().code, partitions[i].backup.tp.ToString() + ": " + done.error().detail);
  });
  GNEISS_RETURN_IF_ERROR(first);
  GNEISS_RETURN_IF_ERROR(ApplyDeletionNotes(partitions));
  // In a volume that was unmounted meanwhile, all manifests would have been missing.
  GNEISS_ASSIGN_OR_RETURN(const tier::StoredCatalog after, tier::ReadCatalog(*store_, url_));
  if (after.catalog.head.owner == catalog_.head.owner) return {};
  return Fail(Errc::kStorage, "the catalog of " + url_ + " was removed or taken over meanwhile");
}

Status BucketRestore::ApplyDeletionNotes(std::span<Partition> partitions) const {
  std::map<RemoteTopicId, DeletionNote> notes;
  for (Partition& partition : partitions) {
    const RemoteTopicId& id = partition.backup.topic;
    const CatalogTopic& topic = catalog_.content.topics.at(id);
    if (topic.is_live) continue;
    if (!notes.contains(id)) {
      GNEISS_ASSIGN_OR_RETURN(const auto note, ReadDeletionNotes(*store_, topic.name, id));
      notes[id] = note.value_or(DeletionNote());
    }
    ApplyDeletionNote(notes[id], partition.backup);
  }
  return {};
}

Status BucketRestore::RestoreOne(Partition& partition) const {
  const auto log = std::static_pointer_cast<RocksPartitionLog>(partition.log);
  PartitionBackup& backup = partition.backup;
  tier::PartitionBucket bucket(*store_, tier::PartitionPrefix(backup.tp, backup.topic));
  GNEISS_RETURN_IF_ERROR(LoadForRestore(bucket, backup, partition.skips_lost_objects));
  const bool is_live = catalog_.content.topics.at(backup.topic).is_live;
  if (!is_live && !owns_ && bucket.manifest()->is_backup)
    GNEISS_RETURN_IF_ERROR(tier::AddUnstableObjects(bucket));
  tier::Manifest manifest = *bucket.manifest();
  if (owns_) GNEISS_RETURN_IF_ERROR(tier::AddUnnamedObjects(bucket, manifest));
  const bool has_all = manifest.is_backup && tier::Covers(*log, manifest);
  if (!partition.skips_lost_objects && !has_all)
    GNEISS_RETURN_IF_ERROR(CheckNothingIsLost(manifest));
  const LeaderEpoch epoch = std::max({manifest.leader_epoch, manifest.EpochAt(manifest.end()),
                                      log->leader_epoch(), partition.leader_epoch}) +
                            1;
  partition.leader_epoch = epoch;
  manifest.tier_epoch = backup.topic.epoch;
  // It stays if an interrupted restore has left the gaps.
  manifest.is_diverged = manifest.is_diverged && has_all && manifest.HasLost();
  for (tier::RemoteObject& object : manifest.objects) {
    if (object.is_lost()) object.state = tier::ObjectState::kSkipped;
  }
  bucket.Assume(manifest);
  if (owns_) GNEISS_RETURN_IF_ERROR(bucket.Claim(manifest, catalog_.head.owner, epoch));
  GNEISS_RETURN_IF_ERROR(log->BecomeFollower(epoch));
  GNEISS_RETURN_IF_ERROR(
      tier::CatchUpToLead(log, bucket, epoch, backup.gaps,
                          {partition.includes_expired, !partition.skips_lost_objects}));
  std::erase_if(backup.gaps, [&](const BackupRange& gap) { return gap.end <= manifest.log_start; });
  if (owns_ && !backup.gaps.empty())
    GNEISS_RETURN_IF_ERROR(
        NoteGaps(bucket, backup.gaps, log->GetTierView().config.cleanup_compact));
  manifest.Describe(backup);
  if (is_live) tier::ApplyReports(reports_, backup);
  return log->BecomeLeader(epoch);
}

Status BucketRestore::Finish(MetadataLog& metadata, const std::filesystem::path& directory) const {
  GNEISS_RETURN_IF_ERROR(tier::RecordOwner(metadata, catalog_.head.owner, url_));
  return ReplaceSmallFile(directory / kRemoteOwnerFile,
                          owns_ ? tier::EncodeCatalogHead(catalog_.head) : "");
}

}  // namespace gneiss::engine
