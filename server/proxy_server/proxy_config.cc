// SPDX-License-Identifier: Apache-2.0
#include "server/proxy_server/proxy_config.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

#include "protocol/base/text.h"
#include "server/base/text.h"
#include "server/config/ignored_protections.h"
#include "server/config/open_listeners.h"
#include "server/config/properties.h"
#include "server/net/client/client_properties.h"

namespace gneiss::server::proxy {
namespace {

Result<std::vector<BrokerId>> ParseNodeIds(std::string_view text) {
  auto wrong = WrongSetting(kNodeIdsKey, text,
                            "it must be up to 1000 distinct node ids or ranges, such as 0-5,10");
  std::vector<BrokerId> ids;
  for (const std::string_view range : SplitList(text)) {
    const auto ends = Split(range, '-');
    const auto first = ParseNumber<std::int32_t>(Trim(ends.front()));
    const auto last = ParseNumber<std::int32_t>(Trim(ends.back()));
    if (ends.size() > 2 || !first || !last || *first > *last) return wrong;
    for (std::int64_t number = *first; number <= *last; ++number) {
      const BrokerId id(static_cast<std::int32_t>(number));
      if (ids.size() == kNodesMax || std::ranges::count(ids, id) > 0) return wrong;
      ids.push_back(id);
    }
  }
  return ids;
}

Result<SniPattern> ParseSniPattern(std::string_view text, const BrokerConfig& config) {
  constexpr std::string_view kId = "{id}";
  constexpr std::size_t kHostBytesMax = 245;
  auto wrong = WrongSetting(
      kSniHostKey, text, "it must be a host name with one {id}, such as broker-{id}.example.com");
  const std::size_t at = text.find(kId);
  if (at == text.npos || text.size() > kHostBytesMax || text.contains(':')) return wrong;
  SniPattern pattern{LowerCase(text.substr(0, at)), LowerCase(text.substr(at + kId.size()))};
  if (!IsHost(pattern.HostOf(BrokerId(0)))) return wrong;
  if (std::ranges::none_of(config.listeners, UsesTls, &ListenerConfig::protocol))
    return WrongSetting(kSniHostKey, text, "it needs an SSL or SASL_SSL listener");
  LOG_IF(WARNING, !text.contains('.')) << kSniHostKey << "=" << text
                                       << ": Java sends no SNI for a name without a dot, so its "
                                          "connections would reach the wrong broker";
  return pattern;
}

Status RefuseBrokerSettings(const BrokerConfig& config) {
  const Properties properties(config.static_values);
  const auto refuse = [&](const char* key, const char* why) {
    return WrongSetting(key, properties.Text(key, ""), why);
  };
  if (config.authorizer.enabled)
    return refuse("authorizer.class.name", "--proxy enforces no ACLs, upstream does; remove it");
  if (!config.delete_topics && !ConfigBoolean(properties.Text("upstream.read.only", ""))) {
    return refuse("delete.topic.enable",
                  "--proxy would still relay deletions; set upstream.read.only=true, or remove it");
  }
  if (config.quorum || config.controller)
    return refuse("process.roles",
                  "--proxy is no member of a cluster; remove it and controller.quorum.*");
  for (const char* const key :
       {"upstream.cache.topics", "upstream.mirror.topics", "upstream.forward.topics",
        "gneiss.remote.url", "schema.registry.listeners"}) {
    if (!properties.Text(key, "").empty())
      return refuse(key, "--proxy stores nothing; remove it, or use --upstream");
  }
  return {};
}

// Without credentials, the proxy's own part of a SASL protocol is only its transport.
Status ReadAuthentication(ConfigMap& settings, ProxyConfig& config) {
  constexpr char kProtocolKey[] = "upstream.security.protocol";
  bool has_credentials = false;
  for (const auto& [name, value] : settings) {
    if (Trim(value).empty()) continue;
    if (name.starts_with("upstream.sasl.")) {
      has_credentials = true;
    } else if (name.ends_with("sasl.enabled.mechanisms") || name.ends_with("sasl.jaas.config")) {
      config.has_own_users = true;
    }
  }
  const std::string name(Properties(settings).Text(kProtocolKey, "PLAINTEXT"));
  const auto security = ReadClientProtocol({{"security.protocol", name}});
  if (!security) return {};  // ReadUpstreamConfig reports it
  if (has_credentials) {
    if (!UsesSasl(*security))
      return WrongSetting(kProtocolKey, name,
                          "with upstream.sasl.* it must be SASL_PLAINTEXT or SASL_SSL");
    config.authentication = Authentication::kProxy;
    config.has_own_users = true;
  } else if (UsesSasl(*security)) {
    if (config.has_own_users)
      return WrongSetting(kProtocolKey, name,
                          "a proxy with SASL users of its own needs upstream.sasl.*; remove its "
                          "other sasl.* settings to pass clients' credentials through");
    config.authentication = Authentication::kClients;
    settings[kProtocolKey] = UsesTls(*security) ? "SSL" : "PLAINTEXT";
  }
  return {};
}

Status CheckProxyListeners(BrokerConfig settings, const ProxyConfig& config) {
  const std::vector<ListenerConfig> configured = settings.listeners;
  for (ListenerConfig& listener : settings.listeners) listener = AsServed(listener, config);
  GNEISS_RETURN_IF_ERROR(CheckClientAuthIsUsed(settings));
  settings.listeners.clear();
  for (const ListenerConfig& listener : configured) {
    const ListenerConfig served = AsServed(listener, config);
    if (!PassesSasl(listener, config) || DemandsLogin(served, settings.static_values))
      settings.listeners.push_back(served);
  }
  return CheckOpenListeners(settings, UpstreamCredentials{config.upstream.has_credentials});
}

}  // namespace

bool PassesSasl(const ListenerConfig& listener, const ProxyConfig& config) {
  return UsesSasl(listener.protocol) && !config.has_own_users;
}

ListenerConfig AsServed(ListenerConfig listener, const ProxyConfig& config) {
  if (PassesSasl(listener, config))
    listener.protocol =
        UsesTls(listener.protocol) ? SecurityProtocol::kSsl : SecurityProtocol::kPlaintext;
  return listener;
}

std::optional<BrokerId> SniPattern::NodeOf(std::string_view host) const {
  if (host.size() <= before.size() + after.size()) return std::nullopt;
  const BrokerId id(ParseNumber<std::int32_t>(
                        host.substr(before.size(), host.size() - before.size() - after.size()))
                        .value_or(-1));
  return id >= BrokerId(0) && EqualsIgnoringCase(host, HostOf(id)) ? std::optional(id)
                                                                   : std::nullopt;
}

bool IsProxy(const BrokerConfig& config) {
  bool is_enabled = false;
  Properties(config.static_values).Read(kEnableKey, is_enabled);
  return is_enabled;
}

Result<ProxyConfig> ReadProxyConfig(const BrokerConfig& config) {
  GNEISS_RETURN_IF_ERROR(RefuseBrokerSettings(config));
  ConfigMap settings = config.static_values;
  const Properties properties(settings);
  if (properties.Text("upstream.bootstrap.servers", "").empty())
    return WrongSetting("upstream.bootstrap.servers", "", "--proxy needs a list of host:port");
  ProxyConfig read{.has_own_users = !config.first_scram_users.empty()};
  GNEISS_RETURN_IF_ERROR(ReadAuthentication(settings, read));
  GNEISS_ASSIGN_OR_RETURN(auto upstream, ReadUpstreamConfig(settings));
  read.upstream = std::move(*upstream);
  GNEISS_ASSIGN_OR_RETURN(read.node_ids, ParseNodeIds(properties.Text(kNodeIdsKey, "")));
  if (const std::string_view host = properties.Text(kSniHostKey, ""); !host.empty()) {
    GNEISS_ASSIGN_OR_RETURN(read.sni, ParseSniPattern(host, config));
  }
  read.request_log = properties.Text(kRequestLogKey, "");
  properties.Read("upstream.proxy.faults.enable", read.injects_faults);
  read.faults_file = properties.Text(kFaultsFileKey, "");
  if (!read.injects_faults && !read.faults_file.empty())
    return WrongSetting(kFaultsFileKey, read.faults_file, "it needs the flag --faults");
  GNEISS_RETURN_IF_ERROR(CheckProxyListeners(config, read));
  return read;
}

}  // namespace gneiss::server::proxy
