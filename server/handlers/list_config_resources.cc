// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/list_config_resources.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "protocol/error_codes.h"
#include "server/handlers/common/loop_share.h"
#include "server/handlers/common/unauthorized.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server {
namespace {

using protocol::ListConfigResourcesResponse;

constexpr std::array kTypes{ConfigResourceType::kGroup, ConfigResourceType::kClientMetrics,
                            ConfigResourceType::kBrokerLogger, ConfigResourceType::kBroker,
                            ConfigResourceType::kTopic};

void Append(ConfigResourceType type, const std::string& name,
            ListConfigResourcesResponse& response) {
  response.config_resources.push_back({name, static_cast<std::int8_t>(type)});
}

void AppendAll(ConfigResourceType type, const MetadataImage& image,
               ListConfigResourcesResponse& response) {
  switch (type) {
    case ConfigResourceType::kTopic:
      for (const auto& [name, topic] : image.topics()) Append(type, name, response);
      return;
    case ConfigResourceType::kBroker:
    case ConfigResourceType::kBrokerLogger:
      for (const auto& [id, broker] : image.brokers()) {
        Append(type, std::to_string(id.value()), response);
      }
      return;
    case ConfigResourceType::kClientMetrics:
    case ConfigResourceType::kGroup:
      for (const auto& [resource, configs] : image.all_configs()) {
        if (resource.first == type) Append(type, resource.second, response);
      }
      return;
  }
}

}  // namespace

boost::asio::awaitable<ListConfigResourcesHandler::Response> ListConfigResourcesHandler::Handle(
    RequestContext& ctx, Request request) {
  if (!AccessOf(ctx).MayCluster(AclOperation::kDescribeConfigs)) {
    co_return UnauthorizedForCluster<Response>();
  }
  Response response;
  std::vector<std::int8_t> wanted = std::move(request.resource_types);
  if (ctx.version() == 0) wanted = {static_cast<std::int8_t>(ConfigResourceType::kClientMetrics)};
  const auto is_known = [](std::int8_t type) {
    return std::ranges::find(kTypes, static_cast<ConfigResourceType>(type)) != kTypes.end();
  };
  if (!std::ranges::all_of(wanted, is_known)) {
    response.error_code = ToWire(protocol::ErrorCode::kUnsupportedVersion);
    co_return response;
  }
  const MetadataImagePtr image = ctx.broker().metadata().image();
  LoopShare share(ctx);
  if (!share.Take(image->topics().size() + image->all_configs().size())) co_return response;
  for (const ConfigResourceType type : kTypes) {
    const bool asked = std::ranges::find(wanted, static_cast<std::int8_t>(type)) != wanted.end();
    if (asked || wanted.empty()) AppendAll(type, *image, response);
  }
  co_return response;
}

}  // namespace gneiss::server
