// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "engine/api/engine.h"
#include "server/cluster/controller/local_controller.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

// Opens the partitions of a standalone broker, drops those of deleted topics, and lets the
// controller clone topics. The arguments outlive the controller's Stop.
std::unique_ptr<PartitionTable> OpenStandalonePartitions(engine::Engine& engine,
                                                         LocalController& controller,
                                                         const BrokerConfig& config);

}  // namespace gneiss::server
