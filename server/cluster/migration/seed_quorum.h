// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <filesystem>
#include <functional>
#include <vector>

#include "engine/stores/found_data.h"
#include "protocol/base/result.h"
#include "server/cluster/migration/controller_survey.h"
#include "server/config/broker_config.h"

namespace gneiss::server {

struct SeedOptions {
  const BrokerConfig& config;  // has the controller role
  engine::FoundData data;
  std::vector<std::filesystem::path> kafka_directories{};
  std::function<ControllerSurvey()> survey;
  std::chrono::milliseconds wait_max{10'000};  // for the other controllers to start
  bool is_standalone_only = false;             // other data stays as it is
};

// `gneiss run --found`, before the node starts: bootstraps a quorum from existing metadata, with
// this node as its only voter.
//
//   source                          precondition
//   a standalone broker's data      no other controller has a log
//   Kafka controllers' directories  likewise, and they have not been migrated before
//   a voter's log, or a backup      all other controllers are running without a log
//
// A recovery takes the newest metadata among this node's log and the checkpoints of all
// controllers.
//
// The flag may have been left in a unit file. So a controller that does not respond never counts as
// lost, and in doubt a member of a cluster starts unchanged. After a crash the same call can be
// repeated. Errors are sentences for an operator. Blocks.
Status SeedQuorum(const SeedOptions& options);

}  // namespace gneiss::server
