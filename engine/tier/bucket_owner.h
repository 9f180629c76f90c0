// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "engine/api/remote_tier.h"
#include "engine/tier/bucket_format.h"
#include "protocol/base/mutex.h"

namespace gneiss::engine::tier {

struct StoredCatalog {
  Catalog catalog{};
  std::string etag{};    // empty: the key is missing
  bool is_lost = false;  // the key is missing, damaged or outdated, and this is from elsewhere

  bool exists() const { return catalog.head.serial > 0; }
};
// Falls back on the copy.
Result<StoredCatalog> ReadCatalog(ObjectStore& store, const std::string& url);
// Writes a small object unless it has these bytes already.
Status Overwrite(ObjectStore& store, const std::string& key, std::string_view bytes);
// Some servers ignore conditions and report success.
Status ProbeConditions(ObjectStore& store, const std::string& url);
// `url` is empty until the bucket has the owner's catalog.
Status RecordOwner(MetadataLog& metadata, const RemoteOwner& owner, const std::string& url);

// BucketOwner decides whether this broker may write to the bucket, and caches the catalog.
//
// The metadata name the owner. A standalone broker also needs a file beside them, which snapshots
// and --from do not copy. Without that file, with an older serial in it than the catalog's, or with
// an older generation, the broker is detached: it only reads.
// Threads: Follow and Write one at a time; the rest any.
class BucketOwner {
 public:
  BucketOwner(MetadataLog& metadata, RemoteTier::Options options)
      : metadata_(metadata), options_(std::move(options)) {}

  // Touches only local state.
  Status Follow(const RemoteMembership& membership) EXCLUDES(mutex_);
  // Brings catalog() up to date; one small GET if it is. kInvalidArgument: the bucket is somebody
  // else's. A bucket that has never had this owner's catalog may be without one.
  Status Refresh() EXCLUDES(mutex_);
  // Likewise, for the catalog's writer. It reads all of it, and makes up for one that is lost if
  // the brokers' reports show that this is the right bucket.
  Result<StoredCatalog> Reload() EXCLUDES(mutex_);
  // Refresh, and whether partitions may write.
  Status Verify() EXCLUDES(mutex_);
  // Replaces `before`, and sets the head of `next`.
  Status Write(const StoredCatalog& before, Catalog next) EXCLUDES(mutex_);

  std::shared_ptr<const StoredCatalog> catalog() const EXCLUDES(mutex_);
  bool Lists(const RemoteTopicId& topic, RemoteUse use) const;
  RemoteOwner owner() const { return own().owner; }

  bool has_bucket() const { return has_bucket_; }  // its catalog was seen, by any process
  bool is_attached() const { return is_attached_ && !is_detached_; }
  bool is_detached() const { return is_detached_; }

 private:
  Status LoadOwn(const RemoteOwner& owner) EXCLUDES(mutex_);
  Status SaveOwn(const CatalogHead& head) EXCLUDES(mutex_);
  Status CheckHead(const CatalogHead& head) EXCLUDES(mutex_);
  Status Attach();
  void Cache(StoredCatalog stored) EXCLUDES(mutex_);
  void Detach(const char* why);
  CatalogHead own() const EXCLUDES(mutex_);

  MetadataLog& metadata_;
  const RemoteTier::Options options_;
  RemoteMembership followed_;
  bool has_probed_ = false;
  std::atomic<bool> has_bucket_ = false;
  std::atomic<bool> is_attached_ = false;
  std::atomic<bool> is_detached_ = false;
  mutable Mutex mutex_;
  CatalogHead own_ GUARDED_BY(mutex_);
  std::shared_ptr<const StoredCatalog> cached_ GUARDED_BY(mutex_) =
      std::make_shared<const StoredCatalog>();
};

}  // namespace gneiss::engine::tier
