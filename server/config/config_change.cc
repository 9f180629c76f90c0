// SPDX-License-Identifier: Apache-2.0
#include "server/config/config_change.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <string_view>

#include "server/base/text.h"
#include "server/config/broker_change.h"
#include "server/config/broker_config_parser.h"
#include "server/config/client_metrics_config.h"
#include "server/config/config_schema.h"
#include "server/config/event_topics.h"
#include "server/config/group_config.h"
#include "server/config/tiering_rules.h"
#include "server/metadata/default_replication.h"
#include "server/metadata/remote_configs.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;

template <class Configs>
ConfigResult<void> CheckNoneTwice(const Configs& configs) {
  std::set<std::string_view> seen;
  for (const auto& config : configs) {
    if (!seen.insert(config.name).second) {
      return RefuseConfig(ErrorCode::kInvalidRequest,
                          "Error due to duplicate config keys: " + config.name);
    }
  }
  return {};
}

// A topic's number; of one that leaves it open the one of the broker's file, as in Kafka, which
// does not look at what was changed at run time here.
std::int64_t TopicInteger(const ConfigMap& configs, std::string_view name,
                          const BrokerConfig& broker) {
  if (const auto own = configs.find(std::string(name)); own != configs.end()) {
    return ConfigInteger(own->second);
  }
  const ConfigKey& key = *FindTopicKey(name);
  const auto file = broker.static_values.find(std::string(key.broker_name));
  return ConfigInteger(file != broker.static_values.end() ? std::string_view(file->second)
                                                          : *key.default_value);
}

ConfigResult<void> CheckTopicConfigs(const ConfigMap& before, const ConfigMap& configs,
                                     const BrokerConfig& broker) {
  for (const auto& [name, value] : configs) {
    // An older Kafka may have accepted it (KAFKA-19851).
    if (const auto old = before.find(name); old != before.end() && old->second == value) continue;
    const ConfigKey* key = FindTopicKey(name);
    if (key == nullptr) {
      return RefuseConfig(ErrorCode::kInvalidConfig, "Unknown topic config name: " + name);
    }
    if (const Status valid = CheckConfigValue(*key, value); !valid.has_value()) {
      return RefuseConfig(ErrorCode::kInvalidConfig, valid.error().detail);
    }
    if (name.ends_with(".schema.validation") && ConfigBoolean(value) &&
        ReadTopicLink(configs).IsCopy()) {
      return RefuseConfig(ErrorCode::kInvalidConfig,
                          name +
                              " would have no effect on writes that are passed to upstream: set it "
                              "there, or after the promotion");
    }
  }
  if (TopicInteger(configs, "min.compaction.lag.ms", broker) >
      TopicInteger(configs, "max.compaction.lag.ms", broker)) {
    return RefuseConfig(ErrorCode::kInvalidConfig,
                        "min.compaction.lag.ms must not be above max.compaction.lag.ms");
  }
  if (auto valid = CheckEventConfigs(before, configs); !valid) return valid;
  return CheckTiering(before, configs, broker);
}

// They may stay and go, but not come or change.
ConfigResult<void> CheckCreationKeys(const ConfigMap& before, const ConfigMap& after) {
  for (const ConfigKey& key : GneissTopicKeys()) {
    const auto wanted = after.find(std::string(key.name));
    if (key.dynamic || wanted == after.end()) continue;
    if (key.name == kUpstreamSourceConfig && ReadTopicLink(before).mode == UpstreamMode::kCache)
      continue;  // see CheckTopicLink
    const auto present = before.find(wanted->first);
    if (present != before.end() && present->second == wanted->second) continue;
    return RefuseConfig(ErrorCode::kInvalidConfig,
                        wanted->first + " can be given only when a topic is created");
  }
  return {};
}

