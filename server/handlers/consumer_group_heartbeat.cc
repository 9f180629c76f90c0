// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/consumer_group_heartbeat.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "server/base/error_mapping.h"
#include "server/base/loops/await_callback.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/handlers/common/group_events.h"
#include "server/handlers/common/group_version.h"
#include "server/handlers/common/heartbeat_identity.h"
#include "server/handlers/common/heartbeat_response.h"
#include "server/handlers/common/unauthorized.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server {
namespace {

using protocol::ConsumerGroupHeartbeatRequest;
using protocol::ConsumerGroupHeartbeatResponse;

ConsumerGroupHeartbeatResponse Refused(ErrorCode error, std::string message) {
  ConsumerGroupHeartbeatResponse response;
  response.error_code = ToWire(error);
  response.error_message = std::move(message);
  return response;
}

// What is wrong with a first heartbeat, or null.
const char* WhyNoJoin(const ConsumerGroupHeartbeatRequest& request) {
  if (request.rebalance_timeout_ms == -1) {
    return "RebalanceTimeoutMs must be provided in first request.";
  }
  if (!request.topic_partitions || !request.topic_partitions->empty()) {
    return "TopicPartitions must be empty when (re-)joining.";
  }
  if (!request.subscribed_topic_names && !request.subscribed_topic_regex) {
    return "Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when "
           "(re-)joining.";
  }
  return nullptr;
}

// What is wrong with the request, or null.
const char* WhyInvalid(const ConsumerGroupHeartbeatRequest& request, std::int16_t version) {
  const bool may_lack_id = version == 0 && request.member_epoch == kJoinEpoch;
  if (IsBlankId(request.member_id) && !may_lack_id) return "MemberId can't be empty.";
  if (const char* why = WhyInvalidIdentity(request)) return why;
  return request.member_epoch == kJoinEpoch ? WhyNoJoin(request) : nullptr;
}

PartitionsByTopic ToPartitions(
    const std::vector<ConsumerGroupHeartbeatRequest::TopicPartitions>& topics) {
  PartitionsByTopic result;
  for (const auto& topic : topics) {
    std::ranges::copy(topic.partitions, std::back_inserter(result[topic.topic_id]));
  }
  PutInOrder(result);
  return result;
}

ConsumerHeartbeatRequest ToHeartbeat(const RequestContext& ctx,
                                     ConsumerGroupHeartbeatRequest request) {
  ConsumerHeartbeatRequest heartbeat;
  if (request.member_id.empty()) request.member_id = Uuid::Random().ToString();
  heartbeat.identity = {std::move(request.member_id), std::move(request.instance_id)};
  heartbeat.member_epoch = request.member_epoch;
  heartbeat.client_id = ctx.client_id();
  heartbeat.client_host = ctx.connection().client_host;
  heartbeat.rack_id = std::move(request.rack_id);
  if (request.rebalance_timeout_ms != -1) {
    heartbeat.rebalance_timeout = std::chrono::milliseconds(request.rebalance_timeout_ms);
  }
  heartbeat.topic_names = std::move(request.subscribed_topic_names);
  heartbeat.topic_regex = std::move(request.subscribed_topic_regex);
  heartbeat.server_assignor = std::move(request.server_assignor);
  if (request.topic_partitions) heartbeat.owned = ToPartitions(*request.topic_partitions);
  return heartbeat;
}

}  // namespace

boost::asio::awaitable<ConsumerGroupHeartbeatHandler::Response>
ConsumerGroupHeartbeatHandler::Handle(RequestContext& ctx, Request request) {
  if (!HasConsumerProtocol(ctx)) {
    Response response;
    response.error_code = ToWire(ErrorCode::kUnsupportedVersion);
    co_return response;
  }
  const Access access = AccessOf(ctx);
  const auto may_describe = [&access](const std::string& topic) {
    return access.MayTopic(AclOperation::kDescribe, topic);
  };
  if (!access.MayGroup(AclOperation::kRead, request.group_id)) {
    co_return Unauthorized<Response>(ErrorCode::kGroupAuthorizationFailed);
  }
  if (request.subscribed_topic_names &&
      !std::ranges::all_of(*request.subscribed_topic_names, may_describe)) {
    co_return Unauthorized<Response>(ErrorCode::kTopicAuthorizationFailed);
  }
  const char* invalid = WhyInvalid(request, ctx.version());
  if (invalid != nullptr) co_return Refused(ErrorCode::kInvalidRequest, invalid);
  std::string group = std::move(request.group_id);
  ConsumerHeartbeatRequest heartbeat = ToHeartbeat(ctx, std::move(request));
  if (!access.has_all()) {
    heartbeat.sees = [access](const std::string& topic) {
      return access.AllowsTopic(AclOperation::kDescribe, topic);
    };
  }
  auto start = [&groups = ctx.broker().groups(), &group, &heartbeat](auto done) {
    groups.ConsumerHeartbeat(group, heartbeat, std::move(done));
  };
  ConsumerHeartbeatResult result = co_await AwaitCallback<ConsumerHeartbeatResult>(start);
  if (result.assignment && (!heartbeat.topic_names || heartbeat.topic_names->empty())) {
    auto& assigned = heartbeat.topic_names.emplace();  // a pattern names no topics
    for (const auto& [id, partitions] : *result.assignment) {
      if (const auto topic = ctx.broker().metadata().image()->FindTopic(id))
        assigned.push_back(topic->name);
    }
  }
  if (result.error == ErrorCode::kNone)
    NoteHeartbeat(ctx, group, heartbeat.identity.member_id, heartbeat.member_epoch,
                  heartbeat.topic_names);
  co_return ToHeartbeatResponse<Response>(std::move(result));
}

}  // namespace gneiss::server
