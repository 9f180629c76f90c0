// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

#include "server/cluster/raft/raft_peers.h"

namespace gneiss::server {

// What a controller does next that is attached to no quorum.
//
// A bootstrap needs all initial voters. Each first makes one durable promise, to the set of their
// directory ids, and starts when all have promised the same. With a mere majority, or without the
// promise, one wiped disk could start a second cluster.
struct BootstrapStep {
  enum class Action : std::uint8_t {
    kWait,
    kConflict,  // needs an operator if it persists
    kPromise,
    kBootstrap,  // the promised quorum
    kJoin,       // a running quorum, as a learner
  };
  Action action = Action::kWait;
  std::string reason{};  // kWait, kConflict: a sentence for an operator
  Uuid quorum_id{};      // kPromise, kJoin
  std::string cluster_id{};
  RaftMembership membership{};  // kPromise
};

// Only responses count: they come from the addresses that this node was given.
BootstrapStep NextBootstrapStep(const RaftOptions& options, const RaftSender& self,
                                const RaftPeers& peers);

}  // namespace gneiss::server
