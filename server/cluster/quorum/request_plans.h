// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <type_traits>

#include "server/cluster/controller/acls_plan.h"
#include "server/cluster/controller/alter_configs_plan.h"
#include "server/cluster/controller/client_quotas_plan.h"
#include "server/cluster/controller/create_partitions_plan.h"
#include "server/cluster/controller/create_topics_plan.h"
#include "server/cluster/controller/delegation_tokens_plan.h"
#include "server/cluster/controller/delete_topics_plan.h"
#include "server/cluster/controller/reassignments.h"
#include "server/cluster/controller/replication/controller_plans.h"
#include "server/cluster/controller/replication/partition_plans.h"
#include "server/cluster/controller/scram_credentials_plan.h"
#include "server/cluster/controller/update_features_plan.h"
#include "server/cluster/quorum/controller_term.h"

// Which plan serves which request on the active controller.

namespace gneiss::server {

template <class Request, class... Splittable>
inline constexpr Batching kSplitIfOneOf =
    (std::is_same_v<Request, Splittable> || ...) ? Batching::kSplittable : Batching::kAtomic;

// These change any number of partitions.
template <class Request>
inline constexpr Batching kBatchingOf =
    kSplitIfOneOf<Request, ReceivedHeartbeat, protocol::AlterPartitionRequest,
                  protocol::AlterPartitionReassignmentsRequest,
                  protocol::AssignReplicasToDirsRequest, protocol::BrokerRegistrationRequest,
                  protocol::ElectLeadersRequest, protocol::ReportLogEndsRequest,
                  protocol::UnregisterBrokerRequest>;

inline auto PlanRequest(ControllerTerm& term, const ControllerRequest&,
                        const ReceivedHeartbeat& heartbeat) {
  return term.PlanHeartbeat(heartbeat);
}

inline auto PlanRequest(ControllerTerm& term, const ControllerRequest&,
                        const protocol::BrokerRegistrationRequest& request) {
  return term.PlanRegistration(request);
}

inline auto PlanRequest(ControllerTerm& term, const ControllerRequest&,
                        const protocol::ReportLogEndsRequest& request) {
  return term.PlanLogEndReport(request);
}

// Even a rejection passes the log. A deposed controller might reject the retry of an ISR expansion
// that its successor has committed, and the leader would acknowledge records without that replica.
inline auto PlanRequest(ControllerTerm& term, const ControllerRequest& who,
                        const protocol::AlterPartitionRequest& request) {
  auto plan = PlanAlterPartition(term.image(), term.ContextOf(who), who.version, request);
  if (plan.records.empty()) plan.records.emplace_back(protocol::NoOpRecord());
  return plan;
}

inline auto PlanRequest(ControllerTerm& term, const ControllerRequest& who,
                        const protocol::CreateTopicsRequest& request) {
  return PlanCreateTopics(term.image(), term.ContextOf(who), request);
}

inline auto PlanRequest(ControllerTerm& term, const ControllerRequest& who,
                        const protocol::DeleteTopicsRequest& request) {
  return PlanDeleteTopics(term.image(), term.ContextOf(who), who.version, request);
}

inline auto PlanRequest(ControllerTerm& term, const ControllerRequest& who,
                        const protocol::CreatePartitionsRequest& request) {
  return PlanCreatePartitions(term.image(), term.ContextOf(who), request);
}

inline auto PlanRequest(ControllerTerm& term, const ControllerRequest& who,
                        const protocol::IncrementalAlterConfigsRequest& request) {
  return PlanIncrementalAlterConfigs(term.image(), term.ContextOf(who), request);
}

inline auto PlanRequest(ControllerTerm& term, const ControllerRequest& who,
                        const protocol::AlterConfigsRequest& request) {
  return PlanAlterConfigs(term.image(), term.ContextOf(who), request);
}

inline auto PlanRequest(ControllerTerm& term, const ControllerRequest&,
                        const protocol::AlterClientQuotasRequest& request) {
  return PlanAlterClientQuotas(term.image(), request);
}

inline auto PlanRequest(ControllerTerm& term, const ControllerRequest&,
                        const protocol::AlterUserScramCredentialsRequest& request) {
  return PlanAlterScramCredentials(term.image(), request, term.image().metadata_version());
}

inline auto PlanRequest(ControllerTerm& term, const ControllerRequest& who,
                        const protocol::CreateDelegationTokenRequest& request) {
  return PlanCreateDelegationToken(term.image(), term.config().delegation_tokens, PrincipalOf(who),
                                   request, term.clock().WallMs(), term.image().metadata_version());
}

inline auto PlanRequest(ControllerTerm& term, const ControllerRequest& who,
                        const protocol::RenewDelegationTokenRequest& request) {
  return PlanRenewDelegationToken(term.image(), term.config().delegation_tokens, PrincipalOf(who),
                                  request, term.clock().WallMs());
}

inline auto PlanRequest(ControllerTerm& term, const ControllerRequest& who,
                        const protocol::ExpireDelegationTokenRequest& request) {
  return PlanExpireDelegationToken(term.image(), term.config().delegation_tokens, PrincipalOf(who),
                                   request, term.clock().WallMs());
}

inline auto PlanRequest(ControllerTerm& term, const ControllerRequest&,
                        const protocol::CreateAclsRequest& request) {
  return PlanCreateAcls(term.image(), request, term.image().metadata_version());
}

inline auto PlanRequest(ControllerTerm& term, const ControllerRequest&,
                        const protocol::DeleteAclsRequest& request) {
  return PlanDeleteAcls(term.image(), request);
}

inline auto PlanRequest(ControllerTerm& term, const ControllerRequest& who,
                        const protocol::ElectLeadersRequest& request) {
  return PlanElectLeaders(term.image(), term.ContextOf(who), term.log_ends(), request);
}

inline auto PlanRequest(ControllerTerm& term, const ControllerRequest& who,
                        const protocol::AlterPartitionReassignmentsRequest& request) {
  return PlanAlterReassignments(term.image(), term.ContextOf(who), request);
}

inline auto PlanRequest(ControllerTerm& term, const ControllerRequest&,
                        const protocol::ListPartitionReassignmentsRequest& request) {
  return Plan<protocol::ListPartitionReassignmentsResponse>{
      .records = {}, .response = AnswerListReassignments(term.image(), request)};
}

inline auto PlanRequest(ControllerTerm& term, const ControllerRequest& who,
                        const protocol::UpdateFeaturesRequest& request) {
  return PlanUpdateFeatures(term.image(), term.ContextOf(who), who.version, request);
}

inline auto PlanRequest(ControllerTerm& term, const ControllerRequest& who,
                        const protocol::UnregisterBrokerRequest& request) {
  return PlanUnregisterBroker(term.image(), term.ContextOf(who), request);
}

inline auto PlanRequest(ControllerTerm& term, const ControllerRequest& who,
                        const protocol::UnregisterControllerRequest& request) {
  return PlanUnregisterController(term.image(), term.ContextOf(who), request);
}

inline auto PlanRequest(ControllerTerm& term, const ControllerRequest& who,
                        const protocol::AssignReplicasToDirsRequest& request) {
  return PlanAssignReplicasToDirs(term.image(), term.ContextOf(who), request);
}

inline auto PlanRequest(ControllerTerm& term, const ControllerRequest&,
                        const protocol::AllocateProducerIdsRequest& request) {
  return PlanAllocateProducerIds(term.image(), request);
}

inline auto PlanRequest(ControllerTerm& term, const ControllerRequest&,
                        const protocol::ControllerRegistrationRequest& request) {
  return PlanControllerRegistration(term.image(), request);
}

}  // namespace gneiss::server
