// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <vector>

#include "server/tools/cluster_state.h"

// Pure checks of a cluster's state.
namespace gneiss::tools {

using health::Findings;
using health::FindProblems;
using health::LivenessText;

// A line for each phrase, with the first few names.
std::string FindingsText(const Findings& findings, std::size_t names_max = 8);

// Partitions with no more replicas than min.insync.replicas survive no stop at all.
enum class Unreplicated { kProtect, kIgnore };
// What would be unavailable without all of `nodes`.
Findings FindStopObstacles(const ClusterState& state, const ControllerQuorum& quorum,
                           const NodeSet& nodes, Unreplicated unreplicated);

// The partitions whose committed records may be on no other broker.
Findings FindSoleReplicas(const ClusterState& state, std::int32_t broker);

// Whether cancelling its reassignment leaves the partition as available as it is. With unclean
// leader election enabled, a controller would even remove the last in-sync replica.
bool IsSafeToCancel(const PartitionState& partition);

}  // namespace gneiss::tools
