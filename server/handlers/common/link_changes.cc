// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/common/link_changes.h"

#include <algorithm>
#include <optional>
#include <type_traits>
#include <vector>

#include "server/cluster/controller/link_configs.h"
#include "server/config/config_change.h"
#include "server/handlers/common/audit_log.h"
#include "server/handlers/common/stays_local.h"
#include "server/metadata/schema_ids_config.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/api_server.h"

namespace gneiss::server {
namespace {

// Empty: the config is deleted, or treated as a list.
template <class Config>
std::string RequestedValue(const Config& config) {
  if constexpr (requires { config.config_operation; }) {
    if (config.config_operation != static_cast<std::int8_t>(ConfigOp::kSet)) return {};
  }
  return config.value.value_or("");
}

// Tools write back what they have read, so a value that stays as it is needs no permission.
template <class Resource>
Checked<void> TakeModeChange(const RequestContext& ctx, const MetadataImage& image,
                             Resource& resource, ModeChanges& changes) {
  const auto type = static_cast<ConfigResourceType>(resource.resource_type);
  const auto is_link = [type](const auto& config) {
    if (type == ConfigResourceType::kBroker) return ParseLinkAlias(config.name).has_value();
    return type == ConfigResourceType::kTopic && IsTopicLinkConfig(config.name);
  };
  if (std::ranges::none_of(resource.configs, is_link) || IsFromBrokerToController(ctx)) return {};
  const ConfigMap& current = image.Configs(type, resource.resource_name);
  std::optional<UpstreamMode> mode;
  for (const auto& config : resource.configs) {
    if (!is_link(config)) continue;
    const std::string value = RequestedValue(config);
    const auto present = current.find(config.name);
    if (present == current.end() ? !config.value : present->second == value) continue;
    const auto checked = CheckLinkChange(ctx, ReadTopicLink(current).mode, config.name, value);
    if (!checked) return std::unexpected(checked.error());
    mode = *checked;
  }
  if (mode) changes[resource.resource_name] = *mode;
  std::erase_if(resource.configs, is_link);
  return {};
}

template <class Request, class Response>
ModeChanges TakeAllModeChanges(const RequestContext& ctx, Request& request, Response& refused) {
  constexpr bool kReplacesAll = std::is_same_v<Request, protocol::AlterConfigsRequest>;
  const MetadataImagePtr image = ctx.server().metadata().image();
  ModeChanges changes;
  for (auto& resource : std::exchange(request.resources, {})) {
    const Checked<void> taken = TakeModeChange(ctx, *image, resource, changes);
    if (taken) {
      if (resource.resource_type != static_cast<std::int8_t>(ConfigResourceType::kTopic)) {
        WarnOfLocalRequest(ctx, Request::kName);
      } else if (!changes.contains(resource.resource_name) &&
                 (kReplacesAll || !resource.configs.empty())) {
        WarnOfLocalTopicChange(ctx, resource.resource_name);
      }
      request.resources.push_back(std::move(resource));
      continue;
    }
    auto& result = refused.responses.emplace_back();
    result.resource_type = resource.resource_type;
    result.resource_name = resource.resource_name;
    server::Refuse(result, taken.error());
  }
  if (request.validate_only) changes.clear();
  return changes;
}

}  // namespace

Checked<UpstreamMode> CheckLinkChange(const RequestContext& ctx, UpstreamMode from,
                                      const std::string& config, const std::string& value) {
  if (config != kUpstreamModeConfig) {
    return Reject(ErrorCode::kInvalidConfig, Quotable(config) + " is read-only.");
  }
  if (!AccessOf(ctx).MayCluster(AclOperation::kAlter)) {
    return Reject(ErrorCode::kClusterAuthorizationFailed,
                  "Changing " + config + " needs ALTER on the cluster.");
  }
  const UpstreamMode to = ParseUpstreamMode(value).value_or(UpstreamMode::kLocal);
  if (to != UpstreamMode::kPromote && to != UpstreamMode::kNone) {
    return Reject(ErrorCode::kInvalidConfig,
                  config +
                      " can only be set to promote or none. The broker sets the other modes, "
                      "by upstream.cache.topics, upstream.mirror.topics and "
                      "upstream.forward.topics.");
  }
  if (!CanChangeUpstreamMode(from, to)) {
    return Reject(ErrorCode::kInvalidConfig, "Only a mirror can be promoted.");
  }
  return to;
}

bool IsFromBrokerToController(const RequestContext& ctx) {
  return ctx.server().AsBroker() == nullptr &&
         AccessOf(ctx).AllowsCluster(AclOperation::kClusterAction);
}

ModeChanges TakeModeChanges(const RequestContext& ctx, protocol::AlterConfigsRequest& request,
                            protocol::AlterConfigsResponse& refused) {
  return TakeAllModeChanges(ctx, request, refused);
}

ModeChanges TakeModeChanges(const RequestContext& ctx,
                            protocol::IncrementalAlterConfigsRequest& request,
                            protocol::IncrementalAlterConfigsResponse& refused) {
  return TakeAllModeChanges(ctx, request, refused);
}

void KeepLinkAliases(const MetadataImage& image, protocol::AlterConfigsRequest& request) {
  const auto defaults = std::ranges::find_if(request.resources, [](const auto& resource) {
    return resource.resource_type == static_cast<std::int8_t>(ConfigResourceType::kBroker) &&
           resource.resource_name.empty();
  });
  if (defaults == request.resources.end()) return;
  const auto is_kept = [](const std::string& name) {
    return ParseLinkAlias(name) || IsSchemaIdsConfig(name);
  };
  std::erase_if(defaults->configs, [&](const auto& config) { return is_kept(config.name); });
  for (const auto& [name, value] : image.Configs(ConfigResourceType::kBroker, "")) {
    if (is_kept(name)) defaults->configs.push_back({name, value});
  }
}

boost::asio::awaitable<Checked<void>> ChangeMode(RequestContext& ctx, std::string topic,
                                                 UpstreamMode mode) {
  const LinkConfigs links(ctx.server().controller(), ctx.server().metadata());
  Checked<void> changed = co_await links.SetMode(topic, mode);
  if (changed) {
    LogChange(ctx, "upstream mode changed",
              "topic=" + topic + " mode=" + std::string(UpstreamModeName(mode)));
  }
  co_return changed;
}

}  // namespace gneiss::server
