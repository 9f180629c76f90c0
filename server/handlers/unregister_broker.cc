// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/unregister_broker.h"

#include "server/cluster/controller/controller.h"
#include "server/handlers/common/change_log.h"
#include "server/handlers/common/from_client.h"
#include "server/handlers/common/unauthorized.h"
#include "server/net/dispatch/api_server.h"

namespace gneiss::server {

boost::asio::awaitable<UnregisterBrokerHandler::Response> UnregisterBrokerHandler::Handle(
    RequestContext& ctx, Request request) {
  if (!AccessOf(ctx).MayCluster(AclOperation::kAlter)) {
    co_return UnauthorizedForCluster<Response>();
  }
  const ControllerRequest who = FromClient(ctx);
  Response response = co_await ctx.server().controller().Submit<Response>(who, request);
  LogChanges(ctx, request, response);
  co_return response;
}

}  // namespace gneiss::server
