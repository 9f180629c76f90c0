// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/streams_group_heartbeat.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "server/base/loops/await_callback.h"
#include "server/base/text.h"
#include "server/cluster/controller/topic_name.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/coordinator/group/streams/streams_group_api.h"
#include "server/handlers/common/from_client.h"
#include "server/handlers/common/group_events.h"
#include "server/handlers/common/group_version.h"
#include "server/handlers/common/heartbeat_identity.h"
#include "server/handlers/common/linked_creation.h"
#include "server/handlers/common/unauthorized.h"
#include "server/handlers/create_topics.h"
#include "server/net/dispatch/api_server.h"
#include "server/net/dispatch/charge.h"

namespace gneiss::server {
namespace {

using protocol::StreamsGroupHeartbeatRequest;
using protocol::StreamsGroupHeartbeatResponse;

// A heartbeat creates topics until they have this many partitions; later ones create the rest.
constexpr std::int32_t kInternalPartitionsPerHeartbeat = 2000;
constexpr std::int32_t kInternalTopicTimeoutMs = 5000;

StreamsGroupHeartbeatResponse StreamsError(ErrorCode error,
                                           std::optional<std::string> message = std::nullopt) {
  StreamsGroupHeartbeatResponse response;
  response.error_code = ToWire(error);
  response.error_message = std::move(message);
  return response;
}

const char* WhyInvalidTaskLists(const StreamsGroupHeartbeatRequest& request) {
  std::size_t tasks = 0;
  for (const auto* list : {&request.active_tasks, &request.standby_tasks, &request.warmup_tasks}) {
    if (request.member_epoch == kJoinEpoch && (!list->has_value() || !(*list)->empty())) {
      return "The task lists must be empty when joining.";
    }
    if (list->has_value() != request.active_tasks.has_value()) {
      return "The task lists must be all null or all non-null.";
    }
    if (!list->has_value()) continue;
    for (const auto& ids : **list) {
      if (ids.subtopology_id.size() > kSubtopologyIdBytesMax) return "SubtopologyId is too long.";
      tasks += ids.partitions.size();
    }
  }
  return tasks > kStreamsTasksMax ? "There are more tasks than a topology can have." : nullptr;
}

const char* WhyInvalidStreamsHeartbeat(const StreamsGroupHeartbeatRequest& request) {
  if (IsBlankId(request.member_id)) return "MemberId can't be empty.";
  if (const char* why = WhyInvalidIdentity(request)) return why;
  if (const char* why = WhyInvalidTaskLists(request)) return why;
  if (request.member_epoch != kJoinEpoch) {
    return request.topology ? "Topology can only be sent when joining." : nullptr;
  }
  if (request.rebalance_timeout_ms == -1) return "RebalanceTimeoutMs is required when joining.";
  if (!request.topology) return "Topology is required when joining.";
  for (const auto& subtopology : request.topology->subtopologies) {
    if (!subtopology.source_topic_regex.empty()) return "SourceTopicRegex is not supported yet.";
  }
  return nullptr;
}

std::optional<StreamsGroupHeartbeatResponse> RejectStreamsHeartbeat(
    const Access& access, const StreamsHeartbeatRequest& request) {
  std::set<std::string> topics;
  if (request.topology) topics = TopologyTopics(*request.topology);
  for (const std::string& topic : topics) {
    if (!IsInternalTopic(topic) && CheckTopicName(topic).has_value()) continue;
    return StreamsError(
        ErrorCode::kStreamsInvalidTopology,
        "Topic " + Quotable(topic) + " is internal to Kafka or has an illegal name.");
  }
  for (const std::string& topic : topics) {
    if (access.MayTopic(AclOperation::kDescribe, topic)) continue;
    return StreamsError(ErrorCode::kTopicAuthorizationFailed);
  }
  if (const char* why = WhyInvalidStreamsHeartbeat(request.fields)) {
    return StreamsError(ErrorCode::kInvalidRequest, why);
  }
  if (auto why = request.topology ? WhyInvalidTopology(*request.topology) : std::nullopt) {
    return StreamsError(ErrorCode::kStreamsInvalidTopology, std::move(why));
  }
  return std::nullopt;
}

StreamsHeartbeatRequest ToStreamsHeartbeat(const RequestContext& ctx,
                                           StreamsGroupHeartbeatRequest request) {
  StreamsHeartbeatRequest heartbeat;
  if (request.topology) heartbeat.topology = ToStreamsTopology(*request.topology);
  heartbeat.fields = std::move(request);
  heartbeat.version = ctx.version();
  heartbeat.client_id = ctx.client_id();
  heartbeat.client_host = ctx.connection().client_host;
  return heartbeat;
}

// Adds the reason and its topics, if any, to the status that reports missing internal topics.
void ExplainMissingTopics(const std::string& reason, const std::set<std::string>& topics,
                          StreamsGroupHeartbeatResponse& response) {
  if (topics.empty()) return;
  for (StreamsStatus& status : *response.status) {
    if (status.status_code == std::to_underlying(StreamsStatusCode::kMissingInternalTopics)) {
      status.status_detail += "; " + reason + " " + ListForStatus(topics) + ".";
    }
  }
}

// The missing topics that the client may create. The status names the others.
protocol::CreateTopicsRequest PlanInternalTopics(const Access& access,
                                                 StreamsHeartbeatResult& result) {
  protocol::CreateTopicsRequest request;
  request.timeout_ms = kInternalTopicTimeoutMs;
  std::set<std::string> denied;
  std::int32_t partitions = 0;
  for (const StreamsTopology::TopicInfo& info : result.missing_topics) {
    protocol::CreateTopicsRequest::CreatableTopic topic;
    topic.name = info.name;
    topic.num_partitions = info.partitions;
    topic.replication_factor = info.replication_factor;
    if (topic.replication_factor == 0) topic.replication_factor = -1;  // the broker's default
    for (const auto& [key, value] : info.topic_configs) topic.configs.push_back({key, value});
    if (!MayCreateTopic(access, topic)) {
      denied.insert(info.name);
    } else if (partitions < kInternalPartitionsPerHeartbeat) {
      partitions += info.partitions;
      request.topics.push_back(std::move(topic));
    }
  }
  ExplainMissingTopics("Unauthorized to CREATE on topics", denied, result.fields);
  return request;
}

std::set<std::string> InternalTopicFailures(const protocol::CreateTopicsResponse& response) {
  std::set<std::string> failures;
  for (const auto& topic : response.topics) {
    const ErrorCode error = protocol::ErrorCodeFromWire(topic.error_code);
    if (error == ErrorCode::kNone || error == ErrorCode::kTopicAlreadyExists) continue;
    failures.insert(topic.name + " (" + topic.error_message.value_or(std::string(ToString(error))) +
                    ")");
  }
  return failures;
}

}  // namespace

boost::asio::awaitable<StreamsGroupHeartbeatHandler::Response> StreamsGroupHeartbeatHandler::Handle(
    RequestContext& ctx, Request request) {
  if (!HasStreamsProtocol(ctx)) co_return StreamsError(ErrorCode::kUnsupportedVersion);
  const Access access = AccessOf(ctx);
  if (!access.MayGroup(AclOperation::kRead, request.group_id)) {
    co_return StreamsError(ErrorCode::kGroupAuthorizationFailed);
  }
  const std::string group = request.group_id;
  const std::string member_id = request.member_id;
  const std::int32_t member_epoch = request.member_epoch;
  std::vector<std::string> sources;
  if (request.topology) {
    for (const auto& part : request.topology->subtopologies)
      sources.insert(sources.end(), part.source_topics.begin(), part.source_topics.end());
  }
  StreamsHeartbeatRequest heartbeat = ToStreamsHeartbeat(ctx, std::move(request));
  if (auto rejection = RejectStreamsHeartbeat(access, heartbeat)) co_return std::move(*rejection);
  auto start = [&groups = ctx.broker().groups(), heartbeat = std::move(heartbeat)](auto done) {
    groups.StreamsHeartbeat(heartbeat, std::move(done));
  };
  StreamsHeartbeatResult result = co_await AwaitCallback<StreamsHeartbeatResult>(std::move(start));
  if (result.error != ErrorCode::kNone) co_return StreamsError(result.error, result.error_message);
  NoteHeartbeat(ctx, group, member_id, member_epoch, sources);

  protocol::CreateTopicsRequest creation = PlanInternalTopics(access, result);
  if (!creation.topics.empty()) {
    MutationQuota quota = MutationQuotaOf(ctx, 0);
    ControllerRequest who = FromClient(ctx, &quota);
    who.version = kAnyVersion;
    const protocol::CreateTopicsResponse created = co_await CreateLocalOrLinked(
        ctx, who, std::move(creation), TopicDefaults::Of(ctx.broker().config()));
    ExplainMissingTopics("Creation failed:", InternalTopicFailures(created), result.fields);
  }
  co_return std::move(result.fields);
}

}  // namespace gneiss::server
