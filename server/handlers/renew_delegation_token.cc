// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/renew_delegation_token.h"

#include <utility>

#include "server/cluster/controller/controller.h"
#include "server/handlers/common/audit_log.h"
#include "server/handlers/common/from_client.h"
#include "server/handlers/common/token_rights.h"
#include "server/net/dispatch/api_server.h"

namespace gneiss::server {

boost::asio::awaitable<RenewDelegationTokenHandler::Response> RenewDelegationTokenHandler::Handle(
    RequestContext& ctx, Request request) {
  if (!MayUseTokens(ctx)) co_return TokenChangeRefused<Response>();
  const ControllerRequest who = FromClient(ctx);
  Response response = co_await ctx.server().controller().Submit<Response>(who, std::move(request));
  if (response.error_code == 0) {
    LogChange(ctx, "delegation token renewed",
              "expiry_ms=" + std::to_string(response.expiry_timestamp_ms));
  }
  co_return response;
}

}  // namespace gneiss::server
