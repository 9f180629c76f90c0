// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "engine/stores/found_data.h"
#include "protocol/base/result.h"
#include "server/config/broker_config.h"
#include "server/seed/seeder.h"

namespace gneiss::server {

class Broker;

// Finds the data of a broker with this config, running or not. Afterwards `log_dirs` has the
// directories within a snapshot too, and `metadata_log_dir` is where the metadata is or will be.
Result<engine::FoundData> FindDataOf(BrokerConfig& config);
// The same for a node that starts, which first repairs what it can (engine::RepairDataDirectories).
Result<engine::FoundData> RepairAndFindDataOf(BrokerConfig& config);

// log.dirs and metadata.log.dir; they may overlap.
std::vector<std::filesystem::path> AllDataDirectories(const BrokerConfig& config);

// Null if there is no seed, or if the broker has data already.
Result<std::unique_ptr<seed::Seeder>> PrepareSeed(const seed::SeedOptions& options,
                                                  const BrokerConfig& config,
                                                  const engine::FoundData& found);

// Adds the users that kafka-storage has left in these directories to the first ones.
void AddFirstUsers(BrokerConfig& config);

// Tells people which data this broker serves, or that it has begun with none.
std::string DataLine(const engine::FoundData& found, const Broker& broker);

// For a standalone broker, which must not take over the directory of a controller.
Status CheckHasNoQuorumStore(const BrokerConfig& config);

}  // namespace gneiss::server
