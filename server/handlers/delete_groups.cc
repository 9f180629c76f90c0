// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/delete_groups.h"

#include <string>
#include <unordered_set>
#include <utility>

#include "server/base/error_mapping.h"
#include "server/base/loops/await_callback.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/handlers/common/group_access.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server {

asio::awaitable<DeleteGroupsHandler::Response> DeleteGroupsHandler::Handle(RequestContext& ctx,
                                                                           Request request) {
  const Access access = AccessOf(ctx);
  Response response;
  std::unordered_set<std::string> seen;
  for (const std::string& group : request.groups_names) {
    if (!seen.insert(group).second) continue;
    if (!MayChangeOffsets(access, AclOperation::kDelete, group)) {
      response.results.push_back({.group_id = group,
                                  .error_code = ToWire(ErrorCode::kGroupAuthorizationFailed),
                                  .error_message = {}});
      continue;
    }
    auto start = [&groups = ctx.broker().groups(), group](auto done) mutable {
      groups.DeleteGroup(group, std::move(done));
    };
    const ErrorCode error = co_await AwaitCallback<ErrorCode>(std::move(start));
    response.results.push_back(
        {.group_id = group, .error_code = ToWire(error), .error_message = {}});
  }
  co_return response;
}

}  // namespace gneiss::server
