// SPDX-License-Identifier: Apache-2.0
#include "server/share/share_partition_manager.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "protocol/base/process_memory.h"
#include "server/base/limits.h"
#include "server/config/config_schema.h"
#include "server/config/effective_config.h"
#include "server/config/group_config.h"

namespace gneiss::server {
namespace {

// How soon a closed connection or a new leader is noticed. No timer runs without share groups.
constexpr std::chrono::milliseconds kShareSweepInterval{100};

// Each may load a share partition, and after a failover one broker gets the sessions of all.
constexpr std::size_t kMemoryPerSessionPartition = std::size_t{8} << 10;

ShareSessionCache::Limits ShareSessionLimits(const SharePartitionManager::Parts& parts) {
  const std::int64_t sessions = ConfigInteger(BrokerSettingInForce(
      parts.config, *parts.metadata.image(), "group.share.max.share.sessions"));
  return {.sessions = static_cast<std::size_t>(sessions),
          .partitions = std::min(limits::kFetchSessionPartitionsMax,
                                 ProcessMemory::Own().limit() / kMemoryPerSessionPartition)};
}

}  // namespace

SharePartitionManager::SharePartitionManager(Parts parts)
    : parts_(std::move(parts)),
      sessions_(ShareSessionLimits(parts_)),
      sweep_alarm_(parts_.services.loop, [this] { Sweep(); }) {
  parts_.metadata.Subscribe(
      [this](const MetadataImage&, const MetadataImage&) { metadata_changed_ = true; });
}

void SharePartitionManager::Stop() {
  const MutexLock lock(mutex_);
  is_stopped_ = true;
  sweep_alarm_.Cancel();
  for (const auto& [name, group] : groups_) {
    for (const auto& [id, leader] : group.leaders) leader->Close();
  }
  groups_.clear();
}

std::expected<ShareSessionPartitions, ErrorCode> SharePartitionManager::UpdateSession(
    const ShareSessionKey& key, ShareSessionUpdate update) {
  if (update.epoch != kInitialShareEpoch) {
    const MutexLock lock(mutex_);
    return sessions_.Update(key, std::move(update));
  }
  // A member that reconnects must not keep the locks of records that it never received.
  const MutexLock release_lock(release_mutex_);
  ReleaseDisconnected();
  const MutexLock lock(mutex_);
  const bool is_first = !sessions_.HasGroup(key.group);
  auto opened = sessions_.Update(key, std::move(update));
  if (const auto group = groups_.find(key.group); opened && group != groups_.end()) {
    if (is_first) UnloadIdle(group->second);
    for (const auto& [id, leader] : group->second.leaders) leader->RequireStateCheck();
  }
  ScheduleSweep();
  return opened;
}

void SharePartitionManager::CloseSession(const ShareSessionKey& key,
                                         const ShareSessionPartitions& partitions) {
  ReleaseSession(key, partitions);
  const MutexLock lock(mutex_);
  sessions_.Remove(key);
}

void SharePartitionManager::ReleaseSession(const ShareSessionKey& key,
                                           const ShareSessionPartitions& partitions) const {
  for (const ShareTopicPartition& id : *partitions) {
    if (const SharePartitionLeaderPtr leader = Find(key.group, id)) leader->ReleaseAll(key.member);
  }
}

SharePartitionLeaderPtr SharePartitionManager::Find(const std::string& group,
                                                    const ShareTopicPartition& id) const {
  const MutexLock lock(mutex_);
  const auto found = groups_.find(group);
  if (found == groups_.end()) return nullptr;
  const auto leader = found->second.leaders.find(id);
  return leader == found->second.leaders.end() ? nullptr : leader->second;
}

SharePartitionLeaderPtr SharePartitionManager::FindOrLoad(const std::string& group,
                                                          const PartitionPtr& partition) {
  SharePartitionLeaderPtr leader;
  {
    const MutexLock lock(mutex_);
    if (is_stopped_) return nullptr;
    Group& found = GroupWithCurrentConfig(group);
    SharePartitionLeaderPtr& slot = found.leaders[{partition->topic_id, partition->tp.partition}];
    if (slot != nullptr) {
      if (slot->Serves(*partition)) return slot;
      slot->Close();
      if (!slot->MayBeReplaced(*partition)) return slot;
    }
    slot = std::make_shared<SharePartitionLeader>(parts_.services, group, partition, found.config);
    leader = slot;
  }
  metadata_changed_ = true;  // `partition` may be older than the last sweep
  leader->Load();
  return leader;
}

std::vector<SharePartitionLeaderPtr> SharePartitionManager::FindCurrent(
    const std::string& group, const std::vector<PartitionPtr>& partitions) {
  std::vector<SharePartitionLeaderPtr> current(partitions.size());
  const MutexLock lock(mutex_);
  if (is_stopped_ || !groups_.contains(group)) return current;
  const auto& leaders = GroupWithCurrentConfig(group).leaders;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    if (partitions[i] == nullptr) continue;
    const auto found = leaders.find({partitions[i]->topic_id, partitions[i]->tp.partition});
    if (found != leaders.end() && found->second->Serves(*partitions[i])) current[i] = found->second;
  }
  return current;
}

