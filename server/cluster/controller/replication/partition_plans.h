// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "protocol/messages/alter_partition.h"
#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/assign_replicas_to_dirs.h"
#include "server/cluster/controller/plan.h"
#include "server/cluster/controller/replication/partition_change.h"

// Changes of single partitions. Their records are independent, and may be split over batches.
// Threads: any.

namespace gneiss::server {

Plan<protocol::AlterPartitionResponse> PlanAlterPartition(
    const MetadataImage& image, const PlanContext& context, std::int16_t version,
    const protocol::AlterPartitionRequest& request);

Plan<protocol::AssignReplicasToDirsResponse> PlanAssignReplicasToDirs(
    const MetadataImage& image, const PlanContext& context,
    const protocol::AssignReplicasToDirsRequest& request);

Plan<protocol::AlterPartitionReassignmentsResponse> PlanAlterReassignments(
    const MetadataImage& image, const PlanContext& context,
    const protocol::AlterPartitionReassignmentsRequest& request);

// Makes `replicas` the target of the partition.
void StartReassignment(PartitionChange& change, const std::vector<BrokerId>& replicas);

}  // namespace gneiss::server
