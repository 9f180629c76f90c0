// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/streams_group_describe.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "protocol/wire/writer.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/coordinator/group/streams/sticky_task_assignor.h"
#include "server/coordinator/group/streams/streams_group_api.h"
#include "server/handlers/common/answer_bound.h"
#include "server/handlers/common/group_version.h"
#include "server/handlers/common/unauthorized.h"

namespace gneiss::server {
namespace {

using DescribedStreamsGroup = protocol::StreamsGroupDescribeResponse::DescribedGroup;

constexpr std::int8_t kTopologyDescriptionNotStored = 1;

DescribedStreamsGroup DescribeOneStreamsGroup(RequestContext& ctx, const Access& access,
                                              const protocol::StreamsGroupDescribeRequest& request,
                                              const std::string& id) {
  StreamsGroupDescription description;
  if (!HasStreamsProtocol(ctx)) {
    description.error = ErrorCode::kUnsupportedVersion;
  } else if (!access.MayGroup(AclOperation::kDescribe, id)) {
    description.error = ErrorCode::kGroupAuthorizationFailed;
  } else {
    description = ctx.broker().groups().DescribeStreamsGroup(id);
  }
  const auto may_describe = [&access](const std::string& topic) {
    return access.MayTopic(AclOperation::kDescribe, topic);
  };
  if (!std::ranges::all_of(description.topics, may_describe)) {
    description = ErrorResult<StreamsGroupDescription>(ErrorCode::kTopicAuthorizationFailed);
    description.error_message = "The group uses topics that the client may not describe.";
  }
  DescribedStreamsGroup group = std::move(description.fields);
  group.group_id = id;
  group.error_code = ToWire(description.error);
  group.error_message = std::move(description.error_message);
  if (description.error != ErrorCode::kNone) return group;
  group.assignor_name = kStickyTaskAssignor;
  if (request.include_topology_description) {
    group.topology_description_status = kTopologyDescriptionNotStored;
  }
  if (request.include_authorized_operations) {
    group.authorized_operations = access.Operations(AclResourceType::kGroup, id);
  }
  return group;
}

}  // namespace

boost::asio::awaitable<StreamsGroupDescribeHandler::Response> StreamsGroupDescribeHandler::Handle(
    RequestContext& ctx, Request request) {
  // A group takes more memory than its encoding, mostly for the headers of strings and lists.
  constexpr std::size_t kMemoryPerEncodedByte = 8;
  Response response;
  const Access access = AccessOf(ctx);
  AnswerBound bound(ctx);
  for (const std::string& id : request.group_ids) {
    Response one;
    one.groups.push_back(DescribeOneStreamsGroup(ctx, access, request, id));
    const std::size_t bytes = wire::EncodeToString(one, ctx.version()).value_or("").size();
    if (!bound.AddGroup(bytes * kMemoryPerEncodedByte)) break;
    response.groups.push_back(std::move(one.groups.front()));
  }
  co_return response;
}

}  // namespace gneiss::server
