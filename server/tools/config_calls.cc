// SPDX-License-Identifier: Apache-2.0
#include "server/tools/config_calls.h"

#include <utility>

#include "protocol/messages/list_config_resources.h"
#include "server/tools/options.h"

namespace gneiss::tools {
namespace {

using protocol::DescribeConfigsRequest;
using protocol::DescribeConfigsResponse;
using protocol::IncrementalAlterConfigsRequest;
using protocol::IncrementalAlterConfigsResponse;
using protocol::ListConfigResourcesRequest;
using protocol::ListConfigResourcesResponse;

// A broker itself is asked for what is its own, unless only controllers are.
std::int32_t NodeFor(const Cluster& cluster, ConfigKind kind, const std::string& name) {
  if (cluster.is_of_controllers()) return Cluster::kAny;
  if (kind != ConfigKind::kBroker && kind != ConfigKind::kBrokerLogger) return Cluster::kAny;
  return ParseInt(name).value_or(Cluster::kAny);
}

}  // namespace

std::string_view ToString(ConfigSource source) {
  switch (source) {
    case ConfigSource::kUnknown:
      return "UNKNOWN";
    case ConfigSource::kTopic:
      return "DYNAMIC_TOPIC_CONFIG";
    case ConfigSource::kBroker:
      return "DYNAMIC_BROKER_CONFIG";
    case ConfigSource::kDefaultBroker:
      return "DYNAMIC_DEFAULT_BROKER_CONFIG";
    case ConfigSource::kStaticBroker:
      return "STATIC_BROKER_CONFIG";
    case ConfigSource::kDefault:
      return "DEFAULT_CONFIG";
    case ConfigSource::kBrokerLogger:
      return "DYNAMIC_BROKER_LOGGER_CONFIG";
    case ConfigSource::kClientMetrics:
      return "DYNAMIC_CLIENT_METRICS_CONFIG";
    case ConfigSource::kGroup:
      return "DYNAMIC_GROUP_CONFIG";
  }
  return "UNKNOWN";
}

ConfigChange ConfigToSet(const std::string& name, const std::string& value) {
  return {.name = name, .config_operation = 0, .value = value};
}

ConfigChange ConfigToDelete(const std::string& name) {
  return {.name = name, .config_operation = 1, .value = ""};
}

std::vector<ConfigEntry> DescribeConfig(Cluster& cluster, ConfigKind kind, const std::string& name,
                                        Synonyms synonyms) {
  DescribeConfigsRequest request;
  request.include_synonyms = synonyms == Synonyms::kWith;
  request.resources.push_back({static_cast<std::int8_t>(kind), name, std::nullopt});
  auto response = cluster.Call<DescribeConfigsResponse>(request, NodeFor(cluster, kind, name));
  for (DescribeConfigsResponse::DescribeConfigsResult& result : response.results) {
    Check(result.error_code, result.error_message);
    return std::move(result.configs);
  }
  throw KafkaError("UnknownServerException", "the broker has left out " + name);
}

std::map<std::string, Settings> DescribeTopicConfigs(Cluster& cluster,
                                                     const std::vector<std::string>& topics,
                                                     const std::vector<std::string>& keys) {
  constexpr std::size_t kTopicsPerRequest = 1000;
  std::map<std::string, Settings> configs;
  for (auto topic = topics.begin(); topic != topics.end();) {
    DescribeConfigsRequest request;
    while (topic != topics.end() && request.resources.size() < kTopicsPerRequest)
      request.resources.push_back({static_cast<std::int8_t>(ConfigKind::kTopic), *topic++, keys});
    for (const auto& result : cluster.Call<DescribeConfigsResponse>(request).results) {
      if (result.error_code == ToWire(protocol::ErrorCode::kUnknownTopicOrPartition)) continue;
      Check(result.error_code,
            "Cannot describe the configs of topic " + result.resource_name + ".");
      for (const ConfigEntry& entry : result.configs)
        configs[result.resource_name][entry.name] = entry.value.value_or("");
    }
  }
  return configs;
}

void AlterConfig(Cluster& cluster, ConfigKind kind, const std::string& name,
                 std::vector<ConfigChange> changes) {
  IncrementalAlterConfigsRequest request;
  request.resources.push_back({static_cast<std::int8_t>(kind), name, std::move(changes)});
  const auto response =
      cluster.Call<IncrementalAlterConfigsResponse>(request, NodeFor(cluster, kind, name));
  for (const auto& result : response.responses) Check(result.error_code, result.error_message);
}

void AlterTopicConfigs(Cluster& cluster,
                       const std::map<std::string, std::vector<ConfigChange>>& changes) {
  if (changes.empty()) return;
  IncrementalAlterConfigsRequest request;
  for (const auto& [topic, configs] : changes)
    request.resources.push_back({static_cast<std::int8_t>(ConfigKind::kTopic), topic, configs});
  for (const auto& result : cluster.Call<IncrementalAlterConfigsResponse>(request).responses) {
    if (result.error_code != ToWire(protocol::ErrorCode::kUnknownTopicOrPartition))
      Check(result.error_code, result.error_message);
  }
}

std::vector<std::string> ListConfigured(Cluster& cluster, ConfigKind kind) {
  ListConfigResourcesRequest request;
  // Version 0 knows client metrics only.
  if (cluster.VersionOf<ListConfigResourcesRequest>() > 0) {
    request.resource_types = {static_cast<std::int8_t>(kind)};
  }
  const auto response = cluster.Call<ListConfigResourcesResponse>(request);
  Check(response.error_code);
  std::vector<std::string> names;
  for (const auto& resource : response.config_resources) {
    if (resource.resource_type == static_cast<std::int8_t>(kind)) {
      names.push_back(resource.resource_name);
    }
  }
  return names;
}

}  // namespace gneiss::tools
