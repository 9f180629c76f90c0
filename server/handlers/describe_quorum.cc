// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/describe_quorum.h"

#include <utility>

#include "server/cluster/controller/controller.h"
#include "server/handlers/common/from_client.h"
#include "server/handlers/common/unauthorized.h"
#include "server/net/dispatch/api_server.h"

namespace gneiss::server {
namespace {

void DropFieldsOfVersion2(protocol::DescribeQuorumResponse& response) {
  response.nodes.clear();
  for (auto& topic : response.topics) {
    for (auto& partition : topic.partitions) {
      for (auto& voter : partition.current_voters) voter.replica_directory_id = {};
      for (auto& observer : partition.observers) observer.replica_directory_id = {};
    }
  }
}

}  // namespace

boost::asio::awaitable<DescribeQuorumHandler::Response> DescribeQuorumHandler::Handle(
    RequestContext& ctx, Request request) {
  if (!AccessOf(ctx).MayCluster(AclOperation::kDescribe)) {
    co_return UnauthorizedForCluster<Response>();
  }
  const ControllerRequest who = FromClient(ctx);
  Response response = co_await ctx.server().controller().Submit<Response>(who, std::move(request));
  if (ctx.version() < 2) DropFieldsOfVersion2(response);
  // A node without controller listeners of its own is found where this client found it.
  for (Response::Node& node : response.nodes) {
    if (!node.listeners.empty()) continue;
    const ConnectionInfo& connection = ctx.connection();
    node.listeners.push_back(
        {connection.listener, connection.advertised.host, connection.advertised.port});
  }
  co_return response;
}

}  // namespace gneiss::server
