// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/base/result.h"
#include "server/config/broker_config.h"
#include "server/config/properties.h"

namespace gneiss::server {

// Fills in `config.controller`, and `config.quorum->servers` if only the initial controllers name
// any. Errors are sentences for an operator.
// REQUIRES: node.id, the authorizer and `config.quorum` have been read. Threads: any.
Status ReadController(const Properties& properties, BrokerConfig& config);

}  // namespace gneiss::server
