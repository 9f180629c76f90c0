// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/membership.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace gneiss::server {

Result<RaftMembership> DecodeMembership(const SharedBytes& bytes) {
  GNEISS_ASSIGN_OR_RETURN(RaftMembership membership, DecodeRaftData<RaftMembership>(bytes));
  const auto is_valid = [&](const RaftMember& member) {
    return member.node_id >= 0 && FindRaftMember(membership, RaftIdOf(member)) == &member &&
           (!member.is_voter || FindRaftVoter(membership, member.node_id) == &member);
  };
  if (membership.members.size() > kRaftMembersMax || CountRaftVoters(membership) == 0 ||
      !std::ranges::all_of(membership.members, is_valid)) {
    return Fail(Errc::kMalformed, "invalid voter set");
  }
  return membership;
}

const RaftMember* FindRaftMember(const RaftMembership& membership, RaftId id) {
  const auto found = std::ranges::find(membership.members, id, RaftIdOf<RaftMember>);
  return found == membership.members.end() ? nullptr : &*found;
}

const RaftMember* FindRaftVoter(const RaftMembership& membership, std::int32_t node_id) {
  for (const RaftMember& member : membership.members) {
    if (member.is_voter && member.node_id == node_id) return &member;
  }
  return nullptr;
}

std::size_t CountRaftVoters(const RaftMembership& membership) {
  return static_cast<std::size_t>(std::ranges::count_if(membership.members, &RaftMember::is_voter));
}

bool IsListedVoter(const RaftOptions& options, std::int32_t node_id, const HostPort& address) {
  if (!options.voters.empty()) return options.voters.contains(BrokerId(node_id));
  return !options.joins_as_observer && std::ranges::count(options.bootstrap_servers, address) > 0;
}

RaftMembership WithMember(RaftMembership membership, const RaftMember& member) {
  membership = WithoutMember(std::move(membership), RaftIdOf(member));
  membership.members.insert(
      std::ranges::upper_bound(membership.members, member.node_id, {}, &RaftMember::node_id),
      member);
  if (member.is_voter && std::ranges::count(membership.voter_nodes, member.node_id) == 0) {
    membership.voter_nodes.push_back(member.node_id);
    std::erase(membership.removed_nodes, member.node_id);
  }
  return membership;
}

RaftMembership WithoutMember(RaftMembership membership, RaftId id) {
  std::erase_if(membership.members, [id](const RaftMember& m) { return RaftIdOf(m) == id; });
  return membership;
}

RaftMembership WithoutVote(RaftMembership membership, std::int32_t node_id) {
  for (RaftMember& member : membership.members) {
    if (member.node_id == node_id) member.is_voter = false;
  }
  std::erase(membership.voter_nodes, node_id);
  membership.removed_nodes.push_back(node_id);
  return membership;
}

std::optional<MemberChange> SingleChangeBetween(const RaftMembership& before,
                                                const RaftMembership& after) {
  using enum MemberChange::Type;
  std::vector<MemberChange> changes;
  for (const RaftMember& member : before.members) {
    const RaftId id = RaftIdOf(member);
    if (FindRaftMember(after, id) == nullptr) changes.push_back({kRemove, id});
  }
  for (const RaftMember& member : after.members) {
    const RaftMember* const old = FindRaftMember(before, RaftIdOf(member));
    if (old != nullptr && old->is_voter == member.is_voter) continue;
    changes.push_back({member.is_voter ? kAddVoter : kAddLearner, RaftIdOf(member)});
  }
  if (changes.size() > 1) return std::nullopt;
  return changes.empty() ? MemberChange() : changes.front();
}

}  // namespace gneiss::server
