// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/leave_group.h"

#include <optional>
#include <utility>
#include <vector>

#include "server/base/error_mapping.h"
#include "server/base/loops/await_callback.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/handlers/common/group_events.h"
#include "server/handlers/common/unauthorized.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server {

namespace asio = boost::asio;

namespace {

using protocol::LeaveGroupRequest;
using protocol::LeaveGroupResponse;

std::vector<MemberIdentity> Leaving(LeaveGroupRequest request, std::int16_t version) {
  std::vector<MemberIdentity> members;
  if (version < 3) {
    members.push_back({std::move(request.member_id), std::nullopt});
    return members;
  }
  for (auto& member : request.members) {
    members.push_back({std::move(member.member_id), std::move(member.group_instance_id)});
  }
  return members;
}

LeaveGroupResponse ToResponse(LeaveResult result, std::int16_t version) {
  LeaveGroupResponse response;
  response.error_code = ToWire(result.error);
  if (version < 3) {
    if (!result.members.empty()) response.error_code = ToWire(result.members.front().error);
    return response;
  }
  for (LeftMember& member : result.members) {
    response.members.push_back({.member_id = std::move(member.identity.member_id),
                                .group_instance_id = std::move(member.identity.instance_id),
                                .error_code = ToWire(member.error)});
  }
  return response;
}

}  // namespace

asio::awaitable<LeaveGroupHandler::Response> LeaveGroupHandler::Handle(RequestContext& ctx,
                                                                       Request request) {
  if (!AccessOf(ctx).MayGroup(AclOperation::kRead, request.group_id)) {
    co_return Unauthorized<Response>(ErrorCode::kGroupAuthorizationFailed);
  }
  std::string group = request.group_id;
  const std::string reason =
      request.members.empty() ? "" : request.members.front().reason.value_or("");
  std::vector<MemberIdentity> members = Leaving(std::move(request), ctx.version());
  auto start = [&groups = ctx.broker().groups(), &group, members = std::move(members)](
                   auto done) mutable { groups.Leave(group, members, std::move(done)); };
  LeaveResult result = co_await AwaitCallback<LeaveResult>(std::move(start));
  for (const LeftMember& member : result.members) {
    if (member.error == ErrorCode::kNone)
      NoteMemberLeft(ctx, group, member.identity.member_id, reason);
  }
  co_return ToResponse(std::move(result), ctx.version());
}

}  // namespace gneiss::server
