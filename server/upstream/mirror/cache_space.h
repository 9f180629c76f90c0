// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstdint>
#include <vector>

#include "protocol/base/worker.h"
#include "server/upstream/mirror/mirrored_partition.h"

namespace gneiss::server {

// CacheSpace keeps the caches that this broker leads within upstream.cache.max.bytes, and empties
// them before their disk is full. It evicts by advancing log start offsets, which followers copy.
// It has no thread until there is a cache. Threads: any; only Stop blocks.
class CacheSpace {
 public:
  CacheSpace(UpstreamClient& client, const engine::Engine& engine, const MetadataSource& metadata,
             std::int64_t bytes_max);

  void SetPartitions(std::vector<MirrorAssignment> partitions) EXCLUDES(mutex_);  // ignores mirrors
  void Stop() EXCLUDES(mutex_);

  void OnAppend(std::int64_t bytes);
  // For records that no reader has asked for yet. Less than the limit, so that they evict nothing.
  std::int64_t room() const { return bytes_max_ / 4 * 3 - measured_ - appended_; }
  // How much a cache fetches at once, and how far it reads ahead when there is no room.
  std::int32_t step_bytes() const;
  bool IsDiskLow(const Partition& cache) const EXCLUDES(mutex_);
  // To be asked after reading the offsets to delete: a topic that has become local may have the
  // only copy of a record.
  bool IsStillCache(const Partition& cache) const;

 private:
  struct Usage {
    MirrorAssignment cache;
    TimePoint read_at;
    std::int64_t bytes = 0;  // of all replicas
  };

  void EvictExcess() EXCLUDES(mutex_);
  std::vector<Usage> Measure(TimePoint in_use_since) EXCLUDES(mutex_);  // in the order of eviction
  void Evict(const Usage& usage, std::int64_t bytes) const;

  UpstreamClient& client_;
  const engine::Engine& engine_;
  const MetadataSource& metadata_;
  const std::int64_t bytes_max_;
  std::atomic<std::int64_t> measured_ = 0;
  std::atomic<std::int64_t> appended_ = 0;  // since the measurement
  mutable Mutex mutex_;
  bool is_started_ GUARDED_BY(mutex_) = false;
  std::vector<MirrorAssignment> caches_ GUARDED_BY(mutex_);
  std::vector<std::int64_t> shortfalls_ GUARDED_BY(mutex_);  // of free bytes, by data directory
  std::atomic<bool> has_shortfall_ = false;
  Worker worker_{"upstream-evict"};
};

}  // namespace gneiss::server
