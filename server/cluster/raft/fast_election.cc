// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/fast_election.h"

#include <algorithm>
#include <utility>

namespace gneiss::server {
namespace {

// All in fast ticks.
constexpr int kElectionTurn = 3;
constexpr int kReconnectGraceTicks = 4;  // a live leader closes idle connections too
constexpr int kVoteGrace = 10;           // for an election that is under way

int TurnsBefore(const RaftReplica& replica, const RaftPeers& peers) {
  return static_cast<int>(
      std::ranges::count_if(replica.membership().members, [&](const RaftMember& member) {
        const RaftLinkState* const link = peers.LinkTo(RaftIdOf(member));
        return member.is_voter && member.node_id < NodeIdOf(replica.node().id()) &&
               link != nullptr && link->is_connected;
      }));
}

}  // namespace

void FastElection::FastTick(RaftReplica* replica, const RaftPeers& peers) {
  --fast_ticks_left_;
  if (replica == nullptr || !replica->is_voter()) return;
  RaftNode& node = replica->node();
  const std::uint64_t term_before = std::exchange(term_, node.term());
  int grace = 0;
  if (node.leader() != 0) {
    const RaftLinkState* const link = node.is_leader() ? nullptr : peers.LinkTo(node.leader());
    if (link == nullptr || (!link->is_refusing && !link->closed_at)) {
      fast_ticks_left_ = leaderless_ticks_ = 0;
      return;
    }
    if (!link->is_refusing) grace = kReconnectGraceTicks;
  } else if (term_before != 0 && term_before != term_) {
    leaderless_ticks_ = -kVoteGrace;
  }
  const int waited = leaderless_ticks_++ - grace;
  if (waited < 0) return;
  if (node.leader() != 0) node.ExpireLease();
  // The first turn comes one tick late, so that the others' leases have expired too.
  const int round = static_cast<int>(CountRaftVoters(replica->membership())) * kElectionTurn;
  if (waited % round == TurnsBefore(*replica, peers) * kElectionTurn + 1) node.Campaign();
}

}  // namespace gneiss::server
