// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/heartbeat.h"

#include <utility>

#include "server/base/error_mapping.h"
#include "server/base/loops/await_callback.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/handlers/common/unauthorized.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server {

namespace asio = boost::asio;

asio::awaitable<HeartbeatHandler::Response> HeartbeatHandler::Handle(RequestContext& ctx,
                                                                     Request request) {
  if (!AccessOf(ctx).MayGroup(AclOperation::kRead, request.group_id)) {
    co_return Unauthorized<Response>(ErrorCode::kGroupAuthorizationFailed);
  }
  GenerationIdentity caller{{std::move(request.member_id), std::move(request.group_instance_id)},
                            request.generation_id};
  auto start = [&groups = ctx.broker().groups(), group = std::move(request.group_id),
                caller = std::move(caller)](auto done) mutable {
    groups.Heartbeat(group, caller, std::move(done));
  };
  const ErrorCode error = co_await AwaitCallback<ErrorCode>(std::move(start));
  Response response;
  response.error_code = ToWire(error);
  co_return response;
}

}  // namespace gneiss::server
