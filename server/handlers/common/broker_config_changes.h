// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <iterator>
#include <set>
#include <string>
#include <utility>

#include <boost/asio/awaitable.hpp>

#include "server/base/burst_log.h"
#include "server/base/text.h"
#include "server/cluster/controller/alter_configs_plan.h"
#include "server/config/config_change.h"
#include "server/config/properties.h"
#include "server/config/setting_hints.h"
#include "server/handlers/common/audit_log.h"
#include "server/metadata/metadata_source.h"
#include "server/metadata/remote_configs.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/claim.h"
#include "server/net/dispatch/request_context.h"

namespace gneiss::server {

// What AlterConfigs and IncrementalAlterConfigs do besides for resources of the type BROKER.

inline constexpr auto kIsBrokerResource = [](const auto& resource) {
  return resource.resource_type == static_cast<std::int8_t>(ConfigResourceType::kBroker);
};

// Moves the invalid ones from `request` to `refused`. As in Kafka the broker validates them before
// it forwards them: a cluster's controller does not, and cannot read the broker's files. The local
// controller does both, but reads no files for validate_only.
template <class Request, class Response, class Planner>
boost::asio::awaitable<void> TakeInvalidBrokerChanges(ApiServer& server, Planner planner,
                                                      Request& request, Response& refused) {
  if (server.AsBroker() == nullptr) co_return;
  Broker& broker = *server.AsBroker();
  if (!broker.config().quorum && !request.validate_only) co_return;
  Request changes;
  std::ranges::copy_if(request.resources, std::back_inserter(changes.resources), kIsBrokerResource);
  if (changes.resources.empty()) co_return;
  auto work = [&] {
    Plan<Response> plan = planner(*broker.metadata().image(),
                                  {.config = broker.config(), .directory_id = {}}, changes);
    if (const auto& changed = plan.listeners) {
      const Status valid = broker.CheckSecurity(changed->listeners, changed->settings);
      if (!valid) {
        Refuse(plan.response.responses[changed->answer],
               {protocol::ErrorCode::kInvalidRequest, valid.error().detail});
      }
    }
    return std::move(plan.response);
  };
  Response checked = co_await broker.queues().admin().Run(std::move(work), Claim{"broker configs"});
  std::set<std::string> invalid;
  for (auto& result : checked.responses) {
    // The other codes are of rules that the controller applies.
    if (result.error_code != ToWire(protocol::ErrorCode::kInvalidRequest)) continue;
    invalid.insert(result.resource_name);
    refused.responses.push_back(std::move(result));
  }
  std::erase_if(request.resources, [&invalid](const auto& resource) {
    return kIsBrokerResource(resource) && invalid.contains(resource.resource_name);
  });
}

// Whether a change names a log directory that `current` does not cordon.
template <class Config>
bool AddsCordon(const ConfigMap& current, const Config& config) {
  if (config.name != "cordoned.log.dirs" || !config.value || *config.value == "*") return false;
  if constexpr (requires { config.config_operation; }) {
    const ConfigOp op{config.config_operation};
    if (op == ConfigOp::kDelete || op == ConfigOp::kSubtract) return false;
  }
  const auto cordoned = SplitList(Properties(current).Text("cordoned.log.dirs", ""));
  return std::ranges::any_of(SplitList(*config.value), [&cordoned](std::string_view path) {
    return !path.empty() && std::ranges::count(cordoned, path) == 0;
  });
}

// A controller cannot validate the paths of a broker's log directories.
template <class Request, class Response>
void TakeDirectCordons(const RequestContext& ctx, Request& request, Response& refused) {
  if (ctx.server().AsBroker() != nullptr || ctx.origin() != RequestOrigin::kDirect) return;
  const MetadataImagePtr image = ctx.server().metadata().image();
  std::erase_if(request.resources, [&](const auto& resource) {
    const auto adds = [&](const auto& config) {
      return AddsCordon(image->Configs(ConfigResourceType::kBroker, resource.resource_name),
                        config);
    };
    if (!kIsBrokerResource(resource) || std::ranges::none_of(resource.configs, adds)) return false;
    auto& result = refused.responses.emplace_back();
    result.resource_type = resource.resource_type;
    result.resource_name = resource.resource_name;
    Refuse(result, {protocol::ErrorCode::kInvalidConfig,
                    "Set cordoned.log.dirs through the broker, with --bootstrap-server."});
    return true;
  });
}

// Key stores and the users of PLAIN are among these settings, so the values stay out of the log.
template <class Resources, class Response>
void LogBrokerChanges(const RequestContext& ctx, const Resources& asked, const Response& response) {
  for (const auto& result : response.responses) {
    if (!kIsBrokerResource(result) || result.error_code != 0) continue;
    std::string names;
    for (const auto& resource : asked) {
      if (!kIsBrokerResource(resource) || resource.resource_name != result.resource_name) continue;
      for (const auto& config : resource.configs) {
        names += (names.empty() ? "" : ",") + Quotable(config.name);
        if (!config.value || IsRemoteStateConfig(config.name)) continue;
        for (const std::string& hint : SettingHints({{config.name, *config.value}})) {
          LOG_BURST(WARNING, "broker config") << ": " << hint;
        }
      }
    }
    const std::string broker = result.resource_name.empty() ? "default" : result.resource_name;
    LogChange(ctx, "broker configs altered", "broker=" + broker + " names=" + names);
  }
}

}  // namespace gneiss::server
