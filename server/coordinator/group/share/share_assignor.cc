// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/share/share_assignor.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <set>
#include <utility>

#include "server/coordinator/group/share/share_group_api.h"

namespace gneiss::server {
namespace {

// Partitions with the same subscribers. Members are known by their index.
class SharedPool {
 public:
  // REQUIRES: neither is empty.
  SharedPool(const std::vector<const MemberSpec*>& members, const PartitionsByTopic& topics)
      : members_(members), topics_(topics), assigned_(members.size()) {
    for (const auto& [topic, partitions] : topics) {
      for (const std::int32_t partition : partitions) holders_[{topic, partition}] = 0;
    }
    holders_max_ = (members.size() + holders_.size() - 1) / holders_.size();
  }

  void AssignTo(GroupAssignment& result) {
    const std::size_t slots = holders_.size() * holders_max_;
    const std::size_t quota = slots / members_.size();
    std::size_t extra = slots % members_.size();
    for (std::size_t member = 0; member < members_.size(); ++member) Retain(member, quota);
    for (std::size_t member = 0; member < members_.size() && extra > 0; ++member) {
      Retain(member, quota + 1);
      if (assigned_[member].size() > quota) --extra;
    }
    FillLeastLoaded();
    for (std::size_t member = 0; member < members_.size(); ++member) {
      PartitionsByTopic& target = result[members_[member]->member_id];
      for (const auto& [topic, partition] : assigned_[member]) target[topic].push_back(partition);
    }
  }

 private:
  void Retain(std::size_t member, std::size_t quota) {
    for (const auto& topic : topics_) {
      const auto previous = members_[member]->partitions.find(topic.first);
      if (previous == members_[member]->partitions.end()) continue;
      for (const std::int32_t partition : previous->second) {
        if (assigned_[member].size() == quota) return;
        const auto holders = holders_.find({topic.first, partition});
        if (holders == holders_.end() || holders->second == holders_max_) continue;
        if (assigned_[member].insert(holders->first).second) ++holders->second;
      }
    }
  }

  void FillLeastLoaded() {
    std::set<std::pair<std::size_t, std::size_t>> by_load;
    for (std::size_t member = 0; member < members_.size(); ++member) {
      by_load.emplace(assigned_[member].size(), member);
    }
    for (auto& [partition, holders] : holders_) {
      for (; holders < holders_max_; ++holders) {
        auto least = by_load.begin();  // there is one, since holders_max_ <= members
        while (assigned_[least->second].contains(partition)) ++least;
        const std::size_t member = least->second;
        by_load.erase(least);
        assigned_[member].insert(partition);
        by_load.emplace(assigned_[member].size(), member);
      }
    }
  }

  const std::vector<const MemberSpec*>& members_;
  const PartitionsByTopic& topics_;
  std::vector<std::set<TopicIdAndPartition>> assigned_;
  std::map<TopicIdAndPartition, std::size_t> holders_;
  std::size_t holders_max_ = 0;
};

}  // namespace

GroupAssignment AssignSharePartitions(const std::vector<MemberSpec>& members,
                                      const PartitionsByTopic& assignable) {
  GroupAssignment result;
  std::map<Uuid, std::vector<const MemberSpec*>> subscribers;
  for (const MemberSpec& member : members) {
    result.try_emplace(member.member_id);
    for (const Uuid& topic : member.topics) subscribers[topic].push_back(&member);
  }
  std::map<std::vector<const MemberSpec*>, PartitionsByTopic> pools;
  for (const auto& [topic, readers] : subscribers) {
    const auto partitions = assignable.find(topic);
    if (partitions != assignable.end()) pools[readers].insert(*partitions);
  }
  for (const auto& [readers, topics] : pools) SharedPool(readers, topics).AssignTo(result);
  return result;
}

}  // namespace gneiss::server
