// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "server/cluster/raft/quorum_probe.h"
#include "server/config/broker_config.h"
#include "server/net/client/peer_connection.h"

namespace gneiss::server {

// The state of the other configured controllers.
struct ControllerSurvey {
  std::set<BrokerId> empty{};              // running without a metadata log
  std::vector<std::string> with_log{};     // addresses of Gneiss controllers that have one
  std::vector<std::string> foreign{};      // addresses of other servers, such as Kafka's
  std::vector<std::string> unreachable{};  // each with the reason
  std::vector<QuorumProbe> checkpoints{};  // the responses of `empty`
};

// The address under which the other voters find this controller.
HostPort OwnVoterAddress(const BrokerConfig& config);

// Asks each once, and changes nothing there. Blocks.
// REQUIRES: this node does not listen yet.
ControllerSurvey SurveyControllers(const BrokerConfig& config, PeerOptions options);

}  // namespace gneiss::server
