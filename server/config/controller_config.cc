// SPDX-License-Identifier: Apache-2.0
#include "server/config/controller_config.h"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>

#include "server/base/text.h"
#include "server/config/broker_listeners.h"
#include "server/config/listener_config.h"
#include "server/config/process_roles.h"
#include "server/config/quorum_config.h"

namespace gneiss::server {
namespace {

constexpr const char* kStaticVotersKey = "controller.quorum.voters";

// ID@HOST:PORT[:DIRECTORY_ID],...
Status ReadInitialControllers(std::string_view list, ControllerConfig& controller) {
  for (const std::string_view text : Distinct(SplitList(list))) {
    auto voter = ParseVoter(text);
    if (!voter) voter = ParseVoter(text.substr(0, text.rfind(':')));
    if (!voter || !controller.voters.insert(*voter).second) {
      return WrongSetting(
          kInitialControllersKey, list,
          "it must be standalone, none, or a list of ID@HOST:PORT with distinct ids");
    }
    if (const auto id = Uuid::Parse(text.substr(text.rfind(':') + 1)))
      controller.initial_directory_ids.emplace(voter->first, *id);
  }
  return {};
}

Status CheckVoterSet(const Properties& properties, const char* key, const BrokerConfig& config) {
  const auto& voters = config.controller->voters;
  if (!voters.contains(config.node_id)) {
    return WrongSetting(key, properties.Text(key, ""),
                        "it lacks this controller, whose node.id is " +
                            std::to_string(config.node_id.value()) +
                            "; a node that is only a broker has process.roles=broker");
  }
  std::set<std::string> addresses;
  for (const auto& [id, address] : voters) {
    if (addresses.insert(HostAndPort(address.host, address.port)).second) continue;
    return WrongSetting(key, properties.Text(key, ""), "each voter needs an address of its own");
  }
  return {};
}

Status ReadInitialVoters(const Properties& properties, BrokerConfig& config) {
  ControllerConfig& controller = *config.controller;
  const QuorumConfig& quorum = *config.quorum;
  if (!quorum.voters.empty()) {
    controller.voters = quorum.voters;
    return CheckVoterSet(properties, kStaticVotersKey, config);
  }
  const std::string_view initial = properties.Text(kInitialControllersKey, "");
  const ListenerConfig& listener = controller.advertised_listeners.front();
  const HostPort own{listener.host, listener.port};
  if (initial == kStandaloneController || (initial.empty() && quorum.servers == std::vector{own})) {
    controller.voters[config.node_id] = own;
  } else if (initial.empty()) {
    controller.initial_voters = InitialVoters::kBootstrapServers;
  } else if (initial == kNoInitialControllers) {
    controller.initial_voters = InitialVoters::kNone;
  } else {
    GNEISS_RETURN_IF_ERROR(ReadInitialControllers(initial, controller));
    if (controller.voters.contains(config.node_id) || quorum.servers.empty()) {
      return CheckVoterSet(properties, kInitialControllersKey, config);
    }
    controller.voters.clear();  // a later controller, with the same variables as the first ones
    controller.initial_voters = InitialVoters::kNone;
  }
  return {};
}

Status ReadControllerTimers(const Properties& properties, ControllerConfig& controller) {
  const auto read_positive = [&properties](const char* key, auto& target) -> Status {
    const auto text = properties.Find(key);
    if (text && ParseJavaNumber<std::int64_t>(*text).value_or(0) <= 0) {
      return WrongSetting(key, *text, "it must be a number above 0");
    }
    properties.Read(key, target);
    return {};
  };
  properties.Read("auto.leader.rebalance.enable", controller.auto_leader_rebalance);
  properties.Read("leader.imbalance.check.interval.seconds",
                  controller.leader_imbalance_check_interval);
  GNEISS_RETURN_IF_ERROR(
      read_positive("controller.quorum.election.timeout.ms", controller.election_timeout));
  GNEISS_RETURN_IF_ERROR(
      read_positive("controller.quorum.request.timeout.ms", controller.request_timeout));
  return read_positive("unclean.leader.election.interval.ms",
                       controller.unclean_leader_election_interval);
}

Status ReadBootstrapFeatures(const Properties& properties, ControllerConfig& controller) {
  const std::string_view list = properties.Text(kBootstrapFeaturesKey, "");
  for (const std::string_view text : SplitList(list)) {
    const std::size_t equals = text.find('=');
    const auto level = ParseNumber<std::int16_t>(text.substr(equals + 1));
    if (equals == std::string_view::npos || !level) {
      return WrongSetting(kBootstrapFeaturesKey, list,
                          "a feature is NAME=LEVEL, e.g. metadata.version=25");
    }
    controller.bootstrap_features[std::string(text.substr(0, equals))] = *level;
  }
  return {};
}

// ACLs are in the metadata log, so they cannot authorize the election that makes it readable.
Status CheckVotersAreAuthorized(const Properties& properties, const BrokerConfig& config) {
  const AuthorizerConfig& authorizer = config.authorizer;
  if (!authorizer.enabled || config.quorum->servers.size() < 2) return {};
  const bool is_anonymous = config.quorum->protocol == SecurityProtocol::kPlaintext;
  if (is_anonymous ? authorizer.super_users.contains("User:ANONYMOUS")
                   : !authorizer.super_users.empty())
    return {};
  return WrongSetting("super.users", properties.Text("super.users", ""),
                      std::string("it must have the principal of the controllers") +
                          (is_anonymous ? " (User:ANONYMOUS on a PLAINTEXT listener)" : "") +
                          ", or they cannot elect a leader");
}

}  // namespace

Status ReadController(const Properties& properties, BrokerConfig& config) {
  ControllerConfig& controller = config.controller.emplace();
  QuorumConfig& quorum = *config.quorum;
  GNEISS_RETURN_IF_ERROR(ReadControllerListeners(properties, controller));
  for (ListenerConfig& listener : controller.advertised_listeners)
    listener.host = AdvertisedHost(listener.host);
  GNEISS_RETURN_IF_ERROR(ReadInitialVoters(properties, config));
  if (const auto own = controller.voters.find(config.node_id); own != controller.voters.end()) {
    controller.advertised_listeners.front().host = own->second.host;
    controller.advertised_listeners.front().port = own->second.port;
  }
  if (quorum.servers.empty()) {
    for (const auto& [id, address] : controller.voters) quorum.servers.push_back(address);
  }
  if (quorum.servers.empty()) {
    return WrongSetting(
        kStaticVotersKey, "",
        "process.roles=controller needs it, or controller.quorum.bootstrap.servers");
  }
  if (quorum.session_timeout.count() <= 0) {
    return WrongSetting("broker.session.timeout.ms", std::to_string(quorum.session_timeout.count()),
                        "it must be above 0");
  }
  properties.Read("controller.quorum.auto.join.enable", controller.auto_join);
  GNEISS_RETURN_IF_ERROR(ReadControllerTimers(properties, controller));
  GNEISS_RETURN_IF_ERROR(ReadBootstrapFeatures(properties, controller));
  return CheckVotersAreAuthorized(properties, config);
}

}  // namespace gneiss::server
