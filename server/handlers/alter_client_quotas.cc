// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/alter_client_quotas.h"

#include "server/cluster/controller/controller.h"
#include "server/cluster/controller/refused_answers.h"
#include "server/handlers/common/change_log.h"
#include "server/handlers/common/from_client.h"
#include "server/handlers/common/unauthorized.h"
#include "server/net/dispatch/api_server.h"

namespace gneiss::server {

boost::asio::awaitable<AlterClientQuotasHandler::Response> AlterClientQuotasHandler::Handle(
    RequestContext& ctx, Request request) {
  if (!AccessOf(ctx).MayCluster(AclOperation::kAlterConfigs)) {
    constexpr auto kCode = protocol::ErrorCode::kClusterAuthorizationFailed;
    co_return Refused<Response>(request, {kCode, UnauthorizedText(kCode)});
  }
  const ControllerRequest who = FromClient(ctx);
  Response response = co_await ctx.server().controller().Submit<Response>(who, request);
  LogChanges(ctx, request, response);
  co_return response;
}

}  // namespace gneiss::server
