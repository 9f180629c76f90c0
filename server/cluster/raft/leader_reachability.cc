// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/leader_reachability.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <glog/logging.h>

namespace gneiss::server {
namespace {

constexpr int kUnreachableLeaderTicks = 7;  // longer than a link's backoff

std::optional<RaftId> FindBetterReachedVoter(const RaftReplica& replica, const RaftPeers& peers,
                                             std::uint64_t match_index_min) {
  std::vector<const RaftSender*> followers;
  for (const RaftMember& member : replica.membership().members) {
    const RaftId id = RaftIdOf(member);
    const RaftPeer* const peer = peers.Find(id);
    if (member.is_voter && peer != nullptr && peers.IsRecent(*peer))
      followers.push_back(&peer->sender);
  }
  const auto count_cut_off_from = [&](std::int32_t node_id) {
    return std::ranges::count_if(followers, [node_id](const RaftSender* follower) {
      return std::ranges::count(follower->unreachable_voters, node_id) > 0;
    });
  };
  std::optional<RaftId> best;
  std::pair fewest(count_cut_off_from(NodeIdOf(replica.node().id())), std::size_t{0});
  for (const RaftSender* const follower : followers) {
    const RaftId id = RaftIdOf(*follower);
    // The leader takes no writes while it waits for a successor to catch up.
    if (!peers.IsReachable(id) || replica.node().MatchIndexOf(id) < match_index_min) continue;
    const std::pair faults(count_cut_off_from(follower->node_id),
                           follower->unreachable_voters.size());
    const bool reaches_majority = 2 * faults.second < CountRaftVoters(replica.membership());
    if (!reaches_majority || faults >= fewest) continue;
    fewest = faults;
    best = id;
  }
  return best;
}

}  // namespace

void LeaderReachability::Tick(const RaftReplica* replica, const RaftPeers& peers) {
  const bool leads = replica != nullptr && replica->node().is_leader();
  const auto better =
      leads ? FindBetterReachedVoter(*replica, peers, index_at_last_tick_) : std::nullopt;
  if (leads) index_at_last_tick_ = replica->log().applied().index;
  ticks_with_better_voter_ = better ? ticks_with_better_voter_ + 1 : 0;
  successor_ = ticks_with_better_voter_ >= kUnreachableLeaderTicks ? better : std::nullopt;
  LOG_IF(WARNING, ticks_with_better_voter_ == kUnreachableLeaderTicks)
      << "quorum: transferring leadership, because other voters cannot connect to this node's "
         "controller listener to="
      << NodeIdOf(*better);
}

}  // namespace gneiss::server
