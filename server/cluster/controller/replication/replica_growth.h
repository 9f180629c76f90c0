// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "server/cluster/controller/plan.h"

namespace gneiss::server {

// Starts reassignments that add replicas to the internal topics, and to those without a stated
// replication factor, if there are brokers for them. Only some are in progress at a time.
// Threads: any.
std::vector<MetadataRecord> PlanReplicaGrowth(const MetadataImage& image,
                                              const PlanContext& context);

}  // namespace gneiss::server
