// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/alter_partition_reassignments.h"

#include "server/cluster/controller/controller.h"
#include "server/handlers/common/answer_bound.h"
#include "server/handlers/common/change_log.h"
#include "server/handlers/common/from_client.h"
#include "server/handlers/common/unauthorized.h"
#include "server/net/dispatch/api_server.h"

namespace gneiss::server {
namespace {

using protocol::AlterPartitionReassignmentsRequest;
using protocol::AlterPartitionReassignmentsResponse;

AlterPartitionReassignmentsResponse Refused(const AlterPartitionReassignmentsRequest& request) {
  AlterPartitionReassignmentsResponse response =
      UnauthorizedForCluster<AlterPartitionReassignmentsResponse>();
  for (const auto& topic : request.topics) {
    auto& answer = response.responses.emplace_back();
    answer.name = topic.name;
    for (const auto& partition : topic.partitions) {
      auto& result = answer.partitions.emplace_back(
          UnauthorizedForCluster<
              AlterPartitionReassignmentsResponse::ReassignablePartitionResponse>());
      result.partition_index = partition.partition_index;
    }
  }
  return response;
}

}  // namespace

boost::asio::awaitable<AlterPartitionReassignmentsHandler::Response>
AlterPartitionReassignmentsHandler::Handle(RequestContext& ctx, Request request) {
  AnswerBound bound(ctx);
  for (const auto& topic : request.topics) {
    if (!bound.AddTopic(topic.partitions.size())) co_return Response();
  }
  if (!AccessOf(ctx).MayCluster(AclOperation::kAlter)) {
    co_return Refused(request);
  }
  const ControllerRequest who = FromClient(ctx);
  Response response = co_await ctx.server().controller().Submit<Response>(who, request);
  LogChanges(ctx, request, response);
  co_return response;
}

}  // namespace gneiss::server
