// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string>

#include "engine/api/engine.h"
#include "server/config/broker_config.h"

namespace gneiss::server::remote {

// gneiss run --restore (docs/backup.md): fills an empty or detached data directory from the bucket,
// and has no effect on any other. Until it has succeeded, no broker starts on the directory.
// `topics`: of --restore_topics. Opens and closes the engine. Errors are sentences for an operator.
Status RestoreFromBucket(const BrokerConfig& config, const engine::EngineOptions& engine,
                         std::span<const std::string> topics);

}  // namespace gneiss::server::remote
