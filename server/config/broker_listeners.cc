// SPDX-License-Identifier: Apache-2.0
#include "server/config/broker_listeners.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "server/base/text.h"
#include "server/config/config_schema.h"
#include "server/config/listener_config.h"
#include "server/config/process_roles.h"

namespace gneiss::server {
namespace {

std::vector<std::string> ControllerListeners(const Properties& properties) {
  std::vector<std::string> names;
  for (const auto name : SplitList(properties.Text("controller.listener.names", ""))) {
    names.push_back(UpperCase(name));
  }
  return names;
}

constexpr const char* kProtocolMapKey = "listener.security.protocol.map";

Result<ProtocolMap> ProtocolsOf(const Properties& properties) {
  return ParseProtocolMap(
      properties.Text(kProtocolMapKey, *FindBrokerKey(kProtocolMapKey)->default_value));
}

// The broker's own listeners: without those of controller.listener.names.
Result<std::vector<ListenerConfig>> BrokerListeners(const Properties& properties, const char* key,
                                                    std::vector<std::string>& warnings) {
  GNEISS_ASSIGN_OR_RETURN(const ProtocolMap protocols, ProtocolsOf(properties));
  GNEISS_ASSIGN_OR_RETURN(std::vector<ListenerConfig> all,
                          ParseListeners(key, properties.Text(key, ""), protocols));
  const std::vector<std::string> controllers = ControllerListeners(properties);
  std::vector<ListenerConfig> listeners;
  for (ListenerConfig& listener : all) {
    if (std::ranges::find(controllers, listener.name) != controllers.end()) {
      if (IsQuorumController(properties) || IsStandaloneVoter(properties)) continue;
      warnings.push_back(std::string(key) + ": " + listener.name +
                         " is a controller's listener and is ignored: this broker is standalone");
      continue;
    }
    if (!protocols.contains(listener.name)) {
      return WrongSetting(key, listener.name,
                          "listener.security.protocol.map has no protocol for it");
    }
    listeners.push_back(std::move(listener));
  }
  return listeners;
}

// The system would refuse the second one, but only where both are bound.
Status CheckPorts(const std::vector<ListenerConfig>& listeners) {
  std::set<std::pair<std::string, std::uint16_t>> taken;
  for (const ListenerConfig& listener : listeners) {
    if (listener.port == 0 || taken.emplace(listener.host, listener.port).second) continue;
    return WrongSetting("listeners", listener.name, "another listener has this port");
  }
  return {};
}

bool HasListener(const std::vector<ListenerConfig>& listeners, std::string_view name) {
  return std::ranges::find(listeners, name, &ListenerConfig::name) != listeners.end();
}

Status CheckAdvertised(const BrokerConfig& config) {
  for (const ListenerConfig& advertised : config.advertised_listeners) {
    if (!HasListener(config.listeners, advertised.name)) {
      return WrongSetting("advertised.listeners", advertised.name,
                          "listeners has none of this name");
    }
    if (advertised.host == "0.0.0.0" || advertised.host == "::") {
      return WrongSetting("advertised.listeners", advertised.name + "://" + advertised.host,
                          "it must be an address that clients can reach");
    }
  }
  return {};
}

// Settings that name a listener have to name one that there is. The broker has no other one to talk
// to; Kafka starts on none of these either.
Status CheckListenerNames(const Properties& properties, const BrokerConfig& config) {
  const auto among_brokers = properties.Find("inter.broker.listener.name");
  const auto protocol = properties.Find("security.inter.broker.protocol");
  if (among_brokers && protocol) {
    return WrongSetting("security.inter.broker.protocol", *protocol,
                        "it conflicts with inter.broker.listener.name: set one of them");
  }
  const std::vector<ListenerConfig>& told =
      config.advertised_listeners.empty() ? config.listeners : config.advertised_listeners;
  if (among_brokers && !HasListener(told, UpperCase(*among_brokers))) {
    return WrongSetting("inter.broker.listener.name", *among_brokers, "there is no such listener");
  }
  if (protocol && !HasListener(told, *protocol)) {
    return WrongSetting("security.inter.broker.protocol", *protocol,
                        "there is no listener of this name");
  }
  const std::vector<std::string> controllers = ControllerListeners(properties);
  for (const std::string_view name : SplitList(properties.Text("early.start.listeners", ""))) {
    if (HasListener(config.listeners, name) ||
        std::ranges::find(controllers, name) != controllers.end()) {
      continue;
    }
    return WrongSetting("early.start.listeners", name, "there is no such listener");
  }
  return {};
}

}  // namespace

Status ReadListeners(const Properties& properties, ParsedBrokerConfig& parsed) {
  BrokerConfig& config = parsed.config;
  if (IsQuorumController(properties) && ControllerListeners(properties).empty()) {
    return WrongSetting("controller.listener.names", "",
                        "a controller needs a listener of its own, such as CONTROLLER; a node that "
                        "is only a broker has process.roles=broker");
  }
  if (!HasBrokerRole(properties)) {
    config.has_broker_role = false;
    config.listeners.clear();
    return {};
  }
  if (properties.Find("listeners")) {
    GNEISS_ASSIGN_OR_RETURN(config.listeners,
                            BrokerListeners(properties, "listeners", parsed.warnings));
    if (config.listeners.empty()) {
      return WrongSetting("listeners", *properties.Find("listeners"),
                          "there must be one for clients");
    }
    GNEISS_RETURN_IF_ERROR(CheckPorts(config.listeners));
  }
  std::vector<std::string> ignored;  // said once already for `listeners`
  GNEISS_ASSIGN_OR_RETURN(config.advertised_listeners,
                          BrokerListeners(properties, "advertised.listeners", ignored));
  GNEISS_RETURN_IF_ERROR(CheckAdvertised(config));
  return CheckListenerNames(properties, config);
}

Status ReadControllerListeners(const Properties& properties, ControllerConfig& controller) {
  const std::vector<std::string> names = ControllerListeners(properties);
  GNEISS_ASSIGN_OR_RETURN(const ProtocolMap protocols, ProtocolsOf(properties));
  const std::string_view text = properties.Text("listeners", "");
  GNEISS_ASSIGN_OR_RETURN(const auto all, ParseListeners("listeners", text, protocols));
  GNEISS_RETURN_IF_ERROR(CheckPorts(all));
  GNEISS_ASSIGN_OR_RETURN(const auto advertised,
                          ParseListeners("advertised.listeners",
                                         properties.Text("advertised.listeners", ""), protocols));
  // As in Kafka, a node with a secured listener gets no open controller listener by default.
  const bool defaults_to_plaintext =
      !properties.Find(kProtocolMapKey) && std::ranges::all_of(all, [](const ListenerConfig& one) {
        return one.protocol == SecurityProtocol::kPlaintext;
      });
  for (const std::string& name : names) {
    if (HasListener(controller.listeners, name)) continue;
    const auto listener = std::ranges::find(all, name, &ListenerConfig::name);
    if (listener == all.end()) {
      return WrongSetting(
          "listeners", text,
          "it lacks the controller listener, such as " + Quotable(name) + "://:9093");
    }
    if (!protocols.contains(name) && !defaults_to_plaintext) {
      return WrongSetting("listeners", name,
                          "listener.security.protocol.map has no protocol for it");
    }
    controller.listeners.push_back(*listener);
    const auto told = std::ranges::find(advertised, name, &ListenerConfig::name);
    controller.advertised_listeners.push_back(told != advertised.end() ? *told : *listener);
  }
  if (!HasBrokerRole(properties) && all.size() > controller.listeners.size()) {
    return WrongSetting("listeners", text,
                        "with process.roles=controller, all must be in controller.listener.names");
  }
  return {};
}

std::string ListenersText(const std::vector<ListenerConfig>& listeners) {
  std::string text;
  for (const ListenerConfig& listener : listeners) {
    const bool ipv6 = listener.host.find(':') != std::string::npos;
    text += (text.empty() ? "" : ",") + listener.name + "://" +
            (ipv6 ? "[" + listener.host + "]" : listener.host) + ":" +
            std::to_string(listener.port);
  }
  return text;
}

Result<std::vector<ListenerConfig>> ListenersWith(const BrokerConfig& broker,
                                                  const ConfigMap& changes) {
  ConfigMap settings = broker.static_values;
  bool is_changed = false;
  for (const char* name : kListenerSettings) {
    const auto change = changes.find(name);
    if (change == changes.end()) continue;
    settings[name] = change->second;
    is_changed = true;
  }
  if (!is_changed) return broker.listeners;
  ParsedBrokerConfig parsed;
  GNEISS_RETURN_IF_ERROR(ReadListeners(Properties(settings), parsed));
  return std::move(parsed.config.listeners);
}

}  // namespace gneiss::server
