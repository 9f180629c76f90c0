// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "protocol/base/result.h"
#include "server/config/broker_config.h"

// Settings that ask for security, durability or retention, and would have no effect. Each stops the
// start. No error shows a value that may be secret. Threads: any.
namespace gneiss::server {

std::vector<Error> IgnoredProtections(const BrokerConfig& config);

// Apart from the others, since a proxy's listeners differ from what is configured.
Status CheckClientAuthIsUsed(const BrokerConfig& config);

}  // namespace gneiss::server
