// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <expected>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "protocol/base/mutex.h"
#include "server/config/broker_config.h"
#include "server/coordinator/runtime/loop_alarm.h"
#include "server/metadata/metadata_source.h"
#include "server/share/share_partition_leader.h"
#include "server/share/share_session_cache.h"

namespace gneiss::server {

// SharePartitionManager holds a broker's share sessions and the share partitions that it leads.
// A share partition is loaded by its first fetch. It is unloaded when its leader epoch changes, or
// when it is idle and its group has no session left here.
// Threads: any. Its mutex is taken before that of a share partition.
class SharePartitionManager {
 public:
  struct Parts {
    const BrokerConfig& config;
    MetadataSource& metadata;
    const PartitionTable& partitions;  // has subscribed to the metadata already
    SharePartitionLeader::Services services;
  };
  explicit SharePartitionManager(Parts parts);
  void Stop() EXCLUDES(mutex_);

  std::expected<ShareSessionPartitions, ErrorCode> UpdateSession(const ShareSessionKey& key,
                                                                 ShareSessionUpdate update)
      EXCLUDES(mutex_);
  // Releases the records that the member holds, and removes its session.
  void CloseSession(const ShareSessionKey& key, const ShareSessionPartitions& partitions)
      EXCLUDES(mutex_);

  // Null if it is not loaded.
  SharePartitionLeaderPtr Find(const std::string& group, const ShareTopicPartition& id) const
      EXCLUDES(mutex_);
  // Null after Stop.
  SharePartitionLeaderPtr FindOrLoad(const std::string& group, const PartitionPtr& partition)
      EXCLUDES(mutex_);

  // For each of `partitions` its leader, if that is loaded and current; else null, also for null.
  std::vector<SharePartitionLeaderPtr> FindCurrent(const std::string& group,
                                                   const std::vector<PartitionPtr>& partitions)
      EXCLUDES(mutex_);

  SharePartitionConfig ConfigOf(const std::string& group) EXCLUDES(mutex_);
  std::vector<SharePartitionStats> Stats() const EXCLUDES(mutex_);

 private:
  struct Group {
    MetadataImagePtr image;  // that `config` was resolved in
    SharePartitionConfig config;
    std::map<ShareTopicPartition, SharePartitionLeaderPtr> leaders;
  };

  void ReleaseSession(const ShareSessionKey& key, const ShareSessionPartitions& partitions) const
      EXCLUDES(mutex_);
  void ReleaseDisconnected() REQUIRES(release_mutex_) EXCLUDES(mutex_);
  Group& GroupWithCurrentConfig(const std::string& name) REQUIRES(mutex_);
  void UnloadDeposed(Group& group);
  static void UnloadIdle(Group& group);
  void ScheduleSweep() REQUIRES(mutex_);
  void Sweep() EXCLUDES(mutex_);

  const Parts parts_;
  std::atomic<bool> metadata_changed_ = false;
  // Taken before mutex_. No session opens between the removal of a disconnected one and the release
  // of its records.
  Mutex release_mutex_;
  mutable Mutex mutex_;
  ShareSessionCache sessions_ GUARDED_BY(mutex_);
  std::map<std::string, Group> groups_ GUARDED_BY(mutex_);
  bool is_sweep_scheduled_ GUARDED_BY(mutex_) = false;
  bool is_stopped_ GUARDED_BY(mutex_) = false;
  LoopAlarm sweep_alarm_;
};

}  // namespace gneiss::server
