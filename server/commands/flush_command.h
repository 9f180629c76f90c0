// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/base/result.h"
#include "server/config/broker_config.h"

namespace gneiss::server {

// `gneiss flush`: has RocksDB ingest all segments in these directories, whether or not their broker
// runs. An error is one sentence.
Status FlushBroker(BrokerConfig config);

}  // namespace gneiss::server
