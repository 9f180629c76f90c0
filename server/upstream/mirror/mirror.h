// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "server/upstream/mirror/cache_space.h"
#include "server/upstream/mirror/mirror_checkpoints.h"
#include "server/upstream/mirror/mirrored_partition.h"

namespace gneiss::server {

class MirrorFetcher;

// Mirror copies the cache and mirror partitions that this broker leads: it assigns each to the
// fetcher of its upstream leader. Threads: any; only Stop blocks.
class Mirror {
 public:
  // REQUIRES: `client` is not started yet.
  Mirror(UpstreamClient& client, OffsetsClient& offsets, const MetadataSource& metadata,
         const engine::Engine& engine, std::int64_t cache_bytes_max, ReplaceCacheFn replace_cache);
  ~Mirror();

  // Ignores partitions in other modes.
  void SetLedPartitions(const std::vector<PartitionPtr>& led) EXCLUDES(mutex_);
  // As CopySource::NoteRead. A cache that has never had records is not copied before this.
  bool NoteRead(const Partition& cache, Offset from, std::int8_t isolation_level) EXCLUDES(mutex_);
  CopyStatus StatusOf(const Partition& partition) const;
  // REQUIRES: calls to `offsets` no longer block.
  void Stop() EXCLUDES(mutex_);

 private:
  using Key = std::pair<Uuid, PartitionId>;
  // What requests need of a partition. They find it without `mutex_`.
  struct Shared {
    std::shared_ptr<MirroredPartition> mirrored;
    std::atomic<bool> is_started = false, was_read_below_start = false;  // set under `mutex_`
    std::optional<UpstreamSource> source;
    // Twice the UpstreamClient::topics_version of the last check of `source`, plus its result.
    std::atomic<std::uint64_t> source_check = 0;
  };
  struct Entry {
    PartitionPtr partition;
    MirrorAssignment assignment;
    std::shared_ptr<Shared> shared;
    std::optional<TimePoint> gone_since;
  };
  struct alignas(64) Shard {
    Mutex mutex;  // comes after `mutex_`
    std::map<Key, std::shared_ptr<Shared>> partitions GUARDED_BY(mutex);
  };

  Shard& ShardOf(const Partition& partition) const;
  std::shared_ptr<Shared> Find(const Partition& partition) const;
  void Unlist(const Entry& entry) REQUIRES(mutex_);
  bool HasOtherSource(const Partition& cache, Shared& shared) const;
  void NoteFirstRead(const Partition& cache, bool is_below_start) EXCLUDES(mutex_);
  void Route() REQUIRES(mutex_);
  void Reassign(Entry& entry, const std::vector<BrokerId>& brokers);
  client::TopicPtr FindSource(Entry& entry);
  void Distribute(std::map<BrokerId, std::vector<MirrorAssignment>> by_leader) REQUIRES(mutex_);

  UpstreamClient& client_;
  const ReplaceCacheFn replace_cache_;
  MirrorCheckpoints checkpoints_;
  CacheSpace space_;
  mutable std::array<Shard, 128> shards_;
  Mutex mutex_;
  bool is_stopped_ GUARDED_BY(mutex_) = false;
  std::map<Key, Entry> entries_ GUARDED_BY(mutex_);
  std::map<BrokerId, std::unique_ptr<MirrorFetcher>> fetchers_ GUARDED_BY(mutex_);
  std::vector<std::unique_ptr<MirrorFetcher>> ending_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
