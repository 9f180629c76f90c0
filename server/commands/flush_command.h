// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/base/result.h"
#include "server/config/broker_config.h"

namespace gneiss::server {

// `gneiss flush`: has the broker that runs on these directories hand all of its segments to
// RocksDB. An error is one sentence.
Status FlushBroker(BrokerConfig config);

}  // namespace gneiss::server
