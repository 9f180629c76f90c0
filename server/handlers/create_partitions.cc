// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/create_partitions.h"

#include <cstdint>
#include <utility>

#include "server/cluster/controller/controller.h"
#include "server/handlers/common/change_bound.h"
#include "server/handlers/common/change_log.h"
#include "server/handlers/common/from_client.h"
#include "server/handlers/common/link_changes.h"
#include "server/handlers/common/stays_local.h"
#include "server/handlers/common/unauthorized.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/api_server.h"
#include "server/net/dispatch/charge.h"

namespace gneiss::server {
namespace {

constexpr std::int16_t kFirstVersionWithPartitionQuota = 3;  // THROTTLING_QUOTA_EXCEEDED

}  // namespace

boost::asio::awaitable<CreatePartitionsHandler::Response> CreatePartitionsHandler::Handle(
    RequestContext& ctx, Request request) {
  Response refused;
  const auto name = [](const auto& topic, auto& answer) { answer.name = topic.name; };
  if (RefuseTooManyChanges(request.topics, refused.results, name)) co_return refused;
  const Access access = AccessOf(ctx);
  const auto hidden = TakeRefused(request.topics, [&](const auto& topic) {
    return access.MayTopic(AclOperation::kAlter, topic.name);
  });
  const MetadataImagePtr image = ctx.server().metadata().image();
  const auto copies = TakeRefused(request.topics, [&](const auto& topic) {
    return !ReadTopicLink(*image, topic.name).IsCopy() || IsFromBrokerToController(ctx);
  });
  for (const auto& topic : request.topics) WarnOfLocalTopicChange(ctx, topic.name);
  MutationQuota quota = MutationQuotaOf(ctx, kFirstVersionWithPartitionQuota);
  const ControllerRequest who = FromClient(ctx, &quota);
  Response response = co_await ctx.server().controller().Submit<Response>(who, request);
  ctx.Pause(quota.pause());
  for (const auto& topic : copies) {
    auto& result = response.results.emplace_back();
    result.name = topic.name;
    result.error_code = ToWire(ErrorCode::kPolicyViolation);
    result.error_message =
        "The topic is a copy: add the partitions in the upstream cluster, or through gneiss "
        "--proxy.";
  }
  for (const auto& topic : hidden) {
    auto& answer = response.results.emplace_back();
    answer.name = topic.name;
    answer.error_code = ToWire(ErrorCode::kTopicAuthorizationFailed);
    answer.error_message = std::nullopt;
  }
  LogChanges(ctx, request, response);
  co_return response;
}

}  // namespace gneiss::server
