// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/cluster/controller/reassignments.h"
#include "server/cluster/controller/replication/controller_plans.h"
#include "server/cluster/controller/replication/partition_plans.h"
#include "server/cluster/controller/request_plans.h"
#include "server/cluster/quorum/controller_term.h"

// The plans that only the active controller of a quorum has. The rest are in request_plans.h.

namespace gneiss::server {

inline Batching BatchingOf(ApiKey key) {
  switch (key) {
    case ApiKey::kAlterPartition:
    case ApiKey::kAlterPartitionReassignments:
    case ApiKey::kAssignReplicasToDirs:
    case ApiKey::kBrokerHeartbeat:
    case ApiKey::kBrokerRegistration:
    case ApiKey::kElectLeaders:
    case ApiKey::kReportLogEnds:
    case ApiKey::kUnregisterBroker:
      return Batching::kSplittable;  // they change any number of partitions
    default:
      return Batching::kAtomic;
  }
}

template <class Request>
auto PlanRequest(ControllerTerm& term, const ControllerRequest& who, const Request& request) {
  return PlanRequest({.image = term.image(),
                      .context = term.ContextOf(who),
                      .who = who,
                      .now = term.clock().WallMs(),
                      .metadata_version = term.image().metadata_version()},
                     request);
}

inline auto PlanRequest(ControllerTerm& term, const ControllerRequest& who,
                        const protocol::BrokerHeartbeatRequest& request) {
  return term.PlanHeartbeat({request, who.connection});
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
