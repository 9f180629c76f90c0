// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "server/cluster/raft/raft_peers.h"
#include "server/cluster/raft/raft_replica.h"

namespace gneiss::server {

// FastElection spares the election timeout where there evidently is no leader: after a start, or
// when the leader has closed its connection and takes no new one. The voters campaign in turns, by
// node id, to avoid split votes. A wrong guess is harmless: nothing rests on leases, and a pre-vote
// fails while a majority hears the leader.
// Threads: the voter's.
class FastElection {
 public:
  void Arm() { fast_ticks_left_ = kArmedFastTicks; }
  bool is_armed() const { return fast_ticks_left_ > 0; }
  // `replica` is null while unattached.
  void FastTick(RaftReplica* replica, const RaftPeers& peers);

 private:
  static constexpr int kArmedFastTicks = 75;

  int fast_ticks_left_ = 0;
  int leaderless_ticks_ = 0;
  std::uint64_t term_ = 0;
};

}  // namespace gneiss::server
