// SPDX-License-Identifier: Apache-2.0
#include "server/commands/node_config.h"

#include <filesystem>
#include <system_error>

#include <glog/logging.h>
#include "server/base/text.h"
#include "server/config/bootstrap_file.h"
#include "server/config/process_roles.h"
#include "server/config/properties_file.h"

namespace gneiss::server {
namespace {

// Before the settings are validated, which may be incomplete without it.
Result<ConfigMap> ReadBootstrapFile(const Properties& properties) {
  std::vector<std::string_view> directories =
      SplitList(properties.Text("log.dirs", properties.Text("log.dir", "")));
  directories.push_back(properties.Text("metadata.log.dir", ""));
  for (const std::string_view directory : directories) {
    const std::filesystem::path path = std::filesystem::path(directory) / kBootstrapFile;
    std::error_code error;
    if (!directory.empty() && std::filesystem::exists(path, error)) return ReadPropertiesFile(path);
  }
  return ConfigMap();
}

}  // namespace

Result<ParsedBrokerConfig> ParseNodeConfig(ConfigMap properties) {
  GNEISS_ASSIGN_OR_RETURN(ConfigMap formatted, ReadBootstrapFile(Properties(properties)));
  if (HasControllerRole(Properties(properties))) {
    for (const char* const key : {kInitialControllersKey, kBootstrapFeaturesKey})
      properties.insert(formatted.extract(key));
  }
  GNEISS_ASSIGN_OR_RETURN(ParsedBrokerConfig parsed, ParseBrokerConfig(properties));
  parsed.config.first_cluster_id = formatted[kBootstrapClusterId];
  if (!parsed.config.quorum && formatted.contains(kBootstrapStandaloneClusterId)) {
    parsed.config.first_cluster_id = formatted[kBootstrapStandaloneClusterId];
  }
  return parsed;
}

std::optional<BrokerConfig> SoleVoterConfig(ConfigMap properties, const BrokerConfig& standalone) {
  if (standalone.quorum || !IsStandaloneVoter(Properties(standalone.static_values)))
    return std::nullopt;
  properties[kQuorumEnableKey] = "true";
  properties.try_emplace("node.id", std::to_string(standalone.node_id.value()));
  Result<ParsedBrokerConfig> parsed = ParseBrokerConfig(properties);
  if (!parsed) {
    LOG(WARNING) << "no other node can join this broker: " << parsed.error().detail;
    return std::nullopt;
  }
  // Without the given cluster id: that of the data stays, as for the standalone broker.
  parsed->config.first_scram_users = standalone.first_scram_users;
  parsed->config.host_gateway = standalone.host_gateway;
  parsed->config.has_private_network = standalone.has_private_network;
  return std::move(parsed->config);
}

}  // namespace gneiss::server
