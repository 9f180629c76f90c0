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
#include <string>
#include <vector>

#include "engine/api/bucket.h"
#include "protocol/base/clock.h"

namespace gneiss::engine {

// Of the partitions that this broker leads; failures also of those that it follows.
struct RemoteUsage {
  std::uint64_t bytes = 0;
  std::uint64_t objects = 0;
  std::uint64_t lag_bytes = 0;      // not yet uploaded
  std::uint64_t lag_seconds = 0;    // the longest wait of a record that could be
  std::uint64_t dropped_bytes = 0;  // kept for an undo
  std::uint64_t lost_objects = 0;
  std::uint64_t failing_partitions = 0;
  std::uint64_t waiting_partitions = 0;  // that cannot lead or follow without the bucket
};

// Of blocks, from when a read asks for them until they are downloaded or have failed.
struct DownloadWaits {
  std::uint64_t waiting = 0, oldest_ns = 0;
  std::uint64_t ended = 0, ended_ns = 0;
};

struct RemoteStats {
  std::map<std::string, RemoteUsage> topics{};
  std::uint64_t is_writable = 0;
  std::uint64_t cache_bytes = 0;
  std::uint64_t requests = 0;
  std::uint64_t failed_requests = 0;
  std::uint64_t uploaded_bytes = 0;
  std::uint64_t downloaded_bytes = 0;
  DownloadWaits downloads{};
};

// What the metadata say about the bucket.
struct RemoteMembership {
  std::optional<RemoteOwner> owner{};
  bool is_detached = false;
  bool has_catalog = false;
};

// Work on the partitions that a broker leads.
struct BackupRequest {
  enum class Kind : std::uint8_t { kStatus, kUpload, kVerify };
  Kind kind = Kind::kStatus;
  CheckDepth depth = CheckDepth::kTails;
  std::set<std::string> topics{};  // empty: all
  // Of kUpload. Unless it is empty, only the transactions of these producers have to be uploaded.
  std::set<ProducerId> producers{};
  // Of any other kUpload: what it does about the records behind an open transaction.
  enum class Unstable : std::uint8_t {
    kSkipped,
    kAwaited,  // it fails unless the transaction ends soon
    kUploaded  // for an undo, which aborts the transaction. REQUIRES: RefuseAppendsUntil
  };
  Unstable unstable = Unstable::kSkipped;
};
struct BackupProgress {
  std::size_t done = 0;
  std::size_t total = 0;
  std::uint64_t bytes = 0;
};

// Before a topic is deleted: until `end` the log refuses new batches, except for markers, with
// kNotLeader. That outlasts a change of role. Nothing ends it now.
void RefuseAppendsUntil(PartitionLog& log, std::optional<TimePoint> end);

// How a replica uses the bucket. May change at any time.
struct ReplicaPolicy {
  std::chrono::milliseconds delete_delay{0};
  bool is_listed = true;      // false: it is only being filled from `source`
  bool is_backed_up = false;  // if it is tiered, remote.copy.lag.* then yield to a BackupRequest
  bool has_group_offsets = false;
  std::shared_ptr<const UndoSource> source = nullptr;
  std::string delay_target{};  // of a delay topic
};

// What a RemoteTier needs from its broker. Threads: any of the tier's.
class TierHost {
 public:
  struct Replica {
    std::shared_ptr<PartitionLog> log;
    bool uploads_at_once = false;
    ReplicaPolicy policy{};
  };
  struct Assignment {
    std::vector<Replica> replicas{};  // tiered or backed up
    double upload_bytes_per_second = 0;
    double download_bytes_per_second = 0;
  };

  virtual ~TierHost() = default;
  virtual RemoteMembership membership() const = 0;
  virtual Assignment Assigned() const = 0;
  // Nothing unless this broker writes the catalog.
  virtual Result<std::optional<CatalogUpdate>> PendingCatalog() const = 0;
  // The catalog is written, so the metadata need not remember these deletions any longer. May
  // block.
  virtual Status OnCatalog(const RemoteOwner& owner, const std::set<Uuid>& deleted) = 0;
  // PartitionLog::CheckAgainstTier has become true.
  virtual void OnChecked() = 0;
  // How long the objects of a topic stay once it is not live.
  virtual std::chrono::milliseconds DeleteDelayOf(const RemoteTopicId& id,
                                                  const CatalogTopic& topic) const = 0;
  // Has all brokers upload what these transactional producers have written. Blocks.
  virtual Status UploadTransactions(const std::set<ProducerId>& producers) = 0;
  // Likewise all records that a topic has now, if it is in the bucket.
  virtual Status UploadTopic(const std::string& topic) = 0;
};

// RemoteTier is the tiered storage and the backup of a broker (docs/tiered-storage.md). Destroy it
// before the engine closes. Threads: any.
class RemoteTier {
 public:
  struct Options {
    std::shared_ptr<ObjectStore> store;
    std::string url;
    std::filesystem::path metadata_dir;
    std::shared_ptr<TierHost> host = nullptr;
    bool is_standalone = true;
    bool is_read_only = false;
    std::chrono::milliseconds task_interval{};
    std::chrono::milliseconds upload_interval{};
    BrokerId broker_id{0};
    std::size_t cache_bytes = 0;
    std::size_t reader_threads = 1;
    std::size_t copier_threads = 1;
  };

  // From here on the logs read through both tiers. Only a broker that has no bucket yet waits for
  // the store. That fails if the bucket is somebody else's; all other errors of the store are
  // logged, and retried in the background.
  static Result<std::unique_ptr<RemoteTier>> Open(MetadataLog& metadata, Options options);
  virtual ~RemoteTier() = default;

  // Begins the background work.
  virtual void Start() = 0;
  // Ends it, and waits. Calls that block fail soon.
  virtual void Stop() = 0;
  // The result is to be called when the metadata have changed. It may outlive the tier.
  virtual std::function<void()> Waker() const = 0;
  virtual RemoteStats Stats() const = 0;

  // Blocks until each partition has succeeded or has a problem, or until `goes_on` returns false.
  virtual std::vector<PartitionBackup> Serve(
      const BackupRequest& request, const std::function<bool(const BackupProgress&)>& goes_on) = 0;
  // Checks the catalog, and brings it up to date if this broker writes it. Blocks.
  virtual Status SyncCatalog() = 0;
  // Why this broker cannot write to the bucket, as far as it knows. These make no request.
  virtual Status CheckWritable() const = 0;
  virtual bool is_detached() const = 0;
  virtual std::shared_ptr<const Catalog> catalog() const = 0;
  virtual std::shared_ptr<ObjectStore> store() const = 0;
  virtual const std::string& url() const = 0;
  // Writes the last BrokerReport. Blocks.
  virtual void ReportStop() = 0;
};

}  // namespace gneiss::engine
