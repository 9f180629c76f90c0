// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/unregister_controller.h"

#include <string>
#include <utility>

#include "protocol/error_codes.h"
#include "server/handlers/common/from_client.h"
#include "server/handlers/common/unauthorized.h"
#include "server/net/dispatch/api_server.h"

namespace gneiss::server {

boost::asio::awaitable<UnregisterControllerHandler::Response> UnregisterControllerHandler::Handle(
    RequestContext& ctx, Request request) {
  if (!AccessOf(ctx).MayCluster(AclOperation::kAlter)) {
    co_return UnauthorizedForCluster<Response>();
  }
  auto of_quorum =
      co_await ctx.server().controller().UnregisterController(FromClient(ctx), request);
  if (of_quorum) co_return std::move(*of_quorum);
  using protocol::ErrorCode;
  Response response;
  if (request.controller_id == ctx.server().config().node_id.value()) {
    response.error_code = ToWire(ErrorCode::kInvalidRequest);
    response.error_message = "The only controller cannot be unregistered.";
  } else {
    response.error_code = ToWire(ErrorCode::kControllerIdNotRegistered);
    response.error_message =
        "There is no controller " + std::to_string(request.controller_id) + ".";
  }
  co_return response;
}

}  // namespace gneiss::server
