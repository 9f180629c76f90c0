// SPDX-License-Identifier: Apache-2.0
#include "server/config/copied_configs.h"

#include <algorithm>
#include <string>

#include "server/config/config_schema.h"

namespace gneiss::server {

ConfigScope ScopeOfTopicConfig(std::string_view name) {
  if (name.starts_with("gneiss.clone.") || name.starts_with("gneiss.upstream") ||
      name == "gneiss.auto.created" || name == "gneiss.remote.epoch" ||
      name == "gneiss.remote.source" || name == "gneiss.remote.replacing" ||
      name.ends_with(".throttled.replicas"))
    return ConfigScope::kOneTopic;
  if (name.starts_with("remote.") || name.starts_with("local.retention."))
    return ConfigScope::kTier;
  return name.starts_with("gneiss.remote.") ? ConfigScope::kBackup : ConfigScope::kRecords;
}

// Kafka 3.6 to 3.9 have all three, and apply the old one where a new one is unlimited.
void TranslateTimestampLimits(std::vector<DescribedConfig>& configs, std::string_view prefix) {
  const auto name_of = [prefix](const char* limit) {
    return std::string(prefix) + "message.timestamp." + limit + ".max.ms";
  };
  const auto found = std::ranges::find(configs, name_of("difference"), &DescribedConfig::name);
  if (found == configs.end()) return;
  DescribedConfig limit = *found;
  configs.erase(found);
  for (const char* const side : {"after", "before"}) {
    limit.name = name_of(side);
    const auto own = std::ranges::find(configs, limit.name, &DescribedConfig::name);
    if (own == configs.end()) {
      configs.push_back(limit);
    } else if (own->value == std::to_string(INT64_MAX) && own->value != limit.value) {
      *own = limit;
    }
  }
}

bool DiffersFromDefault(const DescribedConfig& config) {
  const ConfigKey* const key = FindTopicKey(config.name);
  return key != nullptr && config.value && *config.value != key->default_value;
}

}  // namespace gneiss::server
