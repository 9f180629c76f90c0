// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/share_group_describe.h"

#include <algorithm>
#include <string>
#include <utility>

#include "server/coordinator/group/group_coordinator.h"
#include "server/handlers/common/answer_bound.h"
#include "server/handlers/common/group_description.h"
#include "server/handlers/common/group_version.h"
#include "server/handlers/common/unauthorized.h"

namespace gneiss::server {
namespace {

using DescribedShareGroup = protocol::ShareGroupDescribeResponse::DescribedGroup;

DescribedShareGroup ToDescribedShareGroup(const MetadataImage& image,
                                          ShareGroupDescription description) {
  using Assignment = protocol::ShareGroupDescribeResponse::Assignment;
  auto group = DescribedWithoutMembers<DescribedShareGroup>(description);
  for (DescribedConsumerMember& member : description.members) {
    group.members.push_back(
        {.member_id = std::move(member.identity.member_id),
         .rack_id = std::move(member.rack_id),
         .member_epoch = member.member_epoch,
         .client_id = std::move(member.client_id),
         .client_host = std::move(member.client_host),
         .subscribed_topic_names = {member.topic_names.begin(), member.topic_names.end()},
         .assignment = DescribedAssignment<Assignment>(image, std::move(member.assigned))});
  }
  return group;
}

bool MayDescribeAssignedTopics(const Access& access, const DescribedShareGroup& group) {
  const auto may_describe = [&access](const auto& topic) {
    return access.MayTopic(AclOperation::kDescribe, topic.topic_name);
  };
  return std::ranges::all_of(group.members, [&](const auto& member) {
    return std::ranges::all_of(member.assignment.topic_partitions, may_describe);
  });
}

}  // namespace

boost::asio::awaitable<ShareGroupDescribeHandler::Response> ShareGroupDescribeHandler::Handle(
    RequestContext& ctx, Request request) {
  Response response;
  const MetadataImagePtr image = ctx.broker().metadata().image();
  const bool is_served = HasShareGroups(ctx);
  const Access access = AccessOf(ctx);
  AnswerBound bound(ctx);
  for (std::string& id : request.group_ids) {
    DescribedShareGroup group;
    if (!is_served) {
      group.error_code = ToWire(ErrorCode::kUnsupportedVersion);
    } else if (!access.MayGroup(AclOperation::kDescribe, id)) {
      group.error_code = ToWire(ErrorCode::kGroupAuthorizationFailed);
    } else {
      ShareGroupDescription description = ctx.broker().groups().DescribeShareGroup(id);
      if (!bound.AddGroup(DescribedBytes<Response>(description))) co_return response;
      group = ToDescribedShareGroup(*image, std::move(description));
    }
    if (!MayDescribeAssignedTopics(access, group)) {
      group = Unauthorized<DescribedShareGroup>(ErrorCode::kTopicAuthorizationFailed);
      group.error_message = kAssignedTopicsUnauthorized;
    }
    if (request.include_authorized_operations && group.error_code == 0) {
      group.authorized_operations = access.Operations(AclResourceType::kGroup, id);
    }
    group.group_id = std::move(id);
    response.groups.push_back(std::move(group));
  }
  co_return response;
}

}  // namespace gneiss::server
