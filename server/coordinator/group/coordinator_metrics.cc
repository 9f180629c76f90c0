// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/coordinator_metrics.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "server/coordinator/group/group_shard.h"

namespace gneiss::server {
namespace {

void Fill(const ClassicGroup& group, GroupMetrics& out) {
  out.protocol = kClassicGroupType;
  out.state = ToString(group.phase());
  out.epoch = group.generation();
  out.members = group.membership().size();
}

void Fill(const ConsumerGroup& group, GroupMetrics& out) {
  out.protocol = kConsumerGroupType;
  out.state = group.state_name();
  out.epoch = group.epoch().epoch;
  out.members = group.members().size();
}

void AddTo(GroupCounters& sum, const GroupCounters& part) {
  sum.offsets_committed += part.offsets_committed;
  sum.offsets_expired += part.offsets_expired;
  sum.groups_expired += part.groups_expired;
  sum.rebalances += part.rebalances;
}

}  // namespace

void GroupShard::AddMetrics(CoordinatorMetrics& out) const {
  const MutexLock lock(mutex_);
  if (mode_ == Mode::kLoading) ++out.shards_loading;
  if (mode_ != Mode::kServing) return;
  for (const auto& [name, group] : groups_) {
    GroupMetrics& metrics = out.groups.emplace_back();
    metrics.group = name;
    metrics.offsets = group.offsets.size();
    std::visit([&](const auto& state) { Fill(state, metrics); }, group.state);
  }
  out.parked_joins += joins_.size();
  out.parked_syncs += syncs_.size();
  AddTo(out.counters, counters_);
}

std::vector<GroupPosition> GroupShard::Positions(const std::string& group,
                                                 std::size_t positions_max) const {
  std::vector<GroupPosition> positions;
  const MutexLock lock(mutex_);
  const Group* const found = mode_ == Mode::kServing ? Find(group) : nullptr;
  if (found == nullptr) return positions;
  found->offsets.ForEach(
      [&](const std::string& topic, PartitionId partition, const CommittedOffset& offset) {
        if (positions.size() == positions_max) return;
        positions.push_back({{topic, partition}, offset.offset});
      });
  return positions;
}

std::vector<std::string> GroupShard::GroupsThatRead(const TopicNameSet& topics) const {
  const MutexLock lock(mutex_);
  std::vector<std::string> names;
  for (const auto& [name, group] : groups_) {
    if (group.offsets.HasAnyOf(topics)) names.push_back(name);
  }
  return names;
}

std::size_t GroupShard::CountOffsets(const std::string& group) const {
  const MutexLock lock(mutex_);
  const Group* found = Find(group);
  return found == nullptr ? 0 : found->offsets.size();
}

}  // namespace gneiss::server
