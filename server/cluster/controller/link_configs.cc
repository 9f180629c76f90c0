// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/link_configs.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <string_view>
#include <utility>

#include "server/cluster/controller/refused_answers.h"
#include "server/config/config_change.h"

namespace gneiss::server {
namespace {

using LinkedCreatable = protocol::CreateTopicsRequest::CreatableTopic;

// Kafka has no error code for an unknown config, only this message.
bool IsLinkConfigUnknown(ErrorCode code, std::string_view message) {
  return code == ErrorCode::kInvalidConfig &&
         message.contains(std::string("Unknown topic config name: ") + kUpstreamModeConfig);
}

void AddLinkAliases(const std::string& topic, const ConfigMap& configs,
                    protocol::IncrementalAlterConfigsRequest& request) {
  request.resources.resize(1);
  auto& defaults = request.resources.front();
  defaults.resource_type = static_cast<std::int8_t>(ConfigResourceType::kBroker);
  for (const char* const name : kTopicLinkConfigs) {
    const auto found = configs.find(name);
    const bool is_set = found != configs.end();
    defaults.configs.push_back(
        {LinkAlias(topic, name),
         static_cast<std::int8_t>(is_set ? ConfigOp::kSet : ConfigOp::kDelete),
         is_set ? std::optional(found->second) : std::nullopt});
  }
}

ConfigMap TakeLinkConfigs(LinkedCreatable& topic) {
  ConfigMap taken;
  std::erase_if(topic.configs, [&taken](const auto& config) {
    if (!IsTopicLinkConfig(config.name)) return false;
    taken[config.name] = config.value.value_or("");
    return true;
  });
  return taken;
}

}  // namespace

bool HasLinkAliases(const MetadataImage& image, const std::string& topic) {
  return image.Configs(ConfigResourceType::kBroker, "")
      .contains(LinkAlias(topic, kUpstreamModeConfig));
}

protocol::IncrementalAlterConfigsRequest LinkAliasRequest(const std::string& topic,
                                                          const ConfigMap& configs) {
  protocol::IncrementalAlterConfigsRequest request;
  AddLinkAliases(topic, configs, request);
  return request;
}

// The first attempt also has the controller confirm that a name is free: this broker's metadata
// may be behind, and an alias would turn an existing local topic into a copy.
boost::asio::awaitable<protocol::CreateTopicsResponse> LinkConfigs::CreateTopics(
    protocol::CreateTopicsRequest request) const {
  protocol::CreateTopicsResponse response =
      co_await controller_.Submit<protocol::CreateTopicsResponse>({}, request);
  std::vector<LinkedCreatable> topics = std::exchange(request.topics, {});
  const MetadataImagePtr image = metadata_.image();
  protocol::IncrementalAlterConfigsRequest aliases;
  aliases.validate_only = request.validate_only;
  std::erase_if(response.topics, [&](const auto& result) {
    const ErrorCode code = protocol::ErrorCodeFromWire(result.error_code);
    const bool is_unknown = IsLinkConfigUnknown(code, result.error_message.value_or(""));
    const bool has_stale = code == ErrorCode::kNone && HasLinkAliases(*image, result.name);
    if (!is_unknown && !has_stale) return false;
    const auto topic = std::ranges::find(topics, result.name, &LinkedCreatable::name);
    if (topic == topics.end()) return false;
    AddLinkAliases(topic->name, TakeLinkConfigs(*topic), aliases);
    if (is_unknown) request.topics.push_back(*topic);
    return is_unknown;
  });
  if (aliases.resources.empty()) co_return response;

  const Checked<void> written = co_await Alter(std::move(aliases));
  protocol::CreateTopicsResponse retried;
  if (!written) {
    retried = server::Refused<protocol::CreateTopicsResponse>(request, written.error());
  } else if (!request.topics.empty()) {
    retried = co_await controller_.Submit<protocol::CreateTopicsResponse>({}, std::move(request));
  }
  std::ranges::move(retried.topics, std::back_inserter(response.topics));
  co_return response;
}

boost::asio::awaitable<Checked<void>> LinkConfigs::SetMode(std::string topic,
                                                           UpstreamMode mode) const {
  const std::string value(UpstreamModeName(mode));
  if (!HasLinkAliases(*metadata_.image(), topic)) {
    protocol::IncrementalAlterConfigsRequest request;
    auto& resource = request.resources.emplace_back();
    resource.resource_type = static_cast<std::int8_t>(ConfigResourceType::kTopic);
    resource.resource_name = topic;
    resource.configs.push_back(
        {kUpstreamModeConfig, static_cast<std::int8_t>(ConfigOp::kSet), value});
    Checked<void> set = co_await Alter(std::move(request));
    if (set || !IsLinkConfigUnknown(set.error().code, set.error().message)) co_return set;
  }
  // No controller validates an alias.
  const MetadataImagePtr image = metadata_.image();
  ConfigMap configs = image->Configs(ConfigResourceType::kTopic, topic);
  if (image->FindTopic(topic) == nullptr ||
      !CanChangeUpstreamMode(ReadTopicLink(configs).mode, mode)) {
    co_return Reject(ErrorCode::kInvalidConfig, "The topic was changed concurrently.");
  }
  configs[kUpstreamModeConfig] = value;
  co_return co_await Alter(LinkAliasRequest(topic, configs));
}

boost::asio::awaitable<Checked<void>> LinkConfigs::SetSource(const std::string& cache,
                                                             const UpstreamSource& source) const {
  const bool is_aliased = HasLinkAliases(*metadata_.image(), cache);
  protocol::IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = static_cast<std::int8_t>(is_aliased ? ConfigResourceType::kBroker
                                                               : ConfigResourceType::kTopic);
  if (!is_aliased) resource.resource_name = cache;
  resource.configs.push_back(
      {is_aliased ? LinkAlias(cache, kUpstreamSourceConfig) : kUpstreamSourceConfig,
       static_cast<std::int8_t>(ConfigOp::kSet), FormatUpstreamSource(source)});
  return Alter(std::move(request));
}

bool LinkConfigs::HasStaleAliases(const std::string& topic) const {
  const MetadataImagePtr image = metadata_.image();
  return image->FindTopic(topic) == nullptr && HasLinkAliases(*image, topic);
}

boost::asio::awaitable<Checked<void>> LinkConfigs::DeleteAliases(const std::string& topic) const {
  return Alter(LinkAliasRequest(topic, {}));
}

boost::asio::awaitable<Checked<void>> LinkConfigs::Alter(
    protocol::IncrementalAlterConfigsRequest request) const {
  const auto response = co_await controller_.Submit<protocol::IncrementalAlterConfigsResponse>(
      {}, std::move(request));
  for (const auto& result : response.responses) {
    const ErrorCode code = protocol::ErrorCodeFromWire(result.error_code);
    if (code == ErrorCode::kNone) continue;
    co_return Reject(code, result.error_message.value_or(std::string(ToString(code))));
  }
  co_return Checked<void>();
}

}  // namespace gneiss::server
