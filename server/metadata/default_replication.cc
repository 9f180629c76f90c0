// SPDX-License-Identifier: Apache-2.0
#include "server/metadata/default_replication.h"

namespace gneiss::server {

// The active controller writes it once all controllers know it.
bool HasDefaultReplication(const MetadataImage& image) {
  return image.Configs(ConfigResourceType::kBroker, "").contains(kInternalMinIsrConfig);
}

std::optional<std::string_view> KeptSetting(const MetadataImage& image, std::string_view name) {
  const ConfigMap& cluster = image.Configs(ConfigResourceType::kBroker, "");
  const auto found = cluster.find(std::string(kKeptPrefix).append(name));
  return found == cluster.end() ? std::nullopt : std::optional<std::string_view>(found->second);
}

std::string_view MinIsrSource(const MetadataImage& image) {
  const ConfigMap& cluster = image.Configs(ConfigResourceType::kBroker, "");
  const auto found = cluster.find(kMinIsrSourceConfig);
  return found == cluster.end() ? std::string_view() : found->second;
}

}  // namespace gneiss::server
