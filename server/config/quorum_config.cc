// SPDX-License-Identifier: Apache-2.0
#include "server/config/quorum_config.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/base/address_text.h"
#include "server/base/text.h"
#include "server/config/config_schema.h"
#include "server/config/controller_config.h"
#include "server/config/listener_config.h"
#include "server/config/process_roles.h"

namespace gneiss::server {
namespace {

constexpr const char* kServers = "controller.quorum.bootstrap.servers";
constexpr const char* kVoters = "controller.quorum.voters";
constexpr const char* kAmongBrokers = "inter.broker.listener.name";

std::optional<HostPort> ParseServer(std::string_view text) {
  Result<HostPort> server = ParseHostAndPort(std::string(text));
  if (!server || server->port == 0 || server->host.empty() || !IsHost(server->host)) {
    return std::nullopt;
  }
  return std::move(*server);
}

Status ReadServers(const Properties& properties, BrokerId self, QuorumConfig& quorum) {
  const std::string_view servers = properties.Text(kServers, "");
  for (const std::string_view text : Distinct(SplitList(servers))) {
    auto server = ParseServer(text);
    if (!server) return WrongSetting(kServers, servers, "a server is HOST:PORT");
    quorum.servers.push_back(std::move(*server));
  }
  const std::string_view voters = properties.Text(kVoters, "");
  for (const std::string_view text : Distinct(SplitList(voters))) {
    auto voter = ParseVoter(text);
    if (!voter) {
      return WrongSetting(kVoters, voters, "a voter is ID@HOST:PORT, e.g. 3000@localhost:9093");
    }
    if (voter->first == self && !HasControllerRole(properties)) {
      return WrongSetting(kVoters, voters,
                          "node " + std::to_string(self.value()) +
                              " is a controller there, so this broker needs another node.id");
    }
    if (quorum.voters.contains(voter->first) && HasControllerRole(properties)) {
      return WrongSetting(kVoters, voters, "each voter needs an id of its own");
    }
    quorum.voters[voter->first] = voter->second;
    // As in Kafka the voters count only when no server is named.
    if (servers.empty()) quorum.servers.push_back(std::move(voter->second));
  }
  if (quorum.servers.empty() && !HasControllerRole(properties)) {
    return WrongSetting(kServers, "", "process.roles=broker needs it, to find its controllers");
  }
  return {};
}

// Controllers are spoken to as listener.security.protocol.map says of the first of their listeners.
Status ReadControllerListener(const Properties& properties, QuorumConfig& quorum) {
  constexpr const char* kMap = "listener.security.protocol.map";
  const std::vector<std::string_view> names =
      SplitList(properties.Text("controller.listener.names", ""));
  if (names.empty()) return {};
  GNEISS_ASSIGN_OR_RETURN(
      const ProtocolMap protocols,
      ParseProtocolMap(properties.Text(kMap, *FindBrokerKey(kMap)->default_value)));
  quorum.listener_name = UpperCase(names.front());
  if (const auto found = protocols.find(quorum.listener_name); found != protocols.end()) {
    quorum.protocol = found->second;
  } else if (properties.Find(kMap)) {
    return WrongSetting("controller.listener.names", names.front(),
                        "listener.security.protocol.map has no protocol for it");
  }
  return {};  // without a map Kafka takes PLAINTEXT, too
}

// Brokers find one another by this listener, so each must have it.
Status ReadListenerAmongBrokers(const Properties& properties, BrokerConfig& config) {
  const std::string_view protocol = properties.Text("security.inter.broker.protocol", "PLAINTEXT");
  config.inter_broker_listener = UpperCase(properties.Text(kAmongBrokers, protocol));
  const std::vector<ListenerConfig>& told =
      config.advertised_listeners.empty() ? config.listeners : config.advertised_listeners;
  if (!config.quorum ||
      std::ranges::find(told, config.inter_broker_listener, &ListenerConfig::name) != told.end()) {
    return {};
  }
  return WrongSetting(kAmongBrokers, config.inter_broker_listener,
                      "there is no such listener; name the one by which brokers reach each other");
}

}  // namespace

std::optional<std::pair<BrokerId, HostPort>> ParseVoter(std::string_view text) {
  const std::size_t at = text.find('@');
  const auto id = ParseNumber<std::int32_t>(text.substr(0, at));
  auto server = at == std::string_view::npos ? std::nullopt : ParseServer(text.substr(at + 1));
  if (!id || *id < 0 || !server) return std::nullopt;
  return std::pair(BrokerId(*id), std::move(*server));
}

Status ReadQuorum(const Properties& properties, BrokerConfig& config) {
  const bool is_controller = IsQuorumController(properties);
  if (HasControllerRole(properties) && !is_controller)
    return ReadListenerAmongBrokers(properties, config);
  if (!properties.Find("node.id") && !properties.Find("broker.id")) {
    return WrongSetting("node.id", "", "each node of a cluster needs a unique id");
  }
  QuorumConfig& quorum = config.quorum.emplace();
  GNEISS_RETURN_IF_ERROR(ReadServers(properties, config.node_id, quorum));
  GNEISS_RETURN_IF_ERROR(ReadControllerListener(properties, quorum));
  properties.Read("broker.heartbeat.interval.ms", quorum.heartbeat_interval);
  properties.Read("broker.session.timeout.ms", quorum.session_timeout);
  properties.Read("initial.broker.registration.timeout.ms", quorum.registration_timeout);
  if (is_controller) GNEISS_RETURN_IF_ERROR(ReadController(properties, config));
  if (!config.has_broker_role) return {};
  if (quorum.heartbeat_interval.count() <= 0 ||
      quorum.heartbeat_interval * 2 > quorum.session_timeout) {
    return WrongSetting("broker.heartbeat.interval.ms",
                        std::to_string(quorum.heartbeat_interval.count()),
                        "it must be above 0 and at most half of broker.session.timeout.ms, or a "
                        "late heartbeat ends the session");
  }
  return ReadListenerAmongBrokers(properties, config);
}

}  // namespace gneiss::server
