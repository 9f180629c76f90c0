// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/tools/cluster_state.h"

namespace gneiss::tools {

// The leader, replicas and ISR of all partitions, from the active controller's metadata log:
// controllers do not serve Metadata. Needs ClusterAction. Throws Failure.
std::map<TopicPartition, PartitionState> ReadPartitionsFromLog(Cluster& controllers);

}  // namespace gneiss::tools
