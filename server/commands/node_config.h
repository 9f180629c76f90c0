// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include "protocol/base/result.h"
#include "server/config/broker_config_parser.h"

namespace gneiss::server {

// ParseBrokerConfig, with what `kafka-storage format` has left for a controller in its directories.
Result<ParsedBrokerConfig> ParseNodeConfig(ConfigMap properties);

// What a standalone broker that is the only voter runs with once it has a quorum. Nothing for other
// nodes, and with a warning if the settings are not valid for a controller.
std::optional<BrokerConfig> SoleVoterConfig(ConfigMap properties, const BrokerConfig& standalone);

}  // namespace gneiss::server
