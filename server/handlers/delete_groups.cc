// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/delete_groups.h"

#include <string>
#include <unordered_set>
#include <vector>

#include "engine/api/commit_burst.h"
#include "server/base/error_mapping.h"
#include "server/base/loops/completions.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/handlers/common/change_log.h"
#include "server/handlers/common/group_access.h"
#include "server/handlers/common/loop_share.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server {

asio::awaitable<DeleteGroupsHandler::Response> DeleteGroupsHandler::Handle(RequestContext& ctx,
                                                                           Request request) {
  const Access access = AccessOf(ctx);
  Response response;
  if (!LoopShare(ctx).Take(request.groups_names.size())) co_return response;
  std::unordered_set<std::string> seen;
  for (const std::string& group : request.groups_names) {
    if (seen.insert(group).second) response.results.emplace_back().group_id = group;
  }
  const auto errors = Completions<ErrorCode>::Create(response.results.size());
  {
    const engine::CommitBurst burst;  // the deletions share an fsync
    for (std::size_t i = 0; i < response.results.size(); ++i) {
      const std::string& group = response.results[i].group_id;
      if (MayChangeOffsets(access, AclOperation::kDelete, group)) {
        ctx.broker().groups().DeleteGroup(group, errors->Slot(i));
      } else {
        errors->Slot(i)(ErrorCode::kGroupAuthorizationFailed);
      }
    }
  }
  const std::vector<ErrorCode> codes = co_await All(errors);
  for (std::size_t i = 0; i < codes.size(); ++i) response.results[i].error_code = ToWire(codes[i]);
  LogChanges(ctx, request, response);
  co_return response;
}

}  // namespace gneiss::server
