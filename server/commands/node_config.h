// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/base/result.h"
#include "server/config/broker_config_parser.h"

namespace gneiss::server {

// ParseBrokerConfig, with what `kafka-storage format` has left for a controller in its directories.
Result<ParsedBrokerConfig> ParseNodeConfig(ConfigMap properties);

}  // namespace gneiss::server
