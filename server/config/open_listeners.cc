// SPDX-License-Identifier: Apache-2.0
#include "server/config/open_listeners.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "server/base/address_text.h"
#include "server/base/text.h"
#include "server/config/listener_config.h"
#include "server/config/listener_settings.h"
#include "server/config/properties.h"
#include "server/config/registry_keys.h"

namespace gneiss::server {
namespace {

std::string NamedOpenListeners(const ConfigMap& settings) {
  return UpperCase(Properties(settings).Text(kOpenListenersKey, ""));
}

ProtocolMap StatedProtocols(const ConfigMap& settings) {
  return ParseProtocolMap(Properties(settings).Text("listener.security.protocol.map", ""))
      .value_or(ProtocolMap());
}

std::vector<ListenerConfig> KafkaListenersOf(const BrokerConfig& config) {
  std::vector<ListenerConfig> all = config.listeners;
  if (config.controller)
    all.insert(all.end(), config.controller->listeners.begin(), config.controller->listeners.end());
  return all;
}

// An authorizer that grants anonymous clients only what ACLs say is protection enough.
bool TrustsAnonymous(const AuthorizerConfig& authorizer) {
  return !authorizer.enabled || authorizer.allow_without_acl ||
         authorizer.super_users.contains("User:ANONYMOUS");
}

bool IsOpenToOthers(const ListenerConfig& listener, const ConfigMap& settings) {
  return !DemandsLogin(listener, settings) && !IsLoopbackHost(listener.host);
}

// A name without a dot works only in the container's network, and so does Docker's default bridge.
bool IsHostForOtherMachines(const std::string& host) {
  return host.find_first_of(".:") != std::string::npos && !IsLoopbackHost(host) &&
         !host.starts_with("172.17.") && !host.ends_with(".localhost") &&
         !host.ends_with(".docker.internal") && !host.ends_with(".containers.internal");
}

// A container cannot see which of its ports are published. What it advertises tells.
bool IsForOtherMachines(const BrokerConfig& config, const ListenerConfig& listener) {
  if (!config.has_private_network || config.advertised_listeners.empty()) return true;
  const auto advertised =
      std::ranges::find(config.advertised_listeners, listener.name, &ListenerConfig::name);
  return advertised != config.advertised_listeners.end() &&
         IsHostForOtherMachines(advertised->host);
}

bool HasLoginForOtherMachines(const BrokerConfig& config) {
  return !config.has_private_network ||
         std::ranges::any_of(config.listeners, [&config](const ListenerConfig& listener) {
           return DemandsLogin(listener, config.static_values) &&
                  IsForOtherMachines(config, listener);
         });
}

std::vector<std::string> OpenBrokerListeners(const BrokerConfig& config,
                                             UpstreamCredentials credentials) {
  std::vector<std::string> open;
  if (!TrustsAnonymous(config.authorizer)) return open;
  const bool has_login = HasLogin(config) && HasLoginForOtherMachines(config);
  for (const ListenerConfig& listener : config.listeners) {
    const bool bypasses = credentials == UpstreamCredentials::kLent ||
                          (has_login && IsForOtherMachines(config, listener));
    if (bypasses && IsOpenToOthers(listener, config.static_values) &&
        !IsNamedOpen(config.static_values, listener.name))
      open.push_back(listener.name);
  }
  return open;
}

// Whatever the authorizer says: the nodes themselves are anonymous there, and may do everything.
std::vector<std::string> OpenQuorumListeners(const BrokerConfig& config) {
  if (config.controller) return OpenControllerListeners(config);
  const QuorumConfig& quorum = *config.quorum;
  const auto is_local = [](const HostPort& server) { return IsLoopbackHost(server.host); };
  if (quorum.protocol != SecurityProtocol::kPlaintext ||
      std::ranges::all_of(quorum.servers, is_local))
    return {};
  return {ControllerListenerName(config)};
}

}  // namespace

bool IsNamedOpen(const ConfigMap& settings, std::string_view listener) {
  return Contains(SplitList(NamedOpenListeners(settings)), listener);
}

std::string OpenListenersAdvice(const ConfigMap& settings, std::vector<std::string> listeners) {
  const std::string named = NamedOpenListeners(settings);
  std::vector<std::string_view> all = SplitList(named);
  all.insert(all.end(), listeners.begin(), listeners.end());
  const std::string value = Join(Distinct(std::move(all)), ",");
  return "accept that with the line " + std::string(kOpenListenersKey) + "=" + value +
         " (in a container KAFKA_GNEISS_OPEN_LISTENERS=" + value + ")";
}

std::vector<ListenerConfig> PortsOf(const BrokerConfig& config) {
  std::vector<ListenerConfig> all = KafkaListenersOf(config);
  if (config.quorum) all.push_back({ControllerListenerName(config), config.quorum->protocol, ""});
  ProtocolMap stated = StatedProtocols(config.static_values);
  if (Properties(config.static_values).Text(kRegistryListenersKey, "").contains("https://"))
    stated.try_emplace("REGISTRY", SecurityProtocol::kSsl);
  for (const auto& [name, protocol] : stated) {
    if (name == "HTTP" || name == "REGISTRY") all.push_back({name, protocol, ""});
  }
  return all;
}

std::string ControllerListenerName(const BrokerConfig& config) {
  return config.quorum->listener_name.empty() ? "CONTROLLER" : config.quorum->listener_name;
}

bool DemandsLogin(const ListenerConfig& listener, const ConfigMap& settings) {
  if (UsesSasl(listener.protocol)) return true;
  return UsesTls(listener.protocol) &&
         EqualsIgnoringCase(ListenerSettings(settings, listener.name).Text("ssl.client.auth"),
                            "required");
}

bool HasLogin(const BrokerConfig& config) {
  return std::ranges::any_of(PortsOf(config), [&config](const ListenerConfig& listener) {
    return DemandsLogin(listener, config.static_values);
  });
}

bool StatesAccessTo(const ConfigMap& settings, std::string_view listener) {
  return StatedProtocols(settings).contains(listener) || IsNamedOpen(settings, listener);
}

bool IsForOneMachine(const BrokerConfig& config) { return !HasLoginForOtherMachines(config); }

bool NeedsClosedControllers(const BrokerConfig& config) {
  if (!config.quorum || !HasLogin(config)) return false;
  if (IsNamedOpen(config.static_values, ControllerListenerName(config))) return false;
  // Other containers gain nothing there if a broker's listener is open to them anyway.
  const auto is_open = [&config](const ListenerConfig& listener) {
    return IsOpenToOthers(listener, config.static_values);
  };
  const auto is_remote = [](const HostPort& server) { return IsHostForOtherMachines(server.host); };
  return !config.has_private_network || !TrustsAnonymous(config.authorizer) ||
         std::ranges::none_of(config.listeners, is_open) ||
         std::ranges::any_of(config.quorum->servers, is_remote);
}

std::vector<std::string> OpenControllerListeners(const BrokerConfig& config) {
  std::vector<std::string> open;
  if (!config.controller) return open;
  for (const ListenerConfig& listener : config.controller->listeners) {
    const bool is_used_by_nodes = listener.name == config.quorum->listener_name;
    if (IsOpenToOthers(listener, config.static_values) &&
        (is_used_by_nodes || TrustsAnonymous(config.authorizer)) &&
        !IsNamedOpen(config.static_values, listener.name))
      open.push_back(listener.name);
  }
  return open;
}

Status CheckOpenListeners(const BrokerConfig& config, UpstreamCredentials credentials) {
  const bool lends = credentials == UpstreamCredentials::kLent;
  std::vector<std::string> open = OpenBrokerListeners(config, credentials);
  if (NeedsClosedControllers(config)) {
    std::ranges::move(OpenQuorumListeners(config), std::back_inserter(open));
  } else if (lends || (HasLogin(config) && !config.has_private_network)) {
    std::ranges::move(OpenControllerListeners(config), std::back_inserter(open));
  }
  if (open.empty()) return {};
  const std::string where =
      (open.size() == 1 ? "the listener " : "the listeners ") + Join(open, " and ");
  return Fail(Errc::kInvalidArgument,
              where + " would let other machines " +
                  (lends ? "use this node's upstream credentials without a login"
                         : "bypass the login that this node requires elsewhere") +
                  ": require SASL or client certificates there, bind to 127.0.0.1, or " +
                  OpenListenersAdvice(config.static_values, open));
}

bool SkipsAcls(const BrokerConfig& config) {
  return !config.authorizer.enabled &&
         !std::ranges::all_of(KafkaListenersOf(config), [&config](const ListenerConfig& listener) {
           return IsNamedOpen(config.static_values, listener.name);
         });
}

std::unexpected<Error> MissingAuthorizer(const BrokerConfig& config, std::string_view evidence) {
  std::vector<std::string> names;
  for (const ListenerConfig& listener : KafkaListenersOf(config)) names.push_back(listener.name);
  return Fail(Errc::kInvalidArgument,
              std::string(evidence) +
                  ", but this node has no authorizer and would let each client do everything: set "
                  "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer "
                  "and super.users, or " +
                  OpenListenersAdvice(config.static_values, std::move(names)));
}

}  // namespace gneiss::server
