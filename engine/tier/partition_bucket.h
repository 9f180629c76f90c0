// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/api/object_store.h"
#include "engine/tier/bucket_format.h"
#include "engine/tier/object_format.h"

namespace gneiss::engine::tier {

// PartitionBucket is the manifest and the objects of one partition. Each write of the manifest is
// conditional, and an object is deleted only when no such write can name it any more. After an
// error, only Load and DeleteUncommitted may follow. All calls block. Threads: one at a time.
class PartitionBucket {
 public:
  PartitionBucket(ObjectStore& store, std::string prefix)
      : store_(store), prefix_(std::move(prefix)) {}

  const std::string& prefix() const { return prefix_; }
  // Empty unless one was found or written.
  const std::shared_ptr<const Manifest>& manifest() const { return manifest_; }
  bool has_manifest() const { return !etag_.empty(); }

  Status Load();
  // Fails for objects without a manifest, which always precedes them.
  Result<std::vector<std::string>> List() const;
  // Replaces what Load has read, which fences earlier writers, and sweeps their orphans.
  // kFencedLeaderEpoch: it has a later generation or leader epoch.
  Status Claim(Manifest next, const RemoteOwner& owner, LeaderEpoch leader_epoch);

  Status Put(const RemoteObject& object, const ObjectStore::Body& body);
  // Also deletes the objects that `next` no longer names.
  Status Commit(Manifest next);
  // Deletes what was put and is not committed. A successor may have swept before it arrived.
  Status DeleteUncommitted();

  Result<std::string> Read(const RemoteObject& object, ObjectStore::Range range) const;
  Result<ObjectTail> ReadTail(const RemoteObject& object) const;
  // Nothing without objects, or if the last one is lost: that must not stop the partition.
  Result<std::optional<ObjectTail>> ReadLastTail() const;
  bool is_interrupted() const { return store_.is_interrupted(); }

 private:
  Status Replace(Manifest next, const std::vector<std::string>& candidates);
  Status DeleteUnnamed(const std::vector<std::string>& keys) const;

  ObjectStore& store_;
  const std::string prefix_;
  std::shared_ptr<const Manifest> manifest_ = std::make_shared<const Manifest>();
  std::string etag_;
  std::vector<std::string> uncommitted_;
  std::optional<std::string> undecided_etag_;  // the condition of a write that may still happen
};

}  // namespace gneiss::engine::tier
