// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <filesystem>
#include <string>

#include "engine/api/metadata_log.h"
#include "engine/api/object_store.h"
#include "engine/tier/bucket_format.h"
#include "protocol/base/mutex.h"

namespace gneiss::engine::tier {

// BucketOwner decides whether this broker may write to the bucket. The metadata say that it has a
// bucket. The right to write is a file beside them, which snapshots and --from do not copy. Without
// that file, or with an older serial than the catalog's, the broker is detached: it only reads.
// Threads: Load and Attach one at a time; the rest any.
class BucketOwner {
 public:
  BucketOwner(ObjectStore& store, MetadataLog& metadata, const std::filesystem::path& directory,
              std::string url);

  // Reads only local state.
  Status Load(bool is_read_only) EXCLUDES(mutex_);
  // Creates the catalog, or raises its serial. kInvalidArgument: the bucket is somebody else's.
  // REQUIRES: it is neither attached nor detached.
  Status Attach() EXCLUDES(mutex_);
  // Whether the catalog is still the one that Attach has written.
  Status Verify() EXCLUDES(mutex_);

  bool has_bucket() const { return has_bucket_; }  // Attach has succeeded, in any process
  bool is_attached() const { return is_attached_; }
  bool is_detached() const { return is_detached_; }
  // Detached only by a setting, so it has to remember what is to be deleted.
  bool is_paused() const { return is_paused_; }
  Uuid id() const { return own().owner; }

 private:
  struct StoredCatalog {
    Catalog catalog{};
    std::string etag{};  // empty: the bucket is new
  };
  Result<StoredCatalog> ReadCatalog() EXCLUDES(mutex_);
  Status ProbeConditions();
  void Detach(const char* why);
  Catalog own() const EXCLUDES(mutex_);
  void SetOwn(const Catalog& catalog) EXCLUDES(mutex_);

  ObjectStore& store_;
  MetadataLog& metadata_;
  const std::filesystem::path file_;
  const std::string url_;
  std::atomic<bool> has_bucket_ = false;
  std::atomic<bool> is_attached_ = false;
  std::atomic<bool> is_detached_ = false;
  bool is_paused_ = false;
  mutable Mutex mutex_;
  Catalog own_ GUARDED_BY(mutex_){.owner = Uuid::Random()};
};

}  // namespace gneiss::engine::tier
