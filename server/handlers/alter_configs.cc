// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/alter_configs.h"

#include <utility>

#include "server/cluster/controller/controller.h"
#include "server/handlers/common/broker_config_changes.h"
#include "server/handlers/common/change_bound.h"
#include "server/handlers/common/change_log.h"
#include "server/handlers/common/config_access.h"
#include "server/handlers/common/dead_letter_changes.h"
#include "server/handlers/common/from_client.h"
#include "server/handlers/common/link_changes.h"
#include "server/net/dispatch/api_server.h"

namespace gneiss::server {

boost::asio::awaitable<AlterConfigsHandler::Response> AlterConfigsHandler::Handle(
    RequestContext& ctx, Request request) {
  Response refused;
  const auto name = [](const auto& resource, auto& answer) {
    answer.resource_type = resource.resource_type;
    answer.resource_name = resource.resource_name;
  };
  if (RefuseTooManyChanges(request.resources, refused.responses, name)) co_return refused;
  const auto asked = request.resources;
  Response hidden;
  TakeUnalterable(AccessOf(ctx), request, hidden);
  TakeInvalidDeadLetterTopics(ctx.server(), request, hidden);
  const ModeChanges modes = TakeModeChanges(ctx, request, hidden);
  TakeDirectCordons(ctx, request, hidden);
  co_await TakeInvalidBrokerChanges(ctx.server(), &PlanAlterConfigs, request, hidden);
  KeepLinkAliases(*ctx.server().metadata().image(), request);
  const ControllerRequest who = FromClient(ctx);
  Response response = co_await ctx.server().controller().Submit<Response>(who, request);
  if (!request.validate_only) LogBrokerChanges(ctx, asked, response);
  co_await ApplyModeChanges(ctx, modes, response);
  std::ranges::move(hidden.responses, std::back_inserter(response.responses));
  RestoreRequestOrder(asked, response.responses);
  request.resources = asked;
  LogChanges(ctx, request, response);
  co_return response;
}

}  // namespace gneiss::server
