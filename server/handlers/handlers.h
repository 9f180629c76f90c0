// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/handlers/add_offsets_to_txn.h"
#include "server/handlers/add_partitions_to_txn.h"
#include "server/handlers/add_raft_voter.h"
#include "server/handlers/alter_client_quotas.h"
#include "server/handlers/alter_configs.h"
#include "server/handlers/alter_partition_reassignments.h"
#include "server/handlers/alter_replica_log_dirs.h"
#include "server/handlers/alter_share_group_offsets.h"
#include "server/handlers/alter_user_scram_credentials.h"
#include "server/handlers/api_versions.h"
#include "server/handlers/backup.h"
#include "server/handlers/broker_envelope.h"
#include "server/handlers/check_replica.h"
#include "server/handlers/common/stays_local.h"
#include "server/handlers/consumer_group_describe.h"
#include "server/handlers/consumer_group_heartbeat.h"
#include "server/handlers/create_acls.h"
#include "server/handlers/create_delegation_token.h"
#include "server/handlers/create_partitions.h"
#include "server/handlers/create_topics.h"
#include "server/handlers/delete_acls.h"
#include "server/handlers/delete_groups.h"
#include "server/handlers/delete_records.h"
#include "server/handlers/delete_share_group_offsets.h"
#include "server/handlers/delete_topics.h"
#include "server/handlers/describe_acls.h"
#include "server/handlers/describe_client_quotas.h"
#include "server/handlers/describe_cluster.h"
#include "server/handlers/describe_configs.h"
#include "server/handlers/describe_delegation_token.h"
#include "server/handlers/describe_groups.h"
#include "server/handlers/describe_log_dirs.h"
#include "server/handlers/describe_producers.h"
#include "server/handlers/describe_quorum.h"
#include "server/handlers/describe_share_group_offsets.h"
#include "server/handlers/describe_topic_partitions.h"
#include "server/handlers/describe_transactions.h"
#include "server/handlers/describe_user_scram_credentials.h"
#include "server/handlers/elect_leaders.h"
#include "server/handlers/end_txn.h"
#include "server/handlers/expire_delegation_token.h"
#include "server/handlers/fetch.h"
#include "server/handlers/fetch_write_batches.h"
#include "server/handlers/find_coordinator.h"
#include "server/handlers/find_key.h"
#include "server/handlers/get_telemetry_subscriptions.h"
#include "server/handlers/heartbeat.h"
#include "server/handlers/incremental_alter_configs.h"
#include "server/handlers/init_producer_id.h"
#include "server/handlers/join_group.h"
#include "server/handlers/leave_group.h"
#include "server/handlers/list_config_resources.h"
#include "server/handlers/list_damaged_replicas.h"
#include "server/handlers/list_groups.h"
#include "server/handlers/list_offsets.h"
#include "server/handlers/list_partition_reassignments.h"
#include "server/handlers/list_transactions.h"
#include "server/handlers/list_waiting_records.h"
#include "server/handlers/metadata.h"
#include "server/handlers/offset_commit.h"
#include "server/handlers/offset_delete.h"
#include "server/handlers/offset_fetch.h"
#include "server/handlers/offset_for_leader_epoch.h"
#include "server/handlers/produce.h"
#include "server/handlers/push_telemetry.h"
#include "server/handlers/read_history.h"
#include "server/handlers/remove_raft_voter.h"
#include "server/handlers/renew_delegation_token.h"
#include "server/handlers/sasl_authenticate.h"
#include "server/handlers/sasl_handshake.h"
#include "server/handlers/share_acknowledge.h"
#include "server/handlers/share_fetch.h"
#include "server/handlers/share_group_describe.h"
#include "server/handlers/share_group_heartbeat.h"
#include "server/handlers/share_group_state.h"
#include "server/handlers/streams_group_describe.h"
#include "server/handlers/streams_group_heartbeat.h"
#include "server/handlers/streams_group_topology_description_update.h"
#include "server/handlers/sync_group.h"
#include "server/handlers/sync_schemas.h"
#include "server/handlers/txn_offset_commit.h"
#include "server/handlers/unregister_broker.h"
#include "server/handlers/unregister_controller.h"
#include "server/handlers/update_features.h"
#include "server/handlers/write_txn_markers.h"
#include "server/net/dispatch/handler_list.h"

