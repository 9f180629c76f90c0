// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/list_partition_reassignments.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// AlterPartitionReassignments on a single node: the only assignment that its checks let through is
// the present one, so there is never anything to move or to cancel.
// Threads: any.
protocol::AlterPartitionReassignmentsResponse AnswerAlterReassignments(
    const MetadataImage& image, const BrokerConfig& config,
    const protocol::AlterPartitionReassignmentsRequest& request);

// Those that are under way among what is asked for.
protocol::ListPartitionReassignmentsResponse AnswerListReassignments(
    const MetadataImage& image, const protocol::ListPartitionReassignmentsRequest& request);

}  // namespace gneiss::server
