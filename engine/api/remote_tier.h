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

namespace gneiss::engine {

// Of the partitions that this broker leads; failures also of those that it follows.
struct RemoteUsage {
  std::uint64_t bytes = 0;
  std::uint64_t objects = 0;
  std::uint64_t lag_bytes = 0;    // not yet uploaded
  std::uint64_t lag_seconds = 0;  // the longest wait of a record that could be
  std::uint64_t failing_partitions = 0;
  std::uint64_t waiting_partitions = 0;  // that cannot lead or follow without the bucket
};

struct RemoteStats {
  std::map<std::string, RemoteUsage> topics{};
  std::uint64_t is_writable = 0;
  std::uint64_t cache_bytes = 0;
  std::uint64_t requests = 0;
  std::uint64_t failed_requests = 0;
  std::uint64_t uploaded_bytes = 0;
  std::uint64_t downloaded_bytes = 0;
};

// What the metadata say about the bucket.
struct RemoteMembership {
  std::optional<RemoteOwner> owner{};
  bool is_detached = false;
  bool has_catalog = false;
};

// What a RemoteTier needs from its broker. Threads: any of the tier's.
class TierHost {
 public:
  struct Replica {
    std::shared_ptr<PartitionLog> log;
    bool uploads_at_once = false;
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
    std::chrono::milliseconds delete_delay{};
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
  // The result is to be called when the metadata have changed. It may outlive the tier.
  virtual std::function<void()> Waker() const = 0;
  virtual RemoteStats Stats() const = 0;
};

}  // namespace gneiss::engine
