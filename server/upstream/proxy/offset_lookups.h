// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/mutex.h"
#include "server/metadata/metadata_image.h"
#include "server/upstream/proxy/lookup_workers.h"
#include "server/upstream/proxy/proxy_parts.h"
#include "server/upstream/proxy/upstream_positions.h"

namespace gneiss::server {

// What the upstream brokers have responded so far. Threads: any.
template <class Map>
class LookupResults {
 public:
  void Add(Map results) EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    results_.merge(results);
  }
  Map Take() EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    return std::exchange(results_, {});
  }

 private:
  Mutex mutex_;
  Map results_ GUARDED_BY(mutex_);
};

struct UpstreamOffsetQuery {
  PartitionPtr partition;
  std::int64_t timestamp = -1;  // as in ListOffsets, -3 at least
};
struct UpstreamOffset {
  bool must_retry = false;  // upstream's leader is changing
  Offset offset = kNoOffset;
  TimestampMs timestamp = kNoTimestamp;
  bool is_denied = false;
};
using UpstreamOffsets = std::map<TopicPartition, UpstreamOffset>;
struct UpstreamGroup {
  bool is_denied = false;
  UpstreamPositions positions{};
};
using UpstreamGroups = std::map<std::string, UpstreamGroup>;

enum class PositionStability : std::uint8_t { kAny, kStable };

// OffsetLookups asks upstream for offsets on behalf of clients. What upstream does not tell is
// missing from the results. `done` runs once, on any thread, when nothing more will be added; it
// must not block. Threads: any; only Stop blocks.
class OffsetLookups {
 public:
  explicit OffsetLookups(const ProxyParts& parts) : parts_(parts) {}
  void Stop() { workers_.Stop(); }

  std::shared_ptr<LookupResults<UpstreamOffsets>> ListOffsets(
      const std::vector<UpstreamOffsetQuery>& queries, std::int8_t isolation_level,
      std::function<void()> done);
  void ListOffset(const UpstreamOffsetQuery& query,
                  std::function<void(std::optional<Offset>)> done);
  void FindShareStart(const PartitionPtr& mirror, const std::string& group,
                      std::function<void(std::optional<Offset>)> done);
  // The groups' positions in the caches and mirrors of `image`.
  std::shared_ptr<LookupResults<UpstreamGroups>> FetchPositions(const std::set<std::string>& groups,
                                                                PositionStability stability,
                                                                const MetadataImagePtr& image,
                                                                std::function<void()> done);
  // What FetchPositions last found for the group, if it is remembered.
  std::optional<UpstreamPositions> LastPositions(const std::string& group,
                                                 const MetadataImage& image) const EXCLUDES(mutex_);

 private:
  using Timestamps = std::map<TopicPartition, std::int64_t>;
  UpstreamOffsets ListAt(BrokerId leader, const Timestamps& wanted,
                         std::int8_t isolation_level) const;
  UpstreamGroups FetchAt(BrokerId coordinator, const std::string& group,
                         PositionStability stability, const MetadataImage& image);
  void Remember(const std::string& group, const UpstreamPositions& positions) EXCLUDES(mutex_);
  UpstreamPositions InCopies(UpstreamPositions positions, const MetadataImage& image) const;
  bool IsCopied(const MetadataImage& image, const std::string& topic) const;

  const ProxyParts& parts_;
  mutable Mutex mutex_;
  std::map<std::string, UpstreamPositions> remembered_ GUARDED_BY(mutex_);
  std::size_t remembered_bytes_ GUARDED_BY(mutex_) = 0;
  LookupWorkers workers_;
};

}  // namespace gneiss::server
