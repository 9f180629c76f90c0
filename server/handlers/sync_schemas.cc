// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/sync_schemas.h"

#include <utility>

#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/claim.h"
#include "server/registry/service/schemas_leader.h"

namespace gneiss::server {

boost::asio::awaitable<SyncSchemasHandler::Response> SyncSchemasHandler::Handle(RequestContext& ctx,
                                                                                Request request) {
  if (!AccessOf(ctx).MayCluster(AclOperation::kClusterAction)) {
    Response response;
    response.error_code = ToWire(ErrorCode::kClusterAuthorizationFailed);
    co_return response;
  }
  auto work = [leader = ctx.broker().schemas_leader(), &request] { return leader->Sync(request); };
  co_return co_await ctx.broker().queues().admin().Run(std::move(work), ClaimOf(ctx));
}

}  // namespace gneiss::server
