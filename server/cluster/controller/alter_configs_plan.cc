// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/alter_configs_plan.h"

#include <algorithm>
#include <cstddef>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/base/text.h"
#include "server/cluster/controller/features.h"
#include "server/cluster/controller/tiering_plan.h"
#include "server/cluster/controller/topic_name.h"
#include "server/config/broker_config_parser.h"
#include "server/config/config_change.h"
#include "server/config/listener_config.h"
#include "server/metadata/default_replication.h"

namespace gneiss::server {
namespace {

std::optional<Refusal> CheckNodeName(const MetadataImage& image, const PlanContext& context,
                                     const std::string& name) {
  const BrokerId id(ParseNumber<std::int32_t>(name).value_or(-1));
  if (id < BrokerId(0)) {
    return Refusal{ErrorCode::kInvalidRequest, "The name of a broker resource must be a node id."};
  }
  if (image.brokers().contains(id) || std::ranges::count(context.voters, id) > 0) {
    return std::nullopt;
  }
  return Refusal{ErrorCode::kBrokerIdNotRegistered,
                 "There is no node " + std::to_string(id.value()) + "."};
}

// The resource must be one that this controller can answer for.
std::optional<Refusal> CheckResource(const MetadataImage& image, const PlanContext& context,
                                     const ConfigResource& resource) {
  const auto& [type, name] = resource;
  if (type == ConfigResourceType::kTopic) {
    if (name.empty()) {
      return Refusal{ErrorCode::kInvalidRequest, "Default topic resources are not allowed."};
    }
    if (const Status legal = CheckTopicName(name); !legal) {
      return Refusal{ErrorCode::kInvalidTopicException, legal.error().detail};
    }
    if (image.FindTopic(name) == nullptr) {
      return Refusal{ErrorCode::kUnknownTopicOrPartition,
                     "The topic '" + name + "' does not exist."};
    }
  }
  if (type == ConfigResourceType::kGroup && name.empty()) {
    return Refusal{ErrorCode::kInvalidRequest, "Default group resources are not allowed."};
  }
  if (type == ConfigResourceType::kClientMetrics && name.empty()) {
    return Refusal{ErrorCode::kInvalidRequest, "A subscription needs a name."};
  }
  const bool names_broker = type == ConfigResourceType::kBroker && !name.empty();
  const std::string self = std::to_string(context.config.node_id.value());
  if (names_broker && !context.IsQuorum() && name != self) {
    return Refusal{ErrorCode::kInvalidRequest,
                   "Unexpected broker id, expected " + self + ", but received " + name};
  }
  return std::nullopt;
}

// What a broker's settings are in force together with.
const ConfigMap* SettingsBeside(const MetadataImage& image, const BrokerConfig& config,
                                const ConfigResource& resource) {
  const auto& [type, name] = resource;
  if (type != ConfigResourceType::kBroker) return nullptr;
  return &image.Configs(type, name.empty() ? std::to_string(config.node_id.value()) : "");
}

// While eligible.leader.replicas.version is 1, min.insync.replicas is the cluster's to say and
// always said.
template <class Resource>
std::optional<Refusal> CheckEligibleLeaders(const MetadataImage& image,
                                            const ConfigResource& resource, const Resource& wire,
                                            const ConfigMap& after) {
  static constexpr const char* kName = "min.insync.replicas";
  const auto& [type, broker] = resource;
  if (type != ConfigResourceType::kBroker) return std::nullopt;
  if (!image.features().contains(std::string(kEligibleLeaderReplicasFeature))) return std::nullopt;
  const auto is_it = [](const auto& config) { return config.name == kName; };
  if (!broker.empty() && std::ranges::any_of(wire.configs, is_it)) {
    return Refusal{ErrorCode::kInvalidConfig,
                   "Broker-level min.insync.replicas cannot be altered while ELR is enabled."};
  }
  if (broker.empty() && !after.contains(kName)) {
    return Refusal{ErrorCode::kInvalidConfig,
                   "Cluster-level min.insync.replicas cannot be removed while ELR is enabled."};
  }
  return std::nullopt;
}

// From now on neither the nodes' files nor the default change the cluster-wide value.
template <class Resource>
void NoteMinIsrSource(const ConfigResource& resource, const Resource& wire, const ConfigMap& before,
                      ConfigMap& after) {
  if (resource != ConfigResource(ConfigResourceType::kBroker, "")) return;
  std::erase_if(after, [](const auto& config) { return IsControllerStateConfig(config.first); });
  for (const auto& config : before) {
    if (IsControllerStateConfig(config.first)) after.insert(config);
  }
  if (!after.contains(kMinIsrConfig)) {
    after.erase(kMinIsrSourceConfig);
  } else if (std::ranges::any_of(wire.configs,
                                 [](const auto& one) { return one.name == kMinIsrConfig; })) {
    after[kMinIsrSourceConfig] = kMinIsrOfOperator;
  }
}

// The records that turn one set of a resource's own settings into another.
void AppendRecords(const ConfigResource& resource, const ConfigMap& before, const ConfigMap& after,
                   std::vector<MetadataRecord>& records) {
  for (const auto& [name, value] : before) {
    if (!after.contains(name)) records.push_back(ConfigChangeRecord(resource, name, std::nullopt));
  }
  for (const auto& [name, value] : after) {
    const auto old = before.find(name);
    if (old == before.end() || old->second != value)
      records.push_back(ConfigChangeRecord(resource, name, value));
  }
}

// In a quorum, a broker config is written also if it is set to the value that it has: that is how a
// broker is told to reload a key store.
template <class Resource>
Checked<void> AppendQuorumRecords(const MetadataImage& image, const PlanContext& context,
                                  const ConfigResource& resource, const Resource& wire,
                                  const ConfigMap& after, std::vector<MetadataRecord>& records) {
  const auto& [type, name] = resource;
  const bool is_broker = type == ConfigResourceType::kBroker;
  if (is_broker && !name.empty()) {
    if (auto refusal = CheckNodeName(image, context, name)) return std::unexpected(*refusal);
  }
  ConfigMap before = image.Configs(type, name);
  for (const auto& config : wire.configs) {
    if (!is_broker || !after.contains(config.name)) continue;
    if (config.name == "cordoned.log.dirs" && image.metadata_version() < kCordonedLogDirsSince) {
      return Reject(ErrorCode::kInvalidConfig,
                    NeedsMetadataVersion(config.name, kCordonedLogDirsSince).message);
    }
    before.erase(config.name);
  }
  AppendRecords(resource, before, after, records);

  // The ELR is complete only with respect to the min.insync.replicas under which it was formed.
  const auto min_isr = [](const ConfigMap& configs) {
    const auto found = configs.find("min.insync.replicas");
    return found == configs.end() ? std::string() : found->second;
  };
  if (min_isr(before) != min_isr(after) && image.FeatureLevel(kEligibleLeaderReplicasFeature) > 0) {
    protocol::ClearElrRecord clear;
    if (!is_broker) clear.topic_name = name;
    records.emplace_back(std::move(clear));
  }
  return {};
}

// Whether a setting differs that says how clients and the broker prove who they are.
bool DifferInSecurity(const ConfigMap& before, const ConfigMap& after) {
  const auto has_other = [](const ConfigMap& some, const ConfigMap& others) {
    return std::ranges::any_of(some, [&others](const auto& setting) {
      const std::string& name = setting.first;
      if (!name.starts_with("listener.name.") && !name.starts_with("ssl.") &&
          !name.starts_with("sasl.")) {
        return false;
      }
      const auto other = others.find(name);
      return other == others.end() || other->second != setting.second;
    });
  };
  return has_other(before, after) || has_other(after, before);
}

// What this broker is to listen on, if a change of its own settings is about that.
std::optional<std::vector<ListenerConfig>> ChangedListeners(const BrokerConfig& config,
                                                            const ConfigResource& resource,
                                                            const ConfigMap& before,
                                                            const ConfigMap& after) {
  const auto& [type, broker] = resource;
  if (type != ConfigResourceType::kBroker || broker.empty()) return std::nullopt;
  const auto present = ListenersWith(config, before);
  auto wanted = ListenersWith(config, after);
  if (!wanted || (present && *present == *wanted && !DifferInSecurity(before, after))) {
    return std::nullopt;
  }
  return std::move(*wanted);
}

// Both requests have the same frame; `change(resource, wire resource)` gives a resource's
// new settings.
template <class Request, class Response, class Change>
Plan<Response> PlanChanges(const MetadataImage& image, const PlanContext& context,
                           const Request& request, Change change) {
  Plan<Response> plan;
  const auto key = [](const auto& wire) {
    return ConfigResource(static_cast<ConfigResourceType>(wire.resource_type), wire.resource_name);
  };
  std::map<ConfigResource, int> occurrences;
  for (const auto& wire : request.resources) ++occurrences[key(wire)];
  for (const auto& wire : request.resources) {
    const ConfigResource resource = key(wire);
    auto& result = plan.response.responses.emplace_back();
    result.resource_type = wire.resource_type;
    result.resource_name = wire.resource_name;
    result.error_message = std::nullopt;
    if (occurrences[resource] > 1) {
      Refuse(result, {ErrorCode::kInvalidRequest, "Each resource must appear at most once."});
      continue;
    }
    if (std::optional<Refusal> refusal = CheckResource(image, context, resource)) {
      Refuse(result, std::move(*refusal));
      continue;
    }
    const ConfigMap& before = image.Configs(resource.first, resource.second);
    const ChangedResource changed{resource.first, resource.second, before,
                                  SettingsBeside(image, context.config, resource),
                                  context.IsQuorum()};
    ConfigResult<ConfigMap> after = change(changed, wire);
    if (!after) {
      Refuse(result, {after.error().code, std::move(after.error().message)});
      continue;
    }
    if (std::optional<Refusal> refusal = CheckEligibleLeaders(image, resource, wire, *after)) {
      Refuse(result, std::move(*refusal));
      continue;
    }
    if (Checked<void> planned = PlanRemoteConfigs(image, context, resource, *after); !planned) {
      Refuse(result, std::move(planned.error()));
      continue;
    }
    NoteMinIsrSource(resource, wire, before, *after);
    if (context.IsQuorum()) {
      Checked<void> appended =
          AppendQuorumRecords(image, context, resource, wire, *after, plan.records);
      if (!appended) Refuse(result, std::move(appended.error()));
      continue;
    }
    const std::size_t first = plan.records.size();
    AppendRecords(resource, before, *after, plan.records);
    if (auto listeners = ChangedListeners(context.config, resource, before, *after)) {
      plan.listeners = {.listeners = std::move(*listeners),
                        .settings = std::move(*after),
                        .answer = plan.response.responses.size() - 1,
                        .first_record = first,
                        .record_count = plan.records.size() - first};
    }
  }
  if (RefuseTooMany(plan.records, "settings", plan.response.responses) || request.validate_only) {
    plan.records.clear();
    plan.listeners.reset();
  }
  return plan;
}

}  // namespace

Plan<protocol::IncrementalAlterConfigsResponse> PlanIncrementalAlterConfigs(
    const MetadataImage& image, const PlanContext& context,
    const protocol::IncrementalAlterConfigsRequest& request) {
  using Request = protocol::IncrementalAlterConfigsRequest;
  const auto change = [&](const ChangedResource& resource,
                          const Request::AlterConfigsResource& wire) {
    std::vector<ConfigChange> changes;
    for (const auto& config : wire.configs) {
      changes.push_back({config.name, config.config_operation, config.value});
    }
    if (resource.on_controller && resource.type == ConfigResourceType::kBroker) {
      // APPEND must not begin with the controller's own listeners.
      return AlterIncrementally(resource, changes, BrokerConfig());
    }
    return AlterIncrementally(resource, changes, context.config);
  };
  return PlanChanges<Request, protocol::IncrementalAlterConfigsResponse>(image, context, request,
                                                                         change);
}

Plan<protocol::AlterConfigsResponse> PlanAlterConfigs(
    const MetadataImage& image, const PlanContext& context,
    const protocol::AlterConfigsRequest& request) {
  using Request = protocol::AlterConfigsRequest;
  const auto change = [&](const ChangedResource& resource,
                          const Request::AlterConfigsResource& wire) {
    std::vector<NamedConfig> configs;
    for (const auto& config : wire.configs) configs.push_back({config.name, config.value});
    return ReplaceConfigs(resource, configs, context.config);
  };
  return PlanChanges<Request, protocol::AlterConfigsResponse>(image, context, request, change);
}

}  // namespace gneiss::server
