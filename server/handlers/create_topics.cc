// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/create_topics.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "server/cluster/controller/controller.h"
#include "server/cluster/controller/topic_clone.h"
#include "server/cluster/controller/undo_source.h"
#include "server/config/event_topics.h"
#include "server/handlers/common/change_bound.h"
#include "server/handlers/common/from_client.h"
#include "server/handlers/common/linked_creation.h"
#include "server/handlers/common/unauthorized.h"
#include "server/metadata/remote_configs.h"
#include "server/net/dispatch/api_server.h"
#include "server/net/dispatch/charge.h"

namespace gneiss::server {
namespace {

constexpr std::int16_t kFirstVersionWithCreationQuota = 6;  // THROTTLING_QUOTA_EXCEEDED

// A clone reads the records of its source and writes them to the new topic. Whether the source
// exists plays no part here, so a denial does not reveal it.
bool MayClone(const Access& access, const protocol::CreateTopicsRequest::CreatableTopic& topic) {
  return std::ranges::all_of(topic.configs, [&](const auto& config) {
    if (config.name != kCloneSourceConfig || !config.value) return true;
    return access.MayTopic(AclOperation::kRead, *config.value) &&
           access.MayTopic(AclOperation::kWrite, topic.name);
  });
}

// Likewise for an undo, which brings back what somebody has deleted.
bool MayUndo(const Access& access, const protocol::CreateTopicsRequest::CreatableTopic& topic) {
  return std::ranges::all_of(topic.configs, [&](const auto& config) {
    if (config.name != kRemoteSourceConfig || !config.value) return true;
    const auto source = ParseUndoSource(*config.value).value_or(engine::UndoSource());
    return access.MayCluster(AclOperation::kAlter) &&
           access.MayTopic(AclOperation::kRead, source.name) &&
           access.MayTopic(AclOperation::kWrite, topic.name);
  });
}

// The writers of a delay topic write to its target, with the permission of its creator.
bool MayDeliver(const Access& access, const protocol::CreateTopicsRequest::CreatableTopic& topic) {
  return std::ranges::all_of(topic.configs, [&](const auto& config) {
    return config.name != kDelayTargetConfig || !config.value ||
           access.MayTopic(AclOperation::kWrite, *config.value);
  });
}

// Who may create a topic need not be allowed to see how it is set up.
void HideConfigs(const Access& access,
                 protocol::CreateTopicsResponse::CreatableTopicResult& topic) {
  if (topic.error_code != 0 || access.AllowsTopic(AclOperation::kDescribeConfigs, topic.name))
    return;
  topic.topic_config_error_code = ToWire(ErrorCode::kTopicAuthorizationFailed);
  topic.num_partitions = -1;
  topic.replication_factor = -1;
  topic.configs.emplace();
}

}  // namespace

bool MayCreateTopic(const Access& access,
                    const protocol::CreateTopicsRequest::CreatableTopic& topic) {
  return (access.AllowsCluster(AclOperation::kCreate) ||
          access.MayTopic(AclOperation::kCreate, topic.name)) &&
         MayClone(access, topic) && MayUndo(access, topic) && MayDeliver(access, topic);
}

boost::asio::awaitable<CreateTopicsHandler::Response> CreateTopicsHandler::Handle(
    RequestContext& ctx, Request request) {
  Response refused;
  const auto name = [](const auto& topic, auto& answer) { answer.name = topic.name; };
  if (RefuseTooManyChanges(request.topics, refused.topics, name)) co_return refused;
  const Access access = AccessOf(ctx);
  const auto hidden =
      TakeRefused(request.topics, [&](const auto& topic) { return MayCreateTopic(access, topic); });
  MutationQuota quota = MutationQuotaOf(ctx, kFirstVersionWithCreationQuota);
  const ControllerRequest who = FromClient(ctx, &quota);
  Response response = co_await CreateLocalOrLinked(ctx, who, std::move(request));
  ctx.Pause(quota.pause());
  for (auto& topic : response.topics) HideConfigs(access, topic);
  for (const auto& topic : hidden) {
    auto& answer = response.topics.emplace_back();
    answer.name = topic.name;
    answer.error_code = ToWire(ErrorCode::kTopicAuthorizationFailed);
    answer.error_message = "Authorization failed.";
  }
  co_return response;
}

}  // namespace gneiss::server
