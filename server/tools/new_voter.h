// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/messages/add_raft_voter.h"
#include "server/tools/cluster.h"

namespace gneiss::tools {

// The request that adds the controller with these settings to the quorum. Reads the directory id
// from its metadata directory, which may be Gneiss's or Kafka's. Throws Failure or Exit.
protocol::AddRaftVoterRequest ReadNewVoter(const Settings& controller);

}  // namespace gneiss::tools
