// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/sasl_authenticate.h"

#include <chrono>
#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "protocol/error_codes.h"
#include "server/handlers/common/stays_local.h"
#include "server/net/dispatch/api_server.h"
#include "server/security/sasl_session.h"

namespace gneiss::server {

using protocol::ErrorCode;

namespace {

// Guessing passwords is to take time.
boost::asio::awaitable<void> AwaitDelay(RequestContext& ctx) {
  boost::asio::steady_timer timer(ctx.executor(), ctx.server().config().failed_login_delay);
  ctx.OnClose([&timer] { timer.cancel(); });
  if (!ctx.closed()) co_await timer.async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
  ctx.OnClose({});
}

}  // namespace

boost::asio::awaitable<SaslAuthenticateHandler::Response> SaslAuthenticateHandler::Handle(
    RequestContext& ctx, Request request) {
  Response response;
  if (ctx.sasl() == nullptr) {
    response.error_code = ToWire(ErrorCode::kIllegalSaslState);
    response.error_message = "This listener has no SASL.";
    co_return response;
  }
  SaslSession::Progress progress = ctx.sasl()->Authenticate(request.auth_bytes.text());
  response.error_code = ToWire(progress.error);
  if (progress.error == ErrorCode::kSaslAuthenticationFailed) {
    WarnOfLocalRequest(ctx, Request::kName);
    co_await AwaitDelay(ctx);
    ctx.CloseAfterResponse("SASL authentication failed: " + progress.message);
  } else if (progress.error == ErrorCode::kNetworkException) {
    co_await AwaitDelay(ctx);
    ctx.CloseConnection("SASL authentication has to be repeated: " + progress.message);
  }
  response.error_message = std::move(progress.message);
  response.auth_bytes = SharedBytes::CopyOf(progress.token);
  response.session_lifetime_ms = progress.lifetime.count();
  if (!ctx.sasl()->is_unknown()) ctx.mutable_connection().principal.name = ctx.sasl()->user();
  co_return response;
}

}  // namespace gneiss::server
