// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/common/group_events.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "server/coordinator/group/group_coordinator.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server {
namespace {

constexpr std::size_t kActivityTopicsMax = 1000;

std::vector<std::string> DeniedTopicsOf(const Broker& broker, const GroupClient& client,
                                        const std::vector<std::string>& topics) {
  const Access member(broker.config().authorizer, client.principal,
                      client.host.substr(client.host.starts_with('/') ? 1 : 0),
                      broker.metadata().image());
  std::vector<std::string> denied;
  for (const std::string& topic : topics | std::views::take(kActivityTopicsMax)) {
    if (denied.size() == GroupActivity::kTopicsMax) break;
    if (!member.AllowsTopic(AclOperation::kRead, topic)) denied.push_back(topic);
  }
  return denied;
}

}  // namespace

void NoteMemberJoined(const RequestContext& ctx, const std::string& group,
                      const std::string& member_id, bool is_new,
                      const std::vector<std::string>& topics) {
  const ConnectionInfo& peer = ctx.connection();
  ctx.broker().groups().WithActivity(group, [&](GroupActivity& activity) {
    activity.NoteJoin(
        {member_id, ctx.client_id(), peer.client_host, peer.client_port, peer.principal}, is_new,
        topics, ctx.broker().clock().WallMs());
  });
}

void NoteMemberLeft(const RequestContext& ctx, const std::string& group, std::string_view member_id,
                    std::string_view reason) {
  ctx.broker().groups().WithActivity(group, [&](GroupActivity& activity) {
    activity.Add(GroupEventKind::kLeft, ctx.broker().clock().WallMs(), member_id, reason);
  });
}

void NoteHeartbeat(const RequestContext& ctx, const std::string& group,
                   const std::string& member_id, std::int32_t member_epoch,
                   const std::optional<std::vector<std::string>>& topics) {
  if (member_epoch < 0) return NoteMemberLeft(ctx, group, member_id, "");
  if (member_epoch > 0 && (!topics || topics->empty())) return;
  NoteMemberJoined(ctx, group, member_id, member_epoch == 0,
                   topics.value_or(std::vector<std::string>()));
}

void DescribeGroupActivity(const RequestContext& ctx,
                           const protocol::DescribeGroupsRequest& request,
                           protocol::DescribeGroupsResponse& response) {
  const Access access = AccessOf(ctx);
  if (request.groups.size() != 1 ||
      !access.Allows(AclOperation::kDescribe, AclResourceType::kGroup, request.groups.front()))
    return;
  GroupActivity activity;
  ctx.broker().groups().WithActivity(request.groups.front(),
                                     [&activity](const GroupActivity& kept) { activity = kept; });
  const auto age = [now = ctx.broker().clock().WallMs()](TimestampMs time) {
    return std::max<std::int64_t>(now - time, 0);
  };
  for (const GroupEvent& event : activity.events) {
    response.events.push_back({std::to_underlying(event.kind), age(event.time), event.count,
                               event.member_id, event.detail});
  }
  std::vector<std::string> topics;
  for (const std::string& topic : activity.last_subscription) {
    if (access.AllowsTopic(AclOperation::kDescribe, topic))
      response.last_subscription.push_back(topic);
  }
  if (access.AllowsCluster(AclOperation::kDescribe)) {
    topics = response.last_subscription;
    topics.insert(topics.end(), request.activity_topics.begin(), request.activity_topics.end());
  }
  for (const GroupClient& client : activity.clients) {
    response.clients.push_back({client.member_id, client.client_id, client.host,
                                DeniedTopicsOf(ctx.broker(), client, topics)});
  }
  if (activity.advanced_at != kNoTimestamp) response.advance_age = age(activity.advanced_at);
  response.is_self_assigned = activity.is_self_assigned;
}

}  // namespace gneiss::server
