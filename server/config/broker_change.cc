// SPDX-License-Identifier: Apache-2.0
#include "server/config/broker_change.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/base/process_limits.h"
#include "server/base/text.h"
#include "server/config/broker_config_parser.h"
#include "server/config/broker_rules.h"
#include "server/config/config_schema.h"
#include "server/config/group_config.h"
#include "server/config/listener_settings.h"
#include "server/config/log_dirs.h"
#include "server/config/replication_limits.h"
#include "server/config/security_keys.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;

std::unexpected<ConfigError> Forbid(std::string message) {
  return RefuseConfig(ErrorCode::kInvalidRequest, std::move(message));
}

// Kafka lets each change of a thread count go from half to double of the present value.
constexpr std::string_view kThreadCounts[] = {
    "background.threads",
    "log.cleaner.threads",
    "num.io.threads",
    "num.network.threads",
    "num.recovery.threads.per.data.dir",
    "num.replica.fetchers",
    "remote.log.manager.copier.thread.pool.size",
    "remote.log.manager.expiration.thread.pool.size",
    "remote.log.manager.follower.thread.pool.size",
    "remote.log.reader.threads",
};

// Facts of one broker, which a default for all of them cannot be. So is all of TLS and SASL.
constexpr std::string_view kPerBroker[] = {
    "cordoned.log.dirs",
    "listener.security.protocol.map",
    "listeners",
    "principal.builder.class",
};

// Limits of connections, which may be a default for all brokers even when they are for one
// listener.
constexpr std::string_view kOfAListener[] = {
    "max.connection.creation.rate",
    "max.connections",
    "num.network.threads",
};

// They can change for one listener only, by names with its prefix.
constexpr std::string_view kPerListener[] = {
    "ssl.key.password",
    "ssl.keystore.certificate.chain",
    "ssl.keystore.key",
    "ssl.keystore.location",
    "ssl.keystore.password",
    "ssl.keystore.type",
    "ssl.truststore.certificates",
    "ssl.truststore.location",
    "ssl.truststore.password",
    "ssl.truststore.type",
};

// Names of Java classes: there are none here but what the default stands for.
constexpr std::string_view kPlugins[] = {"metric.reporters", "principal.builder.class"};

// What is in force when a resource has the settings `values`, read by name: the broker's own, the
// defaults of all brokers, the file, Kafka's defaults.
class Settings {
 public:
  Settings(const ChangedResource& resource, const ConfigMap& values, const BrokerConfig& broker)
      : layers_{&values, resource.beside, &broker.static_values} {
    if (resource.name.empty()) std::swap(layers_[0], layers_[1]);
  }

  const std::string* Given(std::string_view name) const {
    const std::string key(name);
    for (const ConfigMap* layer : layers_) {
      if (layer == nullptr) continue;
      if (const auto it = layer->find(key); it != layer->end()) return &it->second;
    }
    return nullptr;
  }
  std::string Text(std::string_view name) const {
    if (const std::string* const given = Given(name)) return *given;
    return std::string(FindBrokerKey(name)->default_value.value_or(""));
  }
  std::int64_t Integer(std::string_view name) const { return ConfigInteger(Text(name)); }

 private:
  std::array<const ConfigMap*, 3> layers_;
};

ConfigResult<void> CheckScope(std::string_view name, const std::string& resource) {
  if (IsAmong(kPerListener, name)) {
    return Forbid(
        "These security configs can be dynamically updated only per-listener using the "
        "listener prefix: [" +
        std::string(name) + "]");
  }
  const std::string_view of_listener = ListenerKeyBase(name);
  const bool per_broker = IsAmong(kPerBroker, name) || name.starts_with("ssl.") ||
                          name.starts_with("sasl.") ||
                          (!of_listener.empty() && !IsAmong(kOfAListener, of_listener));
  if (per_broker && resource.empty()) {
    return Forbid(
        "Cannot update these configs at default cluster level, broker id must be "
        "specified: [" +
        std::string(name) + "]");
  }
  return {};
}

