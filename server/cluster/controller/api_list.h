// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>

#include "protocol/api_keys.h"
#include "protocol/messages/add_raft_voter.h"
#include "protocol/messages/allocate_producer_ids.h"
#include "protocol/messages/alter_client_quotas.h"
#include "protocol/messages/alter_configs.h"
#include "protocol/messages/alter_partition.h"
#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/alter_user_scram_credentials.h"
#include "protocol/messages/assign_replicas_to_dirs.h"
#include "protocol/messages/broker_heartbeat.h"
#include "protocol/messages/broker_registration.h"
#include "protocol/messages/controller_registration.h"
#include "protocol/messages/create_acls.h"
#include "protocol/messages/create_delegation_token.h"
#include "protocol/messages/create_partitions.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/delete_acls.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/describe_quorum.h"
#include "protocol/messages/elect_leaders.h"
#include "protocol/messages/expire_delegation_token.h"
#include "protocol/messages/gneiss/report_log_ends.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/list_partition_reassignments.h"
#include "protocol/messages/remove_raft_voter.h"
#include "protocol/messages/renew_delegation_token.h"
#include "protocol/messages/unregister_broker.h"
#include "protocol/messages/unregister_controller.h"
#include "protocol/messages/update_features.h"
#include "server/cluster/controller/controller.h"

// The requests that Controller::Submit takes. The three controllers, the controller listener and
// what an Envelope may carry all derive from these lists.

namespace gneiss::server {

// Whether a broker may forward a request again when its response was lost.
enum class Resend { kUnsafe, kSafe };

template <class RequestType, class ResponseType, Resend kResend = Resend::kUnsafe>
struct ControllerApi {
  using Request = RequestType;
  using Response = ResponseType;
  static constexpr ApiKey kKey = static_cast<ApiKey>(Request::kApiKey);
  static constexpr bool kIsIdempotent = kResend == Resend::kSafe;
};

template <class... Apis>
struct ControllerApiList {
  static constexpr std::array kKeys{Apis::kKey...};

  static constexpr bool Has(ApiKey key) { return ((key == Apis::kKey) || ...); }
  static constexpr bool IsIdempotent(ApiKey key) {
    return ((key == Apis::kKey && Apis::kIsIdempotent) || ...);
  }

  // Calls `visit(request, response)` with the messages of `call`, if its API is in this list.
  template <class Visitor>
  static void Visit(const ControllerCall& call, Visitor visit) {
    ((call.key() == Apis::kKey ? visit(*static_cast<const typename Apis::Request*>(call.request_),
                                       *static_cast<typename Apis::Response*>(call.response_))
                               : void()),
     ...);
  }
};

// From clients, and from the broker itself. Every controller takes them.
using AdminApis = ControllerApiList<
    ControllerApi<protocol::CreateTopicsRequest, protocol::CreateTopicsResponse>,
    ControllerApi<protocol::DeleteTopicsRequest, protocol::DeleteTopicsResponse>,
    ControllerApi<protocol::CreateAclsRequest, protocol::CreateAclsResponse, Resend::kSafe>,
    ControllerApi<protocol::DeleteAclsRequest, protocol::DeleteAclsResponse>,
    ControllerApi<protocol::AlterConfigsRequest, protocol::AlterConfigsResponse, Resend::kSafe>,
    ControllerApi<protocol::CreatePartitionsRequest, protocol::CreatePartitionsResponse>,
    ControllerApi<protocol::CreateDelegationTokenRequest, protocol::CreateDelegationTokenResponse>,
    ControllerApi<protocol::RenewDelegationTokenRequest, protocol::RenewDelegationTokenResponse>,
    ControllerApi<protocol::ExpireDelegationTokenRequest, protocol::ExpireDelegationTokenResponse>,
    ControllerApi<protocol::ElectLeadersRequest, protocol::ElectLeadersResponse>,
    ControllerApi<protocol::IncrementalAlterConfigsRequest,
                  protocol::IncrementalAlterConfigsResponse, Resend::kSafe>,
    ControllerApi<protocol::AlterPartitionReassignmentsRequest,
                  protocol::AlterPartitionReassignmentsResponse, Resend::kSafe>,
    ControllerApi<protocol::ListPartitionReassignmentsRequest,
                  protocol::ListPartitionReassignmentsResponse, Resend::kSafe>,
    ControllerApi<protocol::AlterClientQuotasRequest, protocol::AlterClientQuotasResponse,
                  Resend::kSafe>,
    ControllerApi<protocol::AlterUserScramCredentialsRequest,
                  protocol::AlterUserScramCredentialsResponse>,
    ControllerApi<protocol::DescribeQuorumRequest, protocol::DescribeQuorumResponse, Resend::kSafe>,
    ControllerApi<protocol::UpdateFeaturesRequest, protocol::UpdateFeaturesResponse>,
    ControllerApi<protocol::UnregisterBrokerRequest, protocol::UnregisterBrokerResponse>,
    ControllerApi<protocol::AddRaftVoterRequest, protocol::AddRaftVoterResponse>,
    ControllerApi<protocol::RemoveRaftVoterRequest, protocol::RemoveRaftVoterResponse>,
    ControllerApi<protocol::UnregisterControllerRequest, protocol::UnregisterControllerResponse>>;

// From the nodes of a cluster, with CLUSTER_ACTION. Only a QuorumController takes them.
using NodeApis = ControllerApiList<
    ControllerApi<protocol::AlterPartitionRequest, protocol::AlterPartitionResponse>,
    ControllerApi<protocol::BrokerRegistrationRequest, protocol::BrokerRegistrationResponse>,
    ControllerApi<protocol::BrokerHeartbeatRequest, protocol::BrokerHeartbeatResponse>,
    ControllerApi<protocol::AllocateProducerIdsRequest, protocol::AllocateProducerIdsResponse>,
    ControllerApi<protocol::ControllerRegistrationRequest,
                  protocol::ControllerRegistrationResponse>,
    ControllerApi<protocol::AssignReplicasToDirsRequest, protocol::AssignReplicasToDirsResponse>,
    ControllerApi<protocol::ReportLogEndsRequest, protocol::ReportLogEndsResponse>>;

template <class Visitor>
void VisitControllerCall(const ControllerCall& call, Visitor visit) {
  AdminApis::Visit(call, visit);
  NodeApis::Visit(call, visit);
}

}  // namespace gneiss::server
