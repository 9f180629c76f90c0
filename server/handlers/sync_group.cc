// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/sync_group.h"

#include <string>
#include <utility>

#include "server/base/error_mapping.h"
#include "server/base/loops/await_callback.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/handlers/common/unauthorized.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server {
namespace {

using protocol::SyncGroupRequest;

SyncRequest ToSync(SyncGroupRequest request) {
  SyncRequest sync;
  sync.caller = {{std::move(request.member_id), std::move(request.group_instance_id)},
                 request.generation_id};
  sync.protocol_type = std::move(request.protocol_type);
  sync.protocol_name = std::move(request.protocol_name);
  for (auto& part : request.assignments) {
    // Kept as long as the generation: a copy, so that the request's frame is not.
    sync.assignments.push_back(
        {std::move(part.member_id), SharedBytes::CopyOf(part.assignment.view())});
  }
  return sync;
}

}  // namespace

asio::awaitable<SyncGroupHandler::Response> SyncGroupHandler::Handle(RequestContext& ctx,
                                                                     Request request) {
  if (!AccessOf(ctx).MayGroup(AclOperation::kRead, request.group_id)) {
    co_return Unauthorized<Response>(ErrorCode::kGroupAuthorizationFailed);
  }
  if (ctx.version() >= 5 && !(request.protocol_type && request.protocol_name)) {
    Response refused;
    refused.error_code = ToWire(ErrorCode::kInconsistentGroupProtocol);
    co_return refused;
  }
  std::string group = std::move(request.group_id);
  SyncRequest sync = ToSync(std::move(request));
  auto start = [&groups = ctx.broker().groups(), group = std::move(group), sync = std::move(sync)](
                   auto done) mutable { groups.Sync(group, sync, std::move(done)); };
  SyncResult result = co_await AwaitCallback<SyncResult>(std::move(start));
  Response response;
  response.error_code = ToWire(result.error);
  response.protocol_type = std::move(result.protocol_type);
  response.protocol_name = std::move(result.protocol_name);
  response.assignment = std::move(result.assignment);
  co_return response;
}

}  // namespace gneiss::server
