// SPDX-License-Identifier: Apache-2.0
#include "server/registry/service/registry_config.h"

#include "server/base/text.h"
#include "server/cluster/controller/topic_name.h"
#include "server/config/registry_keys.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {
namespace {

Result<std::vector<RegistryListener>> ParseRegistryListeners(const std::string& value) {
  std::vector<RegistryListener> listeners;
  for (std::string_view url : SplitList(value)) {
    if (url.ends_with('/')) url.remove_suffix(1);
    const bool uses_tls = url.starts_with("https://");
    const bool has_scheme = uses_tls || url.starts_with("http://");
    const auto address =
        ParseHostAndPort(has_scheme ? std::string(url.substr(url.find("//") + 2)) : "");
    if (!address || !IsHost(address->host)) {
      return Fail(Errc::kInvalidArgument,
                  std::string(kRegistryListenersKey) + "=" + Quotable(value) +
                      ": must be a list of http://host:port or https://host:port");
    }
    listeners.push_back({.address = *address, .uses_tls = uses_tls});
  }
  return listeners;
}

}  // namespace

Result<RegistryConfig> ReadRegistryConfig(const ConfigMap& settings) {
  ConfigMap values;
  for (const ConfigKey& key : kRegistryKeys) {
    const std::string name(key.name);
    values[name] = key.default_value.value_or("");
    const auto given = settings.find(name);
    if (given == settings.end()) continue;
    GNEISS_RETURN_IF_ERROR(CheckConfigValue(key, given->second));
    values[name] = Trim(given->second);
  }
  const std::string& topic = values[kRegistryTopicKey];
  if (!CheckTopicName(topic) || IsInternalTopic(topic)) {
    return Fail(Errc::kInvalidArgument,
                std::string(kRegistryTopicKey) + "=" + topic +
                    ": must be a valid topic name, and not that of an internal topic");
  }
  GNEISS_ASSIGN_OR_RETURN(const auto listeners,
                          ParseRegistryListeners(values[kRegistryListenersKey]));
  return RegistryConfig{.enabled = !values[kRegistryListenersKey].empty(),
                        .topic = topic,
                        .replication_factor = static_cast<std::int16_t>(
                            ConfigInteger(values[kRegistryReplicationFactorKey])),
                        .compatibility_level = values[kRegistryCompatibilityKey],
                        .listeners = listeners};
}

}  // namespace gneiss::server
