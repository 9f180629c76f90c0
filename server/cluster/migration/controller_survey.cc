// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/migration/controller_survey.h"

#include <algorithm>
#include <chrono>

#include "server/cluster/raft/quorum_probe.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::seconds kSurveyTimeout{2};

}  // namespace

HostPort OwnVoterAddress(const BrokerConfig& config) {
  const auto listed = config.controller->voters.find(config.node_id);
  if (listed != config.controller->voters.end()) return listed->second;
  const ListenerConfig& advertised = config.controller->advertised_listeners.front();
  return {advertised.host, advertised.port};
}

ControllerSurvey SurveyControllers(const BrokerConfig& config, PeerOptions options) {
  options.timeout = kSurveyTimeout;
  std::vector<HostPort> addresses = config.quorum->servers;
  for (const auto& [id, address] : config.controller->voters) {
    if (std::ranges::count(addresses, address) == 0) addresses.push_back(address);
  }
  ControllerSurvey survey;
  // The own address too: a Kafka controller may still listen there.
  for (const HostPort& address : addresses) {
    const std::string name = HostAndPort(address.host, address.port);
    const Result<QuorumProbe> probe = ProbeQuorum(address, options);
    if (probe && probe->has_quorum) {
      survey.with_log.push_back(name);
    } else if (probe) {
      survey.empty.insert(probe->node_id);
      survey.checkpoints.push_back(*probe);
    } else if (probe.error().code == Errc::kUnsupportedVersion) {
      survey.foreign.push_back(name);
    } else if (address != OwnVoterAddress(config)) {
      survey.unreachable.push_back(name + " (" + probe.error().detail + ")");
    }
  }
  return survey;
}

}  // namespace gneiss::server
