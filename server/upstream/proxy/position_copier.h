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
  struct Target {
    Uuid topic_id;
    Offset end;
  };
  using Targets = std::map<TopicPartition, Target>;

  void Run() EXCLUDES(round_mutex_);
  bool AwaitRound() EXCLUDES(mutex_);  // false: stopped
  Targets LedTargets() const EXCLUDES(mutex_);
  Status Copy(const Targets& targets) const REQUIRES(round_mutex_);
  Status CopyFrom(BrokerId coordinator, const Targets& targets) const;
  Result<std::vector<std::string>> ListGroups(UpstreamConnection& connection) const;
  Status Store(const std::string& group, UpstreamPositions positions, const Targets& targets) const;

  const ProxyParts& parts_;
  Mutex round_mutex_;  // so that an older round does not overwrite a promotion's
  mutable Mutex mutex_;
  std::vector<PartitionPtr> mirrors_ GUARDED_BY(mutex_);
  TimePoint due_ GUARDED_BY(mutex_) = TimePoint::max();
  Worker worker_{"upstream-groups"};
};

}  // namespace gneiss::server
