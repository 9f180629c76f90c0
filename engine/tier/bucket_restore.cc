// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <atomic>

#include "engine/api/bucket.h"
#include "engine/files/small_files.h"
#include "engine/tier/adoption.h"
#include "engine/tier/bucket_owner.h"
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
    if (done || attempt == kAttempts) return done;
    backoff.Sleep();
  }
}

}  // namespace

Result<BucketRestore> BucketRestore::Open(std::shared_ptr<ObjectStore> store, std::string url) {
  GNEISS_ASSIGN_OR_RETURN(tier::StoredCatalog stored, tier::ReadCatalog(*store, url));
  if (stored.etag.empty())
    return Fail(Errc::kNotFound, url + " has no catalog: check gneiss.remote.url");
  BucketRestore restore;
  restore.store_ = std::move(store);
  restore.url_ = std::move(url);
  restore.catalog_ = std::move(stored.catalog);
  return restore;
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
    catalog_ = std::move(next);
    owns_ = true;
    return {};
  });
}

Status BucketRestore::Restore(std::span<Partition> partitions) const {
  std::atomic<bool> has_failed = false;
  Status first;
  Worker workers("restore", {.threads_max = kRestoreThreads});
  for (Partition& partition : partitions) {
    workers.Start([&] {
      if (has_failed) return;
      const Status done = RetryRestoreStep([&] { return RestoreOne(partition); });
      if (done || has_failed.exchange(true)) return;
      const Errc code = done.error().code;
      const TopicPartition& tp = partition.log->topic_partition();
      const std::string advice = "; put it back, or give the partition up by deleting " +
                                 tier::PartitionPrefix(tp, partition.topic);
      const bool is_lost = code == Errc::kNotFound || code == Errc::kCorrupt;
      first = Fail(code, tp.ToString() + ": " + done.error().detail + (is_lost ? advice : ""));
    });
  }
  workers.Stop();
  GNEISS_RETURN_IF_ERROR(first);
  // In a volume that was unmounted meanwhile, all manifests would have been missing.
  GNEISS_ASSIGN_OR_RETURN(const tier::StoredCatalog after, tier::ReadCatalog(*store_, url_));
  if (after.catalog.head.owner == catalog_.head.owner) return {};
  return Fail(Errc::kStorage, "the catalog of " + url_ + " was removed or taken over meanwhile");
}

Status BucketRestore::RestoreOne(Partition& partition) const {
  const auto log = std::static_pointer_cast<RocksPartitionLog>(partition.log);
  tier::PartitionBucket bucket(*store_,
                               tier::PartitionPrefix(log->topic_partition(), partition.topic));
  GNEISS_RETURN_IF_ERROR(bucket.Load());
  tier::Manifest manifest = *bucket.manifest();
  const LeaderEpoch epoch =
      std::max({manifest.leader_epoch, log->leader_epoch(), partition.leader_epoch}) + 1;
  partition.leader_epoch = epoch;
  if (!manifest.objects.empty()) partition.uploaded_at = manifest.objects.back().uploaded_at;
  if (owns_) {
    if (!bucket.has_manifest()) manifest.is_backup = true;  // either use can go on from that
    GNEISS_RETURN_IF_ERROR(bucket.Claim(std::move(manifest), catalog_.head.owner, epoch));
  } else if (!bucket.has_manifest()) {
    GNEISS_RETURN_IF_ERROR(bucket.List());
  }
  GNEISS_RETURN_IF_ERROR(log->BecomeFollower(epoch));
  GNEISS_RETURN_IF_ERROR(tier::CatchUpToLead(log, bucket, epoch));
  return log->BecomeLeader(epoch);
}

Status BucketRestore::Finish(MetadataLog& metadata, const std::filesystem::path& directory) const {
  GNEISS_RETURN_IF_ERROR(tier::RecordOwner(metadata, catalog_.head.owner, url_));
  return ReplaceSmallFile(directory / kRemoteOwnerFile,
                          owns_ ? tier::EncodeCatalogHead(catalog_.head) : "");
}

}  // namespace gneiss::engine
