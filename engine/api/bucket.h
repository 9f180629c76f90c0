// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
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

struct BackupRange {
  Offset begin = kNoOffset;
  Offset end = kNoOffset;
  auto operator<=>(const BackupRange&) const = default;
};

// What a restore of one partition would return. The offsets are kNoOffset while they are unknown.
struct PartitionBackup {
  TopicPartition tp;
  RemoteTopicId topic{};
  RemoteUse use = RemoteUse::kNone;
  BackupRange stored{};
  std::vector<BackupRange> gaps{};
  Offset log_end = kNoOffset;  // of the brokers' log
  TimestampMs uploaded_at = kNoTimestamp;
  TimestampMs complete_at = kNoTimestamp;  // when the bucket was last known to have all records
  TimestampMs checked_at = kNoTimestamp;
  std::uint64_t bytes = 0;
  // What only an undo returns: the records from here to stored.begin, and replaced objects.
  Offset expired_from = kNoOffset;
  std::uint64_t dropped_bytes = 0;
  std::uint64_t repaired_objects = 0;  // since the broker's start
  bool is_importing = false;           // until the high watermark has reached import_end
  Offset import_end = kNoOffset;
  std::vector<BackupRange> import_gaps{};
  std::string problem{};               // a sentence for an operator
  std::int32_t open_transactions = 0;  // at the topic's deletion; an undo aborts them
};

// Offsets that a copy from the bucket lacks, although its source had them.
struct MissingRange : BackupRange {
  bool was_uploaded = false;  // and its objects are lost
};
// The comparison of a restore and of an undo with their source, by offset. It is complete only if
// `backup` has no problem.
std::vector<MissingRange> CompareWithSource(const PartitionBackup& backup);

// How much of each object a check reads.
enum class CheckDepth : std::uint8_t { kListing, kTails, kAllBytes };

// The objects from which an undo fills a new topic.
struct UndoSource {
  enum class Kind : std::uint8_t { kCurrent, kExpired, kReplaced };
  std::string name;
  RemoteTopicId topic{};
  Kind kind = Kind::kCurrent;
  std::vector<Offset> ends{};  // of kExpired, by partition
  bool operator==(const UndoSource&) const = default;
};

// What a broker saves of a topic just before its deletion.
struct DeletionNote {
  struct GroupOffset {
    std::string group;
    bool is_share_group = false;
    PartitionId partition{0};
    Offset offset{0};
    std::string metadata{};
    bool operator==(const GroupOffset&) const = default;
  };
  std::int16_t replication_factor = -1;
  // The partitions of __consumer_offsets whose groups it has, and how many there are.
  std::set<std::int32_t> coordinators{};
  std::int32_t coordinator_count = 0;
  std::map<PartitionId, Offset> log_ends{};  // of the partitions that it leads
  std::vector<GroupOffset> offsets{};
  bool operator==(const DeletionNote&) const = default;
};
Status WriteDeletionNote(ObjectStore& store, const std::string& name, const RemoteTopicId& topic,
                         BrokerId writer, const DeletionNote& note);
Status RemoveDeletionNote(ObjectStore& store, const std::string& name, const RemoteTopicId& topic,
                          BrokerId writer);
// Those of all brokers as one. Nothing if none is intact.
Result<std::optional<DeletionNote>> ReadDeletionNotes(ObjectStore& store, const std::string& name,
                                                      const RemoteTopicId& topic);
// Sets the log end that the partition had at its deletion. It is a problem if that is unknown.
void ApplyDeletionNote(const DeletionNote& note, PartitionBackup& backup);

// A broker writes this regularly, as a sign of life and so that a restore knows what it lacks.
struct BrokerReport {
  CatalogHead head{};
  TimestampMs written_at = kNoTimestamp;
  std::int32_t interval_ms = 0;  // until the next one; 0: the broker has stopped
  std::map<std::pair<Uuid, PartitionId>, Offset> log_ends{};  // of leaders and followers
};
using BrokerReports = std::map<std::string, BrokerReport>;  // by key

// BucketRestore inspects a bucket, and fills logs from it. Each step can be repeated after a crash.
// Errors are sentences for an operator. All calls block. Threads: one.
class BucketRestore {
 public:
  // Reads the catalog. Each request is retried for `patience` while the server is unavailable.
  static Result<BucketRestore> Open(std::shared_ptr<ObjectStore> store, std::string url,
                                    std::chrono::milliseconds patience = {});
  const Catalog& catalog() const { return catalog_; }
  bool has_lost_catalog() const { return has_lost_catalog_; }  // so this is its copy

  // Completes entries that have `tp`, `topic` and `use`. Writes nothing.
  // `for_undo` includes what was not stable yet when the topic was deleted.
  void Inspect(std::span<PartitionBackup> partitions, CheckDepth depth,
               bool for_undo = false) const;

  // Whether a broker of the owner runs. Unless all have stopped cleanly or long ago, this watches
  // their reports for three intervals.
  Result<bool> IsOwnerAlive() const;
  // Raises the generation, which detaches the former owner. Without it nothing is written.
  Status TakeOver();

  struct Partition {
    std::shared_ptr<PartitionLog> log;
    PartitionBackup backup;  // as for Inspect
    bool includes_expired = false;
    bool skips_lost_objects = true;  // false: they are an error
    LeaderEpoch leader_epoch{0};     // in which it leads afterwards, above all that it has had
  };
  // A log that has all of the bucket's records keeps its own. Lost objects become gaps. The logs
  // are fsynced.
  Status Restore(std::span<Partition> partitions) const;
  // After TakeOver, the data directory gets the right to write.
  Status Finish(MetadataLog& metadata, const std::filesystem::path& directory) const;

 private:
  // Runs `work(index)` on many threads, and logs the progress.
  void ForEach(std::size_t count, const char* activity,
               const std::function<void(std::size_t)>& work) const;
  Status InspectOne(PartitionBackup& backup, CheckDepth depth, bool for_undo) const;
  Status RestoreOne(Partition& partition) const;
  Status ApplyDeletionNotes(std::span<Partition> partitions) const;

  std::shared_ptr<ObjectStore> store_;
  std::function<std::uint64_t()> downloaded_bytes_;
  std::string url_;
  Catalog catalog_;
  BrokerReports reports_;
  bool has_lost_catalog_ = false;
  bool owns_ = false;
};

}  // namespace gneiss::engine
