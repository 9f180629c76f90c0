// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/common/group_memory.h"

#include <algorithm>

namespace gneiss::server {
namespace {

// Indexes, timers and the responses that list everything each hold a copy.
constexpr std::size_t kCopiesOfName = 4;
// Members leave hash tables and holes in the heap behind. Measured.
constexpr std::size_t kJoinedGroupBytes = 1000;
// A group of n members is measured every n / 16 changes, or its rebalance would be quadratic.
constexpr std::size_t kMembersMeasuredPerChange = 16;

std::size_t ActivityBytes(const GroupActivity& activity) {
  std::size_t bytes = activity.events.capacity() * sizeof(GroupEvent) +
                      activity.clients.capacity() * sizeof(GroupClient);
  for (const GroupEvent& event : activity.events) {
    bytes += event.member_id.size() + event.detail.size();
  }
  for (const GroupClient& client : activity.clients) {
    bytes += client.member_id.size() + client.client_id.size();
  }
  for (const std::string& topic : activity.last_subscription)
    bytes += kGroupNodeBytes + topic.size();
  return bytes;
}

std::size_t SnapshotBytes(const GroupSnapshot& group) {
  std::size_t bytes = kJoinedGroupBytes;
  for (const MemberSnapshot& member : group.members) {
    bytes += kGroupMemberBytes + HeapBytes(member.identity) + member.client_id.size() +
             member.subscription.size() + member.assignment.size();
  }
  return bytes;
}

std::size_t SnapshotBytes(const ConsumerGroupSnapshot& group) {
  std::size_t bytes = kJoinedGroupBytes;
  for (const auto& [id, member] : group.members) {
    bytes += kGroupMemberBytes + HeapBytes(MemberIdentity{id, member.instance_id}) +
             member.client_id.size() + member.rack_id.value_or("").size() +
             member.topic_regex.size();
    for (const std::string& topic : member.topic_names) bytes += sizeof(std::string) + topic.size();
    if (member.classic) bytes += HeapBytes(member.classic->protocols);
  }
  for (const auto& [id, target] : group.targets) bytes += HeapBytes(target);
  for (const auto& [id, current] : group.assignments) {
    for (const auto& [topic, partitions] : current.assigned)
      bytes += kGroupNodeBytes * (1 + partitions.size());
  }
  return bytes;
}

}  // namespace

std::size_t HeapBytes(const MemberIdentity& identity) {
  return kCopiesOfName * (identity.member_id.size() + identity.instance_id.value_or("").size());
}

std::size_t HeapBytes(const std::vector<GroupProtocol>& protocols) {
  std::size_t bytes = 0;
  for (const GroupProtocol& one : protocols) {
    bytes += 2 * (kGroupNodeBytes + one.name.size()) + one.metadata.size();
  }
  return bytes;
}

// The group has an index of them, too.
std::size_t HeapBytes(const TopicNames& names) {
  std::size_t bytes = 0;
  for (const std::string& name : names) bytes += 2 * (kGroupNodeBytes + name.size());
  return bytes;
}

std::size_t HeapBytes(const PartitionsByTopic& partitions) {
  std::size_t bytes = 0;
  for (const auto& [topic, indexes] : partitions) {
    bytes += kGroupNodeBytes + indexes.size() * sizeof(std::int32_t);
  }
  return bytes;
}

void MeasureGroup(GroupEntry& group) {
  const GroupSummary summary = group.state->Summary();
  const std::size_t members = summary.members;
  group.peak_members = std::max(group.peak_members, static_cast<std::uint32_t>(members));
  const bool has_shrunk = members + members / kMembersMeasuredPerChange < group.measured_members;
  const bool is_due =
      ++group.unmeasured_changes * kMembersMeasuredPerChange >= group.measured_members;
  if (!is_due && !has_shrunk) return;
  group.unmeasured_changes = 0;
  group.measured_members = static_cast<std::uint32_t>(members);
  group.members_charge.Set(group.state->MemberBytes());
  group.charge.Set(sizeof group + kGroupNodeBytes + kCopiesOfName * group.name.size() +
                   group.state->OwnBytes() + ActivityBytes(group.activity) +
                   (summary.epoch > 0 ? kJoinedGroupBytes : 0));
}

std::size_t ReplayedBytes(const ReplayedGroups& groups) {
  std::size_t bytes = 0;
  for (const auto& [name, group] : groups) {
    bytes += sizeof group + sizeof(GroupEntry) + kGroupNodeBytes + kCopiesOfName * name.size();
    if (group.snapshot) bytes += SnapshotBytes(*group.snapshot);
    if (group.consumer) bytes += SnapshotBytes(*group.consumer);
    for (const auto& [key, value] : group.raw_records)
      bytes += 2 * kGroupNodeBytes + key.size() + value.size();
  }
  return bytes;
}

bool AdmitJoin(const GroupTable& groups, const std::string& name, const MemberIdentity& member) {
  const GroupEntry* const group = groups.Find(name);
  if (group == nullptr) {
    return AdmitState(StateKind::kGroups, StateGrowth::kNewEntry, name) &&
           AdmitState(StateKind::kMembers, StateGrowth::kNewEntry, name);
  }
  if (FailoverStateBytes() < StateBytesMax() || group->state->HasMember(member)) return true;
  const bool replaces = group->state->Summary().members < group->peak_members;
  return AdmitState(StateKind::kMembers,
                    replaces ? StateGrowth::kReplacedMember : StateGrowth::kExistingGroup, name);
}

}  // namespace gneiss::server
