// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "engine/api/metadata_log.h"
#include "engine/api/object_store.h"
#include "engine/api/partition_log.h"

// The catalog of a bucket of tiered storage, and the restore from it (docs/backup.md).
namespace gneiss::engine {

// ON DISK: never rename. A file and the default bucket, both beside metadata/.
inline constexpr char kRemoteOwnerFile[] = "REMOTE_OWNER";
inline constexpr char kRemoteDirectory[] = "remote";

// A standalone broker or a cluster. Each restore raises the generation.
struct RemoteOwner {
  Uuid id{};
  std::int32_t generation = 0;
  bool operator==(const RemoteOwner&) const = default;
};

// The objects of a topic under one LogConfig::tier_epoch.
struct RemoteTopicId {
  Uuid id{};
  std::int32_t epoch = 0;
  auto operator<=>(const RemoteTopicId&) const = default;
};

// ON DISK: never renumber. It only rises within an epoch.
enum class RemoteUse : std::uint8_t { kNone = 0, kBackup = 1, kTiered = 2 };

struct CatalogTopic {
  std::string name;
  RemoteUse use = RemoteUse::kNone;
  std::string metadata{};  // opaque here
  bool is_live = true;
  TimestampMs deleted_at = kNoTimestamp;  // without it, a topic that is not live is never purged
  bool operator==(const CatalogTopic&) const = default;
};

struct CatalogContent {
  std::string cluster_id{};
  std::string metadata{};  // all but the topics'
  std::map<RemoteTopicId, CatalogTopic> topics{};
  bool operator==(const CatalogContent&) const = default;
};

struct CatalogHead {
  RemoteOwner owner{};
  std::int64_t serial = 0;  // rises with each write
};

struct Catalog {
  CatalogHead head{};
  TimestampMs written_at = kNoTimestamp;
  Offset metadata_offset = kNoOffset;  // only of a cluster
  CatalogContent content{};
};

// What the metadata say now.
struct CatalogUpdate {
  CatalogContent content{};
  std::set<Uuid> deleted{};  // topics whose removal the controller has recorded
  Offset metadata_offset = kNoOffset;
  bool may_rewind = false;  // the offset may be below the catalog's
};

// The bucket that these metadata were last attached to; empty if none.
Result<std::string> LastRemoteUrl(MetadataLog& metadata);
// Whether the metadata were copied from a broker with tiered storage, without its right to write.
Result<bool> IsDetachedCopy(MetadataLog& metadata, const std::filesystem::path& directory);

// BucketRestore fills logs from a bucket. Each step can be repeated after a crash. Errors are
// sentences for an operator. All calls block. Threads: one.
class BucketRestore {
 public:
  // Reads the catalog.
  static Result<BucketRestore> Open(std::shared_ptr<ObjectStore> store, std::string url);
  const Catalog& catalog() const { return catalog_; }

  // Raises the generation, which detaches the former owner. Without it nothing is written.
  Status TakeOver();

  struct Partition {
    std::shared_ptr<PartitionLog> log;
    RemoteTopicId topic;
    // Results:
    TimestampMs uploaded_at = kNoTimestamp;  // of its last object
    LeaderEpoch leader_epoch{0};             // in which it leads now, above all that it has had
  };
  // A log that has all of the bucket's records keeps its own. The logs are fsynced.
  Status Restore(std::span<Partition> partitions) const;
  // After TakeOver, the data directory gets the right to write.
  Status Finish(MetadataLog& metadata, const std::filesystem::path& directory) const;

 private:
  Status RestoreOne(Partition& partition) const;

  std::shared_ptr<ObjectStore> store_;
  std::string url_;
  Catalog catalog_;
  bool owns_ = false;
};

}  // namespace gneiss::engine
