// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/describe_groups.h"

#include <cstddef>
#include <string>
#include <utility>

#include "server/base/error_mapping.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/handlers/common/answer_bound.h"
#include "server/handlers/common/group_events.h"
#include "server/handlers/common/unauthorized.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server {

namespace asio = boost::asio;

namespace {

using protocol::DescribeGroupsResponse;
using Described = DescribeGroupsResponse::DescribedGroup;

Described UnknownGroup(std::string message, std::int16_t version) {
  Described described;
  described.group_state = "Dead";
  if (version >= 6) {
    described.error_code = ToWire(ErrorCode::kGroupIdNotFound);
    described.error_message = std::move(message);
  }
  return described;
}

Described ToDescribed(GroupDescription description) {
  Described described;
  described.group_state = std::move(description.state);
  described.protocol_type = std::move(description.protocol_type);
  described.protocol_data = std::move(description.protocol_name);
  for (DescribedMember& member : description.members) {
    described.members.push_back({.member_id = std::move(member.identity.member_id),
                                 .group_instance_id = std::move(member.identity.instance_id),
                                 .client_id = std::move(member.client_id),
                                 .client_host = std::move(member.client_host),
                                 .member_metadata = std::move(member.metadata),
                                 .member_assignment = std::move(member.assignment)});
  }
  return described;
}

std::size_t SizeOf(const GroupDescription& description) {
  std::size_t bytes = description.error_message.size();
  for (const DescribedMember& member : description.members) {
    bytes += sizeof(DescribeGroupsResponse::DescribedGroupMember) +
             member.identity.member_id.size() + member.client_id.size() + member.metadata.size() +
             member.assignment.size();
  }
  return bytes;
}

}  // namespace

asio::awaitable<DescribeGroupsHandler::Response> DescribeGroupsHandler::Handle(RequestContext& ctx,
                                                                               Request request) {
  const Access access = AccessOf(ctx);
  AnswerBound bound(ctx);
  Response response;
  if (request.with_activity) {
    DescribeGroupActivity(ctx, request, response);
    co_return response;
  }
  for (std::string& group : request.groups) {
    if (!access.MayGroup(AclOperation::kDescribe, group)) {
      if (!bound.AddGroup(0)) co_return response;
      response.groups.push_back(Unauthorized<Described>(ErrorCode::kGroupAuthorizationFailed));
      response.groups.back().group_id = std::move(group);
      continue;
    }
    GroupDescription description = ctx.broker().groups().Describe(group);
    if (!bound.AddGroup(SizeOf(description))) co_return response;
    Described& described = response.groups.emplace_back();
    if (description.error == ErrorCode::kGroupIdNotFound) {
      described = UnknownGroup(std::move(description.error_message), ctx.version());
    } else if (description.error != ErrorCode::kNone) {
      described.error_code = ToWire(description.error);
    } else {
      described = ToDescribed(std::move(description));
    }
    if (request.include_authorized_operations && described.error_code == 0) {
      described.authorized_operations = access.Operations(AclResourceType::kGroup, group);
    }
    described.group_id = std::move(group);
  }
  co_return response;
}

}  // namespace gneiss::server