SharePartitionConfig SharePartitionManager::ConfigOf(const std::string& group) {
  const MutexLock lock(mutex_);
  return GroupWithCurrentConfig(group).config;
}

std::vector<SharePartitionStats> SharePartitionManager::Stats() const {
  std::vector<SharePartitionLeaderPtr> leaders;
  {
    const MutexLock lock(mutex_);
    for (const auto& [name, group] : groups_) {
      for (const auto& [id, leader] : group.leaders) leaders.push_back(leader);
    }
  }
  std::vector<SharePartitionStats> all;
  for (const SharePartitionLeaderPtr& leader : leaders) {
    if (auto stats = leader->Stats()) all.push_back(std::move(*stats));
  }
  return all;
}

SharePartitionManager::Group& SharePartitionManager::GroupWithCurrentConfig(
    const std::string& name) {
  Group& group = groups_[name];
  MetadataImagePtr image = parts_.metadata.image();
  if (group.image == image) return group;
  ScheduleSweep();
  const SharePartitionConfig config = ResolveSharePartitionConfig(parts_.config, *image, name);
  group.image = std::move(image);
  if (group.config == config) return group;
  group.config = config;
  for (const auto& [id, leader] : group.leaders) leader->SetConfig(group.config);
  return group;
}

void SharePartitionManager::UnloadDeposed(Group& group) {
  std::erase_if(group.leaders, [this](const auto& entry) {
    SharePartitionLeader& leader = *entry.second;
    const TopicPartition& tp = leader.partition().tp;
    const PartitionPtr current = parts_.partitions.Find(tp.topic, tp.partition);
    if (current != nullptr && leader.Serves(*current)) return false;
    leader.Close();
    if (current == nullptr || leader.MayBeReplaced(*current)) return true;
    metadata_changed_ = true;  // for the next sweep
    return false;
  });
}

void SharePartitionManager::UnloadIdle(Group& group) {
  std::erase_if(group.leaders, [](const auto& entry) { return entry.second->CloseIfIdle(); });
}

void SharePartitionManager::ScheduleSweep() {
  if (is_stopped_ || std::exchange(is_sweep_scheduled_, true)) return;
  sweep_alarm_.WakeAt(parts_.services.clock.Now() + kShareSweepInterval);
}

void SharePartitionManager::ReleaseDisconnected() {
  std::map<ShareSessionKey, ShareSessionPartitions> disconnected;
  {
    const MutexLock lock(mutex_);
    disconnected = sessions_.RemoveDisconnected();
  }
  for (const auto& [key, partitions] : disconnected) ReleaseSession(key, partitions);
}

void SharePartitionManager::Sweep() {
  const MutexLock release_lock(release_mutex_);
  ReleaseDisconnected();
  const MutexLock lock(mutex_);
  const bool changed = metadata_changed_.exchange(false);
  for (auto at = groups_.begin(); at != groups_.end();) {
    if (changed) UnloadDeposed(GroupWithCurrentConfig(at->first));
    const bool is_unused = !sessions_.HasGroup(at->first);
    if (is_unused) UnloadIdle(at->second);
    at = is_unused && at->second.leaders.empty() ? groups_.erase(at) : std::next(at);
  }
  is_sweep_scheduled_ = false;
  if (!groups_.empty() || !sessions_.empty()) ScheduleSweep();
}

}  // namespace gneiss::server
