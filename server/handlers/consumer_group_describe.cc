// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/consumer_group_describe.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "server/base/error_mapping.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/handlers/common/answer_bound.h"
#include "server/handlers/common/group_description.h"
#include "server/handlers/common/group_version.h"
#include "server/handlers/common/unauthorized.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server {
namespace {

using protocol::ConsumerGroupDescribeResponse;
using DescribedGroup = ConsumerGroupDescribeResponse::DescribedGroup;

// How v1 tells the protocols apart.
constexpr std::int8_t kClassicMember = 0;
constexpr std::int8_t kConsumerMember = 1;

DescribedGroup ToDescribed(const MetadataImage& image, ConsumerGroupDescription description) {
  using Assignment = ConsumerGroupDescribeResponse::Assignment;
  auto group = DescribedWithoutMembers<DescribedGroup>(description);
  for (DescribedConsumerMember& member : description.members) {
    group.members.push_back(
        {.member_id = std::move(member.identity.member_id),
         .instance_id = std::move(member.identity.instance_id),
         .rack_id = std::move(member.rack_id),
         .member_epoch = member.member_epoch,
         .client_id = std::move(member.client_id),
         .client_host = std::move(member.client_host),
         .subscribed_topic_names = {member.topic_names.begin(), member.topic_names.end()},
         .subscribed_topic_regex = std::move(member.topic_regex),
         .assignment = DescribedAssignment<Assignment>(image, std::move(member.assigned)),
         .target_assignment = DescribedAssignment<Assignment>(image, std::move(member.target)),
         .member_type = member.speaks_classic ? kClassicMember : kConsumerMember});
  }
  return group;
}

// A group tells which topics there are.
bool MaySeeTopics(const Access& access, const DescribedGroup& group) {
  const auto may_describe = [&access](const auto& topic) {
    return access.MayTopic(AclOperation::kDescribe, topic.topic_name);
  };
  return access.has_all() || std::ranges::all_of(group.members, [&](const auto& member) {
           return std::ranges::all_of(member.assignment.topic_partitions, may_describe) &&
                  std::ranges::all_of(member.target_assignment.topic_partitions, may_describe);
         });
}

}  // namespace

boost::asio::awaitable<ConsumerGroupDescribeHandler::Response> ConsumerGroupDescribeHandler::Handle(
    RequestContext& ctx, Request request) {
  Response response;
  const MetadataImagePtr image = ctx.broker().metadata().image();
  const bool is_served = HasConsumerProtocol(ctx);
  const Access access = AccessOf(ctx);
  AnswerBound bound(ctx);
  for (std::string& id : request.group_ids) {
    DescribedGroup group;
    if (!access.MayGroup(AclOperation::kDescribe, id)) {
      group = Unauthorized<DescribedGroup>(ErrorCode::kGroupAuthorizationFailed);
    } else if (is_served) {
      ConsumerGroupDescription description = ctx.broker().groups().DescribeConsumerGroup(id);
      if (!bound.AddGroup(DescribedBytes<Response>(description))) co_return response;
      group = ToDescribed(*image, std::move(description));
      if (!MaySeeTopics(access, group)) {
        group = Unauthorized<DescribedGroup>(ErrorCode::kTopicAuthorizationFailed);
        group.error_message = kAssignedTopicsUnauthorized;
      }
    } else {
      group.error_code = ToWire(ErrorCode::kUnsupportedVersion);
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