namespace gneiss::server {

// What this broker speaks, by rising key. Dispatch, ApiVersions and docs/protocol-support.md all
// derive from this list; serving one more API is one more line here.
// clang-format off
using Handlers = HandlerList<
    ProduceHandler,
    FetchHandler,
    ListOffsetsHandler,
    MetadataHandler,
    OffsetCommitHandler,
    OffsetFetchHandler,
    FindCoordinatorHandler,
    StaysLocal<JoinGroupHandler>,
    HeartbeatHandler,
    LeaveGroupHandler,
    SyncGroupHandler,
    StaysLocal<DescribeGroupsHandler>,
    StaysLocal<ListGroupsHandler>,
    SaslHandshakeHandler,
    ApiVersionsHandler,
    CreateTopicsHandler,
    DeleteTopicsHandler,
    DeleteRecordsHandler,
    InitProducerIdHandler,
    OffsetForLeaderEpochHandler,
    AddPartitionsToTxnHandler,
    AddOffsetsToTxnHandler,
    EndTxnHandler,
    StaysLocal<WriteTxnMarkersHandler>,
    TxnOffsetCommitHandler,
    StaysLocal<DescribeAclsHandler>,
    StaysLocal<CreateAclsHandler>,
    StaysLocal<DeleteAclsHandler>,
    DescribeConfigsHandler,
    AlterConfigsHandler,
    StaysLocal<AlterReplicaLogDirsHandler>,
    StaysLocal<DescribeLogDirsHandler>,
    SaslAuthenticateHandler,
    CreatePartitionsHandler,
    StaysLocal<CreateDelegationTokenHandler>,
    StaysLocal<RenewDelegationTokenHandler>,
    StaysLocal<ExpireDelegationTokenHandler>,
    StaysLocal<DescribeDelegationTokenHandler>,
    StaysLocal<DeleteGroupsHandler>,
    StaysLocal<ElectLeadersHandler>,
    IncrementalAlterConfigsHandler,
    StaysLocal<AlterPartitionReassignmentsHandler>,
    StaysLocal<ListPartitionReassignmentsHandler>,
    StaysLocal<OffsetDeleteHandler>,
    StaysLocal<DescribeClientQuotasHandler>,
    StaysLocal<AlterClientQuotasHandler>,
    StaysLocal<DescribeUserScramCredentialsHandler>,
    StaysLocal<AlterUserScramCredentialsHandler>,
    DescribeQuorumHandler,
    StaysLocal<UpdateFeaturesHandler>,
    BrokerEnvelopeHandler,
    DescribeClusterHandler,
    StaysLocal<DescribeProducersHandler>,
    StaysLocal<UnregisterBrokerHandler>,
    StaysLocal<DescribeTransactionsHandler>,
    StaysLocal<ListTransactionsHandler>,
    StaysLocal<ConsumerGroupHeartbeatHandler>,
    StaysLocal<ConsumerGroupDescribeHandler>,
    GetTelemetrySubscriptionsHandler,
    PushTelemetryHandler,
    ListConfigResourcesHandler,
    DescribeTopicPartitionsHandler,
    StaysLocal<ShareGroupHeartbeatHandler>,
    StaysLocal<ShareGroupDescribeHandler>,
    ShareFetchHandler,
    ShareAcknowledgeHandler,
    AddRaftVoterHandler,
    RemoveRaftVoterHandler,
    InitializeShareGroupStateHandler,
    ReadShareGroupStateHandler,
    WriteShareGroupStateHandler,
    DeleteShareGroupStateHandler,
    ReadShareGroupStateSummaryHandler,
    StaysLocal<StreamsGroupHeartbeatHandler>,
    StaysLocal<StreamsGroupDescribeHandler>,
    StaysLocal<DescribeShareGroupOffsetsHandler>,
    StaysLocal<AlterShareGroupOffsetsHandler>,
    StaysLocal<DeleteShareGroupOffsetsHandler>,
    StreamsGroupTopologyDescriptionUpdateHandler,
    UnregisterControllerHandler,
    FetchWriteBatchesHandler,
    FindKeyHandler,
    SyncSchemasHandler,
    ListDamagedReplicasHandler,
    CheckReplicaHandler,
    BackupHandler,
    ListWaitingRecordsHandler,
    ReadHistoryHandler
>;
// clang-format on

}  // namespace gneiss::server
