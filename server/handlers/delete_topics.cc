// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/delete_topics.h"

#include <algorithm>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "server/backup/backup_service.h"
#include "server/cluster/controller/controller.h"
#include "server/cluster/controller/delete_topics_plan.h"
#include "server/handlers/common/change_log.h"
#include "server/handlers/common/from_client.h"
#include "server/handlers/common/linked_creation.h"
#include "server/handlers/common/stays_local.h"
#include "server/handlers/common/unauthorized.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/api_server.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/charge.h"
#include "server/replica/partitions/copy_source.h"
#include "server/upstream/client/upstream_client.h"
#include "server/upstream/upstream.h"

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

// The response to a request that deletes nothing in `image`, without asking the controller.
protocol::DeleteTopicsResponse RespondLocally(const RequestContext& ctx, const MetadataImage& image,
                                              const protocol::DeleteTopicsRequest& request) {
  const PlanContext context{.config = ctx.server().config(), .directory_id = {}};
  return PlanDeleteTopics(image, context, ctx.version(), request).response;
}

// Leaves in `request` only what has passed DELETE, and responds to the rest. A topic that `image`
// lacks may exist by the time the controller sees the request, so it is no exception.
protocol::DeleteTopicsResponse TakeUndeletable(const RequestContext& ctx,
                                               const MetadataImage& image,
                                               protocol::DeleteTopicsRequest& request) {
  const Access access = AccessOf(ctx);
  protocol::DeleteTopicsResponse response;
  if (access.AllowsCluster(AclOperation::kDelete)) return response;
  protocol::DeleteTopicsRequest unknown;  // or malformed
  unknown.timeout_ms = request.timeout_ms;
  const auto deny = [&response](std::optional<std::string> name, const Uuid& id) {
    auto& answer = response.responses.emplace_back();
    answer.name = std::move(name);
    answer.topic_id = id;
    answer.error_code = ToWire(ErrorCode::kTopicAuthorizationFailed);
    answer.error_message = UnauthorizedText(ErrorCode::kTopicAuthorizationFailed);
  };
  const auto take_name = [&](const std::string& name) {
    const bool may_delete = access.MayTopic(AclOperation::kDelete, name);
    if (may_delete && access.MayTopic(AclOperation::kDescribe, name)) return false;
    if (access.AllowsTopic(AclOperation::kDescribe, name) && image.FindTopic(name) == nullptr) {
      unknown.topic_names.push_back(name);
    } else {
      deny(name, {});
    }
    return true;
  };
  std::erase_if(request.topic_names, take_name);
  std::erase_if(request.topics, [&](const auto& topic) {
    if (topic.name && topic.topic_id.IsZero()) return take_name(*topic.name);
    const std::shared_ptr<const TopicImage> found = image.FindTopic(topic.topic_id);
    if (topic.name || found == nullptr) {
      unknown.topics.push_back(topic);
      return true;
    }
    if (access.MayTopic(AclOperation::kDelete, found->name)) return false;
    const bool shows_name = access.AllowsTopic(AclOperation::kDescribe, found->name);
    deny(shows_name ? std::optional(found->name) : std::nullopt, topic.topic_id);
    return true;
  });
  std::ranges::move(RespondLocally(ctx, image, unknown).responses,
                    std::back_inserter(response.responses));
  return response;
}

std::vector<std::string> NamesToDelete(const MetadataImage& image,
                                       const protocol::DeleteTopicsRequest& request) {
  std::vector<std::string> names = request.topic_names;
  for (const auto& topic : request.topics) {
    const auto found = topic.name ? image.FindTopic(*topic.name) : image.FindTopic(topic.topic_id);
    if (found != nullptr) names.push_back(found->name);
  }
  return names;
}

// The client would take upstream's topic for deleted, and the copy would return. A mirror that has
// stopped for good is deleted in order to copy it again.
bool IsReturningCopy(const RequestContext& ctx, const MetadataImage& image,
                     const TopicImage& topic) {
  if (!ReadTopicLink(image, topic.name).IsCopy() || !IsNameOfCopy(ctx, topic.name)) return false;
  for (std::int32_t index = 0; index < std::ssize(topic.partitions); ++index) {
    const PartitionPtr copy = ctx.broker().partitions().Find(topic.name, PartitionId(index));
    if (copy != nullptr && ctx.broker().upstream()->copies().StatusOf(*copy).is_detached)
      return false;
  }
  return true;
}

