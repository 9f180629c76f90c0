// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/streams/streams_members.h"

#include <algorithm>
#include <utility>

namespace gneiss::server {
namespace {

// A task that the member loses altogether counts in any role: it may have missed a change of role.
bool AwaitsRevocation(const StreamsAssignment& current, const std::optional<TaskRoles>& owned) {
  return std::ranges::any_of(current.pending_revocation, [&](const auto& entry) {
    if (!owned) return true;
    const auto& [task, role] = entry;
    return current.assigned.contains(task) ? HasTask(*owned, task, role) : owned->contains(task);
  });
}

// A standby that is to become active stays a standby until the task is free.
void RevokeUnwantedTasks(const TaskRoles& target, StreamsAssignment& next) {
  for (const auto& [task, role] : std::exchange(next.assigned, {})) {
    const auto wanted = target.find(task);
    if (wanted == target.end()) {
      next.pending_revocation[task] = role;
    } else if (wanted->second == TaskRole::kActive) {
      next.assigned[task] = role;
    } else {
      next.assigned[task] = wanted->second;
      if (role == TaskRole::kActive) next.pending_revocation[task] = role;
    }
  }
}

}  // namespace

void StreamsAssignment::CompleteRevocation() {
  for (const auto& [task, role] : pending_revocation) {
    if (role == TaskRole::kActive) active_since.erase(task);
  }
  pending_revocation.clear();
  state = StreamsMemberState::kStable;
}

const StreamsMember* StreamsMembers::Find(const std::string& id) const {
  const auto found = members_.find(id);
  return found == members_.end() ? nullptr : &found->second;
}

const StreamsMember* StreamsMembers::FindStatic(const std::string& instance_id) const {
  const auto found = by_instance_.find(instance_id);
  return found == by_instance_.end() ? nullptr : Find(found->second);
}

StreamsMember& StreamsMembers::Add(StreamsMember member) {
  StreamsMember& added = members_[member.id];
  added = std::move(member);
  Index(added);
  return added;
}

StreamsMember StreamsMembers::Remove(const std::string& id) {
  auto removed = members_.extract(id);
  Unindex(removed.mapped());
  return std::move(removed.mapped());
}

void StreamsMembers::SetMetadata(StreamsMember& member, StreamsMemberMetadata metadata) {
  Unindex(member);
  member.metadata = std::move(metadata);
  Index(member);
}

void StreamsMembers::SetCurrent(StreamsMember& member, StreamsAssignment current) {
  Unindex(member);
  member.current = std::move(current);
  Index(member);
}

StreamsAssignment StreamsMembers::NextAssignment(const StreamsMember& member,
                                                 std::int32_t target_epoch,
                                                 const std::optional<TaskRoles>& owned) const {
  StreamsAssignment next = member.current;
  if (AwaitsRevocation(next, owned)) return next;
  next.CompleteRevocation();
  RevokeUnwantedTasks(member.target, next);
  next.previous_member_epoch = next.member_epoch;
  if (AwaitsRevocation(next, owned)) {
    // As in Kafka, a revocation that follows another one gets an epoch of its own.
    if (!member.current.pending_revocation.empty() && next.member_epoch < target_epoch) {
      ++next.member_epoch;
    }
    next.state = StreamsMemberState::kUnrevokedTasks;
    return next;
  }
  next.CompleteRevocation();
  next.member_epoch = target_epoch;
  for (const auto& [task, role] : member.target) {
    if (HasTask(next.assigned, task, role)) continue;
    if (!IsFree(task, role, member)) {
      next.state = StreamsMemberState::kUnreleasedTasks;
      continue;
    }
    next.assigned[task] = role;
    if (role == TaskRole::kActive) next.active_since[task] = target_epoch;
  }
  return next;
}

// The members of a process share a state directory, so only one of them may hold a task.
bool StreamsMembers::IsFree(const TaskId& task, TaskRole role, const StreamsMember& taker) const {
  const auto holders = holders_.find(task);
  if (holders == holders_.end()) return true;
  return std::ranges::none_of(holders->second, [&](const std::string& id) {
    // As in Kafka, a member gets back a task that it has just revoked one heartbeat later.
    if (id == taker.id) return taker.current.pending_revocation.contains(task);
    const StreamsMember& holder = members_.at(id);
    return holder.metadata.process_id == taker.metadata.process_id ||
           (role == TaskRole::kActive && holder.current.active_since.contains(task));
  });
}

void StreamsMembers::Index(const StreamsMember& member) {
  if (member.metadata.instance_id) by_instance_[*member.metadata.instance_id] = member.id;
  for (const TaskRoles* tasks : {&member.current.assigned, &member.current.pending_revocation}) {
    for (const auto& [task, role] : *tasks) holders_[task].insert(member.id);
  }
}

void StreamsMembers::Unindex(const StreamsMember& member) {
  if (member.metadata.instance_id) by_instance_.erase(*member.metadata.instance_id);
  for (const TaskRoles* tasks : {&member.current.assigned, &member.current.pending_revocation}) {
    for (const auto& [task, role] : *tasks) {
      std::set<std::string>& holders = holders_[task];
      holders.erase(member.id);
      if (holders.empty()) holders_.erase(task);
    }
  }
}

}  // namespace gneiss::server
