// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/retention_plan.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

#include <glog/logging.h>

#include "server/config/protective_settings.h"
#include "server/metadata/default_replication.h"

namespace gneiss::server {
namespace {

std::vector<MetadataRecord> Keep(const MetadataImage& image, const std::vector<ConfigMap>& files) {
  ConfigMap best;
  for (const ConfigMap& file : files) KeepMostProtective(file, best);
  std::vector<MetadataRecord> records;
  for (const char* const name : kRetentionSettings) {
    if (std::ranges::none_of(files, [&](const ConfigMap& file) { return file.contains(name); }))
      continue;
    const auto wanted = best.contains(name) ? std::optional(best.at(name)) : std::nullopt;
    if (wanted != KeptSetting(image, name))
      records.push_back(ConfigChangeRecord({ConfigResourceType::kBroker, ""},
                                           std::string(kKeptPrefix) + name, wanted));
  }
  return records;
}

}  // namespace

std::vector<std::string> RetentionFeatures(const BrokerConfig& config) {
  std::vector<std::string> names;
  for (const auto& [name, value] : StatedRetention(config.static_values))
    names.push_back(std::string(kKeptPrefix) + name + "=" + value);
  return names;
}

ConfigMap RetentionOf(const BrokerImage& broker) {
  ConfigMap stated;
  for (const auto& feature : broker.features) {
    const std::size_t equals = feature.name.find('=');
    if (feature.name.starts_with(kKeptPrefix) && equals != std::string::npos)
      stated[feature.name.substr(kKeptPrefix.size(), equals - kKeptPrefix.size())] =
          feature.name.substr(equals + 1);
  }
  return stated;
}

std::vector<MetadataRecord> PlanKeptRetention(const MetadataImage& image) {
  std::vector<ConfigMap> files;
  for (const auto& [id, broker] : image.brokers()) files.push_back(RetentionOf(broker));
  return Keep(image, files);
}

std::vector<MetadataRecord> PlanKeptRetention(const MetadataImage& image,
                                              const BrokerConfig& config) {
  ConfigMap stated = StatedRetention(config.static_values);
  // The library's default holds for a directory that it creates.
  if (const auto adopted = config.adopted->Find(kRetentionMs); adopted && image.brokers().empty())
    stated.try_emplace(kRetentionMs, *adopted);
  for (const char* const name : kRetentionSettings) {
    const auto kept = KeptSetting(image, name);
    LOG_IF(INFO, kept && !stated.contains(name) && !config.adopted->Find(name))
        << "config: " << name << '=' << *kept
        << " is kept from an earlier start; state a value to change it";
  }
  return Keep(image, {stated});
}

}  // namespace gneiss::server
