// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "server/commands/flags.h"
#include "server/config/broker_config.h"

namespace gneiss::server {

// What a node with these settings does differently from the last release, each with its upgrade
// step. The table is rewritten for each release, from its changelog.
std::vector<std::string> UpgradeNotes(const BrokerConfig& config, const CommandLine& line);

}  // namespace gneiss::server