// Kafka's default is described, but a larger machine runs more threads than that.
std::int64_t ThreadsAtMost(const Settings& settings, std::string_view name) {
  const std::int64_t count = settings.Integer(name);
  if (settings.Given(name) != nullptr) return count;
  if (name == "num.replica.fetchers") return DefaultReplicaFetchers();
  if (name == "num.io.threads") return std::max(count, static_cast<std::int64_t>(UsableCores()));
  return count;
}

ConfigResult<void> CheckThreadCounts(const Settings& before, const Settings& after) {
  for (const std::string_view name : kThreadCounts) {
    const std::int64_t present = ThreadsAtMost(before, name);
    const std::int64_t wanted = after.Integer(name);
    if (ThreadsAtMost(after, name) >= before.Integer(name) / 2 && wanted <= present * 2) continue;
    return Forbid(std::string(name) + " may change from " + std::to_string(present) +
                  " to between half and double of it, not to " + std::to_string(wanted));
  }
  return {};
}

// `unit` is "ms" or "bytes". Negative: no limit.
std::int64_t DefaultRetention(const Settings& settings, const std::string& unit) {
  if (!settings.Text("log.retention." + unit).empty())
    return settings.Integer("log.retention." + unit);
  if (!settings.Text("log.retention.minutes").empty())
    return settings.Integer("log.retention.minutes") * 60'000;
  return settings.Integer("log.retention.hours") * 3'600'000;
}

// Records stay local until they are uploaded, so a longer lag would defeat the local retention.
// Values that conflicted before do not block the change of another setting.
ConfigResult<void> CheckCopyLag(const Settings& before, const Settings& after) {
  if (!ConfigBoolean(after.Text("remote.log.storage.system.enable"))) return {};
  for (const std::string unit : {"ms", "bytes"}) {
    const std::string local_key = "log.local.retention." + unit;
    const std::string lag_key = "log.remote.copy.lag." + unit;
    const auto read = [&](const Settings& settings) {
      const std::int64_t local = settings.Integer(local_key);
      return std::array{local == -2 ? DefaultRetention(settings, unit) : local,
                        settings.Integer(lag_key)};
    };
    if (read(before) == read(after)) continue;
    const auto [local, lag] = read(after);
    if (local >= 0 && lag > local) {
      return Forbid(lag_key + " must not be above " + local_key + ", which is " +
                    std::to_string(local));
    }
  }
  return {};
}

ConfigResult<void> CheckOne(const ChangedResource& resource, std::string_view name,
                            std::string_view value, const BrokerConfig& broker) {
  const ConfigKey key = BrokerKeyOf(name);
  const bool is_known = FindBrokerKey(name) != nullptr;
  if (IsInternalBrokerKey(name) || (is_known && !key.dynamic) || IsFileOnlySecurityKey(name) ||
      name.starts_with(kUpstreamPrefix)) {
    return Forbid("Cannot update these configs dynamically: [" + std::string(name) + "]");
  }
  if (const Status valid = CheckConfigValue(key, value); !valid) {
    return Forbid(valid.error().detail);
  }
  if (const Status valid = CheckGroupDefault(std::string(name), std::string(value), broker);
      !valid) {
    return Forbid(valid.error().detail);
  }
  if (auto scope = CheckScope(name, resource.name); !scope) return scope;
  if (IsAmong(kOfAListener, ListenerKeyBase(name)) && ConfigInteger(value) == 0) {
    return Forbid(std::string(name) + " must not be 0");
  }
  if (name == "cordoned.log.dirs") {
    const Status valid = CheckCordonedDirs(value, broker.log_dirs);
    if (!valid) return Forbid(valid.error().detail);
  }
  // A default of a cluster may be meant for its Java brokers.
  const bool is_for_others = broker.quorum && resource.name.empty();
  if (!is_for_others && IsAmong(kPlugins, name) && !value.empty() && value != key.default_value) {
    return Forbid("There is no class " + std::string(value));
  }
  if (const Status valid = CheckSecuritySetting(name, value); !valid) {
    return Forbid(valid.error().detail);
  }
  return {};
}

