// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/incremental_alter_configs.h"

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/error_codes.h"
#include "server/cluster/controller/controller.h"
#include "server/config/log_levels.h"
#include "server/handlers/common/broker_config_changes.h"
#include "server/handlers/common/change_bound.h"
#include "server/handlers/common/change_log.h"
#include "server/handlers/common/config_access.h"
#include "server/handlers/common/dead_letter_changes.h"
#include "server/handlers/common/from_client.h"
#include "server/handlers/common/link_changes.h"
#include "server/net/dispatch/api_server.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;
using Altered = protocol::IncrementalAlterConfigsRequest::AlterConfigsResource;
using AlteredResource = protocol::IncrementalAlterConfigsResponse::AlterConfigsResourceResponse;

bool IsLogger(const Altered& resource) {
  return resource.resource_type == static_cast<std::int8_t>(ConfigResourceType::kBrokerLogger);
}

// Loggers are this process's own: no controller and no record knows them.
AlteredResource AlterLoggers(const Altered& resource, const ApiServer& server, bool once,
                             bool validate_only) {
  AlteredResource result;
  result.resource_type = resource.resource_type;
  result.resource_name = resource.resource_name;
  result.error_message = std::nullopt;
  const auto refuse = [&result](ErrorCode code, std::string message) {
    result.error_code = ToWire(code);
    result.error_message = std::move(message);
    return result;
  };
  if (!once) return refuse(ErrorCode::kInvalidRequest, "Each resource must appear at most once.");
  const std::string here = std::to_string(server.config().node_id.value());
  if (resource.resource_name != here) {
    return refuse(ErrorCode::kInvalidRequest, "Unexpected node id. Expected " + here +
                                                  ", but received " + resource.resource_name);
  }
  std::vector<ConfigChange> changes;
  for (const auto& config : resource.configs) {
    changes.push_back({config.name, config.config_operation, config.value});
  }
  if (auto valid = CheckLogLevels(changes); !valid) {
    return refuse(valid.error().code, std::move(valid.error().message));
  }
  if (!validate_only) SetLogLevels(changes);
  return result;
}

}  // namespace

boost::asio::awaitable<IncrementalAlterConfigsHandler::Response>
IncrementalAlterConfigsHandler::Handle(RequestContext& ctx, Request request) {
  Response refused;
  const auto name = [](const auto& resource, auto& answer) {
    answer.resource_type = resource.resource_type;
    answer.resource_name = resource.resource_name;
  };
  if (RefuseTooManyChanges(request.resources, refused.responses, name)) co_return refused;
  const std::vector<Altered> asked = request.resources;
  Response hidden;
  TakeUnalterable(AccessOf(ctx), request, hidden);
  TakeInvalidDeadLetterTopics(ctx.server(), request, hidden);
  const ModeChanges modes = TakeModeChanges(ctx, request, hidden);
  TakeDirectCordons(ctx, request, hidden);
  co_await TakeInvalidBrokerChanges(ctx.server(), &PlanIncrementalAlterConfigs, request, hidden);
  const std::vector<Altered> accepted = std::move(request.resources);
  request.resources.clear();
  std::map<std::string_view, int> loggers;  // how often each resource is named
  for (const Altered& resource : accepted) {
    if (IsLogger(resource)) {
      ++loggers[resource.resource_name];
    } else {
      request.resources.push_back(resource);
    }
  }
  const bool validate_only = request.validate_only;
  Response response;
  if (!request.resources.empty()) {
    const ControllerRequest who = FromClient(ctx);
    response = co_await ctx.server().controller().Submit<Response>(who, request);
    if (!validate_only) LogBrokerChanges(ctx, asked, response);
  }
  for (const Altered& resource : accepted) {
    if (!IsLogger(resource)) continue;
    const bool once = loggers[resource.resource_name] == 1;
    response.responses.push_back(AlterLoggers(resource, ctx.server(), once, validate_only));
  }
  co_await ApplyModeChanges(ctx, modes, response);
  std::ranges::move(hidden.responses, std::back_inserter(response.responses));
  RestoreRequestOrder(asked, response.responses);
  request.resources = asked;
  LogChanges(ctx, request, response);
  co_return response;
}

}  // namespace gneiss::server
