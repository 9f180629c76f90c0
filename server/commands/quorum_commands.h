// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <ostream>
#include <vector>

#include "protocol/base/result.h"
#include "server/config/broker_config.h"

// Errors are sentences for an operator.
namespace gneiss::server {

// `gneiss run --found`, before the node starts: see SeedQuorum.
// REQUIRES: the signals that stop the process are blocked.
Status BootstrapFromMetadata(BrokerConfig config,
                             std::vector<std::filesystem::path> kafka_directories);

// `gneiss export-metadata`: writes the metadata of a stopped controller into the directory `to`, as
// a snapshot file that Apache Kafka's controllers start on.
Status ExportMetadata(BrokerConfig config, const std::filesystem::path& to, std::ostream& out);

// The same for a sole voter, if its data is still that of a standalone broker.
Status BootstrapFromStandalone(BrokerConfig config);

}  // namespace gneiss::server
