// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/consumer/consumer_group_members.h"

#include <utility>

namespace gneiss::server {

ConsumerGroupMember* ConsumerGroupMembers::Find(std::string_view member_id) {
  const auto found = members_.find(member_id);
  return found == members_.end() ? nullptr : &found->second;
}

const ConsumerGroupMember* ConsumerGroupMembers::Find(std::string_view member_id) const {
  const auto found = members_.find(member_id);
  return found == members_.end() ? nullptr : &found->second;
}

const ConsumerGroupMember* ConsumerGroupMembers::FindStatic(std::string_view instance_id) const {
  const auto found = by_instance_.find(instance_id);
  return found == by_instance_.end() ? nullptr : Find(found->second);
}

ConsumerGroupMember& ConsumerGroupMembers::FindOrAdd(const std::string& member_id) {
  ConsumerGroupMember& member = members_[member_id];
  member.id = member_id;
  return member;
}

void ConsumerGroupMembers::Remove(const std::string& member_id) {
  const auto found = members_.find(member_id);
  if (found == members_.end()) return;
  ConsumerGroupMember& member = found->second;
  SetAbout(member, {});
  SetCurrent(member, {});
  members_.erase(found);
}

void ConsumerGroupMembers::SetAbout(ConsumerGroupMember& member, ConsumerMember about) {
  NoteInstance(member, about);
  NoteClassic(member, about);
  // Added first: what stays the same is not looked up anew.
  about.topic_names = subscriptions_.Add(about.topic_names, about.topic_regex);
  subscriptions_.Remove(member.about.topic_names, member.about.topic_regex);
  member.about = std::move(about);
}

void ConsumerGroupMembers::NoteInstance(const ConsumerGroupMember& member,
                                        const ConsumerMember& about) {
  if (member.about.instance_id == about.instance_id) return;
  if (member.about.instance_id) {
    const auto former = by_instance_.find(*member.about.instance_id);
    if (former != by_instance_.end() && former->second == member.id) by_instance_.erase(former);
  }
  if (about.instance_id) by_instance_.insert_or_assign(*about.instance_id, member.id);
}

void ConsumerGroupMembers::NoteClassic(const ConsumerGroupMember& member,
                                       const ConsumerMember& about) {
  GroupMember* known = classic_.Find(member.id);
  const bool is_another = !about.classic || member.about.instance_id != about.instance_id;
  if (known != nullptr && is_another) {
    classic_.Remove(member.id);
    known = nullptr;
  }
  if (!about.classic) return;
  if (known == nullptr) {
    classic_.Add(GroupMember{.identity = {member.id, about.instance_id},
                             .protocols = about.classic->protocols});
  } else if (known->protocols != about.classic->protocols) {
    classic_.SetProtocols(*known, about.classic->protocols);
  }
}

void ConsumerGroupMembers::SetCurrent(ConsumerGroupMember& member,
                                      ConsumerMemberAssignment current) {
  Release(member, member.current.assigned);
  Release(member, member.current.pending_revocation);
  member.current = std::move(current);
  const bool is_short = Take(member, member.current.assigned);
  Take(member, member.current.pending_revocation);
  if (is_short && member.current.state == ConsumerMemberState::kStable) {
    member.current.state = ConsumerMemberState::kUnreleasedPartitions;
  }
}

void ConsumerGroupMembers::Release(const ConsumerGroupMember& member,
                                   const EpochsByTopic& partitions) {
  for (const auto& [topic, epochs] : partitions) {
    for (const auto& [partition, epoch] : epochs) {
      const auto holder = holders_.find({topic, partition});
      if (holder != holders_.end() && holder->second == member.id) holders_.erase(holder);
    }
  }
}

// Leaves out what somebody else holds; true if there is such.
bool ConsumerGroupMembers::Take(const ConsumerGroupMember& member, EpochsByTopic& partitions) {
  std::size_t left_out = 0;
  for (auto& [topic, epochs] : partitions) {
    left_out += std::erase_if(epochs, [&](const auto& partition) {
      const auto [holder, is_free] = holders_.try_emplace({topic, partition.first}, member.id);
      return !is_free && holder->second != member.id;
    });
  }
  std::erase_if(partitions, [](const auto& topic) { return topic.second.empty(); });
  return left_out > 0;
}

}  // namespace gneiss::server
