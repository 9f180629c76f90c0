// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "protocol/base/result.h"
#include "protocol/messages/gneiss/raft_membership.h"
#include "server/cluster/raft/raft_codec.h"
#include "server/cluster/raft/raft_types.h"

namespace gneiss::server {

using protocol::RaftMembership;
using RaftMember = RaftMembership::Member;

inline constexpr std::size_t kRaftMembersMax = 32;  // voters and learners

template <class Node>
HostPort RaftAddressOf(const Node& node) {
  return {node.host, node.port};
}

// kMalformed unless the Raft ids are distinct, there is a voter, and no node has two votes.
Result<RaftMembership> DecodeMembership(const SharedBytes& bytes);

// Null if there is none.
const RaftMember* FindRaftMember(const RaftMembership& membership, RaftId id);
const RaftMember* FindRaftVoter(const RaftMembership& membership, std::int32_t node_id);
std::size_t CountRaftVoters(const RaftMembership& membership);

// Whether the settings name the node as a voter.
bool IsListedVoter(const RaftOptions& options, std::int32_t node_id, const HostPort& address);

// By the log, or else by `options` or the node's own wish, unless it was removed.
template <class Node>
bool ShouldVote(const RaftMembership& membership, const RaftOptions& options, const Node& node) {
  if (std::ranges::count(membership.voter_nodes, node.node_id) > 0) return true;
  if (std::ranges::count(membership.removed_nodes, node.node_id) > 0) return false;
  return node.auto_join || options.voters.contains(BrokerId(node.node_id));
}

// Adds the member, or replaces the one with its Raft id.
RaftMembership WithMember(RaftMembership membership, const RaftMember& member);
RaftMembership WithoutMember(RaftMembership membership, RaftId id);
// The node stays as a learner.
RaftMembership WithoutVote(RaftMembership membership, std::int32_t node_id);

struct MemberChange {
  // The library's ConfChangeType.
  enum class Type : std::uint8_t { kAddVoter = 0, kRemove = 1, kUpdate = 2, kAddLearner = 3 };
  Type type = Type::kUpdate;
  RaftId id = 0;
};

// Nothing if more than one member changes: the majorities of the two might not overlap.
std::optional<MemberChange> SingleChangeBetween(const RaftMembership& before,
                                                const RaftMembership& after);

}  // namespace gneiss::server
