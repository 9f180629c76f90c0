// SPDX-License-Identifier: Apache-2.0
#include "server/startup/check_config.h"

#include <algorithm>
#include <memory>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/utf8.h"
#include "server/broker/admin_server.h"
#include "server/broker/bootstrap_access.h"
#include "server/broker/cluster_node.h"
#include "server/broker/data_at_start.h"
#include "server/config/config_providers.h"
#include "server/config/log_dirs.h"
#include "server/config/tiering_rules.h"
#include "server/config/unread_settings.h"
#include "server/controller_server/controller_server.h"
#include "server/net/proxy_protocol.h"
#include "server/proxy_server/proxy_server.h"
#include "server/registry/rest/rest_server.h"
#include "server/remote/store_settings.h"
#include "server/startup/start_checks.h"
#include "server/startup/upgrade_notes.h"

// A start reads most settings when it opens the part that uses them. This calls the same readers.
namespace gneiss::server {
namespace {

// The errors of all steps, each once: listeners often share a key store.
class StartRefusals {
 public:
  void Add(const Error& error) {
    if (std::ranges::count(lines_, error.detail) == 0) lines_.push_back(error.detail);
  }
  template <class T>
  bool Passes(const Result<T>& result) {
    if (!result) Add(result.error());
    return result.has_value();
  }
  const std::vector<std::string>& lines() const { return lines_; }

 private:
  std::vector<std::string> lines_;
};

Result<std::shared_ptr<const BearerTokens>> FetchNoKeys(const KeysAddress&, TokenRules rules) {
  return BearerTokens::WithoutKeys(std::move(rules));
}

HttpSecurity::Parts OfflineHttpSecurity(const BrokerConfig& config) {
  return {.settings = [&config] { return config.static_values; },
          .authorizer = config.authorizer,
          .image = [] { return MetadataImagePtr(); },
          .clock = Clock::System(),
          .fetch_tokens = &FetchNoKeys};
}

void ReadKafkaListener(const BrokerConfig& config, const ListenerConfig& listener,
                       StartRefusals& refusals) {
  refusals.Passes(ReadListenerSecurity(listener, config.static_values, &FetchNoKeys));
  refusals.Passes(ReadTrustedProxies(config, listener.name));
}

void ReadHttpPort(const BrokerConfig& config, bool has_console, StartRefusals& refusals) {
  const auto security = HttpSecurity::Read(OfflineHttpSecurity(config));
  if (refusals.Passes(security) && has_console)
    refusals.Passes(CheckConsoleHasLogin(config, **security));
}

void ReadAsProxy(const BrokerConfig& config, const CommandLine& line, StartRefusals& refusals) {
  const Result<proxy::ProxyConfig> read = proxy::ReadProxyConfig(config);
  if (!refusals.Passes(read)) return;
  proxy::FaultRules faults;
  refusals.Passes(proxy::LoadFaultsFile(*read, faults));
  for (const ListenerConfig& listener : config.listeners)
    ReadKafkaListener(config, proxy::AsServed(listener, *read), refusals);
  if (!line.http_address.empty()) ReadHttpPort(config, read->injects_faults, refusals);
}

void ReadAsBroker(const BrokerConfig& config, StartRefusals& refusals) {
  for (const ListenerConfig& listener : config.listeners)
    ReadKafkaListener(config, listener, refusals);
  const Result<RegistryConfig> registry = ReadRegistryConfig(config.static_values);
  if (refusals.Passes(registry)) {
    for (const RegistryListener& listener : registry->listeners)
      refusals.Passes(RestServer::ReadSecurity(OfflineHttpSecurity(config), listener));
  }
  refusals.Passes(remote::CheckBucketSettings(config));
  const std::string url = remote::StaticSetting(config.static_values, "gneiss.remote.url");
  if (HasTieredStorage(config) && !url.empty() && !url.starts_with("file:///"))
    refusals.Passes(remote::ReadS3Options(url, config.static_values));
}

// Only where the data is, and whether there is any: a running node holds the databases.
void ReadDataDirectories(BrokerConfig config, const CommandLine& line, StartRefusals& refusals) {
  const bool brings_data = !line.from.empty() || line.restore || line.found;
  if (brings_data) return;
  const Result<engine::FoundData> found = FindDataOf(config);
  if (!refusals.Passes(found)) return;
  if (!config.quorum && !line.standalone) refusals.Passes(CheckHasNoQuorumStore(config));
  if (!found->is_new || HasQuorumDirectory(config)) return;
  AddFirstUsers(config);
  if (config.controller) refusals.Passes(CheckNewVotersCanAuthenticate(config));
  if (!config.quorum) refusals.Passes(CheckFirstAccess(config));
}

void ReadAsNode(const BrokerConfig& config, const CommandLine& line, StartRefusals& refusals) {
  if (config.controller) {
    refusals.Passes(CheckBootstrapFeatures(*config.controller));
    for (const ListenerConfig& listener : config.controller->listeners)
      ReadKafkaListener(config, listener, refusals);
  }
  if (config.quorum) refusals.Passes(ClusterNode::ToControllers(config));
  if (config.has_broker_role) ReadAsBroker(config, refusals);
  if (!line.http_address.empty()) ReadHttpPort(config, config.has_broker_role, refusals);
  ReadDataDirectories(config, line, refusals);
}

// Continues without the wrong values, so that one run finds the other problems too.
Result<ParsedBrokerConfig> ParseWithoutWrongValues(CommandLine line, StartRefusals& refusals) {
  Result<ParsedBrokerConfig> parsed = ParseSettingsOf(line);
  if (refusals.Passes(parsed)) return parsed;
  for (const auto& setting : ResolveVariables(line.properties).value_or(ConfigMap())) {
    for (const Error& error : WrongValues({setting})) {
      refusals.Add(error);
      line.properties.erase(setting.first);
    }
  }
  return ParseSettingsOf(line);
}

void PrintLines(const char* kind, const std::vector<std::string>& lines, std::ostream& out) {
  for (const std::string& line : lines) out << kind << ": " << PrintableText(line) << '\n';
}

}  // namespace

bool CheckConfig(const CommandLine& line, std::ostream& out) {
  StartRefusals refusals;
  if (Result<ParsedBrokerConfig> parsed = ParseWithoutWrongValues(line, refusals)) {
    ApplyCommandLine(line, parsed->config);
    for (const Error& error : RefusalsBeforeStart(parsed->config, line)) refusals.Add(error);
    const BrokerConfig config = AsStarted(parsed->config, line);
    if (proxy::IsProxy(config)) {
      ReadAsProxy(config, line, refusals);
    } else {
      ReadAsNode(config, line, refusals);
    }
    PrintLines("changed", UpgradeNotes(config, line), out);
    PrintLines("warning", parsed->warnings, out);
    PrintLines("warning", UnreadSettingsWarnings(config), out);
  }
  PrintLines("refused", refusals.lines(), out);
  out << (refusals.lines().empty() ? "The node would start.\n" : "The node would not start.\n");
  return refusals.lines().empty();
}

}  // namespace gneiss::server
