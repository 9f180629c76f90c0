// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/sasl_handshake.h"

#include <utility>

#include "protocol/error_codes.h"
#include "server/handlers/common/stays_local.h"
#include "server/net/dispatch/api_server.h"
#include "server/net/dispatch/claim.h"
#include "server/security/sasl_session.h"

namespace gneiss::server {

boost::asio::awaitable<SaslHandshakeHandler::Response> SaslHandshakeHandler::Handle(
    RequestContext& ctx, Request request) {
  Response response;
  if (ctx.sasl() == nullptr) {
    WarnOfLocalRequest(ctx, Request::kName);
    response.error_code = ToWire(protocol::ErrorCode::kIllegalSaslState);
    co_return response;
  }
  if (!ctx.sasl()->is_unknown() && ctx.sasl()->current_settings()) {
    auto settings = co_await ctx.server().queues().security_files().Run(
        ctx.sasl()->current_settings(), ClaimOf(ctx));
    if (settings == nullptr) {
      ctx.CloseConnection("its listener no longer accepts authentication");
      co_return response;
    }
    ctx.sasl()->UseSettings(std::move(settings));
  }
  SaslSession::Choice choice = ctx.sasl()->Choose(request.mechanism, ctx.version());
  response.error_code = ToWire(choice.error);
  response.mechanisms = std::move(choice.mechanisms);
  if (choice.error == protocol::ErrorCode::kUnsupportedSaslMechanism) {
    WarnOfLocalRequest(ctx, Request::kName);
    ctx.CloseAfterResponse("it asked for a mechanism that is not in sasl.enabled.mechanisms");
  }
  co_return response;
}

}  // namespace gneiss::server
