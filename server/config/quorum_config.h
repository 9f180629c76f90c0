// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string_view>
#include <utility>

#include "protocol/base/result.h"
#include "server/config/broker_config.h"
#include "server/config/properties.h"

namespace gneiss::server {

// Reads whether this node is a member of a cluster, and how it finds the controllers. Errors are
// sentences for an operator. REQUIRES: listeners and node.id have been read. Threads: any.
Status ReadQuorum(const Properties& properties, BrokerConfig& config);

// ID@HOST:PORT
std::optional<std::pair<BrokerId, HostPort>> ParseVoter(std::string_view text);

}  // namespace gneiss::server
