// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "server/cluster/controller/plan.h"

namespace gneiss::server {

// The cluster-wide min.insync.replicas is what an operator has set, or else the highest value in
// any node's file, or else the default. Returns the records that make it so, which are none as long
// as a running node does not know the default. Threads: any.
std::vector<MetadataRecord> PlanClusterMinIsr(const MetadataImage& image,
                                              const PlanContext& context);

// The same for a new quorum, whose nodes have not registered yet.
std::vector<MetadataRecord> BootstrapMinIsr(const BrokerConfig& config, bool has_elr);

}  // namespace gneiss::server
