// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/share_group_heartbeat.h"

#include <algorithm>
#include <string>
#include <utility>

#include "server/base/loops/await_callback.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/handlers/common/group_events.h"
#include "server/handlers/common/group_version.h"
#include "server/handlers/common/heartbeat_identity.h"
#include "server/handlers/common/heartbeat_response.h"
#include "server/handlers/common/unauthorized.h"

namespace gneiss::server {
namespace {

// What is wrong with the request, or null.
const char* WhyInvalidShareHeartbeat(const protocol::ShareGroupHeartbeatRequest& request) {
  if (IsBlankId(request.member_id)) return "MemberId can't be empty.";
  if (IsBlankId(request.group_id)) return "GroupId can't be empty.";
  if (request.rack_id && IsBlankId(*request.rack_id)) return "RackId can't be empty.";
  if (request.member_epoch < kLeaveEpoch) return "MemberEpoch is invalid.";
  const auto& topics = request.subscribed_topic_names;
  if (request.member_epoch == kJoinEpoch && (!topics || topics->empty())) {
    return "SubscribedTopicNames must name a topic when joining.";
  }
  return nullptr;
}

ErrorCode CheckShareHeartbeatAccess(const RequestContext& ctx,
                                    const protocol::ShareGroupHeartbeatRequest& request) {
  if (!HasShareGroups(ctx)) return ErrorCode::kUnsupportedVersion;
  const Access access = AccessOf(ctx);
  if (!access.MayGroup(AclOperation::kRead, request.group_id)) {
    return ErrorCode::kGroupAuthorizationFailed;
  }
  const auto may_describe = [&access](const std::string& topic) {
    return access.MayTopic(AclOperation::kDescribe, topic);
  };
  const auto& topics = request.subscribed_topic_names;
  return !topics || std::ranges::all_of(*topics, may_describe)
             ? ErrorCode::kNone
             : ErrorCode::kTopicAuthorizationFailed;
}

}  // namespace

boost::asio::awaitable<ShareGroupHeartbeatHandler::Response> ShareGroupHeartbeatHandler::Handle(
    RequestContext& ctx, Request request) {
  Response refusal;
  refusal.error_code = ToWire(CheckShareHeartbeatAccess(ctx, request));
  if (refusal.error_code != 0) co_return refusal;
  if (const char* const invalid = WhyInvalidShareHeartbeat(request)) {
    refusal.error_code = ToWire(ErrorCode::kInvalidRequest);
    refusal.error_message = invalid;
    co_return refusal;
  }
  const ShareHeartbeatRequest heartbeat{.member_id = std::move(request.member_id),
                                        .member_epoch = request.member_epoch,
                                        .client_id = std::string(ctx.client_id()),
                                        .client_host = ctx.connection().client_host,
                                        .rack_id = std::move(request.rack_id),
                                        .topic_names = std::move(request.subscribed_topic_names)};
  auto start = [&](auto done) {
    ctx.broker().groups().ShareHeartbeat(request.group_id, heartbeat, std::move(done));
  };
  ShareHeartbeatResult result = co_await AwaitCallback<ShareHeartbeatResult>(start);
  if (result.error == ErrorCode::kNone)
    NoteHeartbeat(ctx, request.group_id, heartbeat.member_id, heartbeat.member_epoch,
                  heartbeat.topic_names);
  co_return ToHeartbeatResponse<Response>(std::move(result));
}

}  // namespace gneiss::server
