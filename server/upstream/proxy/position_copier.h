// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <vector>

#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "protocol/base/worker.h"
#include "server/metadata/metadata_image.h"
#include "server/upstream/proxy/proxy_parts.h"
#include "server/upstream/proxy/share_offset_copier.h"
#include "server/upstream/proxy/upstream_positions.h"

namespace gneiss::server {

class UpstreamConnection;

// PositionCopier stores the offsets that upstream's groups have committed in the mirror partitions
// that this broker leads, every upstream.refresh.ms. No stored offset is above the local end: after
// a promotion, the group would skip records. Threads: any.
class PositionCopier {
 public:
  explicit PositionCopier(const ProxyParts& parts) : parts_(parts) {}

  void Start();
  // REQUIRES: the client was stopped.
  void Stop() EXCLUDES(mutex_);
  void SetLedPartitions(const std::vector<PartitionPtr>& led) EXCLUDES(mutex_);

  // For a promotion, whichever brokers lead the topic. `ends` has the local end of each partition.
  // Blocks.
  Status CopyTopic(const TopicImage& topic, const std::vector<Offset>& ends) EXCLUDES(round_mutex_);

 private:
  using Targets = PositionTargets;
  struct Groups {
    std::vector<std::string> consumer;  // of every type that commits offsets
    std::vector<std::string> share;
  };
  // The groups that have offsets in the targets.
  struct Counts {
    std::size_t consumer = 0;
    std::size_t share = 0;
  };

  void Run() EXCLUDES(round_mutex_);
  bool AwaitRound() EXCLUDES(mutex_);  // false: stopped
  Targets LedTargets() const EXCLUDES(mutex_);
  Result<Counts> Copy(const Targets& targets) REQUIRES(round_mutex_);
  Status CopyFrom(BrokerId coordinator, const Targets& targets, Counts& counts)
      REQUIRES(round_mutex_);
  void WarnOfHiddenGroups(const std::string& subject) const;
  Result<Groups> ListGroups(UpstreamConnection& connection) const;
  // False: the group has no offsets in the targets.
  Result<bool> Store(const std::string& group, UpstreamPositions positions,
                     const Targets& targets) const;

  const ProxyParts& parts_;
  Mutex round_mutex_;  // so that an older round does not overwrite a promotion's
  ShareOffsetCopier share_offsets_ GUARDED_BY(round_mutex_){parts_};
  mutable Mutex mutex_;
  std::vector<PartitionPtr> mirrors_ GUARDED_BY(mutex_);
  TimePoint due_ GUARDED_BY(mutex_) = TimePoint::max();
  Worker worker_{"upstream-groups"};
};

}  // namespace gneiss::server
