// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "server/config/broker_config.h"

namespace gneiss::server {

// Warnings about valid settings that this kind of process does not read: a proxy, a controller, a
// standalone broker, or a broker with or without an upstream. They show no value.
std::vector<std::string> UnreadSettingsWarnings(const BrokerConfig& config);

}  // namespace gneiss::server
