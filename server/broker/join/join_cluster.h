// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "engine/api/engine.h"
#include "protocol/base/result.h"
#include "server/config/broker_config.h"
#include "server/net/client/peer_connection.h"

namespace gneiss::server {

struct JoinOptions {
  const BrokerConfig& config;             // has a quorum
  engine::EngineOptions engine;           // of the data
  std::vector<ListenerConfig> listeners;  // those that are open, with their ports
  PeerOptions controllers;                // how they are spoken to
  PeerOptions brokers{};
};

// Takes the data of a broker that ran alone into a cluster, before the engine opens them for good:
// records, offsets and settings of the topics stay. The offsets of groups follow once the broker
// runs (group_move.h). Does nothing for a member of a cluster, and where there are no data.
//
// Whatever speaks against it is found out before anything changes. After a crash or an error from
// then on the same call goes on. Errors are sentences for an operator. Blocks.
Status JoinCluster(const JoinOptions& options);

}  // namespace gneiss::server