ConfigResult<void> CheckTopicLink(const TopicLink& before, const TopicLink& after) {
  // A cache follows upstream to another cluster.
  const bool stays_cache = before.mode == UpstreamMode::kCache && after.mode == before.mode;
  if (stays_cache && after.source) return {};
  if (CanChangeUpstreamMode(before.mode, after.mode) && before.source == after.source) return {};
  return RefuseConfig(ErrorCode::kInvalidConfig,
                      "The topic's link to the upstream cluster cannot be changed in this way");
}

ConfigResult<void> CheckChange(const ChangedResource& resource, const ConfigMap& after,
                               const BrokerConfig& broker) {
  switch (resource.type) {
    case ConfigResourceType::kTopic:
      if (auto created = CheckCreationKeys(resource.current, after); !created) return created;
      if (auto valid = CheckTopicConfigs(resource.current, after, broker); !valid) return valid;
      return CheckTopicLink(ReadTopicLink(resource.current), ReadTopicLink(after));
    case ConfigResourceType::kBroker:
      if (resource.on_controller) return {};
      return CheckBrokerChange(resource, after, broker);
    case ConfigResourceType::kClientMetrics:
      return CheckClientMetrics(after);
    case ConfigResourceType::kGroup:
      return CheckGroupConfigs(after, broker);
    case ConfigResourceType::kBrokerLogger:
      break;  // CheckServed has refused it
  }
  return {};
}

ConfigResult<void> CheckServed(ConfigResourceType type) {
  switch (type) {
    case ConfigResourceType::kTopic:
    case ConfigResourceType::kBroker:
    case ConfigResourceType::kClientMetrics:
    case ConfigResourceType::kGroup:
      return {};
    case ConfigResourceType::kBrokerLogger:  // not the controller's: config/log_levels.h
      break;
  }
  return RefuseConfig(ErrorCode::kInvalidRequest,
                      "Unknown resource type " + std::to_string(static_cast<int>(type)));
}

// Kafka's lists of client metrics cannot be appended to: they are found nowhere here.
const ConfigKey* FindKey(ConfigResourceType type, std::string_view name) {
  if (type == ConfigResourceType::kTopic) return FindTopicKey(name);
  if (type == ConfigResourceType::kGroup) return FindGroupKey(name);
  return type == ConfigResourceType::kBroker ? FindBrokerKey(name) : nullptr;
}

// What APPEND and SUBTRACT begin with: the override, else the key's default. Of listeners that
// would make one that nobody asked for: they begin with the file's.
std::string PresentList(const ConfigKey& key, const ConfigMap& current,
                        const BrokerConfig& broker) {
  const std::string name(key.name);
  if (const auto it = current.find(name); it != current.end()) return it->second;
  if (std::ranges::find(kListenerSettings, name) != std::end(kListenerSettings)) {
    if (const auto it = broker.static_values.find(name); it != broker.static_values.end()) {
      return it->second;
    }
  }
  return std::string(key.default_value.value_or(""));
}

ConfigResult<std::string> ChangedList(ConfigResourceType type, const ConfigMap& current,
                                      const ConfigChange& change, const BrokerConfig& broker) {
  const bool append = change.op == static_cast<std::int8_t>(ConfigOp::kAppend);
  const ConfigKey* key = FindKey(type, change.name);
  if (key == nullptr || key->type != ConfigType::kList) {
    return RefuseConfig(ErrorCode::kInvalidConfig,
                        std::string("Can't ") + (append ? "APPEND" : "SUBTRACT") + " to key " +
                            change.name + " because its type is not LIST.");
  }
  const std::string before = PresentList(*key, current, broker);
  std::vector<std::string_view> parts = SplitList(before);
  const std::vector<std::string_view> named = SplitList(*change.value);
  if (append) {
    std::set<std::string_view> known(parts.begin(), parts.end());
    std::ranges::copy_if(named, std::back_inserter(parts),
                         [&](std::string_view part) { return known.insert(part).second; });
  } else {
    const std::set<std::string_view> gone(named.begin(), named.end());
    std::erase_if(parts, [&](std::string_view part) { return gone.contains(part); });
  }
  return Join(parts, ",");
}

