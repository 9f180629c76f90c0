// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/elect_leaders.h"

#include <cstdint>
#include <utility>

#include "server/cluster/controller/controller.h"
#include "server/handlers/common/answer_bound.h"
#include "server/handlers/common/change_log.h"
#include "server/handlers/common/from_client.h"
#include "server/handlers/common/loop_share.h"
#include "server/handlers/common/unauthorized.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/api_server.h"

namespace gneiss::server {
namespace {

using protocol::ElectLeadersRequest;
using protocol::ElectLeadersResponse;

ElectLeadersResponse Refused(const ElectLeadersRequest& request, std::int16_t version) {
  ElectLeadersResponse response;
  if (version >= 1) response.error_code = ToWire(protocol::ErrorCode::kClusterAuthorizationFailed);
  if (!request.topic_partitions) return response;
  for (const auto& topic : *request.topic_partitions) {
    auto& answer = response.replica_election_results.emplace_back();
    answer.topic = topic.topic;
    for (const std::int32_t partition : topic.partitions) {
      auto& result = answer.partition_result.emplace_back(
          UnauthorizedForCluster<ElectLeadersResponse::PartitionResult>());
      result.partition_id = partition;
    }
  }
  return response;
}

}  // namespace

boost::asio::awaitable<ElectLeadersHandler::Response> ElectLeadersHandler::Handle(
    RequestContext& ctx, Request request) {
  if (request.topic_partitions) {
    AnswerBound bound(ctx);
    for (const auto& topic : *request.topic_partitions) {
      if (!bound.AddTopic(topic.partitions.size())) co_return Response();
    }
  } else {
    LoopShare share(ctx);
    if (!share.Take(ctx.server().metadata().image()->topics().size())) co_return Response();
  }
  if (!AccessOf(ctx).MayCluster(AclOperation::kAlter)) {
    co_return Refused(request, ctx.version());
  }
  const ControllerRequest who = FromClient(ctx);
  Response response = co_await ctx.server().controller().Submit<Response>(who, request);
  if (ctx.version() == 0) response.error_code = 0;  // it has only those of the partitions
  LogChanges(ctx, request, response);
  co_return response;
}

}  // namespace gneiss::server
