// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/add_raft_voter.h"

#include <utility>

#include "server/handlers/common/from_client.h"
#include "server/handlers/common/unauthorized.h"
#include "server/net/dispatch/api_server.h"

namespace gneiss::server {

boost::asio::awaitable<AddRaftVoterHandler::Response> AddRaftVoterHandler::Handle(
    RequestContext& ctx, Request request) {
  if (!AccessOf(ctx).MayCluster(AclOperation::kAlter)) {
    co_return UnauthorizedForCluster<Response>();
  }
  const ControllerRequest who = FromClient(ctx);
  co_return co_await ctx.server().controller().Submit<Response>(who, std::move(request));
}

}  // namespace gneiss::server
