// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>

#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/list_partition_reassignments.h"
#include "server/cluster/controller/replica_placement.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// Starts the reassignment to a valid target; without a target, cancels the one in progress.
using ReassignOne = std::function<std::optional<Refusal>(const TopicImage&, PartitionId,
                                                         const std::optional<ReplicaList>& target)>;

// Checks an AlterPartitionReassignments request and calls `reassign` for each valid partition.
// A single node needs none: the only assignment that the checks let through is the present one.
// Threads: any.
protocol::AlterPartitionReassignmentsResponse AnswerAlterReassignments(
    const MetadataImage& image, const PlanContext& context,
    const protocol::AlterPartitionReassignmentsRequest& request,
    const ReassignOne& reassign = nullptr);

// Those that are under way among what is asked for.
protocol::ListPartitionReassignmentsResponse AnswerListReassignments(
    const MetadataImage& image, const protocol::ListPartitionReassignmentsRequest& request);

}  // namespace gneiss::server
