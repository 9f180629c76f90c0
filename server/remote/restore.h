// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "engine/api/engine.h"
#include "server/config/broker_config.h"

namespace gneiss::server::remote {

struct RestoreOptions {
  std::vector<std::string> topics{};  // of --restore_topics; empty: all
  bool takes_from_live_owner = false;
};

// gneiss run --restore (docs/backup.md): fills an empty or detached data directory from the bucket,
// and has no effect on any other. Until it has succeeded, no broker starts on the directory.
// Opens and closes the engine. Errors are sentences for an operator.
Status RestoreFromBucket(const BrokerConfig& config, const engine::EngineOptions& engine,
                         const RestoreOptions& options);

// Refuses what that would, before --standalone takes the data directory out of its cluster.
Status CheckRestoreOfMember(const BrokerConfig& config, const engine::EngineOptions& engine,
                            const RestoreOptions& options);

}  // namespace gneiss::server::remote