void RefuseReturningCopies(const RequestContext& ctx, const MetadataImage& image,
                           protocol::DeleteTopicsRequest& request,
                           protocol::DeleteTopicsResponse& response) {
  const auto refuses = [&](const std::shared_ptr<const TopicImage>& topic) {
    if (topic == nullptr || !IsReturningCopy(ctx, image, *topic)) return false;
    auto& result = response.responses.emplace_back();
    result.name = topic->name;
    result.topic_id = topic->id;
    result.error_code = ToWire(ErrorCode::kPolicyViolation);
    result.error_message =
        "The topic is a copy: delete it in the upstream cluster, or through gneiss --proxy. To "
        "discard only the copy, first set gneiss.upstream=none.";
    return true;
  };
  std::erase_if(request.topic_names,
                [&](const std::string& name) { return refuses(image.FindTopic(name)); });
  std::erase_if(request.topics, [&](const auto& topic) {
    return refuses(topic.name ? image.FindTopic(*topic.name) : image.FindTopic(topic.topic_id));
  });
}

boost::asio::awaitable<void> AwaitBackupJob(RequestContext& ctx, std::function<bool()> is_over) {
  while (!is_over()) {
    boost::asio::steady_timer timer(ctx.executor(), std::chrono::milliseconds(5));
    co_await timer.async_wait(boost::asio::use_awaitable);
  }
}

}  // namespace

std::vector<std::string> RefusedDeletions(const MetadataImage& image,
                                          const protocol::DeleteTopicsResponse& response) {
  using enum ErrorCode;
  constexpr ErrorCode kRefusals[] = {kTopicDeletionDisabled,    kInvalidRequest,
                                     kPolicyViolation,          kThrottlingQuotaExceeded,
                                     kTopicAuthorizationFailed, kClusterAuthorizationFailed};
  std::vector<std::string> names;
  for (const auto& result : response.responses) {
    const ErrorCode code = protocol::ErrorCodeFromWire(result.error_code);
    if (std::ranges::count(kRefusals, code) == 0) continue;
    const auto found =
        result.name ? image.FindTopic(*result.name) : image.FindTopic(result.topic_id);
    if (found != nullptr) names.push_back(found->name);
  }
  return names;
}

boost::asio::awaitable<DeleteTopicsHandler::Response> DeleteTopicsHandler::Handle(
    RequestContext& ctx, Request request) {
  const MetadataImagePtr image = ctx.server().metadata().image();
  Response hidden = TakeUndeletable(ctx, *image, request);
  if (HasUpstream(ctx)) {
    for (const std::string& name : NamesToDelete(*image, request))
      WarnOfLocalTopicChange(ctx, name);
    RefuseReturningCopies(ctx, *image, request, hidden);
  }
  const Broker* const broker = ctx.server().AsBroker();
  BackupService* const backup = broker != nullptr ? broker->backup() : nullptr;
  // The deletion goes ahead whatever the outcome, and keeps half of the request's time.
  if (backup != nullptr) {
    const std::chrono::milliseconds time_max(request.timeout_ms / 2);
    co_await AwaitBackupJob(ctx, backup->PrepareDeletion(NamesToDelete(*image, request), time_max));
  }
  Response response;
  // Everybody who changes metadata waits for the controller: it need not go through a long list of
  // what does not exist.
  const bool is_futile =
      request.topics.size() + request.topic_names.size() > kRecordsPerRequestMax &&
      !NamesATopic(request, *image);
  // The active controller's own file may allow deletions.
  if (is_futile || !ctx.server().config().delete_topics) {
    response = RespondLocally(ctx, *image, request);
  } else {
    MutationQuota quota = MutationQuotaOf(ctx, kFirstVersionWithDeletionQuota);
    const ControllerRequest who = FromClient(ctx, &quota);
    response = co_await ctx.server().controller().Submit<Response>(who, request);
    ctx.Pause(quota.pause());
  }
  if (backup != nullptr)
    co_await AwaitBackupJob(ctx, backup->CancelDeletion(RefusedDeletions(*image, response)));
  std::ranges::move(hidden.responses, std::back_inserter(response.responses));
  LogChanges(ctx, request, response);
  co_return response;
}

}  // namespace gneiss::server
