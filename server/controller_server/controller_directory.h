// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "engine/stores/data_directory.h"
#include "protocol/base/result.h"
#include "server/cluster/raft/quorum_probe.h"
#include "server/config/broker_config.h"

namespace gneiss::server {

// What a controller does about the data of a standalone broker in its directories.
enum class StandaloneData { kRefuse, kJoinsLater };

struct ControllerDirectory {
  std::unique_ptr<engine::DataDirectory> claim{};  // null on a combined node: its engine claims it
  bool has_cluster_data = false;                   // its broker has been a member of a cluster
};

// Checks that the data directories are new or this node's, and creates the metadata directory.
// Completes `config` with that directory, the first SCRAM users and the cluster id of the data.
// Errors are sentences for an operator.
Result<ControllerDirectory> OpenControllerDirectory(BrokerConfig& config,
                                                    StandaloneData standalone);

// REQUIRES: the controller's directory is open, and the node's broker has not started.
Result<EncodedCheckpoint> ReadBrokerCheckpoint(BrokerConfig config);

}  // namespace gneiss::server
