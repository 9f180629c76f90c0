// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string>

#include "protocol/messages/add_raft_voter.h"
#include "protocol/messages/alter_client_quotas.h"
#include "protocol/messages/alter_configs.h"
#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/alter_replica_log_dirs.h"
#include "protocol/messages/alter_share_group_offsets.h"
#include "protocol/messages/create_partitions.h"
#include "protocol/messages/delete_groups.h"
#include "protocol/messages/delete_records.h"
#include "protocol/messages/delete_share_group_offsets.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/elect_leaders.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/offset_delete.h"
#include "protocol/messages/remove_raft_voter.h"
#include "protocol/messages/unregister_broker.h"
#include "protocol/messages/unregister_controller.h"
#include "protocol/messages/update_features.h"
#include "server/coordinator/group/protocol/group_api.h"
#include "server/net/dispatch/request_context.h"

// The audit log's lines for requests that delete or reconfigure something (docs/security.md). There
// is one for each resource that has changed, or may have because the request timed out.
namespace gneiss::server {

void LogChanges(const RequestContext& ctx, const protocol::DeleteTopicsRequest& request,
                const protocol::DeleteTopicsResponse& response);
void LogChanges(const RequestContext& ctx, const protocol::DeleteRecordsRequest& request,
                const protocol::DeleteRecordsResponse& response);
void LogChanges(const RequestContext& ctx, const protocol::CreatePartitionsRequest& request,
                const protocol::CreatePartitionsResponse& response);
void LogChanges(const RequestContext& ctx, const protocol::DeleteGroupsRequest& request,
                const protocol::DeleteGroupsResponse& response);
void LogChanges(const RequestContext& ctx, const protocol::OffsetDeleteRequest& request,
                const protocol::OffsetDeleteResponse& response);
void LogChanges(const RequestContext& ctx, const protocol::AlterShareGroupOffsetsRequest& request,
                const protocol::AlterShareGroupOffsetsResponse& response);
void LogChanges(const RequestContext& ctx, const protocol::DeleteShareGroupOffsetsRequest& request,
                const protocol::DeleteShareGroupOffsetsResponse& response);
void LogChanges(const RequestContext& ctx, const protocol::AlterClientQuotasRequest& request,
                const protocol::AlterClientQuotasResponse& response);
void LogChanges(const RequestContext& ctx,
                const protocol::AlterPartitionReassignmentsRequest& request,
                const protocol::AlterPartitionReassignmentsResponse& response);
void LogChanges(const RequestContext& ctx, const protocol::AlterReplicaLogDirsRequest& request,
                const protocol::AlterReplicaLogDirsResponse& response);
void LogChanges(const RequestContext& ctx, const protocol::ElectLeadersRequest& request,
                const protocol::ElectLeadersResponse& response);
void LogChanges(const RequestContext& ctx, const protocol::UpdateFeaturesRequest& request,
                const protocol::UpdateFeaturesResponse& response);
void LogChanges(const RequestContext& ctx, const protocol::UnregisterBrokerRequest& request,
                const protocol::UnregisterBrokerResponse& response);
void LogChanges(const RequestContext& ctx, const protocol::UnregisterControllerRequest& request,
                const protocol::UnregisterControllerResponse& response);
void LogChanges(const RequestContext& ctx, const protocol::AddRaftVoterRequest& request,
                const protocol::AddRaftVoterResponse& response);
void LogChanges(const RequestContext& ctx, const protocol::RemoveRaftVoterRequest& request,
                const protocol::RemoveRaftVoterResponse& response);
void LogChanges(const RequestContext& ctx, const protocol::AlterConfigsRequest& request,
                const protocol::AlterConfigsResponse& response);
void LogChanges(const RequestContext& ctx, const protocol::IncrementalAlterConfigsRequest& request,
                const protocol::IncrementalAlterConfigsResponse& response);

// An offset reset is a commit without a member, but so is each commit of a consumer that uses
// assign(). Returns the offsets as text, or nothing if the commit continues its connection's last.
std::string DescribeOffsetReset(RequestContext& ctx, const std::string& group,
                                std::span<const CommitItem> items);

}  // namespace gneiss::server
