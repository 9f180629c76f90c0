// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/standalone_responses.h"

#include <string>

#include "server/cluster/controller/api_list.h"
#include "server/cluster/controller/elections.h"
#include "server/cluster/controller/quorum_view.h"
#include "server/cluster/controller/reassignments.h"

namespace gneiss::server {
namespace {

struct StandaloneNode {
  const PlanInput& in;
  BrokerId id;
  std::string_view cluster_id;
};

void RespondAs(const StandaloneNode& node, const protocol::ElectLeadersRequest& request,
               protocol::ElectLeadersResponse& response) {
  response = AnswerElectLeaders(node.in.image, request);
}

void RespondAs(const StandaloneNode& node,
               const protocol::AlterPartitionReassignmentsRequest& request,
               protocol::AlterPartitionReassignmentsResponse& response) {
  response = AnswerAlterReassignments(node.in.image, node.in.context, request);
}

void RespondAs(const StandaloneNode& node,
               const protocol::ListPartitionReassignmentsRequest& request,
               protocol::ListPartitionReassignmentsResponse& response) {
  response = AnswerListReassignments(node.in.image, request);
}

void RespondAs(const StandaloneNode& node, const protocol::DescribeQuorumRequest& request,
               protocol::DescribeQuorumResponse& response) {
  response = DescribeQuorumOfOne(node.id, node.in.image, node.in.now, request);
}

// A node that forgot itself would serve nothing until its next start, and then be back.
void RespondAs(const StandaloneNode& node, const protocol::UnregisterBrokerRequest& request,
               protocol::UnregisterBrokerResponse& response) {
  if (request.broker_id == node.id.value()) {
    Refuse(response, {ErrorCode::kInvalidRequest, "The only broker cannot be unregistered."});
  } else {
    Refuse(response, {ErrorCode::kBrokerIdNotRegistered,
                      "There is no broker " + std::to_string(request.broker_id) + "."});
  }
}

void RespondAs(const StandaloneNode& node, const protocol::UnregisterControllerRequest& request,
               protocol::UnregisterControllerResponse& response) {
  if (request.controller_id == node.id.value()) {
    Refuse(response, {ErrorCode::kInvalidRequest, "The only controller cannot be unregistered."});
  } else {
    Refuse(response, {ErrorCode::kControllerIdNotRegistered,
                      "There is no controller " + std::to_string(request.controller_id) + "."});
  }
}

template <class Request>
Refusal RefusalOfVoterChange(const StandaloneNode& node, const Request& request,
                             const std::string& change) {
  if (request.cluster_id && *request.cluster_id != node.cluster_id) {
    return {ErrorCode::kInconsistentClusterId, "The cluster id does not match."};
  }
  bool is_complete = request.voter_id >= 0 && !request.voter_directory_id.IsZero();
  if constexpr (requires { request.listeners; }) is_complete &= !request.listeners.empty();
  if (!is_complete) return {ErrorCode::kInvalidRequest, "The voter is not described in full."};
  return {ErrorCode::kUnsupportedVersion,
          "No voter can be " + change + " a quorum whose kraft.version is 0."};
}

void RespondAs(const StandaloneNode& node, const protocol::AddRaftVoterRequest& request,
               protocol::AddRaftVoterResponse& response) {
  Refuse(response, RefusalOfVoterChange(node, request, "added to"));
}

void RespondAs(const StandaloneNode& node, const protocol::RemoveRaftVoterRequest& request,
               protocol::RemoveRaftVoterResponse& response) {
  Refuse(response, RefusalOfVoterChange(node, request, "removed from"));
}

}  // namespace

bool RespondStandalone(const PlanInput& in, std::string_view cluster_id,
                       const ControllerCall& call) {
  bool has_responded = false;
  AdminApis::Visit(call, [&](const auto& request, auto& response) {
    if constexpr (!requires { PlanRequest(in, request); }) {
      RespondAs({in, in.context.config.node_id, cluster_id}, request, response);
      has_responded = true;
    }
  });
  return has_responded;
}

}  // namespace gneiss::server
