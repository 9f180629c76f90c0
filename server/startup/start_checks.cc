// SPDX-License-Identifier: Apache-2.0
#include "server/startup/start_checks.h"

#include <cstdlib>

#include "server/commands/container/host_gateway.h"
#include "server/commands/node_config.h"
#include "server/config/ignored_protections.h"
#include "server/config/log_dirs.h"
#include "server/config/open_listeners.h"
#include "server/proxy_server/proxy_config.h"
#include "server/upstream/client/upstream_config.h"

namespace gneiss::server {
namespace {

Status CheckFlagsFitSettings(const BrokerConfig& config, const CommandLine& line) {
  const auto refuse = [](const char* why) { return Fail(Errc::kInvalidArgument, why); };
  if (!line.from.empty() && config.controller) {
    return refuse(
        "a throw-away copy must not take a voter's place in the quorum: add --standalone to "
        "--from");
  }
  if (!line.seed.empty() && config.quorum)
    return refuse("--seed needs a standalone broker, and these settings are those of a cluster");
  if (line.restore && config.quorum) {
    return refuse(
        "--restore makes a standalone broker, and these settings are those of a cluster: add "
        "--standalone, and name an empty --data_dir");
  }
  if (line.join && !config.quorum) {
    return refuse(
        "--join needs process.roles=broker and controller.quorum.bootstrap.servers in the "
        "settings");
  }
  if (proxy::IsProxy(config) &&
      (!line.from.empty() || !line.seed.empty() || line.found || line.join || line.standalone)) {
    return refuse(
        "--proxy stores nothing, so it takes none of --from, --seed, --found, --join and "
        "--standalone");
  }
  return {};
}

}  // namespace

Result<ParsedBrokerConfig> ParseSettingsOf(const CommandLine& line) {
  return line.standalone ? ParseBrokerConfig(line.properties) : ParseNodeConfig(line.properties);
}

void ApplyCommandLine(const CommandLine& line, BrokerConfig& config) {
  config.first_scram_users = line.scram_users;
  if (!line.first_cluster_id.empty()) config.first_cluster_id = line.first_cluster_id;
  if (line.command != CommandLine::Command::kContainer) return;
  config.host_gateway = HostGateway();
  config.has_private_network = std::getenv("KUBERNETES_SERVICE_HOST") == nullptr;
}

BrokerConfig AsStarted(const BrokerConfig& config, const CommandLine& line) {
  if (!line.from.empty() || proxy::IsProxy(config) || !HasQuorumDirectory(config)) return config;
  return SoleVoterConfig(line.properties, config).value_or(config);
}

std::vector<Error> RefusalsBeforeStart(const BrokerConfig& parsed, const CommandLine& line) {
  const BrokerConfig config = AsStarted(parsed, line);
  std::vector<Error> refusals = IgnoredProtections(config);
  const auto check = [&refusals](const auto& result) {
    if (!result) refusals.push_back(result.error());
  };
  check(CheckFlagsFitSettings(parsed, line));
  if (proxy::IsProxy(config)) return refusals;  // ReadProxyConfig knows its listeners
  check(CheckClientAuthIsUsed(config));
  const auto upstream = config.has_broker_role ? ReadUpstreamConfig(config.static_values)
                                               : std::optional<UpstreamConfig>();
  check(upstream);
  const bool lends = upstream && *upstream && (*upstream)->has_credentials;
  check(CheckOpenListeners(config, UpstreamCredentials{lends}));
  return refusals;
}

}  // namespace gneiss::server
