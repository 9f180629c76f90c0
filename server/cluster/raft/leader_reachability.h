// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>

#include "server/cluster/raft/raft_peers.h"
#include "server/cluster/raft/raft_replica.h"

namespace gneiss::server {

// LeaderReachability finds a successor for a leader to which other voters cannot connect. Raft's
// CheckQuorum misses that, since followers respond on the leader's own connections, but brokers
// could send it no heartbeats. Each transfer goes to a voter that more voters reach, so a lasting
// fault cannot make leadership circle.
// Threads: the voter's.
class LeaderReachability {
 public:
  // `replica` is null while unattached.
  void Tick(const RaftReplica* replica, const RaftPeers& peers);
  std::optional<RaftId> successor() const { return successor_; }

 private:
  std::uint64_t index_at_last_tick_ = 0;  // applied
  int ticks_with_better_voter_ = 0;
  std::optional<RaftId> successor_;
};

}  // namespace gneiss::server
