// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/list_partition_reassignments.h"

#include <cstddef>
#include <cstdint>
#include <utility>

#include "server/cluster/controller/controller.h"
#include "server/handlers/common/answer_bound.h"
#include "server/handlers/common/from_client.h"
#include "server/handlers/common/unauthorized.h"
#include "server/net/dispatch/api_server.h"

namespace gneiss::server {
namespace {

using protocol::ListPartitionReassignmentsRequest;
using protocol::ListPartitionReassignmentsResponse;

// Kafka names what was asked for.
ListPartitionReassignmentsResponse Refused(const ListPartitionReassignmentsRequest& request) {
  ListPartitionReassignmentsResponse response =
      UnauthorizedForCluster<ListPartitionReassignmentsResponse>();
  if (!request.topics) return response;
  for (const auto& topic : *request.topics) {
    auto& answer = response.topics.emplace_back();
    answer.name = topic.name;
    for (const std::int32_t partition : topic.partition_indexes) {
      answer.partitions.emplace_back().partition_index = partition;
    }
  }
  return response;
}

}  // namespace

boost::asio::awaitable<ListPartitionReassignmentsHandler::Response>
ListPartitionReassignmentsHandler::Handle(RequestContext& ctx, Request request) {
  if (!AccessOf(ctx).MayCluster(AclOperation::kDescribe)) {
    AnswerBound bound(ctx);
    for (std::size_t i = 0; request.topics && i < request.topics->size(); ++i) {
      if (!bound.AddTopic((*request.topics)[i].partition_indexes.size())) co_return Response();
    }
    co_return Refused(request);
  }
  const ControllerRequest who = FromClient(ctx);
  co_return co_await ctx.server().controller().Submit<Response>(who, std::move(request));
}

}  // namespace gneiss::server
