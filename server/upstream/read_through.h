// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <tuple>

#include "server/replica/partitions/copy_source.h"
#include "server/upstream/proxy/lookup_workers.h"

namespace gneiss::server {

class UpstreamClient;

// ReadThrough fetches from upstream what a cache does not hold. Responses stay in memory for a few
// seconds: readers at one offset share them, and a client that could not wait gets them with its
// next request. Threads: any; only Stop blocks.
class ReadThrough {
 public:
  explicit ReadThrough(UpstreamClient& client) : client_(client) {}
  void Stop() { workers_.Stop(); }

  // As CopySource::Read.
  std::vector<UpstreamRecordsPtr> Read(std::span<const CacheMiss> misses,
                                       std::int8_t isolation_level,
                                       const std::function<void()>& wake) EXCLUDES(mutex_);

 private:
  using Key = std::pair<std::tuple<Uuid, PartitionId, std::int8_t>, Offset>;
  struct Kept {
    UpstreamRecordsPtr records;
    TimePoint expires_at;
    std::size_t bytes = 0;
  };
  struct Request {
    std::int8_t isolation_level = 0;
    std::vector<CacheMiss> misses{};
    std::vector<UpstreamRecords> results{};  // one for each miss
  };

  static Key KeyOf(const CacheMiss& miss, std::int8_t isolation_level);
  UpstreamRecordsPtr Find(const Key& key, TimePoint now) REQUIRES(mutex_);
  void Post(BrokerId leader, Request request) EXCLUDES(mutex_);
  Status Fetch(BrokerId leader, Request& request) const;
  void Complete(Request& request) EXCLUDES(mutex_);
  void Trim(TimePoint now) REQUIRES(mutex_);

  UpstreamClient& client_;
  Mutex mutex_;
  std::map<Key, std::vector<std::function<void()>>> waiters_ GUARDED_BY(mutex_);  // in flight
  std::map<Key, Kept> kept_ GUARDED_BY(mutex_);
  LookupWorkers workers_;
};

}  // namespace gneiss::server
