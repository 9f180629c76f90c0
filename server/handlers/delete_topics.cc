// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/delete_topics.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "server/dispatch/broker.h"
#include "server/dispatch/charge.h"
#include "server/handlers/from_client.h"
#include "server/handlers/unauthorized.h"
#include "server/image/metadata_source.h"
#include "server/metadata/controller.h"
#include "server/metadata/delete_topics_plan.h"

namespace gneiss::server {
namespace {

constexpr std::int16_t kFirstVersionWithDeletionQuota = 5;  // THROTTLING_QUOTA_EXCEEDED

bool NamesATopic(const protocol::DeleteTopicsRequest& request, const MetadataImage& image) {
  const auto exists = [&image](const auto& topic) {
    return (topic.name ? image.FindTopic(*topic.name) : image.FindTopic(topic.topic_id)) != nullptr;
  };
  return std::ranges::any_of(request.topics, exists) ||
         std::ranges::any_of(request.topic_names, [&image](const std::string& name) {
           return image.FindTopic(name) != nullptr;
         });
}

// Whether the client may delete a topic, and whether it may be told the name of one that it names
// by its id.
struct DeletionRights {
  bool may = true;
  bool shows_name = true;
};

DeletionRights CheckDeletion(const Access& access, const MetadataImage& image,
                             const std::optional<std::string>& name, const Uuid& id) {
  std::string found = name.value_or("");
  if (!name) {
    const std::shared_ptr<const TopicImage> topic = image.FindTopic(id);
    if (topic == nullptr) return {};  // there is no such id, which is no secret
    found = topic->name;
  }
  const bool shows = name || access.MayTopic(AclOperation::kDescribe, found);
  return {.may = access.MayTopic(AclOperation::kDelete, found), .shows_name = shows};
}

// Takes out what the client may not delete, and answers it.
protocol::DeleteTopicsResponse TakeHidden(const Access& access, const MetadataImage& image,
                                          protocol::DeleteTopicsRequest& request) {
  protocol::DeleteTopicsResponse response;
  if (access.has_all() || access.AllowsCluster(AclOperation::kDelete)) return response;
  const auto refuse = [&response](std::optional<std::string> name, const Uuid& id) {
    auto& answer = response.responses.emplace_back();
    answer.name = std::move(name);
    answer.topic_id = id;
    answer.error_code = ToWire(ErrorCode::kTopicAuthorizationFailed);
    answer.error_message = UnauthorizedText(ErrorCode::kTopicAuthorizationFailed);
  };
  // Who could see the topic is told that there is none.
  const auto may_name = [&](const std::string& name) {
    const bool is_missing = image.FindTopic(name) == nullptr;
    return access.MayTopic(is_missing ? AclOperation::kDescribe : AclOperation::kDelete, name);
  };
  const auto may = [&](const auto& topic) {
    if (topic.name) return may_name(*topic.name);
    return CheckDeletion(access, image, topic.name, topic.topic_id).may;
  };
  for (std::string& name : TakeRefused(request.topic_names, may_name)) refuse(std::move(name), {});
  for (auto& topic : TakeRefused(request.topics, may)) {
    if (!topic.name && CheckDeletion(access, image, topic.name, topic.topic_id).shows_name) {
      topic.name = image.FindTopic(topic.topic_id)->name;
    }
    refuse(std::move(topic.name), topic.topic_id);
  }
  return response;
}

}  // namespace

boost::asio::awaitable<DeleteTopicsHandler::Response> DeleteTopicsHandler::Handle(
    RequestContext& ctx, Request request) {
  // Everybody who changes metadata waits for the controller: it need not go through a long list of
  // what does not exist.
  if (request.topics.size() + request.topic_names.size() > kRecordsPerRequestMax) {
    const MetadataImagePtr image = ctx.broker().metadata().image();
    const PlanContext context{.config = ctx.broker().config(), .directory_id = {}};
    if (!NamesATopic(request, *image)) {
      co_return PlanDeleteTopics(*image, context, ctx.version(), request).response;
    }
  }
  Response hidden = TakeHidden(AccessOf(ctx), *ctx.broker().metadata().image(), request);
  MutationQuota quota = MutationQuotaOf(ctx, kFirstVersionWithDeletionQuota);
  const ControllerRequest who = FromClient(ctx, &quota);
  Response response = co_await ctx.broker().controller().DeleteTopics(who, std::move(request));
  ctx.Pause(quota.pause());
  std::ranges::move(hidden.responses, std::back_inserter(response.responses));
  co_return response;
}

}  // namespace gneiss::server
