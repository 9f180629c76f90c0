// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "server/tools/topic_calls.h"

namespace gneiss::tools {

// The input of the plans and checks of `gneiss cluster`.

using health::BrokerState;
using health::ClusterState;
using health::ControllerQuorum;
using health::HasReplica;
using health::Liveness;
using health::NodeSet;
using health::PartitionState;
using health::Replicas;

// Both throw Failure, also if ACLs hide a topic. No `topics`: all.
ClusterState ReadClusterState(Cluster& cluster, const std::vector<std::string>& topics = {});
ControllerQuorum ReadControllerQuorum(Cluster& cluster);

// Enough for FindSoleReplicas, with fewer permissions, from older brokers, or from controllers.
// Asking controllers, it takes all members of an ISR to be up.
// If ACLs hide partitions, it is empty provided that the cluster confirms that none needs `broker`.
ClusterState ReadReplicasOn(Cluster& cluster, std::int32_t broker);

// Fills in `damaged` and `offline` for one broker. Only Gneiss 0.5.0 and later report them.
void ReadDamage(Cluster& cluster, std::int32_t broker,
                std::map<TopicPartition, PartitionState>& partitions);

// Without sizes and `adding`. Topics that no longer exist are left out.
std::map<TopicPartition, PartitionState> ReadPartitions(Cluster& cluster,
                                                        const std::vector<std::string>& topics);

}  // namespace gneiss::tools