const ListenerConfig* FindListener(const std::vector<ListenerConfig>& listeners,
                                   const std::string& name) {
  const auto found = std::ranges::find(listeners, name, &ListenerConfig::name);
  return found == listeners.end() ? nullptr : &*found;
}

// Kafka's rules: listeners that clients and other brokers are told about stay, be it on another
// port, and a listener keeps its protocol.
ConfigResult<void> CheckListeners(const ConfigMap& before, const ConfigMap& after,
                                  const BrokerConfig& broker) {
  const auto wanted = ListenersWith(broker, after);
  if (!wanted) return Forbid(wanted.error().detail);
  const auto& told =
      broker.advertised_listeners.empty() ? broker.listeners : broker.advertised_listeners;
  for (const ListenerConfig& listener : told) {
    if (FindListener(*wanted, listener.name) != nullptr) continue;
    return Forbid("The listener " + listener.name +
                  " is advertised by the static config and cannot be removed");
  }
  const auto present = ListenersWith(broker, before);
  if (!present) return {};
  for (const ListenerConfig& listener : *present) {
    const ListenerConfig* next = FindListener(*wanted, listener.name);
    if (next == nullptr || next->protocol == listener.protocol) continue;
    return Forbid("The listener " + listener.name +
                  " cannot change its security protocol: add another listener");
  }
  return {};
}

bool IsOfExistingListener(std::string_view name, const ConfigMap& current,
                          const BrokerConfig& broker) {
  const auto is_of = [&](std::string_view listener) {
    return name.starts_with(ListenerSettings(current, listener).OwnName(""));
  };
  return is_of("HTTP") || is_of("REGISTRY") ||
         std::ranges::any_of(ListenersWith(broker, current).value_or(broker.listeners), is_of,
                             &ListenerConfig::name);
}

// Whether any setting of what a broker listens on differs.
bool DifferInListeners(const ConfigMap& before, const ConfigMap& after) {
  return std::ranges::any_of(kListenerSettings, [&](const char* name) {
    const auto old = before.find(name);
    const auto now = after.find(name);
    return (old == before.end()) != (now == after.end()) ||
           (now != after.end() && now->second != old->second);
  });
}

}  // namespace

ConfigResult<void> CheckBrokerChange(const ChangedResource& resource, const ConfigMap& after,
                                     const BrokerConfig& broker) {
  for (const auto& [name, value] : after) {
    const auto old = resource.current.find(name);
    if (old != resource.current.end() && old->second == value) continue;
    if (auto valid = CheckOne(resource, name, value, broker); !valid) return valid;
    if (IsReadOnlySecurityKey(name) && IsOfExistingListener(name, resource.current, broker)) {
      return Forbid("Cannot update these configs dynamically: [" + name + "]");
    }
  }
  if (after == resource.current) return {};
  if (DifferInListeners(resource.current, after)) {
    if (auto valid = CheckListeners(resource.current, after, broker); !valid) return valid;
  }
  const Settings settings(resource, after, broker);  // what is taken away changes them as well
  const Settings present(resource, resource.current, broker);
  if (auto valid = CheckThreadCounts(present, settings); !valid) return valid;
  if (auto valid = CheckCopyLag(present, settings); !valid) return valid;
  const auto text = [&settings](std::string_view name) { return settings.Text(name); };
  if (const Status valid = CheckBrokerRules(text); !valid) return Forbid(valid.error().detail);
  return {};
}

ConfigResult<void> CheckBrokerConfig(const std::string& resource, std::string_view name,
                                     std::string_view value, const BrokerConfig& broker) {
  const ConfigMap none;
  return CheckOne({.type = ConfigResourceType::kBroker, .name = resource, .current = none}, name,
                  value, broker);
}

}  // namespace gneiss::server
