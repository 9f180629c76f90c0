// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "engine/api/metadata_log.h"
#include "engine/api/object_store.h"
#include "engine/api/partition_log.h"
#include "protocol/base/clock.h"

namespace gneiss::engine {

// ON DISK: never rename. A file and the default bucket beside metadata/, and a metadata property.
inline constexpr char kRemoteOwnerFile[] = "REMOTE_OWNER";
inline constexpr char kRemoteDirectory[] = "remote";
inline constexpr char kRemoteUrlProperty[] = "remote.url";

// The bucket that these metadata were last attached to; empty if none.
Result<std::string> LastRemoteUrl(MetadataLog& metadata);

// The topics that may have objects. One is listed from before its first upload until it is purged.
struct ListedTopic {
  std::string name;
  TimestampMs deleted_at = kNoTimestamp;
  bool operator==(const ListedTopic&) const = default;
};
using ListedTopics = std::map<Uuid, ListedTopic>;
Result<ListedTopics> ReadListedTopics(MetadataLog& metadata);
Status WriteListedTopics(MetadataLog& metadata, const ListedTopics& topics);

struct RemoteUsage {
  std::uint64_t bytes = 0;
  std::uint64_t objects = 0;
  std::uint64_t lag_bytes = 0;  // not yet uploaded
  std::uint64_t failing_partitions = 0;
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

// RemoteTier is the tiered storage of a standalone broker (docs/tiered-storage.md). It acts on each
// log's LogConfig::tiering. Destroy it before the engine closes. Threads: any.
class RemoteTier {
 public:
  struct Topic {
    std::string name;
    bool is_enabled = false;
    std::vector<std::shared_ptr<PartitionLog>> logs{};  // null for one that is not open
  };
  // What may change at run time.
  struct Assignment {
    std::map<Uuid, Topic> topics{};  // all existing ones that are enabled or listed
    double upload_bytes_per_second = 0;
    double download_bytes_per_second = 0;
  };
  struct Options {
    std::shared_ptr<ObjectStore> store;
    std::string url;
    std::filesystem::path metadata_dir;
    std::function<Assignment(const ListedTopics&)> assignment;
    bool is_read_only = false;
    std::chrono::milliseconds task_interval;
    std::chrono::milliseconds upload_interval;
    std::chrono::milliseconds delete_delay;
    std::size_t cache_bytes = 0;
    std::size_t reader_threads = 1;
    std::size_t copier_threads = 1;
  };

  // Only a broker that has no bucket yet waits for the store. That fails if the bucket is somebody
  // else's; all other errors of the store are logged, and retried in the background.
  static Result<std::unique_ptr<RemoteTier>> Open(MetadataLog& metadata, Options options);
  virtual ~RemoteTier() = default;

  virtual RemoteStats Stats() const = 0;
};

}  // namespace gneiss::engine