ConfigResult<void> Apply(ConfigResourceType type, const ConfigChange& change,
                         const BrokerConfig& broker, ConfigMap& configs) {
  if (change.op < 0 || change.op > static_cast<std::int8_t>(ConfigOp::kSubtract)) {
    // The codes differ in Kafka too: its broker checks the one, its controller the other.
    return RefuseConfig(type == ConfigResourceType::kBroker ? ErrorCode::kInvalidRequest
                                                            : ErrorCode::kUnknownServerError,
                        "Unknown operation " + std::to_string(change.op));
  }
  const auto op = static_cast<ConfigOp>(change.op);
  if (op == ConfigOp::kDelete) {
    configs.erase(change.name);
    return {};
  }
  if (!change.value) {
    return RefuseConfig(ErrorCode::kInvalidRequest,
                        "Null value not supported for : " + change.name);
  }
  if (op == ConfigOp::kSet) {
    configs[change.name] = *change.value;
    return {};
  }
  ConfigResult<std::string> list = ChangedList(type, configs, change, broker);
  if (!list) return std::unexpected(list.error());
  configs[change.name] = std::move(*list);
  return {};
}

}  // namespace

bool IsTrueIn(const ConfigMap& configs, const char* name) {
  const auto found = configs.find(name);
  return found != configs.end() && ConfigBoolean(found->second);
}

ConfigResult<ConfigMap> ConfigsOfNewTopic(std::span<const NamedConfig> configs,
                                          const BrokerConfig& broker) {
  ConfigMap result;
  for (const NamedConfig& config : configs) {
    if (!config.value) {
      return RefuseConfig(ErrorCode::kInvalidConfig,
                          "Null value not supported for topic configs: " + config.name);
    }
    result[config.name] = *config.value;
  }
  if (const ConfigResult<void> valid = CheckTopicConfigs({}, result, broker); !valid) {
    return std::unexpected(valid.error());
  }
  return result;
}

ConfigResult<ConfigMap> AlterIncrementally(const ChangedResource& resource,
                                           std::span<const ConfigChange> changes,
                                           const BrokerConfig& broker) {
  if (const auto served = CheckServed(resource.type); !served) {
    return std::unexpected(served.error());
  }
  if (const auto once = CheckNoneTwice(changes); !once) return std::unexpected(once.error());
  ConfigMap after = resource.current;
  for (const ConfigChange& change : changes) {
    if (const auto applied = Apply(resource.type, change, broker, after); !applied) {
      return std::unexpected(applied.error());
    }
  }
  if (const auto valid = CheckChange(resource, after, broker); !valid) {
    return std::unexpected(valid.error());
  }
  return after;
}

ConfigResult<ConfigMap> ReplaceConfigs(const ChangedResource& resource,
                                       std::span<const NamedConfig> configs,
                                       const BrokerConfig& broker) {
  if (const auto served = CheckServed(resource.type); !served) {
    return std::unexpected(served.error());
  }
  if (const auto once = CheckNoneTwice(configs); !once) return std::unexpected(once.error());
  ConfigMap after;
  for (const auto& config : resource.current) {
    const bool is_topic = resource.type == ConfigResourceType::kTopic;
    if (is_topic
            ? IsTopicLinkConfig(config.first) || IsEventConfig(config.first) ||
                  config.first == kRemoteSourceConfig || config.first == kRemoteReplacingConfig ||
                  config.first == kReplicationConfig || config.first == kAutoCreatedConfig
            : IsRemoteStateConfig(config.first))
      after.insert(config);
  }
  for (const NamedConfig& config : configs) {
    if (!config.value) {
      return RefuseConfig(ErrorCode::kInvalidRequest,
                          "Null value not supported for : " + config.name);
    }
    after[config.name] = *config.value;
  }
  if (const auto valid = CheckChange(resource, after, broker); !valid) {
    return std::unexpected(valid.error());
  }
  return after;
}

}  // namespace gneiss::server
